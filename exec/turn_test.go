package exec_test

import (
	"context"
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

// runAt runs a body in a place, and returns when it has started.
func runAt(t *testing.T, ctx context.Context, p *exec.Place, body func(context.Context) error) time.Time {
	ctx, err := p.Enter(ctx)
	started := time.Now()
	if assert.NoError(t, err) {
		defer p.Leave()
		assert.NoError(t, body(ctx))
	}
	return started
}

func TestE20ASkippedCallCostsNoOtherItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		group, start := semaphore.NewWeighted(1), time.Now()
		require.True(t, group.TryAcquire(1))
		g, lookups := newGate(t, exec.In(exec.NewDomain()), exec.Group(group, "refund")), 0
		refund := g.ReserveContext("refund", func(context.Context) (plan.Call, error) {
			lookups++
			return plan.Writes("orders/1"), nil
		})
		time.AfterFunc(time.Second, func() { g.Reserve("unknown", nil).Skip() })
		time.AfterFunc(3*time.Second, func() { group.Release(1) })
		assert.Equal(t, 3*time.Second, runAt(t, t.Context(), refund, takes(0)).Sub(start))
		assert.Equal(t, 2, lookups)
	})
}

// The write gives up its place during the look-up. What counts is whether it has run in that place.
func TestE20OnlyAWriteThatHasRunOutdatesALookup(t *testing.T) {
	for before, queries := range map[string]int32{"nothing": 1, "hold": 2, "leave": 1} {
		synctest.Test(t, func(t *testing.T) {
			var s shop
			s.owners.Store("order", "customer")
			g := newGate(t)
			write := reserve(g, plan.Writes("order"))
			switch before {
			case "hold":
				enter(t, write)
				write.Hold()
			case "leave":
				runAt(t, t.Context(), write, takes(0))
			}
			time.AfterFunc(time.Millisecond, func() {
				cancelled, cancel := context.WithCancel(t.Context())
				cancel()
				_, err := write.Enter(cancelled)
				assert.ErrorIs(t, err, context.Canceled)
			})
			enter(t, g.ReserveContext("cancel", s.cancel("order", nil).lookup))
			assert.Equal(t, queries, s.queries.Load(), before)
		})
	}
}

func TestE17ASkippedCallWithALookupHoldsBackNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate(t)
		skipped := g.ReserveContext("cancel", new(shop).cancel("order", nil).lookup)
		reserve(g, plan.Writes("a"))
		last := reserve(g, plan.Writes("b"))
		skipped.Skip()
		assert.NoError(t, entersSoon(t, last))
	})
}

func TestE20ARetryRepeatsItsLookup(t *testing.T) {
	var key string
	p := newGate(t).ReserveContext("", func(context.Context) (plan.Call, error) { return plan.Writes(key), nil })
	for _, key = range []string{"a", "b"} {
		runAt(t, t.Context(), p, needs(plan.Writes(key)))
	}
}

func TestE18TenantsShareAGate(t *testing.T) {
	for _, class := range []plan.Call{plan.Writes("cart"), {}} {
		synctest.Test(t, func(t *testing.T) {
			g, start := newGate(t, exec.In(exec.NewDomain()), byTenant), time.Now()
			var framework sync.WaitGroup
			for i, tenant := range []string{"A", "A", "B", "A", "B"} {
				p, want := reserve(g, class), []time.Duration{0, 1, 0, 2, 1}[i]*time.Minute
				framework.Go(func() {
					started := runAt(t, as(t.Context(), tenant), p, takes(time.Minute))
					assert.Equal(t, want, started.Sub(start), "call %d", i+1)
				})
			}
			framework.Wait()
		})
	}
}

// The call of B is the latest conflict of the last call, and must not hide the one on hold.
func TestE18ACallThatPassesOneTenantStillWaitsForAnEarlierCallOfItsOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, start := newGate(t, exec.In(exec.NewDomain()), byTenant), time.Now()
		a, b := as(t.Context(), "A"), as(t.Context(), "B")
		unrelated, held := reserve(g, plan.Free()), reserve(g, plan.Writes("k"))
		_, err := unrelated.Enter(a)
		require.NoError(t, err)
		_, err = held.Enter(a)
		require.NoError(t, err)
		held.Hold()
		time.AfterFunc(time.Minute, held.Skip)
		_, err = reserve(g, plan.Writes("k")).Enter(b)
		require.NoError(t, err)
		assert.Equal(t, time.Minute, runAt(t, a, reserve(g, plan.Writes("k")), takes(0)).Sub(start))
	})
}

// Only the nested call has a tenant, which it inherits.
func TestE17ACallWithoutATenantKeepsItsOrderWithOneThatHasOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		agent := reserve(newGate(t, exec.In(exec.NewDomain()), byTenant), subAgent)
		nested, err := agent.Enter(as(t.Context(), "A"))
		require.NoError(t, err)
		g, start := newGate(t), time.Now()
		for i, ctx := range []context.Context{nested, t.Context(), nested} {
			p := reserve(g, plan.Writes("k"))
			_, err := p.Enter(ctx)
			require.NoError(t, err)
			assert.Equal(t, time.Duration(i)*time.Minute, time.Since(start))
			time.AfterFunc(time.Minute, p.Leave)
		}
	})
}

// The exclusive call of tenant B redirects the next one, while that of tenant A still runs.
func TestE15ACallThatPassesAnotherTenantSeesChangedClaims(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, key := newGate(t, exec.In(exec.NewDomain()), byTenant), "old"
		a, b := as(t.Context(), "A"), as(t.Context(), "B")
		runAt(t, b, reserve(g, plan.Writes("x")), takes(0))
		_, err := reserve(g, plan.Call{}).Enter(a)
		require.NoError(t, err)
		relink := reserve(g, plan.Call{})
		g.Reserve("edit", func() plan.Call { return plan.Writes(key) })
		last := reserve(g, plan.Reads("new"))
		runAt(t, b, relink, func(context.Context) error { key = "new"; return nil })

		soon, cancel := context.WithTimeout(b, time.Second)
		defer cancel()
		_, err = last.Enter(soon)
		assert.ErrorIs(t, err, context.DeadlineExceeded)
	})
}

func TestALimitOfOneKeepsTheOrderOfTenants(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, start := newGate(t, exec.In(exec.NewDomain()), byTenant, exec.Limit(1)), time.Now()
		var framework sync.WaitGroup
		for i, tenant := range []string{"A", "A", "B"} {
			p := reserve(g, plan.Free())
			framework.Go(func() {
				started := runAt(t, as(t.Context(), tenant), p, takes(time.Minute))
				assert.Equal(t, time.Duration(i)*time.Minute, started.Sub(start), "call %d", i+1)
			})
			synctest.Wait()
		}
		framework.Wait()
	})
}
