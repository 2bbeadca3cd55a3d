package adapter_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/rules"
)

func newGuard(t require.TestingT, limits ...adapter.Limit) *adapter.Guard {
	g, err := adapter.New(adapter.Config{Limits: limits, Rules: rules.Rules{
		"read": rules.ReadsKey("k", "key"), "edit": rules.WritesKey("k", "key"), "search*": {Free: true},
	}})
	require.NoError(t, err)
	return g
}

// A played call says what the framework does with it.
type played struct {
	adapter.Call
	shown              adapter.Call // to the hook around the tool
	key                string
	late, takes        time.Duration
	skipped, interrupt bool
}

func drawCall(t *rapid.T, i int) *played {
	c := &played{
		key:       rapid.SampledFrom([]string{"a", "b"}).Draw(t, "key"),
		late:      time.Duration(rapid.IntRange(0, 5).Draw(t, "late")) * time.Millisecond,
		takes:     time.Duration(rapid.IntRange(1, 30).Draw(t, "takes")) * time.Second,
		skipped:   rapid.IntRange(0, 5).Draw(t, "skipped") == 5,
		interrupt: rapid.IntRange(0, 5).Draw(t, "interrupt") == 5,
	}
	c.Name = rapid.SampledFrom([]string{"edit", "read", "undeclared"}).Draw(t, "tool")
	c.ID, c.Arguments = fmt.Sprint(i), fmt.Sprintf(`{"key":%q,"n":%d}`, c.key, i)
	c.shown = c.Call
	switch rapid.SampledFrom([]string{"equal calls", "no id", "equal id", "hidden id", "late id", "repaired"}).Draw(t, "kind") {
	case "equal calls":
		c.Arguments = fmt.Sprintf(`{"key":%q}`, c.key)
		c.shown = c.Call
	case "no id":
		c.ID, c.shown.ID = "", ""
	case "equal id":
		c.ID, c.shown.ID = "x", "x"
	case "hidden id":
		c.shown.ID = ""
	case "late id":
		c.ID = ""
	case "repaired":
		c.Arguments += "}"
	}
	return c
}

func (c *played) run(store *sync.Map) string {
	old, _ := store.LoadOrStore(c.key, "")
	time.Sleep(c.takes)
	if c.Name != "read" {
		store.Store(c.key, old.(string)+c.ID+c.Arguments)
	}
	now, _ := store.Load(c.key)
	return now.(string)
}

// play runs the calls that have no result yet, and reports whether some were interrupted.
func play(t *rapid.T, order *adapter.Order, limit int, calls []*played, results []string, store *sync.Map) bool {
	var open []int
	for i, c := range calls {
		if results[i] == "" {
			order.Expect(c.Call)
			open = append(open, i)
		}
	}
	var group errgroup.Group
	group.SetLimit(limit)
	for _, i := range open {
		group.Go(func() error {
			c := calls[i]
			if time.Sleep(c.late); c.skipped {
				order.Skip(c.shown)
				return nil
			}
			err := order.Run(context.Background(), c.shown, func(context.Context) error {
				if c.interrupt {
					c.interrupt = false
					return exec.ErrPaused
				}
				results[i] = "=" + c.run(store)
				return nil
			})
			assert.NotErrorIs(t, err, exec.ErrAbsent)
			return err
		})
	}
	return errors.Is(group.Wait(), exec.ErrPaused)
}

func TestAnyFrameworkGetsTheSerialResults(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		calls := make([]*played, rapid.IntRange(2, 10).Draw(t, "calls"))
		for i := range calls {
			calls[i] = drawCall(t, i)
		}
		limit := rapid.SampledFrom([]int{-1, 1, 3}).Draw(t, "limit")
		rapid.SyncTest(t, func(t *rapid.T) {
			var serial, store sync.Map
			want, got := make([]string, len(calls)), make([]string, len(calls))
			for i, c := range calls {
				if !c.skipped {
					want[i] = "=" + c.run(&serial)
				}
			}
			guard := newGuard(t)
			for range len(calls) + 1 {
				if !play(t, guard.NewOrder(), limit, calls, got, &store) {
					break
				}
			}
			assert.Equal(t, want, got)
		})
	})
}

