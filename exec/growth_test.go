package exec_test

import (
	"context"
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
)

// assertKeepsNoMemory fails if the heap has grown by more than a few bytes for each of many calls.
func assertKeepsNoMemory(t *testing.T, calls func(n int)) {
	t.Helper()
	heap := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	const n = 6000
	before := heap()
	calls(n)
	assert.Less(t, (heap()-before)/n, 40, "bytes a call")
	runtime.KeepAlive(calls)
}

func TestAnOpenLaneForgetsItsCalls(t *testing.T) {
	for _, admission := range []func() plan.Admission{plan.NewWaves, plan.NewRolling, plan.NewFirstFit} {
		synctest.Test(t, func(t *testing.T) {
			l := submit(t, t.Context(), nil, exec.Admit(admission))
			assertKeepsNoMemory(t, func(n int) {
				for i := range n / 3 {
					same := work{class: plan.Writes("a"), body: takes(0)}
					passing := work{class: plan.Writes(fmt.Sprint(i)), body: takes(0)}
					_, err := l.Submit(&workJob{work: same}, &workJob{work: same}, &workJob{work: passing})
					require.NoError(t, err)
					time.Sleep(time.Second)
				}
			})
			require.NoError(t, wait(l))
		})
	}
}

func TestAGateForgetsCallsBehindAHungOne(t *testing.T) {
	g := newGate(t)
	enter(t, reserve(g, plan.Writes("a")))
	assertKeepsNoMemory(t, func(n int) {
		for i := range n {
			behind, passing := reserve(g, plan.Writes("a")), reserve(g, plan.Writes(fmt.Sprint(i)))
			enter(t, passing)
			passing.Leave()
			behind.Skip()
		}
	})
}

func TestE18IdleTenantsCostNoMemory(t *testing.T) {
	domain := exec.In(exec.NewDomain())
	assertKeepsNoMemory(t, func(n int) {
		for i := range n {
			p := reserve(newGate(t, domain, byTenant), plan.Writes("a"))
			_, err := p.Enter(as(t.Context(), fmt.Sprint(i)))
			require.NoError(t, err)
			defer p.Leave() // all of them are busy at once
		}
	})
}

func bytesAllocatedBy(f func()) float64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return float64(after.TotalAlloc - before.TotalAlloc)
}

func TestAWaitCostsTheSameBesideManySessions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := way(atGate)
		cost := func(waiting int) float64 {
			var sessions sync.WaitGroup
			defer sessions.Wait()
			elsewhere, shared := exec.In(exec.NewDomain()), exec.Shared(semaphore.NewWeighted(1))
			for range waiting {
				sessions.Go(func() { w.one(t.Context(), work{class: plan.Free(), body: takes(time.Hour)}, elsewhere, shared) })
			}
			synctest.Wait()
			agent := work{class: subAgent, body: calling(w, work{class: plan.Writes("k"), body: takes(time.Second)})}
			return bytesAllocatedBy(func() { w(t.Context(), slices.Repeat([]work{agent}, 20), exec.In(exec.NewDomain())) })
		}
		assert.Less(t, cost(500)/cost(1), 2.0)
	})
}

func TestAGateForgetsItsLookups(t *testing.T) {
	g := newGate(t)
	assertKeepsNoMemory(t, func(n int) {
		for range n {
			p := g.ReserveContext("get", func(context.Context) (plan.Call, error) { return plan.Reads("a"), nil })
			enter(t, p)
			p.Leave()
		}
	})
}

func TestE18PassingAnotherTenantDoesNotPlanAllCallsAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const waiting = 200
		g := newGate(t, exec.In(exec.NewDomain()), byTenant)
		var framework sync.WaitGroup
		defer framework.Wait()
		for range waiting {
			p := reserve(g, plan.Writes("cart"))
			framework.Go(func() { runAt(t, as(t.Context(), "a"), p, takes(time.Second)) })
		}
		synctest.Wait()
		allocations := testing.AllocsPerRun(10, func() {
			runAt(t, as(t.Context(), "b"), reserve(g, plan.Reads("cart")), takes(0))
		})
		assert.Less(t, allocations, float64(waiting))
	})
}
