package exec_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/domaintest"
	"github.com/keywave-go/keywave/plan"
)

func TestE13Conformance(t *testing.T) {
	domaintest.Test(t, func(*testing.T) exec.Domain { return exec.NewDomain() })
}

// agents runs one call of one second for each class, each in a lane of its own, in the order in which they are given. It
// returns when their bodies have started.
func agents(t *testing.T, domain exec.Domain, calls ...plan.Call) []string {
	j := newJournal()
	jobs := j.jobs(calls...)
	lanes := make([]*exec.Lane, len(jobs))
	for i, b := range jobs {
		b.takes = time.Second
		lanes[i] = submit(t, t.Context(), jobs[i:i+1], exec.In(domain))
		synctest.Wait()
	}
	for _, l := range lanes {
		require.NoError(t, wait(l))
	}
	return j.of("run")
}

func TestE13ConflictingCallsOfSeveralLanes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		assert.Equal(t, []string{"0s run 0", "0s run 2", "1s run 1", "2s run 3"},
			agents(t, exec.NewDomain(), plan.Writes("a"), plan.Writes("a", "b"), plan.Free(), plan.Reads("b")))
	})
}

func TestE13ExclusiveCallRunsAloneInTheDomain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		assert.Equal(t, []string{"0s run 0", "1s run 1", "2s run 2"},
			agents(t, exec.NewDomain(), plan.Free(), plan.Call{}, plan.Free()))
	})
}

// A program takes no claims, also if it runs alone in its own message.
func TestE13CallThatMakesCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		assert.Equal(t, []string{"0s run 0", "0s run 1", "0s run 2"},
			agents(t, exec.NewDomain(), plan.Writes("a"), plan.Call{MakesCalls: true}, plan.Free()))
	})
}

// Another agent can write the file while a call waits for its approval, and while its outcome is recorded.
func TestE13ClaimsAreHeldWhileTheBodyRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		domain, j := exec.NewDomain(), newJournal()
		jobs := j.jobs(plan.Writes("a"))
		jobs[0].asks(time.Minute)
		jobs[0].takes = time.Minute
		jobs[0].settled = func(context.Context, exec.Outcome) error { <-time.After(time.Minute); return nil }
		l := submit(t, t.Context(), jobs, exec.In(domain))
		for _, test := range []struct{ asked, granted time.Duration }{
			{30 * time.Second, 30 * time.Second},
			{90 * time.Second, 120 * time.Second},
			{150 * time.Second, 150 * time.Second},
		} {
			<-time.After(test.asked - time.Since(j.start))
			lease, err := domain.Enqueue(exec.Request{Call: plan.Writes("a")})
			require.NoError(t, err)
			require.NoError(t, lease.Wait(t.Context()))
			lease.Release()
			assert.Equal(t, test.granted, time.Since(j.start))
		}
		require.NoError(t, wait(l))
	})
}

// The body of a call may only make calls that need what it holds.
func TestE13CallsOfABody(t *testing.T) {
	for _, test := range []struct {
		outer, inner plan.Call
		uncovered    string
	}{
		{plan.Writes("a"), plan.Reads("a"), ""},
		{plan.Reads("a"), plan.Writes("a"), "write a"},
		{plan.Writes("a"), plan.Call{}, ""}, // alone among the calls of the body
		{plan.Call{}, plan.Writes("b"), ""},
		{plan.Call{MakesCalls: true}, plan.Writes("b"), ""},
		{plan.Free(), plan.Reads("b"), "read b"},
	} {
		err := run(t.Context(), []plan.Call{test.outer}, func(ctx context.Context, _ int) error {
			return run(ctx, []plan.Call{test.inner}, func(context.Context, int) error { return nil })
		}, exec.In(exec.NewDomain()), exec.Name("agent"))
		if test.uncovered == "" {
			assert.NoError(t, err)
			continue
		}
		assert.ErrorIs(t, err, exec.ErrUncovered)
		assert.EqualError(t, err, "call 1: not run: claim is not covered: "+test.uncovered+
			" is not among the claims of call 1 of agent, whose body made the call: "+
			"if that body runs a sub-agent, declare it with MakesCalls")
	}
}

