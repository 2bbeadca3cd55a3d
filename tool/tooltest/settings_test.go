package tooltest_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/failing"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// A kit is a few tools of the desk, which are made only once, so that tests are fast.
type kit struct {
	world tooltest.World[*desk]
	tools func(*desk) ([]*tool.Tool, error)
	run   backend // can be replaced
}

func newKit(t *testing.T, m mistake, names ...string) *kit {
	setFlag(t, "rapid.checks", 10)
	type deskKey struct{}
	k := &kit{run: withVote(func(ctx context.Context, name string, in arguments) (string, error) {
		return ctx.Value(deskKey{}).(*desk).request(ctx, name, in)
	})}
	all, err := toolsOf(deskDeclarations, m, func(ctx context.Context, name string, in arguments) (string, error) {
		return k.run(ctx, name, in)
	})
	require.NoError(t, err)
	tools := slices.DeleteFunc(all, func(t *tool.Tool) bool { return !slices.Contains(names, t.Name) })
	k.tools = func(*desk) ([]*tool.Tool, error) { return tools, nil }
	k.world = tooltest.World[*desk]{
		New:      newDesk,
		Digest:   (*desk).dump,
		Examples: slices.DeleteFunc(deskExamples(seeded(1)), func(c tool.Call) bool { return !slices.Contains(names, c.Name) }),
		Context:  func(ctx context.Context, d *desk) context.Context { return context.WithValue(ctx, deskKey{}, d) },
	}
	return k
}

func (k *kit) check(t testing.TB) { tooltest.Check(t, k.world, k.tools) }

var titleAsRead = mistake{tool: "set_title", classify: readsTicket}

func TestOneExampleLeadsToOtherRecordsFlagsAndSpellings(t *testing.T) {
	for _, m := range deskMistakes[:3] {
		assert.Regexp(t, m.advice, failing.Report(t, newKit(t, m, m.tool, "get_user", "get_comments").check))
	}
}

func TestAToolThatNeverSucceedsHidesNoFinding(t *testing.T) {
	k := newKit(t, titleAsRead, "get_ticket", "get_user", "set_title")
	k.world.Examples = slices.Delete(k.world.Examples, 1, 2)
	report := failing.Report(t, k.check)
	assert.Contains(t, report, "No call of get_user succeeds")
	assert.Contains(t, report, "\t- /title: \"Hello\"\n\t+ /title: \"It does not work.\"\n")
	assert.NotContains(t, report, "owner", "members that are equal")
}

func TestBadExamplesAreNamed(t *testing.T) {
	for want, example := range map[string]tool.Call{
		`Examples[1] calls "get_tiket"`:                                  {Name: "get_tiket"},
		`Examples[1]: the arguments of get_ticket are not a JSON object`: {Name: "get_ticket", Arguments: `{id: 1}`},
	} {
		k := newKit(t, mistake{}, "get_ticket")
		k.world.Examples = append(k.world.Examples, example)
		assert.Contains(t, failing.Report(t, k.check), want)
	}
}

func TestARecordedCallCanNeedAnEarlierOne(t *testing.T) {
	onlySender := mistake{tool: "transfer", classify: func(in arguments) plan.Call { return plan.Writes(userKey(in.From)) }}
	k := newKit(t, onlySender, "rename_user", "transfer", "get_user")
	run := k.run
	k.run = func(ctx context.Context, name string, in arguments) (string, error) {
		sender, _ := run(ctx, "get_user", arguments{Email: in.From})
		if name == "transfer" && !strings.Contains(sender, "Verified") {
			return "", errors.New("the sender is not verified")
		}
		return run(ctx, name, in)
	}
	var err error
	k.world.Examples, err = tool.ParseCalls([]byte(`{"calls": [
		{"id": "1", "name": "get_user", "arguments": {"email": "cy@example.com"}},
		{"id": "2", "name": "rename_user", "arguments": {"email": "ann@example.com", "text": "Verified"}},
		{"id": "3", "name": "transfer", "arguments": {"from": "ann@example.com", "to": "bob@example.com", "amount": 1}}]}`))
	require.NoError(t, err)
	report := failing.Report(t, k.check)
	assert.Contains(t, report, `let transfer also claim plan.Writes("users/bob@example.com")`)
	assert.NotContains(t, report, "No call of")
}

func TestFindsTheOneSpecialRecordAmongThirty(t *testing.T) {
	k := newKit(t, mistake{tool: "delete_ticket", classify: writesTicket}, "delete_ticket", "get_user")
	k.world.New = func() (*desk, error) {
		d, err := newDesk()
		for i := range 30 {
			d.Tickets[ticketID(i)] = &ticket{Owner: emails[0]}
		}
		d.Tickets[ticketID(29)].Fee = 20
		return d, err
	}
	run := k.run
	k.run = func(ctx context.Context, name string, in arguments) (string, error) {
		if name == "delete_ticket" {
			run(ctx, "set_status", arguments{ID: in.ID, Status: "refunded"})
		}
		return run(ctx, name, in)
	}
	assert.Contains(t, failing.Report(t, k.check), `"T-130"`)
}

