package exec

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/plan"
)

// From outside, only the scheduler can free a permit between take and wait.
func TestANewCallDoesNotJumpTheLineForPermits(t *testing.T) {
	l := &limiter{places: semaphore.NewWeighted(1)}
	running, waiting, next := permits{limiter: l}, permits{limiter: l}, permits{limiter: l}
	require.True(t, running.take())
	require.False(t, waiting.take())
	running.giveBack()
	assert.False(t, next.take())
}

func TestACallGivesWayOnlyAFewTimes(t *testing.T) {
	s, l := &scope{domain: NewDomain()}, &limiter{places: semaphore.NewWeighted(1)}
	agent := s.newHolder(l, Request{Call: plan.Call{MakesCalls: true}})
	require.True(t, agent.permits.take())
	inner := (&scope{parent: agent}).newHolder(new(limiter), Request{})
	waitsForClaims := inner.edgesFromAbove(resource{})
	waitGraph.add(waitsForClaims)
	defer waitGraph.remove(waitsForClaims)

	edit := s.newHolder(l, Request{Call: plan.Writes("k")})
	for attempt := range maxRequeues + 1 {
		require.NoError(t, edit.enqueue())
		done := edit.announceWait(resource{permits: l.places})
		done()
		assert.Equal(t, attempt < maxRequeues, edit.needsLease())
		assert.Equal(t, attempt < maxRequeues, agent.permits.keepsPlace())
	}
}

func TestABorrowerTakesOnlyOneOfTwoFreePermits(t *testing.T) {
	for range 200 { // the scheduler decides which comes first
		group := semaphore.NewWeighted(2)
		parent := &groupPermit{groupSource: groupSource{semaphore: group}}
		require.True(t, parent.tryAcquire())
		child := &groupPermit{groupSource: groupSource{group, newLoan(parent)}}
		<-child.lender.idle
		go child.lender.repay()
		require.NoError(t, child.acquire(t.Context()))
		child.release()
		require.True(t, group.TryAcquire(1))
	}
}

// WaitsInGraph returns how many resources the graph of waits knows as held.
func WaitsInGraph() int {
	waitGraph.mu.Lock()
	defer waitGraph.mu.Unlock()
	return len(waitGraph.edges)
}
