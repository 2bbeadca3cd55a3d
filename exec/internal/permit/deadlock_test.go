package permit

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// blocks runs a wait until the returned function is called.
func blocks(t *testing.T, wait func(block func())) (end func()) {
	ctx, cancel := context.WithCancel(t.Context())
	go wait(func() { <-ctx.Done() })
	synctest.Wait()
	return func() {
		cancel()
		synctest.Wait()
	}
}

// queues makes the call wait for claims.
func (c *testCall) queues(ahead Ahead) (end func()) {
	return blocks(c.t, func(block func()) { c.WaitForClaims(ahead, block) })
}

// callsAndQueues makes an inner call that waits for claims.
func (c *testCall) callsAndQueues(ahead Ahead) (end func()) {
	return newCall(c.t, Needs{Parent: &c.Call, Claims: true}).queues(ahead)
}

// callsAndAwaits makes an inner call that waits for another call.
func (c *testCall) callsAndAwaits(other *testCall) (end func()) {
	ctx, cancel := context.WithCancel(c.t.Context())
	go func() {
		inner := newCall(c.t, Needs{Parent: &c.Call})
		deadlocked := inner.WaitForCall(ctx, &other.Call, nil, nil)
		c.wasRefused.Store(deadlocked)
	}()
	synctest.Wait()
	return func() {
		cancel()
		synctest.Wait()
	}
}

func claimsOf(c *testCall) Ahead {
	return func() ([]*Call, bool) {
		if c.hasNoMore.Load() {
			return nil, true
		}
		return []*Call{&c.Call}, true
	}
}

func anyClaims() ([]*Call, bool) { return nil, false }

func TestGroupsThatWaitForEachOtherLendOnePermit(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		a, b := Needs{Group: newPool(1)}, Needs{Group: newPool(1)}
		inA, inB := start(t, a), start(t, b)
		bystander := start(t, a)
		inner := []*testCall{inA.calls(b), inA.calls(b), inB.calls(a), inB.calls(a)}
		for range 2 { // the end of the first loan leaves the next deadlock
			now := running(inner...)
			require.Len(t, now, 1)
			require.False(t, bystander.runs.Load())
			inner[now[0]].end()
		}
	})
}

func TestAPoolIsStuckOnlyIfAllItsHoldersAre(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		a, b := Needs{Group: newPool(2)}, Needs{Group: newPool(1)}
		inA, busy, inB := start(t, a), start(t, a), start(t, b)
		inner := []*testCall{inA.calls(b), inB.calls(a)}
		assert.Empty(t, running(inner...))

		end := busy.callsAndQueues(claimsOf(start(t, Needs{Claims: true})))
		assert.Empty(t, running(inner...), "it waits for a call that runs")
		end()

		inner = append(inner, busy.calls(b))
		assert.Len(t, running(inner...), 1)
	})
}

func TestAPermitOfTheHostIsGoneOrComesBack(t *testing.T) {
	for _, takenFirst := range []bool{true, false} {
		inBubble(t, func(t *testing.T) {
			a, b := Needs{Group: newPool(2)}, Needs{Group: newPool(1)}
			inA, inB, other := start(t, a), start(t, b), start(t, a)
			go a.Group.semaphore.Acquire(t.Context(), 1)
			synctest.Wait()
			if takenFirst {
				other.end()
			}
			inner := []*testCall{inB.calls(a)}
			other.end()
			inner = append(inner, inA.calls(b))
			assert.Equal(t, takenFirst, len(running(inner...)) == 1)
		})
	}
}

func TestAPermitThatTheHostGivesBackCounts(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		group := newPool(2)
		require.True(t, group.semaphore.TryAcquire(1))
		agent, other := start(t, Needs{Group: group}), start(t, Needs{Group: group})
		go group.semaphore.Acquire(t.Context(), 1)
		synctest.Wait()
		edit := start(t, Needs{Group: group, Claims: true})
		group.semaphore.Release(1)
		synctest.Wait()
		other.end() // its permit goes to the host
		agent.callsAndQueues(claimsOf(edit))
		assert.False(t, edit.hasNoMore.Load())
	})
}

func TestACallGivesUpItsClaimsBeforeALimitGivesWay(t *testing.T) {
	for _, known := range []bool{true, false} {
		for _, editIsLast := range []bool{true, false} {
			inBubble(t, func(t *testing.T) {
				l := NewLimiter(1)
				agent := start(t, Needs{Limiter: l})
				unrelated := start(t, Needs{Limiter: l, Claims: true})
				edit := newCall(t, Needs{Limiter: l, Claims: true})
				ahead := claimsOf(edit)
				if !known {
					ahead = anyClaims
				}
				if !editIsLast {
					edit.acquire()
				}
				end := agent.callsAndQueues(ahead)
				if editIsLast {
					edit.acquire()
				}
				assert.True(t, edit.hasNoMore.Load())
				assert.Equal(t, !known, unrelated.hasNoMore.Load())
				assert.Empty(t, running(unrelated, edit))

				end()
				agent.end()
				assert.Equal(t, !known, unrelated.gaveWay.Load())
				unrelated.end()
				assert.True(t, edit.runs.Load() && edit.gaveWay.Load())
			})
		}
	}
}

