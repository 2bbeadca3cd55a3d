package adapter_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/hint"
	"github.com/keywave-go/keywave/tool/adapter/internal/scenario"
	"github.com/keywave-go/keywave/tool/adapter/internal/validate"
	"github.com/keywave-go/keywave/tool/rules"
)

func guardOf(t testing.TB, config adapter.Config) *adapter.Guard {
	guard, err := adapter.New(config)
	require.NoError(t, err)
	return guard
}

func sleep(d time.Duration) func(context.Context) error {
	return func(context.Context) error {
		time.Sleep(d)
		return nil
	}
}

// occupy runs a call of another session in the background.
func occupy(t *testing.T, guard *adapter.Guard, c adapter.Call, d time.Duration) {
	var wg sync.WaitGroup
	t.Cleanup(wg.Wait)
	wg.Go(func() { assert.NoError(t, guard.NewOrder().Run(t.Context(), c, sleep(d))) })
	synctest.Wait()
}

// The loop of the example passes the scenarios of the adapters, if it checks arguments first.
func TestSessionsOfAnOwnLoop(t *testing.T) {
	schema := validate.Strict(json.RawMessage(`{"required": ["file"], "properties": {"file": {"type": "string"}}}`))
	scenario.TestSessions(t, func(ctx context.Context, t testing.TB, guard *adapter.Guard, body scenario.Body, calls []adapter.Call) string {
		if err := schema.Check(calls[0].Arguments); err != nil {
			return err.Error()
		}
		tools := map[string]myTool{}
		for _, name := range scenario.ServiceTools {
			tools[name] = func(ctx context.Context, arguments string) (string, error) {
				var in scenario.Args
				assert.NoError(t, json.Unmarshal([]byte(arguments), &in))
				return body(ctx, name, in)
			}
		}
		return fmt.Sprint(runMessage(ctx, guard, tools, calls))
	})
}

func TestDoubtfulCallFailsOnlyInsteadOfWaiting(t *testing.T) {
	invalid := func() error { return errors.New("invalid") }
	valid := func() error { return nil }
	config := adapter.Config{
		Rules: rules.Rules{"edit": rules.WritesKey("k", "key"), "hidden": {}, "*": {}},
		Funcs: map[string]adapter.Func{
			"typed": adapter.Typed(func(struct{ N int }) (plan.Call, error) { return plan.Call{}, errors.New("unsure") }),
		},
	}
	for name, tt := range map[string]struct {
		call    adapter.Call
		facts   hint.Facts
		refused bool
	}{
		"unknown":                  {adapter.Call{Name: "other"}, hint.Facts{UnknownTool: true}, true},
		"unlisted, with a rule":    {adapter.Call{Name: "hidden"}, hint.Facts{UnknownTool: true}, false},
		"unlisted, with a Func":    {adapter.Call{Name: "typed"}, hint.Facts{UnknownTool: true}, false},
		"undecodable":              {adapter.Call{Name: "typed", Arguments: `{"n": ""}`}, hint.Facts{}, true},
		"invalid, with exact keys": {edit("", "a"), hint.Facts{Validate: invalid}, false},
		"the same, enforced":       {edit("", "a"), hint.Facts{Validate: invalid, Enforced: true}, true},
		"undecodable, yet valid":   {adapter.Call{Name: "typed", Arguments: `{"n": 1e30}`}, hint.Facts{Validate: valid, Enforced: true}, true},
		"invalid misfit":           {adapter.Call{Name: "edit"}, hint.Facts{Validate: invalid}, true},
		"valid misfit":             {adapter.Call{Name: "edit"}, hint.Facts{Validate: valid}, false},
		"invalid and exclusive":    {adapter.Call{Name: "hidden"}, hint.Facts{Validate: invalid}, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			refusing := config
			refusing.RefuseBadCalls = true
			guard, ctx := guardOf(t, refusing), hint.With(t.Context(), tt.facts)
			order := guard.NewOrder()
			order.Expect(edit("first", "a"), tt.call)
			go order.Run(t.Context(), edit("first", "a"), second)
			assert.NoError(t, order.Run(ctx, tt.call, second), "%s waits for its own message", name)

			occupy(t, guard, edit("", "a"), time.Minute)
			err := guard.NewOrder().Run(ctx, tt.call, second)
			assert.Equal(t, tt.refused, hint.IsRefusal(err), name)
			assert.Equal(t, tt.refused, err != nil, name)

			guard = guardOf(t, config)
			occupy(t, guard, edit("", "a"), time.Minute)
			assert.NoError(t, guard.NewOrder().Run(ctx, tt.call, second), "%s runs by default", name)
		})
	}
}

