package tooltest_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/failing"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// A till redeems each coupon once. Its tool does not claim the receipt.
type till map[string]map[string]string

func newTill() till {
	return till{"coupons": {"C1": "valid", "C2": "valid"}, "receipt": {"last": "none"}}
}

func (s till) tools() ([]*tool.Tool, error) {
	var mu sync.Mutex
	redeem, err := tool.New(tool.Spec[readArgs, string]{
		Name:     "redeem",
		Classify: func(in readArgs) (plan.Call, error) { return plan.Writes(in.Name), nil },
		Run: func(_ context.Context, in readArgs) (string, error) {
			mu.Lock()
			defer mu.Unlock()
			if s["coupons"][in.Name] != "valid" {
				return "", errors.New("no such coupon")
			}
			s["coupons"][in.Name], s["receipt"]["last"] = "used", in.Name
			return "redeemed", nil
		},
	})
	return []*tool.Tool{redeem}, err
}

func tillWorld(open func() till) tooltest.World[till] {
	return tooltest.World[till]{
		New: func() (till, error) { return open(), nil },
		Digest: func(s till) (string, error) {
			data, err := json.Marshal(s)
			return string(data), err
		},
		Examples: []tool.Call{{ID: "1", Name: "redeem", Arguments: `{"name": "C1"}`}},
	}
}

// explorationOf returns the failure of a test before it compares any orders. The clock stands still.
func explorationOf[W any](t *testing.T, world tooltest.World[W], tools func(W) ([]*tool.Tool, error)) (report string) {
	synctest.Test(t, func(t *testing.T) {
		report = failing.Report(t, func(t testing.TB) { tooltest.Property(t, world, tools) })
	})
	return report
}

func TestWorldsThatShareDataAreRefused(t *testing.T) {
	for name, open := range map[string]func(seed till) till{
		"the same map":      func(seed till) till { return seed },
		"a shallow copy":    maps.Clone[till],
		"a forgotten table": func(seed till) till { return till{"coupons": seed["coupons"], "receipt": {}} },
	} {
		for inOneLine, leftOver := range map[bool]string{false: `+ /coupons/C1: "used"`, true: "C1:used"} {
			seed, unclosed := newTill(), 0
			world := tillWorld(func() till { unclosed++; return open(seed) })
			world.Close = func(till) error { unclosed--; return nil }
			if inOneLine {
				world.Digest = func(s till) (string, error) { return fmt.Sprint(s), nil }
			}
			report := explorationOf(t, world, till.tools)
			assert.Contains(t, report, "Let World.New build all data anew", name)
			assert.Contains(t, report, leftOver, name)
			assert.Zero(t, unclosed, name)
		}
	}
}

func TestWhatCountsAsLeftOver(t *testing.T) {
	for _, tt := range []struct {
		start, changed, next string
		isLeftOver           bool
	}{
		{"[a] []", "[] [a]", "[] [a]", true},
		{"a\nb\ntotal 2", "b\ntotal 1", "b\ntotal 2", true},
		{"total 0", "a\ntotal 1", "a\ntotal 0", true},
		{"due Monday", "due", "due Tuesday", false},
		{"a weekend", "b weekend", "a", false},
		{"a Monday", "b Monday", "a Tuesday", false},
		{`{"count":1,"day":1}`, `{"count":2,"day":1}`, `{"count":1,"day":2}`, false},
		{`{"sent":null}`, `{"sent":["a"]}`, `{"sent":[]}`, false},
		{`{"bytes":null}`, `{"bytes":"YQ=="}`, `{"bytes":""}`, false},
		{`{"to":null,"cc":null}`, `{"to":{"a":1},"cc":{}}`, `{"to":{},"cc":{}}`, true},
		{`{"to":null,"cc":null}`, `{"to":{"a":1},"cc":{}}`, `{"to":{},"cc":null}`, false},
		{`[]string(nil)`, `[]string{"a"}`, `[]string{}`, false},
		{`{"sent":null,"n":0}`, `{"sent":["a"],"n":1}`, `{"sent":[],"n":1}`, true},
		{`{"cart":null,"n":0}`, `{"cart":[],"n":1}`, `{"cart":[],"n":0}`, true},
		{`{"lock":null,"n":0}`, `{"n":1}`, `{"n":0}`, true},
		{"map[a:<nil>] 0", "map[] 1", "map[] 0", true},
	} {
		fresh := tt.start
		world := tooltest.World[*string]{
			New:      func() (*string, error) { return new(fresh), nil },
			Digest:   func(state *string) (string, error) { return *state, nil },
			Examples: []tool.Call{{Name: "change"}},
		}
		report := explorationOf(t, world, func(state *string) ([]*tool.Tool, error) {
			change, err := newTool("change", free, func(*notes, struct{}) string {
				*state, fresh = tt.changed, tt.next
				return "done"
			})(nil)
			return []*tool.Tool{change}, err
		})
		assert.Equal(t, tt.isLeftOver, report != "", "%+v: %s", tt, report)
	}
}