// The second call needs what the body does not hold. The others run.
func TestE13UncoveredCallIsNotRun(t *testing.T) {
	require.NoError(t, run(t.Context(), times(1, plan.Writes("a")), func(ctx context.Context, _ int) error {
		j := newJournal()
		err := wait(submit(t, ctx, j.jobs(plan.Writes("a"), plan.Writes("b"), plan.Reads("a"))))
		assert.ErrorIs(t, j.outcome(1), exec.ErrUncovered)
		assert.Len(t, j.of("run"), 2)
		assert.Len(t, j.of("commit"), 3)
		return err
	}, exec.In(exec.NewDomain())))
}

func TestE13LaneOfABodyStaysInItsDomain(t *testing.T) {
	domain, nothing := exec.NewDomain(), func(context.Context, int) error { return nil }
	var kept context.Context
	require.NoError(t, run(t.Context(), times(1, plan.Free()), func(ctx context.Context, _ int) error {
		kept = ctx
		assert.NoError(t, run(ctx, times(1, plan.Free()), nothing, exec.In(domain)))
		assert.ErrorIs(t, run(ctx, times(1, plan.Free()), nothing, exec.In(exec.NewDomain())), exec.ErrOption)
		return nil
	}, exec.In(domain)))
	assert.Error(t, kept.Err())
	assert.ErrorIs(t, run(context.WithoutCancel(kept), times(1, plan.Free()), nothing), exec.ErrLeaseEnded, "the body has returned")

	odd := faulty{domain, func() {}} // a type that cannot be compared
	require.NoError(t, run(t.Context(), times(1, plan.Free()), func(ctx context.Context, _ int) error {
		assert.ErrorIs(t, run(ctx, times(1, plan.Free()), nothing, exec.In(odd)), exec.ErrOption)
		return nil
	}, exec.In(odd)))
}

// A recording domain keeps the last request.
type recording struct {
	exec.Domain
	last exec.Request
}

func (d *recording) Enqueue(r exec.Request) (exec.Lease, error) {
	d.last = r
	return d.Domain.Enqueue(r)
}

func TestAJobTellsItsDomainWhatItDoesAndLearnsOfItsStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j, d := newJournal(), &recording{Domain: exec.NewDomain()}
		l := submit(t, t.Context(), nil, exec.In(d))
		_, err := l.Submit(fullJob{&job{j: j}})
		require.NoError(t, err)
		require.NoError(t, wait(l))
		assert.Equal(t, exec.Request{Tool: "edit", Arguments: []byte(`{"n": 1}`)}, d.last)
		assert.Equal(t, []string{"0s starting 0", "0s run 0"}, j.of("starting", "run"))
	})
}

func TestE13FencingToken(t *testing.T) {
	_, ok := exec.FencingToken(t.Context())
	assert.False(t, ok, "outside of a body")
	for _, opt := range []exec.Option{exec.Limit(2), exec.Shared(semaphore.NewWeighted(1))} {
		require.NoError(t, run(t.Context(), times(1, plan.Free()), func(ctx context.Context, _ int) error {
			_, ok := exec.FencingToken(ctx)
			assert.False(t, ok, "without a domain")
			return nil
		}, opt))
	}
	domain, last := exec.NewDomain(), uint64(0)
	for range 3 {
		require.NoError(t, run(t.Context(), times(3, plan.Writes("a")), func(ctx context.Context, _ int) error {
			token, ok := exec.FencingToken(ctx)
			assert.True(t, ok)
			assert.Greater(t, token, last, "than that of the calls before it")
			last = token
			return run(ctx, times(2, plan.Writes("a")), func(ctx context.Context, _ int) error {
				inner, _ := exec.FencingToken(ctx)
				assert.Equal(t, token, inner, "as the body that makes the call")
				return nil
			})
		}, exec.In(domain)))
	}
}