// A bucket names files by keys that package rules does not know.
type bucket struct{}

func (bucket) Reads(paths ...string) (plan.Call, error)  { return plan.Reads(paths...), nil }
func (bucket) Writes(paths ...string) (plan.Call, error) { return plan.Writes(paths...), nil }

func TestMisfitClaimsAllThatItsRuleCanMean(t *testing.T) {
	for _, tt := range []struct {
		rule rules.Rule
		root rules.Paths
		want plan.Call
	}{
		{rules.ReadsKey("task", "id"), bucket{}, plan.ReadsTree("task")},
		{rules.WritesPath("file"), rules.Recorded("/"), plan.WritesTree("file")},
		{rules.WritesPath("file"), bucket{}, plan.Call{}},
	} {
		guard := guardOf(t, adapter.Config{Rules: rules.Rules{"tool": tt.rule}, Root: tt.root})
		class, err := guard.Classify(adapter.Call{Name: "tool"})
		assert.ErrorContains(t, err, "is missing")
		assert.Equal(t, tt.want, class)
	}
}

func TestDefaultRootIsTheWorkingDirectory(t *testing.T) {
	guard := guardOf(t, adapter.Config{Rules: rules.Rules{"read": rules.ReadsPath("file")}})
	class, err := guard.Classify(adapter.Call{Name: "read", Arguments: `{"file": "guard.go"}`})
	require.NoError(t, err)
	assert.Regexp(t, "/tool/adapter/guard.go$", class.Claims[0].Key)
}

func TestCallWithoutItsDirectoryIsNotRun(t *testing.T) {
	for want, root := range map[string]func(context.Context) (rules.Paths, error){
		"not signed in": rootOf,
		"returned nil":  func(context.Context) (rules.Paths, error) { return nil, nil },
		"panicked: bug": func(context.Context) (rules.Paths, error) { panic("bug") },
	} {
		guard := guardOf(t, adapter.Config{
			Rules: rules.Rules{"edit": rules.WritesPath("key"), "search": {Free: true}}, RootContext: root,
		})
		assert.ErrorContains(t, guard.NewOrder().Run(t.Context(), edit("", "a"), sleep(0)), want)
		assert.NoError(t, guard.NewOrder().Run(t.Context(), adapter.Call{Name: "search"}, sleep(0)))
	}
}

func TestCancelledLookUpIsAnErrorOfTheRun(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	lookUp := func(context.Context, json.RawMessage) (plan.Call, error) {
		cancel()
		return plan.Free(), errors.New("connection closed")
	}
	guard := guardOf(t, adapter.Config{ContextFuncs: map[string]adapter.ContextFunc{"edit": lookUp}})
	err := guard.NewOrder().Run(ctx, edit("", "a"), sleep(0))
	assert.ErrorIs(t, err, context.Canceled)
	assert.False(t, hint.IsRefusal(err))
}

func TestImmediateCallNeedsNoPermit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		guard := guardOf(t, adapter.Config{
			Rules:   rules.Rules{"stop": {Immediate: true}},
			Options: []exec.Option{exec.Shared(semaphore.NewWeighted(1)), exec.Limit(1)},
		})
		occupy(t, guard, edit("", "a"), time.Minute)
		assert.Equal(t, time.Second, together(t, guard.NewOrder, adapter.Call{Name: "stop"}, adapter.Call{Name: "stop"}))
	})
}

func TestObserverSeesEachStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var events []adapter.Event
		observer := func(ctx context.Context, c adapter.Call, _ exec.Caller) (context.Context, func(adapter.Event)) {
			return ctx, func(e adapter.Event) {
				if c.ID == "watched" {
					events = append(events, adapter.Event{Step: e.Step, Err: e.Err})
				}
			}
		}
		guard := guardOf(t, adapter.Config{Observer: observer})
		occupy(t, guard, edit("", "a"), time.Second)
		fail := func(context.Context) error { return adapter.ErrResult }
		require.NoError(t, guard.NewOrder().Run(t.Context(), edit("watched", "a"), fail))
		want := []adapter.Event{{Step: exec.Waiting}, {Step: exec.Started}, {Step: exec.Settled, Err: adapter.ErrResult}}
		assert.Equal(t, want, events)
	})
}

func TestOrderForgetsFinishedCalls(t *testing.T) {
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	observer := func(ctx context.Context, _ adapter.Call, _ exec.Caller) (context.Context, func(adapter.Event)) {
		return ctx, func(adapter.Event) {}
	}
	order := guardOf(t, adapter.Config{Observer: observer}).NewOrder()
	const calls = 16000 // enough to hide what the gate keeps of its last calls
	heap()              // pools are emptied only by the second collection
	before := heap()
	for range calls / 2 {
		order.Expect(edit("1", "a"), edit("2", "a"))
		require.NoError(t, order.Run(t.Context(), edit("1", "a"), sleep(0)))
		require.NoError(t, order.Run(t.Context(), edit("2", "a"), sleep(0)))
	}
	assert.Less(t, (heap()-before)/calls, int64(20), "bytes for each call")
	runtime.KeepAlive(order)
}

func TestCallThatNeedsInputKeepsItsPlace(t *testing.T) {
	ask := func(context.Context) error { return hint.ErrInputRequired }
	repeat := func(order *adapter.Order, c adapter.Call, body func(context.Context) error) {
		order.Expect(c)
		_ = order.Run(hint.With(context.Background(), hint.Facts{Repeat: true}), c, body)
	}
	for name, tt := range map[string]struct {
		afterAMinute func(*adapter.Order)
		nextWaits    time.Duration
	}{
		"repeated":       {func(o *adapter.Order) { repeat(o, edit("3", "a"), second) }, 61 * time.Second},
		"asks again":     {func(o *adapter.Order) { repeat(o, edit("3", "a"), ask) }, 3 * time.Minute},
		"cancelled":      {func(o *adapter.Order) { o.Skip(adapter.Call{ID: "1"}) }, time.Minute},
		"never answered": {func(o *adapter.Order) { repeat(o, edit("3", "b"), second) }, 2 * time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			order, start := newGuard(t).NewOrder(), time.Now()
			order.Expect(edit("1", "a"), edit("2", "a"))
			require.ErrorIs(t, order.Run(t.Context(), edit("1", "a"), ask), hint.ErrInputRequired)
			time.AfterFunc(time.Minute, func() { tt.afterAMinute(order) })
			assert.NoError(t, order.Run(t.Context(), edit("2", "a"), sleep(0)), name)
			assert.Equal(t, tt.nextWaits, time.Since(start), name)

			order.Expect(edit("4", "a"))
			assert.NoError(t, order.Run(t.Context(), edit("4", "a"), sleep(0)), "%s leaves no place behind", name)
		})
	}
}