func TestAFakeThatIsResetInPlaceIsNotTakenForSharedData(t *testing.T) {
	type mailer struct {
		Sent    []string
		Archive []string
	}
	for _, archives := range []bool{false, true} { // the reset forgets the archive
		fake := new(mailer)
		world := tooltest.World[*mailer]{
			New:      func() (*mailer, error) { fake.Sent = fake.Sent[:0]; return fake, nil },
			Digest:   func(m *mailer) (string, error) { return fmt.Sprintf("%#v", *m), nil },
			Examples: []tool.Call{{Name: "send"}, {Name: "flush"}},
		}
		report := explorationOf(t, world, func(m *mailer) ([]*tool.Tool, error) {
			send, _ := newTool("send", free, func(*notes, struct{}) string {
				m.Sent = append(m.Sent, "a")
				return "done"
			})(nil)
			flush, err := newTool("flush", free, func(*notes, struct{}) string {
				m.Sent = nil
				if archives {
					m.Archive = []string{}
				}
				return "done"
			})(nil)
			return []*tool.Tool{send, flush}, err
		})
		assert.Equal(t, archives, report != "", report)
	}
}

func TestAClockInTheDigestIsNotTakenForSharedData(t *testing.T) {
	world := tillWorld(newTill)
	world.Digest = func(s till) (string, error) {
		if s["receipt"]["last"] != "none" {
			time.Sleep(time.Second)
		}
		return fmt.Sprint(s, time.Now().Unix()), nil
	}
	assert.Empty(t, explorationOf(t, world, till.tools))
}

func TestAnUnsortedDigestIsNotTakenForSharedData(t *testing.T) {
	world, digests := tillWorld(newTill), 0
	world.Digest = func(till) (string, error) {
		digests++
		return []string{"a b", "b a"}[digests/3%2], nil
	}
	assert.Empty(t, explorationOf(t, world, till.tools))
}

func TestToolsThatIgnoreTheirWorldAreRefusedUntilTheAdviceIsFollowed(t *testing.T) {
	global := newTill()
	check := func(open func() till) string {
		tools := func(till) ([]*tool.Tool, error) { return global.tools() }
		return failing.Report(t, func(t testing.TB) { tooltest.Check(t, tillWorld(open), tools) })
	}
	assert.Regexp(t, `(?s)create or reset the store.*- redeemed.*\+ .*no such coupon`, check(newTill))
	assert.Contains(t, check(func() till { global = newTill(); return global }), "claims too little")
}

func TestAQuotaOutsideTheWorldIsNotTakenForSharedData(t *testing.T) {
	for example, class := range map[string]plan.Call{`{"name":"C1"}`: plan.Writes("mail"), `{"name":"C9"}`: plan.Reads("mail")} {
		world, calls := tillWorld(newTill), 0
		world.Examples = []tool.Call{{Name: "mail"}, {Name: "redeem", Arguments: example}}
		assert.Empty(t, explorationOf(t, world, func(s till) ([]*tool.Tool, error) {
			tools, _ := s.tools()
			mail, err := newTool("mail", func(struct{}) plan.Call { return class }, func(*notes, struct{}) string {
				calls++
				return fmt.Sprint("over the quota: ", calls > 1)
			})(nil)
			return append(tools, mail), err
		}))
	}
}

func TestWritesThatTheDigestLacksAreNotTakenForSharedData(t *testing.T) {
	world, names, isWarm := tillWorld(newTill), []string{"a", "b", "c", "d", "e", "f"}, false
	world.Examples, world.Pairs = nil, -1
	for i := range 102 { // more than the exploration runs in one world
		world.Examples = append(world.Examples, tool.Call{Name: names[i%6], Arguments: fmt.Sprintf(`{"name":"%d"}`, i)})
	}
	assert.Empty(t, explorationOf(t, world, func(till) (tools []*tool.Tool, err error) {
		count := 0
		spec := tool.Spec[readArgs, int]{
			Classify: func(readArgs) (plan.Call, error) { return plan.Writes("count"), nil },
			Run: func(context.Context, readArgs) (int, error) {
				count++
				if !isWarm {
					isWarm = true
					return 0, errors.New("the service is starting")
				}
				return count, nil
			},
		}
		tools = make([]*tool.Tool, len(names))
		for i, name := range names {
			spec.Name = name
			tools[i], err = tool.New(spec)
		}
		return tools, err
	}))
}
