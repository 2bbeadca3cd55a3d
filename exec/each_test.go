package exec_test

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// A host has work as its tool type, and keeps a history with lines such as "2s b: not run".
type host struct {
	history []string
	errs    []error
	then    func(w work, err error) // is called after each line
}

func (h *host) each(ctx context.Context, message []work, opts ...exec.Option) error {
	start := time.Now()
	classify := func(w work) plan.Call {
		if w.tool == "unknown" {
			panic(errTest)
		}
		return w.class
	}
	body := func(ctx context.Context, w work) (string, error) { return "ran", w.body(ctx) }
	return exec.Each(ctx, message, classify, body, func(w work, result string, err error) {
		switch err.(type) {
		case nil:
		case *exec.NotRunError:
			result += "not run"
		case *exec.PanicError:
			result += "panicked"
		case *exec.AbandonedError:
			result += "abandoned"
		default:
			result += " and failed"
		}
		h.history = append(h.history, fmt.Sprintf("%v %s: %s", time.Since(start), w.tool, result))
		h.errs = append(h.errs, err)
		if h.then != nil {
			h.then(w, err)
		}
	}, opts...)
}

func writer(name, key string, body func(context.Context) error) work {
	return work{tool: name, class: plan.Writes(key), body: body}
}

func failsAtOnce(context.Context) error  { return errTest }
func panicsAtOnce(context.Context) error { panic("broken") }

func TestE22EachDeliversInOrderWhileCallsRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var h host
		nested := func(context.Context) error { return &exec.NotRunError{Cause: errTest} }
		err := h.each(t.Context(), []work{
			writer("a", "x", takes(time.Second)), writer("b", "y", failsAtOnce), writer("c", "z", panicsAtOnce),
			writer("d", "y", takes(time.Second)), writer("e", "z", nested),
		})
		require.NoError(t, err)
		assert.Equal(t, []string{"1s a: ran", "1s b: ran and failed", "1s c: panicked", "2s d: ran",
			"2s e: ran and failed"}, h.history)
		assert.Same(t, errTest, h.errs[1])
		assert.ErrorIs(t, h.errs[4], errTest)
	})
}

func TestE22EachTellsTheTruthAfterACancel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		deaf := func(context.Context) error { return sleep(t.Context(), time.Minute) }
		var h host
		err := h.each(ctx, []work{
			writer("a", "x", takes(0)), writer("b", "y", takes(time.Hour)), writer("c", "z", deaf),
			writer("d", "z", takes(0)),
		}, exec.GracePeriod(5*time.Second))
		time.Sleep(time.Hour) // the abandoned body returns
		assert.ErrorIs(t, err, context.DeadlineExceeded)
		assert.Equal(t, []string{"0s a: ran", "1s b: ran and failed", "6s c: abandoned", "6s d: not run"}, h.history)
	})
}

// unreachable is a domain whose server is down.
type unreachable struct{ exec.Domain }

func (unreachable) Enqueue(exec.Request) (exec.Lease, error) { return nil, errTest }

func TestE22EachAnswersEveryCallWhenTheLaneCannotWork(t *testing.T) {
	noneRan := []string{"0s a: not run", "0s b: not run", "0s c: not run"}
	noTenant := exec.Tenant(func(context.Context) (string, error) { return "", errTest })
	for name, c := range map[string]struct {
		option  exec.Option
		err     error
		history []string
	}{
		"an invalid option": {exec.Limit(0), exec.ErrOption, noneRan},
		"no tenant":         {noTenant, errTest, noneRan},
		"no domain":         {exec.In(unreachable{}), nil, noneRan},
		"a flush fails": {exec.Flush(failsAtOnce), errTest,
			[]string{"1s a: ran and failed", "1s b: ran", "1s c: not run"}},
		"the observer panics": {exec.Observe(func(exec.Event) { panic(errTest) }), errTest, noneRan},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var h host
				err := h.each(t.Context(), []work{
					writer("a", "x", takes(time.Hour)), writer("b", "y", takes(time.Second)), writer("c", "y", takes(0)),
				}, exec.In(exec.NewDomain()), c.option)
				assert.ErrorIs(t, err, c.err)
				assert.Equal(t, c.history, h.history)
			})
		})
	}
}

func TestE22EachAnswersEveryCallWhenTheHostPanics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var h host
		err := h.each(t.Context(), []work{writer("a", "x", takes(0)), {tool: "unknown"}})
		assert.IsType(t, new(exec.PanicError), err)
		assert.Equal(t, []string{"0s a: not run", "0s unknown: not run"}, h.history)
		assert.ErrorIs(t, h.errs[0], errTest)

		h = host{then: func(work, error) { panic(errTest) }}
		err = h.each(t.Context(), []work{
			writer("a", "x", takes(time.Second)), writer("b", "y", takes(0)), writer("c", "x", takes(0)),
		})
		assert.IsType(t, new(exec.PanicError), err)
		assert.Equal(t, []string{"1s a: ran", "1s b: ran", "1s c: not run"}, h.history)

		h = host{then: func(work, error) { runtime.Goexit() }}
		assert.Error(t, h.each(t.Context(), slices.Repeat([]work{writer("a", "x", takes(0))}, 4)))
		assert.Len(t, h.history, 4)

		h = host{}
		broken := exec.Admit(func() plan.Admission { panic(errTest) })
		assert.Panics(t, func() { _ = h.each(t.Context(), []work{writer("a", "x", takes(0))}, broken) })
		assert.Equal(t, []string{"0s a: not run"}, h.history)
	})
}