func TestServerDoesNotWaitForeverForItsSender(t *testing.T) {
	for name, tt := range map[string]struct {
		ofAgent adapter.Call
		takes   time.Duration
		fails   bool
	}{
		"the same call":   {adapter.Call{Name: "files_edit", Arguments: `{ "key": "a" }`}, time.Minute, true},
		"one that ends":   {edit("", "a"), 9 * time.Second, false},
		"other arguments": {edit("", "b"), time.Minute, false},
		"another tool":    {adapter.Call{Name: "read", Arguments: `{"key":"a"}`}, time.Minute, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			guard := guardOf(t, adapter.Config{})
			occupy(t, guard, tt.ofAgent, tt.takes)
			occupy(t, guard, adapter.Call{Name: "unrelated"}, time.Minute)
			err := guard.NewOrder().Run(hint.With(t.Context(), hint.Facts{FromClient: true}), edit("", "a"), second)
			assert.Equal(t, tt.fails, err != nil, "%s: %v", name, err)
			time.Sleep(time.Hour)
		})
	}
}

func TestServerWaitsForAnEqualCallThatHasLongBeenRunning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		guard := newGuard(t)
		occupy(t, guard, edit("", "a"), time.Minute)
		time.Sleep(3 * time.Second)
		ctx := hint.With(t.Context(), hint.Facts{FromClient: true})
		assert.NoError(t, guard.NewOrder().Run(ctx, edit("", "a"), second))
	})
}

func TestDoubtfulCallDoesNotWaitForeverForItsSender(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		guard, hidden := newGuard(t), adapter.Call{Name: "hidden"}
		occupy(t, guard, hidden, time.Minute)
		ctx := hint.With(t.Context(), hint.Facts{FromClient: true, UnknownTool: true})
		assert.ErrorContains(t, guard.NewOrder().Run(ctx, hidden, second), "a guard of its own")
	})
}

func TestRepairedArgumentsAreClassifiedAgain(t *testing.T) {
	order := newGuard(t).NewOrder()
	order.Expect(edit("1", "a"))
	writeB := func(ctx context.Context) error { return exec.CheckClaims(ctx, plan.Writes("k/b")) }
	assert.NoError(t, order.Run(t.Context(), edit("1", "b"), writeB))
}

// A link is a directory in which every path leads to one file, which can change.
type link struct{ target string }

func (l *link) Reads(...string) (plan.Call, error)  { return plan.Reads(l.target), nil }
func (l *link) Writes(...string) (plan.Call, error) { return plan.Writes(l.target), nil }

func TestPathsAndFuncsAreClassifiedAgain(t *testing.T) {
	root := new(link)
	follow := func(json.RawMessage) (plan.Call, error) { return root.Writes() }
	writeNew := func(ctx context.Context) error { return exec.CheckClaims(ctx, plan.Writes("new")) }
	for _, config := range []adapter.Config{
		{Rules: rules.Rules{"edit": rules.WritesPath("key")}, Root: root},
		{Funcs: map[string]adapter.Func{"edit": follow}},
	} {
		order := guardOf(t, config).NewOrder()
		root.target = "old"
		order.Expect(edit("1", "a"))
		root.target = "new"
		assert.NoError(t, order.Run(t.Context(), edit("1", "a"), writeNew))
	}
}

func TestOnlyTheOptionLimitOrdersIndependentCalls(t *testing.T) {
	for want, options := range map[string][]exec.Option{"cba": nil, "abc": {exec.Limit(1)}} {
		synctest.Test(t, func(t *testing.T) {
			order := guardOf(t, adapter.Config{
				Rules:   rules.Rules{"search": {Free: true}},
				Limits:  []adapter.Limit{{Max: 1, Tools: []string{"search"}}},
				Options: options,
			}).NewOrder()
			calls := []adapter.Call{{ID: "a", Name: "search"}, {ID: "b", Name: "search"}, {ID: "c", Name: "search"}}
			order.Expect(calls...)
			ran := ""
			var wg sync.WaitGroup
			for _, c := range slices.Backward(calls) {
				body := func(context.Context) error {
					ran += c.ID
					return nil
				}
				wg.Go(func() { assert.NoError(t, order.Run(t.Context(), c, body)) })
				synctest.Wait()
			}
			wg.Wait()
			assert.Equal(t, want, ran)
		})
	}
}
