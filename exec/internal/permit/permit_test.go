package permit

import (
	"context"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"
)

// inBubble runs a test, after which no wait may be left.
func inBubble(t *testing.T, test func(*testing.T)) {
	t.Helper()
	synctest.Test(t, test)
	assert.Zero(t, Waits())
	for range claimants.Range {
		t.Error("a claimant is left")
	}
}

func newPool(size int64) *Pool { return PoolOf(semaphore.NewWeighted(size)) }

// free returns how many permits nobody has.
func (p *Pool) free() (n int64) {
	for p.semaphore.TryAcquire(1) {
		n++
	}
	p.semaphore.Release(n)
	return n
}

// A testCall waits on a goroutine of its own. Its methods return when nothing more happens.
type testCall struct {
	Call
	t                        *testing.T
	cancel                   context.CancelFunc
	runs, gaveWay, hasNoMore atomic.Bool // the last one: it has released its claims
	wasRefused               atomic.Bool // the wait of its inner call has ended in a deadlock
}

func newCall(t *testing.T, n Needs) *testCall {
	if n.Limiter == nil {
		n.Limiter = NewLimiter(100)
	}
	c := &testCall{t: t}
	c.Init(n)
	return c
}

func start(t *testing.T, n Needs) *testCall { return newCall(t, n).acquire() }

// calls starts an inner call.
func (c *testCall) calls(n Needs) *testCall {
	c.ReleaseShared()
	n.Parent = &c.Call
	return start(c.t, n)
}

func (c *testCall) acquire() *testCall {
	ctx, cancel := context.WithCancel(c.t.Context())
	c.cancel = cancel
	var releaseClaims func()
	if c.hasClaims {
		releaseClaims = func() { c.hasNoMore.Store(true) }
	}
	c.runs.Store(c.Take())
	if !c.runs.Load() {
		go func() {
			gaveWay, err := c.Wait(ctx, releaseClaims)
			c.gaveWay.Store(gaveWay)
			c.runs.Store(err == nil)
		}()
	}
	synctest.Wait()
	return c
}

func (c *testCall) end() {
	c.cancel()
	synctest.Wait()
	c.runs.Store(false)
	c.Release()
	synctest.Wait()
}

// running returns the positions of the calls that have their permits.
func running(calls ...*testCall) []int {
	positions := []int{}
	for i, c := range calls {
		if c.runs.Load() {
			positions = append(positions, i)
		}
	}
	return positions
}

func TestCallsGetTheirPermitsInOrder(t *testing.T) {
	for _, limit := range []string{"limiter", "group", "shared"} {
		inBubble(t, func(t *testing.T) {
			needs := map[string]Needs{
				"limiter": {Limiter: NewLimiter(1)},
				"group":   {Limiter: NewLimiter(9), Group: newPool(1)},
				"shared":  {Limiter: NewLimiter(9), Shared: newPool(1)},
			}[limit]
			var calls []*testCall
			for range 6 {
				calls = append(calls, start(t, needs))
			}
			assert.Equal(t, limit == "group", calls[0].InGroup())
			calls[3].end()
			calls[1].end()
			for _, next := range []int{0, 2, 4, 5} {
				require.Equal(t, []int{next}, running(calls...), limit)
				calls[next].end()
			}
			assert.Empty(t, needs.Limiter.lines)
			pool := &needs.Limiter.pool
			assert.Empty(t, pool.holders)
			assert.Zero(t, pool.taken)
			assert.Zero(t, pool.sleepers, "or calls would go on searching for deadlocks")
		})
	}
}

func TestANewCallDoesNotJumpTheLine(t *testing.T) {
	needs := Needs{Limiter: NewLimiter(1)}
	first, waiting, next := newCall(t, needs), newCall(t, needs), newCall(t, needs)
	require.True(t, first.Take())
	require.False(t, waiting.Take())
	first.Release()
	assert.False(t, next.Take())
}

func TestALimiterWithManyCallsCrowdsOutNoOther(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		group := newPool(1)
		many := Needs{Limiter: NewLimiter(9), Group: group}
		calls := []*testCall{start(t, many), start(t, many), start(t, many), start(t, Needs{Group: group})}
		for _, next := range []int{0, 1, 3, 2} {
			require.Equal(t, []int{next}, running(calls...))
			calls[next].end()
		}
	})
}