func TestEachNeedsItsFunctions(t *testing.T) {
	classify := func(int) plan.Call { return plan.Free() }
	body := func(context.Context, int) (int, error) { return 0, nil }
	var errs []error
	done := func(_, _ int, err error) { errs = append(errs, err) }
	assert.ErrorIs(t, exec.Each(t.Context(), []int{0}, classify, body, nil), exec.ErrOption)
	assert.ErrorIs(t, exec.Each(t.Context(), []int{0}, nil, body, done), exec.ErrOption)
	assert.ErrorIs(t, exec.Each(t.Context(), []int{0}, classify, nil, done), exec.ErrOption)
	assert.Len(t, errs, 2)
	assert.NoError(t, exec.Each(t.Context(), nil, classify, body, done))
}

func TestEachStopsTheCallsThatItsDocPromises(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stopAt := func(failing func(stop func()) work) []string {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			h := host{then: func(_ work, err error) {
				if err != nil {
					cancel()
				}
			}}
			err := h.each(ctx, []work{
				writer("slow", "x", takes(time.Minute)), failing(cancel), writer("follower", "y", takes(0)),
				{tool: "exclusive", body: takes(0)},
			}, exec.Admit(plan.NewKeyed))
			assert.ErrorIs(t, err, context.Canceled)
			return h.history[2:]
		}
		inDone := stopAt(func(func()) work { return writer("failing", "y", failsAtOnce) })
		assert.Equal(t, []string{"1m0s follower: ran", "1m0s exclusive: not run"}, inDone)

		exclusive := stopAt(func(func()) work { return work{body: failsAtOnce} })
		assert.Equal(t, []string{"1m0s follower: not run", "1m0s exclusive: not run"}, exclusive)

		inBody := stopAt(func(stop func()) work {
			return writer("failing", "y", func(context.Context) error {
				stop()
				return errTest
			})
		})
		assert.Equal(t, []string{"0s follower: not run", "0s exclusive: not run"}, inBody)
	})
}

// eachOnDisk runs operations, checks them against a serial run, and returns how long they took.
func eachOnDisk(t *rapid.T, ctx context.Context, ops []operation, opts ...exec.Option) time.Duration {
	var d disk
	var results []*string
	indexes := make([]int, len(ops))
	for i := range indexes {
		indexes[i] = i
	}
	start := time.Now()
	err := exec.Each(ctx, indexes,
		func(i int) plan.Call { return d.classify(ops[i]) },
		func(_ context.Context, i int) (*string, error) { return new(d.do(i, ops[i])), nil },
		func(i int, result *string, err error) {
			assert.Len(t, results, i)
			assert.Equal(t, result == nil, err != nil)
			results = append(results, result)
		}, opts...)
	took := time.Since(start)
	require.Len(t, results, len(ops))
	if ctx.Done() == nil {
		require.NoError(t, err)
		require.NotContains(t, results, (*string)(nil))
	}
	d.requireSerial(t, ops, results)
	return took
}

func TestEachGivesTheResultsOfASerialRun(t *testing.T) {
	for name, admission := range ordered {
		t.Run(name, rapid.MakeCheck(func(t *rapid.T) {
			ops, cancelAt := operations.Draw(t, "calls"), 5*milliseconds.Draw(t, "cancel at")
			opts := []exec.Option{exec.Admit(admission), exec.Limit(rapid.IntRange(1, 8).Draw(t, "limit"))}
			rapid.SyncTest(t, func(t *rapid.T) {
				eachOnDisk(t, context.Background(), ops, opts...)
				ctx, cancel := context.WithTimeout(context.Background(), cancelAt)
				defer cancel()
				eachOnDisk(t, ctx, ops, opts...)
			})
		}))
	}
}

// Keyed promises that for calls of any length, and waves for calls of equal length.
func TestEachIsNoSlowerThanTheRollingPool(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ops := operations.Draw(t, "calls")
		rapid.SyncTest(t, func(t *rapid.T) {
			timeWith := func(admission func() plan.Admission) time.Duration {
				return eachOnDisk(t, context.Background(), ops, exec.Admit(admission), exec.Limit(len(ops)))
			}
			require.LessOrEqual(t, timeWith(plan.NewKeyed), timeWith(plan.NewRolling))
			for i := range ops {
				ops[i].Takes = time.Second
			}
			require.LessOrEqual(t, timeWith(plan.NewWaves), timeWith(plan.NewRolling))
		})
	})
}
