package exec_test

import (
	"context"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

func TestE7PanicIsTheOutcomeOfOneCall(t *testing.T) {
	for want, fail := range map[string]func(){
		"call 1: Run panicked: test error":  func() { panic(errTest) },
		"call 1: Run called runtime.Goexit": runtime.Goexit,
	} {
		j := newJournal()
		jobs := j.jobs(plan.Writes("a"), plan.Writes("a"), plan.Free())
		jobs[0].run = func(context.Context) exec.Outcome { fail(); return exec.Outcome{} }
		require.NoError(t, wait(submit(t, t.Context(), jobs, exec.Limit(1))))
		var p *exec.PanicError
		require.ErrorAs(t, j.outcome(0), &p)
		assert.EqualError(t, p, want)
		assert.Contains(t, string(p.Stack), "fail_test.go")
		assert.Len(t, j.of("run"), 3)
		assert.Len(t, j.of("commit"), 3)
	}
}

func TestE8ErrorCancelsNoOtherCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newJournal()
		jobs := j.jobs(plan.Free(), plan.Free(), plan.Call{})
		jobs[0].run = func(context.Context) exec.Outcome { return exec.Outcome{Err: errTest} }
		jobs[1].takes = time.Second
		require.NoError(t, wait(submit(t, t.Context(), jobs)))
		assert.Equal(t, []error{errTest, nil, nil}, []error{j.outcome(0), j.outcome(1), j.outcome(2)})
	})
}

// One method of call 0 returns an error while call 1 runs. Call 2 waits.
func TestE9ErrorOfAMethodFailsTheLane(t *testing.T) {
	for want, change := range map[string]func(b *job) []exec.Option{
		"call 1: Prepare: test error": func(b *job) []exec.Option {
			b.prepare = func(context.Context) (exec.Decision, error) { return exec.Proceed, errTest }
			return nil
		},
		"call 1: Settled: test error": func(b *job) []exec.Option {
			b.settled = func(context.Context, exec.Outcome) error { return errTest }
			return nil
		},
		"call 1: Flush: test error": func(*job) []exec.Option {
			return []exec.Option{exec.Flush(func(context.Context) error { return errTest })}
		},
		"call 1: Commit: test error": func(b *job) []exec.Option {
			b.commit = func(context.Context) error { return errTest }
			return nil
		},
	} {
		t.Run(want, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				j := newJournal()
				jobs := j.jobs(plan.Free(), plan.Free(), plan.Call{})
				jobs[0].takes, jobs[1].takes = time.Second, time.Hour
				l := submit(t, t.Context(), jobs, change(jobs[0])...)
				err := l.Wait() // without Close
				require.EqualError(t, err, want)
				require.ErrorIs(t, err, errTest)
				assert.LessOrEqual(t, time.Since(j.start), time.Second, "the body of call 1 is cancelled")
				assert.NotContains(t, j.of("commit"), "1s commit 1")
				assert.Equal(t, errNoOutcome, j.outcome(2))
				_, err = l.Submit(jobs[0])
				require.ErrorIs(t, err, errTest)
			})
		})
	}
}

// The commit of call 0 panics while call 1 waits for another lane. Call 1 has not run, and its outcome says so.
func TestE9OutcomeOfACallThatWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		domain := exec.NewDomain()
		other, err := domain.Enqueue(exec.Request{Call: plan.Writes("b")})
		require.NoError(t, err)
		defer other.Release()
		j := newJournal()
		jobs := j.jobs(plan.Free(), plan.Writes("b"))
		jobs[0].takes = time.Second
		jobs[0].commit = func(context.Context) error { panic("boom") }
		require.Error(t, wait(submit(t, t.Context(), jobs, exec.In(domain))))
		assert.IsType(t, new(exec.NotRunError), j.outcome(1))
	})
}

func TestE9PanicOfTheObserver(t *testing.T) {
	err := run(t.Context(), times(1, plan.Free()), func(context.Context, int) error { return nil },
		exec.Observe(func(exec.Event) { panic(errTest) }))
	require.EqualError(t, err, "call 1: Observe panicked: test error")
}

// A curious error uses its lane to describe itself.
type curious struct{ lane *exec.Lane }

func (c *curious) Error() string { c.lane.CancelCall(0, nil); return "curious" }

func TestE9ErrorThatUsesTheLane(t *testing.T) {
	j, err := newJournal(), new(curious)
	jobs := j.jobs(plan.Free())
	ready := make(chan struct{})
	jobs[0].commit = func(context.Context) error { <-ready; panic(err) }
	err.lane = submit(t, t.Context(), jobs)
	close(ready)
	require.ErrorIs(t, err.lane.Wait(), err)
	_, again := err.lane.Submit(jobs[0])
	require.ErrorIs(t, again, err)
}

func TestRunReturnsTheFirstError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		results, err := exec.Run(t.Context(), times(4, plan.Free()), func(ctx context.Context, i int) (int, error) {
			if i == 3 {
				<-ctx.Done()
				panic("a later fault")
			}
			if i == 1 {
				<-time.After(time.Second)
				return 0, errTest
			}
			return 0, sleep(ctx, time.Hour)
		})
		require.Equal(t, errTest, err)
		assert.Nil(t, results)
		assert.Equal(t, time.Second, time.Since(start))
	})
}

func TestRunReturnsAPanicThatFollowsACancel(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	err := run(ctx, times(1, plan.Free()), func(context.Context, int) error {
		cancel()
		panic(errTest)
	})
	assert.IsType(t, new(exec.PanicError), err)
}

func TestE10NoGoroutineIsLeft(t *testing.T) {
	before := goleak.IgnoreCurrent()
	for _, result := range []error{nil, errTest} {
		err := run(t.Context(), times(20, plan.Reads("a")), func(context.Context, int) error { return result },
			exec.In(newLossy()), exec.GracePeriod(time.Hour), exec.Observe(new(exec.Timeline).Add))
		require.Equal(t, result, err)
		require.NoError(t, goleak.Find(before))
	}
}

func TestInvalidUse(t *testing.T) {
	for name, opt := range map[string]exec.Option{
		"nil":                   nil,
		"limit of 0":            exec.Limit(0),
		"grace period of 0":     exec.GracePeriod(0),
		"no admission":          exec.Admit(nil),
		"a nil admission":       exec.Admit(func() plan.Admission { return nil }),
		"negative grace period": exec.GracePeriod(-1),
		"no domain":             exec.In(nil),
		"no semaphore":          exec.Shared(nil),
	} {
		_, err := exec.NewLane(t.Context(), opt)
		require.ErrorIs(t, err, exec.ErrOption, name)
	}
	_, err := exec.Run[int](t.Context(), nil, nil)
	require.ErrorIs(t, err, exec.ErrOption)

	l, err := exec.NewLane(t.Context())
	require.NoError(t, err)
	_, err = l.Submit(nil)
	require.EqualError(t, err, "submit: job 1 is nil")
	require.NoError(t, wait(l))
	_, err = l.Submit(newJournal().jobs(plan.Free())[0])
	require.ErrorIs(t, err, exec.ErrClosed)
}