func TestARunningCallWithClaimsGetsALoan(t *testing.T) {
	for _, known := range []bool{true, false} {
		inBubble(t, func(t *testing.T) {
			l := NewLimiter(1)
			agent, owner := start(t, Needs{Limiter: l}), start(t, Needs{Claims: true})
			first := start(t, Needs{Limiter: l})
			helper := owner.calls(Needs{}).calls(Needs{Limiter: l})
			ahead := claimsOf(owner)
			if !known {
				ahead = anyClaims
			}
			agent.callsAndQueues(ahead)
			assert.Equal(t, []int{1}, running(first, helper), "it passes the first of its line")
		})
	}
}

// The owner holds no permit that anybody waits for, only claims.
func TestACycleCanCloseBelowClaims(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		group := newPool(1)
		agent, owner := start(t, Needs{Group: group}), start(t, Needs{Claims: true})
		edit := start(t, Needs{Group: group, Claims: true})
		agent.callsAndQueues(claimsOf(owner))
		assert.False(t, edit.hasNoMore.Load())
		owner.calls(Needs{}).callsAndQueues(claimsOf(edit))
		assert.True(t, edit.hasNoMore.Load())
	})
}

func TestACallThatQueuesAgainKeepsItsPermitsUnlessThatIsADeadlock(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		group, shared := newPool(1), newPool(1)
		again := start(t, Needs{Group: group, Shared: shared, Claims: true})
		owner := start(t, Needs{Claims: true})
		again.queues(claimsOf(owner))
		assert.EqualValues(t, 1, shared.free())
		assert.Zero(t, group.free())

		helper := owner.calls(Needs{Group: group})
		assert.True(t, helper.runs.Load())
		helper.end()
		assert.EqualValues(t, 1, group.free())
	})
}

func TestACallThatNeedsTwoLoansGetsBoth(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		needs := Needs{Limiter: NewLimiter(1), Group: newPool(1)}
		agent, owner := start(t, needs), start(t, Needs{Claims: true})
		agent.callsAndQueues(claimsOf(owner))
		inner := owner.calls(needs)
		assert.True(t, inner.runs.Load())

		inner.end()
		agent.end()
		start(t, Needs{Limiter: needs.Limiter})
		inner.acquire()
		assert.EqualValues(t, 1, needs.Group.free(), "when it waits again, it holds neither permit")
	})
}

func TestALoanInADeadlockDoesNotEndAnEarlierLoan(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		needs := Needs{Group: newPool(1)}
		agent, owner := start(t, needs), start(t, Needs{Claims: true})
		endWait := agent.calls(needs).callsAndQueues(claimsOf(owner))
		rescued := owner.calls(needs)
		require.True(t, rescued.runs.Load())
		rescued.end()
		endWait()
		assert.False(t, agent.calls(needs).runs.Load(), "its first inner call still runs")
	})
}

func TestACallThatClosesTwoCyclesOfDifferentLengthsGetsALoan(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		needs := Needs{Group: newPool(2)}
		owner, between := start(t, Needs{Claims: true}), start(t, Needs{Claims: true})
		between.callsAndQueues(claimsOf(owner))
		start(t, needs).callsAndQueues(claimsOf(owner))
		start(t, needs).callsAndQueues(claimsOf(between))
		assert.True(t, owner.calls(needs).runs.Load())
	})
}

func TestNobodyGivesWayForACallThatOnlyLacksASharedPermit(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		l, group, shared := NewLimiter(1), newPool(1), newPool(1)
		start(t, Needs{Shared: shared})
		start(t, Needs{Group: group, Shared: shared})
		edit := start(t, Needs{Group: group, Claims: true})
		start(t, Needs{Limiter: l}).callsAndQueues(claimsOf(edit))
		start(t, Needs{Limiter: l})
		assert.False(t, edit.hasNoMore.Load())
	})
}

// A search can choose its remedy just before the call gets its permits.
func TestALateRemedyTakesNoClaimsFromARunningCall(t *testing.T) {
	released := false
	held := &claims{release: func() { released = true }}
	assert.False(t, held.keep())
	held.giveUp()
	assert.False(t, released)
}

