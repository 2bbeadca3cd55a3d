package exec_test

import (
	"context"
	"runtime"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

func TestE4NothingStartsInADoneContext(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(errTest)
	err := run(ctx, times(3, plan.Free()), func(context.Context, int) error { panic("it runs") })
	require.Equal(t, errTest, err)
}

// The lane is cancelled after it has prepared a call, and before the body begins.
func TestE4CancelRightBeforeTheBody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newJournal()
		d := &cancellingDomain{Domain: exec.NewDomain()}
		l, err := exec.NewLane(t.Context(), exec.In(d))
		require.NoError(t, err)
		d.lane = l
		_, err = l.Submit(j.jobs(plan.Free())[0])
		require.NoError(t, err)
		require.Equal(t, errTest, wait(l))
		assert.Empty(t, j.of("run"))
		assert.Equal(t, &exec.NotRunError{Call: 0, Cause: errTest}, j.outcome(0))
	})
}

type cancellingDomain struct {
	exec.Domain
	lane *exec.Lane
}

func (d *cancellingDomain) Enqueue(r exec.Request) (exec.Lease, error) {
	d.lane.Cancel(errTest)
	return d.Domain.Enqueue(r)
}

func TestE5CancelOfALaneWithoutCalls(t *testing.T) {
	for range 100 {
		l, err := exec.NewLane(t.Context())
		require.NoError(t, err)
		l.Cancel(errTest)
		require.Equal(t, errTest, wait(l))
	}
	l, err := exec.NewLane(t.Context())
	require.NoError(t, err)
	require.NoError(t, wait(l))
	l.Cancel(errTest)
	require.NoError(t, l.Wait(), "a cancel after the end")
}

func TestWaitEndsAfterClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, err := exec.NewLane(t.Context())
		require.NoError(t, err)
		l.Cancel(errTest)
		start := time.Now()
		time.AfterFunc(time.Second, l.Close)
		require.Equal(t, errTest, l.Wait())
		require.Equal(t, time.Second, time.Since(start))
	})
}

// Calls are cancelled while they run, wait for another call, or for an approval. The last one does not notice.
func TestE5CancelOneCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newJournal()
		jobs := j.jobs(plan.Writes("a"), plan.Writes("a"), plan.Free(), plan.Free(), plan.Free())
		for _, b := range jobs {
			b.takes = time.Minute
		}
		jobs[2].asks(time.Hour)
		l := submit(t, t.Context(), jobs, exec.Limit(2))
		<-time.After(time.Second)
		for i := range 4 {
			l.CancelCall(i, errTest)
		}
		l.CancelCall(-1, errTest)
		l.CancelCall(len(jobs), errTest)
		l.CancelCall(99, errTest)
		require.NoError(t, wait(l))
		assert.Equal(t, errTest, j.outcome(0), "from the body")
		assert.Equal(t, &exec.NotRunError{Call: 1, Cause: errTest}, j.outcome(1))
		assert.Equal(t, &exec.NotRunError{Call: 2, Cause: errTest}, j.outcome(2))
		assert.Equal(t, errTest, j.outcome(3), "from the body")
		assert.NoError(t, j.outcome(4))
		assert.ElementsMatch(t, []string{"1s settled 0", "1s settled 1", "1s settled 2", "1s settled 3"}, j.of("settled")[:4])
	})
}

// The body of call 0 ignores its cancel. The lane waits for it as long as the grace period, and starts nothing beside it: call
// 1 waits for the same file, call 2 for its approval.
func TestE5CancelRightAfterSubmit(t *testing.T) {
	for name, laneIsCancelled := range map[string]bool{"open lane": false, "cancelled lane": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				j, timeline := newJournal(), new(exec.Timeline)
				l, err := exec.NewLane(t.Context(), exec.Observe(timeline.Add))
				require.NoError(t, err)
				var want error
				if laneIsCancelled {
					l.Cancel(errTest)
					want = errTest
				}
				_, err = l.Submit(j.jobs(plan.Free())[0])
				require.NoError(t, err)
				l.CancelCall(0, errTest)
				assert.Equal(t, want, wait(l))
				assert.Len(t, j.of("settled"), 1)
				checkTimeline(t, timeline.Spans())
			})
		})
	}
}

// Call 1 is approved while the outcome of call 0 is recorded. The commit of call 0 comes first.
func TestE5ACommitCanStopACallThatIsReadyToStart(t *testing.T) {
	for _, stop := range []string{"cancel the lane", "cancel the call", "fail"} {
		synctest.Test(t, func(t *testing.T) {
			j, l := newJournal(), submit(t, t.Context(), nil)
			jobs := j.jobs(times(3, plan.Free())...)
			jobs[0].takes, jobs[2].takes = time.Second, 2*time.Hour // call 2 keeps the lane at work
			jobs[0].settled = func(ctx context.Context, _ exec.Outcome) error { return sleep(ctx, time.Hour) }
			jobs[0].commit = func(context.Context) error {
				switch stop {
				case "cancel the lane":
					l.Cancel(errTest)
				case "cancel the call":
					l.CancelCall(1, errTest)
				default:
					return errTest
				}
				return nil
			}
			jobs[1].asks(time.Minute)
			_, err := l.Submit(jobs[0], jobs[1], jobs[2])
			require.NoError(t, err)
			assert.Equal(t, stop == "cancel the call", wait(l) == nil, stop)
			assert.IsType(t, new(exec.NotRunError), j.outcome(1), stop)
			assert.ErrorIs(t, j.outcome(1), errTest, stop)
		})
	}
}