// A lossy domain can lose its leases, all at once.
type lossy struct {
	exec.Domain
	lost chan struct{}
}

func newLossy() lossy { return lossy{exec.NewDomain(), make(chan struct{})} }

func (d lossy) Enqueue(r exec.Request) (exec.Lease, error) {
	l, err := d.Domain.Enqueue(r)
	return lossyLease{l, d.lost}, err
}

type lossyLease struct {
	exec.Lease
	lost chan struct{}
}

func (l lossyLease) Lost() <-chan struct{} { return l.lost }

// The domain grants the claims after the call was cancelled, and is slow to take them back. The outcome comes after that.
func TestE13LateGrantIsReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j, domain := newJournal(), exec.NewDomain()
		other, err := domain.Enqueue(exec.Request{Call: plan.Writes("a")})
		require.NoError(t, err)
		time.AfterFunc(time.Minute, other.Release)
		l := submit(t, t.Context(), j.jobs(plan.Writes("a")), exec.In(slow{domain}))
		synctest.Wait()
		l.Cancel(errTest)
		require.Equal(t, errTest, wait(l))
		assert.Equal(t, []string{"1m1s settled 0"}, j.of("run", "settled"))
		assert.Equal(t, &exec.NotRunError{Call: 0, Cause: errTest}, j.outcome(0))
		assert.Equal(t, []string{"0s run 0"}, agents(t, domain, plan.Writes("a")))
	})
}

// The leases of a slow domain wait without looking at their context, and take a second to release.
type slow struct{ exec.Domain }

func (d slow) Enqueue(r exec.Request) (exec.Lease, error) {
	l, err := d.Domain.Enqueue(r)
	return slowLease{l}, err
}

type slowLease struct{ exec.Lease }

func (l slowLease) Wait(ctx context.Context) error { return l.Lease.Wait(context.WithoutCancel(ctx)) }
func (l slowLease) Release()                       { <-time.After(time.Second); l.Lease.Release() }

func TestE13LostLeaseCancelsTheBody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j, d := newJournal(), newLossy()
		jobs := j.jobs(plan.Writes("a"), plan.Writes("b"))
		jobs[0].takes, jobs[1].takes = time.Second, 3*time.Second
		time.AfterFunc(2*time.Second, func() { close(d.lost) })
		require.NoError(t, wait(submit(t, t.Context(), jobs, exec.In(d))))
		assert.Equal(t, []string{"1s settled 0", "2s settled 1"}, j.of("settled"))
		assert.Equal(t, exec.ErrLeaseLost, j.outcome(1))
	})
	synctest.Test(t, func(t *testing.T) {
		d := newLossy()
		time.AfterFunc(time.Second, func() { close(d.lost) })
		body := func(ctx context.Context, _ int) error { return sleep(ctx, time.Hour) }
		err := run(t.Context(), times(2, plan.Free()), body, exec.In(d))
		require.Equal(t, exec.ErrLeaseLost, err)
	})
}

func TestE13LeaseError(t *testing.T) {
	assert.NoError(t, exec.LeaseError(t.Context()))
	d := newLossy()
	_ = run(t.Context(), times(1, plan.Writes("a")), func(ctx context.Context, _ int) error {
		assert.NoError(t, exec.LeaseError(ctx))
		close(d.lost)
		assert.Equal(t, exec.ErrLeaseLost, exec.LeaseError(ctx))
		return nil
	}, exec.In(d))
}

func TestE6AbandonedBodyWithALeaseThatCanBeLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start, end := time.Now(), make(chan struct{})
		defer close(end)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		err := run(ctx, times(1, plan.Free()), func(context.Context, int) error { <-end; return nil },
			exec.In(newLossy()), exec.GracePeriod(time.Second))
		require.Equal(t, context.DeadlineExceeded, err)
		require.Equal(t, 2*time.Second, time.Since(start))
	})
}