func TestACallThatCanBorrowIsNotStuckOnItsGroup(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		l, group := NewLimiter(1), newPool(1)
		agent, busy := start(t, Needs{Group: group}), start(t, Needs{Limiter: l})
		edit := start(t, Needs{Group: group, Claims: true})
		inner := agent.calls(Needs{Limiter: l, Group: group})
		other := agent.calls(Needs{Group: group})
		assert.Equal(t, []int{2}, running(edit, inner, other))
		other.end()
		busy.end()
		assert.Equal(t, []int{1}, running(edit, inner))
	})
}

// The search holds its group's permit and waits for a shared one, which the batch holds as its group.
func TestACallThatHasYetToStartLendsNothing(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		api, searches := newPool(1), newPool(2)
		batch := start(t, Needs{Group: api})
		search, busy := start(t, Needs{Group: searches, Shared: api}), start(t, Needs{Group: searches})
		inner := batch.calls(Needs{Group: searches})
		busy.callsAndQueues(claimsOf(batch))
		require.Len(t, running(search, inner), 1)
		assert.Nil(t, search.group.over)
	})
}

func TestAWaitBehindACallIsPartOfACycle(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		l := NewLimiter(1)
		agent, between := start(t, Needs{Limiter: l}), start(t, Needs{})
		edit := start(t, Needs{Limiter: l, Claims: true})
		end := agent.callsAndAwaits(between)
		assert.False(t, edit.runs.Load())
		between.callsAndAwaits(edit)
		assert.True(t, edit.runs.Load())
		assert.False(t, edit.gaveWay.Load())
		end()
		assert.False(t, agent.waits())
	})
}

func TestACycleLeadsThroughTheClaimsThatAnAwaitedCallWaitsFor(t *testing.T) {
	for _, behindIsLast := range []bool{true, false} {
		inBubble(t, func(t *testing.T) {
			l := NewLimiter(1)
			agent, awaited := start(t, Needs{Limiter: l}), newCall(t, Needs{Claims: true})
			edit := start(t, Needs{Limiter: l, Claims: true})
			if behindIsLast {
				awaited.queues(claimsOf(edit))
			}
			agent.callsAndAwaits(awaited)
			if !behindIsLast {
				awaited.queues(claimsOf(edit))
			}
			assert.True(t, edit.hasNoMore.Load())
		})
	}
}

func TestOnlyTheWaitOfAnInnerCallIsRefused(t *testing.T) {
	for _, innerIsLast := range []bool{true, false} {
		inBubble(t, func(t *testing.T) {
			parent, between := start(t, Needs{}), newCall(t, Needs{})
			if !innerIsLast {
				parent.callsAndAwaits(between)
			}
			go func() {
				assert.False(t, between.WaitForCall(t.Context(), &parent.Call, nil, nil))
			}()
			synctest.Wait()
			if innerIsLast {
				parent.callsAndAwaits(between)
			}
			assert.True(t, parent.wasRefused.Load())
		})
	}
}

// Two running calls wait for each other's claims, for which there is no remedy.
func TestACallBesideADeadlockGetsNoLoan(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		group := newPool(1)
		a, b := start(t, Needs{Group: group, Claims: true}), start(t, Needs{Claims: true})
		a.callsAndQueues(claimsOf(b))
		b.callsAndQueues(claimsOf(a))
		assert.False(t, start(t, Needs{Group: group}).runs.Load())
	})
}

func TestMostWaitsNeedNoSearch(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var searches atomic.Int32
		counted := func() ([]*Call, bool) {
			searches.Add(1)
			return nil, true
		}
		shared := Needs{Shared: newPool(1), Claims: true}
		start(t, shared)
		start(t, shared)
		newCall(t, shared).queues(counted)
		assert.Zero(t, Waits(), "calls without a parent are not in the graph")
		start(t, Needs{}).callsAndQueues(counted)
		assert.Equal(t, 1, Waits())
		assert.Zero(t, searches.Load())
	})
}

func TestCallsWithoutNestingDoNotTakeTheLockOfTheGraph(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		graph.mu.Lock()
		defer graph.mu.Unlock()
		needs := Needs{Group: newPool(1), Shared: newPool(1), Claims: true}
		calls := []*testCall{start(t, Needs{Shared: needs.Shared}), start(t, needs), start(t, needs)}
		for i, c := range calls {
			require.Equal(t, []int{i}, running(calls...))
			c.end()
		}
	})
}

// The call between has been woken, but its goroutine has yet to run.
func TestAWaitThatHasEndedClosesNoCycle(t *testing.T) {
	for i := range len(wait{}.ends) {
		inBubble(t, func(t *testing.T) {
			parent, between := start(t, Needs{}), newCall(t, Needs{})
			closed := make(chan struct{})
			close(closed)
			ended := &wait{kind: forCall, other: &parent.Call}
			ended.ends[i] = closed
			between.wait.Store(ended)
			parent.callsAndAwaits(between)
			assert.False(t, parent.wasRefused.Load())
		})
	}
}