func TestE6AbandonedBody(t *testing.T) {
	for name, cancel := range map[string]func(*exec.Lane){
		"the lane is cancelled": func(l *exec.Lane) { l.Cancel(errTest) },
		"the call is cancelled": func(l *exec.Lane) { l.CancelCall(0, errTest) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				j := newJournal()
				jobs := j.jobs(plan.Writes("a"), plan.Writes("a"), plan.Free())
				jobs[0].run = func(context.Context) exec.Outcome { <-time.After(time.Hour); return exec.Outcome{} }
				jobs[2].asks(time.Hour)
				domain, permits := exec.NewDomain(), semaphore.NewWeighted(1)
				jobs[0].tool = "build"
				builds := semaphore.NewWeighted(1)
				l := submit(t, t.Context(), jobs, exec.GracePeriod(time.Minute), exec.In(domain), exec.Shared(permits), exec.Group(builds, "build"))
				synctest.Wait()
				cancel(l)
				require.ErrorIs(t, wait(l), errTest)
				assert.Equal(t, time.Minute, time.Since(j.start))
				assert.Equal(t, &exec.AbandonedError{Call: 0, GracePeriod: time.Minute, Cause: errTest}, j.outcome(0))
				assert.ErrorIs(t, j.outcome(1), errTest)
				assert.ErrorIs(t, j.outcome(2), errTest)
				assert.Len(t, j.of("commit"), 3)
				assert.True(t, permits.TryAcquire(1), "the permit is given back")
				assert.True(t, builds.TryAcquire(1), "and so is that of the group")

				other, err := domain.Enqueue(exec.Request{Call: plan.Reads("a")})
				require.NoError(t, err)
				require.NoError(t, other.Wait(t.Context()))
				assert.Equal(t, time.Hour, time.Since(j.start), "the body keeps its claims")
				synctest.Wait()
				assert.Len(t, j.of("run"), 1)
				assert.Len(t, j.of("settled"), 3, "the body's own outcome is dropped")
				assert.False(t, permits.TryAcquire(1), "once")
			})
		})
	}
}

// Two bodies are abandoned, and so is a question for an approval. It does not stop the lane.
func TestE6SeveralAbandonedCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		end := make(chan struct{})
		defer close(end)
		j := newJournal()
		jobs := j.jobs(times(4, plan.Free())...)
		jobs[0].asks(0)
		jobs[0].approve = func(context.Context) bool { <-end; return true }
		l := submit(t, t.Context(), jobs[:1], exec.GracePeriod(time.Second))
		synctest.Wait()
		l.CancelCall(0, errTest)
		<-time.After(time.Minute)
		assert.Equal(t, &exec.NotRunError{Call: 0, Cause: errTest}, j.outcome(0))

		for _, b := range jobs[1:3] {
			b.run = func(context.Context) exec.Outcome { <-end; return exec.Outcome{} }
		}
		_, err := l.Submit(jobs[1], jobs[2], jobs[3])
		require.NoError(t, err)
		synctest.Wait()
		l.Cancel(errTest)
		require.Equal(t, errTest, wait(l))
		assert.Equal(t, time.Minute+time.Second, time.Since(j.start))
		assert.ErrorAs(t, j.outcome(1), new(*exec.AbandonedError))
		assert.ErrorAs(t, j.outcome(2), new(*exec.AbandonedError))
		assert.NoError(t, j.outcome(3))
	})
}

func TestE6CallAfterAnAbandonedBodyIsNotRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		end := make(chan struct{})
		defer close(end)
		j := newJournal()
		jobs := j.jobs(plan.Free(), plan.Free())
		jobs[0].run = func(context.Context) exec.Outcome { <-end; return exec.Outcome{} }
		l := submit(t, t.Context(), jobs[:1], exec.GracePeriod(time.Second))
		synctest.Wait()
		l.CancelCall(0, errTest)
		<-time.After(2 * time.Second)
		_, err := l.Submit(jobs[1])
		require.NoError(t, err)
		abandoned := &exec.AbandonedError{Call: 0, GracePeriod: time.Second, Cause: errTest}
		require.Equal(t, abandoned, wait(l))
		assert.Equal(t, &exec.NotRunError{Call: 1, Cause: abandoned}, j.outcome(1))
	})
}

func TestE8AnAbandonedBodyCancelsNoRunningOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newJournal()
		jobs := j.jobs(plan.Free(), plan.Free())
		jobs[0].run = func(context.Context) exec.Outcome {
			time.Sleep(time.Minute)
			return exec.Outcome{}
		}
		jobs[1].takes = time.Hour
		l := submit(t, t.Context(), jobs, exec.GracePeriod(time.Second))
		synctest.Wait()
		l.CancelCall(0, errTest)
		assert.IsType(t, new(exec.AbandonedError), wait(l))
		assert.NoError(t, j.outcome(1))
	})
}

// After the commit, an open lane keeps neither the job nor its result.
func TestLaneKeepsNoResults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var result weak.Pointer[[]int]
		var body context.Context
		b := &job{j: newJournal(), class: plan.Free(), run: func(ctx context.Context) exec.Outcome {
			list := new([]int)
			result, body = weak.Make(list), ctx
			return exec.Outcome{Value: list}
		}}
		kept := weak.Make(b)
		l := submit(t, t.Context(), []*job{b})
		synctest.Wait()
		runtime.GC()
		assert.Nil(t, result.Value())
		assert.Nil(t, kept.Value())
		assert.Error(t, body.Err(), "so that its parent forgets it")
		require.NoError(t, wait(l))
	})
}

// The context is done before the lane starts. No body may start, and Run must return.
func TestRunAfterACancelWithAGracePeriod(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for range 2000 {
		_, err := exec.Run(ctx, make([]plan.Call, 8), func(context.Context, int) (int, error) {
			t.Error("a body has started")
			return 0, nil
		}, exec.GracePeriod(time.Second))
		require.ErrorIs(t, err, context.Canceled)
	}
}