func edit(id, key string) adapter.Call {
	return adapter.Call{ID: id, Name: "edit", Arguments: fmt.Sprintf(`{"key":%q}`, key)}
}

func second(context.Context) error {
	time.Sleep(time.Second)
	return nil
}

// together starts all calls at once, and returns how long they take.
func together(t *testing.T, order func() *adapter.Order, calls ...adapter.Call) time.Duration {
	start := time.Now()
	var wg sync.WaitGroup
	for _, c := range calls {
		wg.Go(func() { assert.NoError(t, order().Run(t.Context(), c, second)) })
	}
	wg.Wait()
	return time.Since(start)
}

func TestAcrossMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGuard(t, adapter.Limit{Max: 2, Tools: []string{"search_web", "search_code"}})
		web, code := adapter.Call{Name: "search_web"}, adapter.Call{Name: "search_code"}
		assert.Equal(t, time.Second, together(t, g.NewOrder, web, code, edit("", "a"), edit("", "b")))
		assert.Equal(t, 2*time.Second, together(t, g.NewOrder, web, web, code), "the limit")
		assert.Equal(t, 2*time.Second, together(t, g.NewOrder, edit("", "a"), edit("", "a")), "a conflict")
		assert.Equal(t, 2*time.Second, together(t, g.NewOrder, web, adapter.Call{Name: "undeclared"}))
	})
}

func TestArgumentsRewrittenToAnotherKeyAreKeptApart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newGuard(t).NewOrder()
		o.Expect(edit("1", "a"), edit("2", "b"))
		assert.Equal(t, 2*time.Second, together(t, func() *adapter.Order { return o }, edit("1", "b"), edit("2", "b")))
	})
}

func TestSerialFrameworkDoesNotHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, ctx := newGuard(t), t.Context()
		o := g.NewOrder()
		o.Expect(edit("1", "a"), edit("2", "a"), edit("3", "a"), edit("4", "a"))
		assert.Panics(t, func() { _ = o.Run(ctx, edit("1", "a"), func(context.Context) error { panic("bug") }) })
		assert.NoError(t, o.Run(ctx, edit("1", "a"), second), "a retry")
		assert.NoError(t, o.Run(ctx, edit("2", "a"), func(ctx context.Context) error {
			return g.NewOrder().Run(ctx, edit("", "a"), second)
		}), "a sub-agent")
		assert.ErrorIs(t, o.Run(ctx, edit("4", "a"), second), exec.ErrAbsent)
	})
}

func TestWrongConfig(t *testing.T) {
	limited := func(name string) adapter.Config {
		return adapter.Config{Rules: rules.Rules{"search*": {Free: true}}, Limits: []adapter.Limit{{Max: 1, Tools: []string{name}}}}
	}
	for want, c := range map[string]adapter.Config{
		"edit: each use needs":    {Rules: rules.Rules{"edit": rules.WritesPath("")}},
		"at least 1":              {Limits: []adapter.Limit{{Tools: []string{"search"}}}},
		`"serch" is not declared`: limited("serch"),
		`"search*" is a pattern`:  limited("search*"),
		"is immediate":            {Rules: rules.Rules{"stop": {Immediate: true}}, Limits: limited("stop").Limits},
		"not both":                {Root: rules.Recorded("/"), RootContext: rootOf},
		`"a" is in both`: {
			Funcs:        map[string]adapter.Func{"a": adapter.Typed[int](nil)},
			ContextFuncs: map[string]adapter.ContextFunc{"a": adapter.TypedContext[int](nil)},
		},
		"needs a domain": {Options: []exec.Option{exec.In(nil)}},
	} {
		_, err := adapter.New(c)
		assert.ErrorContains(t, err, want)
	}
}

func TestFailedDeclarationRunsAlone(t *testing.T) {
	g, err := adapter.New(adapter.Config{Funcs: map[string]adapter.Func{
		"panics": func(json.RawMessage) (plan.Call, error) { panic("bug") },
		"fails":  func(json.RawMessage) (plan.Call, error) { return plan.Free(), errors.New("bug") },
	}})
	require.NoError(t, err)
	for _, name := range []string{"panics", "fails"} {
		class, err := g.Classify(adapter.Call{Name: name})
		assert.ErrorContains(t, err, "bug")
		assert.True(t, class.Exclusive())
	}
}