func TestACallWithoutASharedPermitPassesThoseThatWaitForOne(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		needs := Needs{Limiter: NewLimiter(9), Shared: newPool(1)}
		calls := []*testCall{start(t, needs), start(t, needs), start(t, Needs{Limiter: needs.Limiter})}
		assert.Equal(t, []int{0, 2}, running(calls...))
		calls[0].ReleaseShared()
		synctest.Wait()
		assert.Equal(t, []int{0, 1, 2}, running(calls...))
		assert.False(t, calls[0].Take(), "it needs a shared permit again")
	})
}

func TestACallHoldsNeitherGroupNorLimitWhileItWaitsForTheOther(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		l, group := NewLimiter(1), newPool(1)
		hasLimit := start(t, Needs{Limiter: l})
		refused := newCall(t, Needs{Limiter: l, Group: group})
		require.False(t, refused.Take())
		assert.EqualValues(t, 1, group.free(), "not even before it waits")
		refused.Release()
		both := start(t, Needs{Limiter: l, Group: group})
		hasGroup := start(t, Needs{Group: group})
		assert.Equal(t, []int{0, 2}, running(hasLimit, both, hasGroup))
		hasLimit.end()
		assert.EqualValues(t, 1, l.pool.free())
		hasGroup.end()
		assert.True(t, both.runs.Load())
	})
}

func TestACancelledCallHoldsNothing(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		needs := Needs{Limiter: NewLimiter(1), Group: newPool(1), Shared: newPool(0)}
		c := start(t, needs)
		assert.Panics(t, c.Release)
		c.cancel()
		synctest.Wait()
		assert.False(t, c.runs.Load())
		assert.EqualValues(t, 2, needs.Limiter.pool.free()+needs.Group.free())
	})
}

func TestInnerCallsBorrowOneAtATime(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		group := newPool(1)
		agent := start(t, Needs{Group: group})
		between := agent.calls(Needs{Group: newPool(1)})
		stranger := start(t, Needs{Group: group})
		calls := []*testCall{stranger}
		for range 4 {
			calls = append(calls, between.calls(Needs{Group: group}))
		}
		calls[2].end()
		for _, next := range []int{1, 3} {
			require.Equal(t, []int{next}, running(calls...))
			calls[next].end()
		}
		agent.end()
		require.Equal(t, []int{4}, running(calls...), "the borrower has outlived the lender")
		calls[4].end()
		assert.Equal(t, []int{0}, running(calls...))
		assert.False(t, between.calls(Needs{Group: group}).runs.Load(), "the lender has nothing to lend")
	})
}

func TestAPermitComesBackThroughACallThatHasEnded(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		needs := Needs{Group: newPool(1)}
		top := start(t, needs)
		middle := top.calls(needs)
		bottom, next := middle.calls(needs), top.calls(needs)
		middle.end()
		assert.Equal(t, []int{0}, running(bottom, next))
		bottom.end()
		assert.True(t, next.runs.Load())
		next.end()
		assert.Zero(t, needs.Group.free())
		top.end()
		assert.EqualValues(t, 1, needs.Group.free())
	})
}

func TestABorrowerTakesOnlyOneOfTwoFreePermits(t *testing.T) {
	for range 50 { // the scheduler decides which comes first
		inBubble(t, func(t *testing.T) {
			needs := Needs{Group: newPool(2)}
			agent, other := start(t, needs), start(t, needs)
			first, second := agent.calls(needs), agent.calls(needs)
			other.Release()
			first.Release()
			synctest.Wait()
			require.True(t, second.runs.Load())
			second.end()
			require.EqualValues(t, 1, needs.Group.free())
		})
	}
}

// The steps of the second call's goroutine are taken by hand, to force the narrowest race.
func TestALoanAtTheMomentOfWakingLosesNoPermit(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		needs := Needs{Group: newPool(2)}
		agent, other := start(t, needs), start(t, needs)
		needs.Parent = &agent.Call
		first, second := start(t, needs), newCall(t, needs)
		require.False(t, second.group.tryOrQueue())
		other.Release()
		require.NoError(t, needs.Group.semaphore.Acquire(t.Context(), 1))
		first.Release()
		second.group.leaveQueue(true)
		assert.EqualValues(t, 1, needs.Group.free())
	})
}

func TestAPoolLivesAsLongAsItIsUsed(t *testing.T) {
	s := semaphore.NewWeighted(1)
	p := PoolOf(s)
	runtime.GC()
	assert.Same(t, p, PoolOf(s))
	assert.NotSame(t, p, newPool(1))
	runtime.GC()
	assert.NotNil(t, PoolOf(s))
	assert.Eventually(t, func() bool {
		runtime.GC()
		_, found := pools.Load(s)
		return !found
	}, time.Minute, time.Millisecond)
}