func TestValuesAreSpelledInOtherWays(t *testing.T) {
	asWritten := mistake{tool: "rename_user", classify: func(in arguments) plan.Call { return plan.Writes(in.Email) }}
	k := newKit(t, asWritten, "rename_user")
	k.world.Examples = nil
	k.world.Values = map[string][]any{"email": {"ann@example.com"}}
	assert.Contains(t, failing.Report(t, k.check), "ANN@EXAMPLE.COM")
}

func TestNormalizeHidesNewIDsButNoMistake(t *testing.T) {
	id := regexp.MustCompile(`"request":"\w+"`)
	reportWith := func(m mistake, normalize func(string) string) string {
		k := newKit(t, m, "get_ticket", "set_title")
		stamp := func(text string, err error) (string, error) {
			return fmt.Sprintf(`{"request":%q,"data":%s}`, rand.Text(), text), err
		}
		run := k.run
		k.run = func(ctx context.Context, name string, in arguments) (string, error) { return stamp(run(ctx, name, in)) }
		k.world.Digest = func(d *desk) (string, error) { return stamp(d.dump()) }
		k.world.Normalize = normalize
		return failing.Report(t, k.check)
	}
	withoutID := func(text string) string { return id.ReplaceAllString(text, `"request":""`) }
	assert.Contains(t, reportWith(mistake{}, nil), "World.Normalize")
	assert.Empty(t, reportWith(mistake{}, withoutID))
	assert.Contains(t, reportWith(titleAsRead, withoutID), "- /data/title:")
}

func TestAStoreThatUsesTheContextNeedsNoSleepAndNoSecondProcessor(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	assert.Contains(t, failing.Report(t, newKit(t, freeCounter, "vote").check), freeCounter.advice)
}

// A logger is a test that keeps its log.
type logger struct {
	testing.TB
	text string
}

func (l *logger) Logf(format string, args ...any) { l.text += fmt.Sprintf(format+"\n", args...) }

func TestAnExampleThatFailsIsLogged(t *testing.T) {
	k := newKit(t, mistake{}, "get_ticket")
	k.world.Examples = append(k.world.Examples, tool.Call{Name: "get_ticket", Arguments: `{"id":"T-999"}`})
	log := &logger{TB: t}
	k.check(log)
	assert.Contains(t, log.text, `the example get_ticket {"id":"T-999"} fails`)
	assert.Equal(t, 1, strings.Count(log.text, "the example"))
}

func TestWideClaimsAreOnlyHints(t *testing.T) {
	logOf := func(m mistake, hints bool) string {
		k := newKit(t, m, "get_ticket", "set_title")
		k.world.HintWideClaims, k.world.Pairs = hints, 15
		log := &logger{TB: t}
		k.check(log)
		return log.text
	}
	always := func(tool string, class plan.Call) mistake {
		return mistake{tool: tool, classify: func(arguments) plan.Call { return class }}
	}
	for _, m := range []mistake{
		always("get_ticket", plan.Call{}),
		always("get_ticket", plan.ReadsTree("tickets")),
		always("set_title", plan.WritesTree("tickets")),
	} {
		log := logOf(m, true)
		assert.Contains(t, log, "Hint: "+m.tool+" may claim too much")
		assert.Equal(t, 1, strings.Count(log, "Hint:"), log)
	}
	assert.NotContains(t, logOf(always("get_ticket", plan.Call{}), false), "Hint:")
	precise := logOf(mistake{}, true)
	assert.NotContains(t, precise, "Hint:")
	assert.Contains(t, precise, "tried 15 of")
}

func TestPropertyFindsAMistake(t *testing.T) {
	k := newKit(t, titleAsRead, "get_ticket", "set_title")
	setFlag(t, "rapid.checks", 1000)
	report := failing.Report(t, func(t testing.TB) { rapid.Check(t, tooltest.Property(t, k.world, k.tools)) })
	assert.Contains(t, report, "claims too little")
}

// The fuzzer kills a process that needs more than 10 seconds for one input.
func TestTheFirstInputOfPropertyNeedsOnlyThreeWorlds(t *testing.T) {
	k := newKit(t, mistake{}, "get_ticket", "set_title")
	worlds := 0
	k.world.New = func() (*desk, error) {
		worlds++
		return newDesk()
	}
	property := tooltest.Property(t, k.world, k.tools)
	worlds = 0
	rapid.MakeFuzz(property)(t, []byte(strings.Repeat("seed input.", 200)))
	assert.Positive(t, worlds)
	assert.LessOrEqual(t, worlds, 3)
}
