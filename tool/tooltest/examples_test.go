package tooltest_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/failing"
	"github.com/keywave-go/keywave/tool/tooltest"
)

type forum struct {
	mu           sync.Mutex
	User         string
	Users, Posts []string
}

func (f *forum) serve(_ context.Context, name string, in arguments) (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case name == "sign_in" && slices.Contains(f.Users, in.ID):
		f.User = in.ID
	case name == "invite":
		f.Users = append(f.Users, in.ID)
	case name == "post" && f.User != "":
		f.Posts = append(f.Posts, in.Text)
		return string(mustJSON(len(f.Users))), nil
	default:
		return "", errors.New("not allowed")
	}
	return "ok", nil
}

// post does not claim the session. Its example fails in a fresh world, and has a text that nothing
// else knows.
func TestAnExampleThatFailsAtFirstIsStillPaired(t *testing.T) {
	claims := func(reads, writes string) func(arguments) plan.Call {
		return func(arguments) plan.Call { return plan.Join(plan.Reads(reads), plan.Writes(writes)) }
	}
	declarations := []declaration{
		{"sign_in", "id", claims("users", "session")},
		{"invite", "id", claims("users", "users")},
		{"post", "text", claims("users", "posts")},
	}
	world := tooltest.World[*forum]{
		New: func() (*forum, error) { return &forum{Users: []string{"ann", "bob"}}, nil },
		Digest: func(f *forum) (string, error) {
			state, err := json.Marshal(f)
			return string(state), err
		},
		Examples: []tool.Call{
			{Name: "sign_in", Arguments: `{"id":"ann"}`},
			{Name: "invite", Arguments: `{"id":"cy"}`},
			{Name: "post", Arguments: `{"text":"Lunch is at noon today"}`},
		},
	}
	report := failing.Report(t, func(t testing.TB) {
		tooltest.Check(t, world, func(f *forum) ([]*tool.Tool, error) { return toolsOf(declarations, mistake{}, f.serve) })
	})
	assert.Contains(t, report, "Lunch is at noon today")
	assert.NotContains(t, report, "[rapid]", "only a random message has found it")
}

// A zone has a text for each host. Its tools claim the name in their argument, so an alias or a dot
// at the end of a name makes their claims wrong.
type zone struct {
	mu      sync.Mutex
	Hosts   map[string]string
	aliases map[string]string

	needsSession bool // get fails until the host "session" is set
}

func (z *zone) serve(_ context.Context, name string, in arguments) (string, error) {
	z.mu.Lock()
	defer z.mu.Unlock()
	host := cmp.Or(z.aliases[in.ID], strings.TrimSuffix(in.ID, "."))
	if name == "set" {
		z.Hosts[host] = "new"
		return "ok", nil
	}
	if z.needsSession && z.Hosts["session"] == "" {
		return "", errors.New("not signed in")
	}
	return z.Hosts[host], nil
}

// zoneWorld has the smallest budget, and examples that get and set the hosts h0 to h19.
func zoneWorld(aliases map[string]string) tooltest.World[*zone] {
	world := tooltest.World[*zone]{
		Pairs:  1,
		New:    func() (*zone, error) { return &zone{Hosts: map[string]string{}, aliases: aliases}, nil },
		Digest: func(z *zone) (string, error) { return string(mustJSON(z.Hosts)), nil },
	}
	for _, name := range []string{"get", "set"} {
		for i := range 20 {
			world.Examples = append(world.Examples, tool.Call{Name: name, Arguments: fmt.Sprintf(`{"id":"h%d"}`, i)})
		}
	}
	return world
}

func checkZone(t *testing.T, world tooltest.World[*zone], m mistake) (report string) {
	setFlag(t, "rapid.checks", 0)
	declarations := []declaration{
		{"get", "id", func(in arguments) plan.Call { return plan.Reads(in.ID) }},
		{"set", "id", func(in arguments) plan.Call { return plan.Writes(in.ID) }},
	}
	return failing.Report(t, func(t testing.TB) {
		tooltest.Check(t, world, func(z *zone) ([]*tool.Tool, error) { return toolsOf(declarations, m, z.serve) })
	})
}

// setClaims gives set another classification for one host.
func setClaims(host string, class plan.Call) mistake {
	return mistake{tool: "set", classify: func(in arguments) plan.Call {
		if in.ID == host {
			return class
		}
		return plan.Writes(in.ID)
	}}
}

func TestEveryWritingExampleMeetsTheReadingOnes(t *testing.T) {
	const pair = `call 1: set {"id":"h18"}.*\ncall 2: get {"id":"h19"}`
	world := zoneWorld(map[string]string{"h19": "h18"})
	assert.Regexp(t, pair, checkZone(t, world, mistake{}))

	blind := world
	blind.Digest = func(*zone) (string, error) { return "{}", nil }
	blind.Examples = slices.Concat(world.Examples[20:], world.Examples[:20])
	assert.Regexp(t, pair, checkZone(t, blind, mistake{}), "only its claim shows that set writes")

	locked := world
	locked.Examples = slices.Concat([]tool.Call{{Name: "set", Arguments: `{"id":"session"}`}}, world.Examples)
	locked.New = func() (*zone, error) {
		z, err := world.New()
		z.needsSession = true
		return z, err
	}
	assert.Regexp(t, pair, checkZone(t, locked, setClaims("session", plan.Call{})), "only the readers need a sign-in")

	blind.Examples = slices.Concat([]tool.Call{{Name: "set", Arguments: `{"id":"h18."}`}}, world.Examples)
	assert.Regexp(t, pair, checkZone(t, blind, setClaims("h18.", plan.Call{})), "an exclusive call makes the same change")

	world.Pairs = -1
	assert.Empty(t, checkZone(t, world, mistake{}))

	oneRead := setClaims("h19", plan.Reads("h19"))
	assert.Contains(t, checkZone(t, zoneWorld(nil), oneRead), `let set also claim plan.Writes("h19")`)
}

func TestAWritingExampleCostsOneWorldForItselfAndOneForAllReaders(t *testing.T) {
	worldsWith := func(writers int) (worlds int) {
		world := zoneWorld(nil)
		world.Examples = world.Examples[:20+writers]
		world.Close = func(*zone) error {
			worlds++
			return nil
		}
		assert.Empty(t, checkZone(t, world, mistake{}))
		return worlds
	}
	assert.Equal(t, 2*10, worldsWith(20)-worldsWith(10))
}

func TestSpellingsReachANameWithADot(t *testing.T) {
	world := zoneWorld(nil)
	world.Pairs, world.Examples = 0, []tool.Call{world.Examples[0], world.Examples[20]}
	assert.Empty(t, checkZone(t, world, mistake{}))
	world.Spellings = func(name string) []string { return []string{name + "."} }
	assert.Contains(t, checkZone(t, world, mistake{}), `{"id":"h0."}`)
}
