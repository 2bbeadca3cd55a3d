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

func TestE17AnInnerCallRunsAtItsParentsGate(t *testing.T) {
	for name, c := range map[string]struct {
		limit  int
		parent plan.Call
	}{
		"a limit of 1": {1, subAgent}, "behind an undeclared call": {8, subAgent}, "with its parent's claims": {8, plan.Writes("k")},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			g, start := newGate(t, exec.Limit(c.limit)), time.Now()
			var framework sync.WaitGroup
			agent, undeclared := reserve(g, c.parent), g.Reserve("shell", nil)
			framework.Go(func() { assert.Equal(t, 2*time.Second, runAt(t, ctx, undeclared, takes(0)).Sub(start), name) })
			runAt(t, ctx, agent, func(ctx context.Context) error {
				var inner sync.WaitGroup
				for i := range time.Duration(2) {
					p := reserve(g, plan.Writes("k"))
					inner.Go(func() { assert.Equal(t, i*time.Second, runAt(t, ctx, p, takes(time.Second)).Sub(start), name) })
				}
				inner.Wait()
				return nil
			})
			framework.Wait()
		})
	}
}

// Without a domain, only the gate keeps the two writes apart.
func TestE17ACallWaitsForAnInnerCallThatHasPassedIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, start := newGate(t), time.Now()
		agent, first, second := reserve(g, subAgent), reserve(g, plan.Writes("a")), reserve(g, plan.Writes("a", "k"))
		body := enter(t, agent)
		var framework sync.WaitGroup
		framework.Go(func() { runAt(t, t.Context(), first, takes(time.Second)) })
		framework.Go(func() { assert.Equal(t, time.Minute, runAt(t, t.Context(), second, takes(0)).Sub(start)) })
		assert.Equal(t, start, runAt(t, body, reserve(g, plan.Writes("k")), takes(time.Minute)))
		framework.Wait()
	})
}

// A serial framework starts the second call only after the first, whose inner call conflicts with it.
func TestE17AnInnerCallDoesNotWaitForeverForAnAbsentOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate(t)
		agent, second, third := reserve(g, subAgent), reserve(g, plan.Writes("k")), reserve(g, plan.Writes("b"))
		_, err := reserve(g, plan.Writes("k")).Enter(enter(t, agent))
		assert.ErrorIs(t, err, exec.ErrAbsent)
		runAt(t, t.Context(), reserve(g, plan.Free()), takes(0))
		agent.Leave()
		runAt(t, t.Context(), second, takes(0))
		runAt(t, t.Context(), third, takes(0))
	})
}

// The sub-agent has the only permit. Its call waits for one that waits for one that needs the permit.
func TestE13ACycleThroughAGateDoesNotDeadlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		group := exec.Group(semaphore.NewWeighted(1), "agent")
		g := newGate(t, group)
		var framework sync.WaitGroup
		agent := work{tool: "agent", class: subAgent, body: func(body context.Context) error {
			for _, p := range []*exec.Place{g.Reserve("agent", func() plan.Call { return plan.Writes("a") }), reserve(g, plan.Writes("a", "b"))} {
				framework.Go(func() { runAt(t, ctx, p, takes(0)) })
			}
			runAt(t, body, reserve(g, plan.Writes("b")), takes(0))
			return nil
		}}
		assert.NoError(t, way(inLane).one(ctx, agent, group))
		framework.Wait()
	})
}

// Each of two running calls makes an undeclared call at their gate.
func TestE17InnerCallsDoNotWaitForEachOthersParents(t *testing.T) {
	inDomain := []exec.Option{exec.In(exec.NewDomain())}
	subAgents, writers := []plan.Call{subAgent, subAgent}, []plan.Call{plan.Writes("a"), plan.Writes("b")}
	for name, c := range map[string]struct {
		parents []plan.Call
		opts    []exec.Option
		last    error
	}{
		"sub-agents":             {subAgents, nil, nil},
		"sub-agents in a domain": {subAgents, inDomain, nil},
		"writers":                {writers, nil, exec.ErrUncovered},
		"writers in a domain":    {writers, inDomain, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			g := newGate(t, c.opts...)
			var framework sync.WaitGroup
			for i, want := range []error{nil, c.last} {
				parent := reserve(g, c.parents[i])
				framework.Go(func() {
					runAt(t, ctx, parent, func(body context.Context) error {
						time.Sleep(time.Duration(i+1) * time.Second)
						inner := g.Reserve("shell", nil)
						defer inner.Leave()
						_, err := inner.Enter(body)
						assert.ErrorIs(t, err, want, name)
						return nil
					})
				})
			}
			framework.Wait()
		})
	}
}

// The second call has its turn, and waits in the domain behind a call that waits for the first.
func TestE13AnInnerCallDoesNotWaitForItsParentThroughTheDomain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		domain := exec.In(exec.NewDomain())
		g := newGate(t, domain)
		first, second := reserve(g, plan.Writes("a")), reserve(g, plan.Writes("b"))
		var framework sync.WaitGroup
		runAt(t, ctx, first, func(body context.Context) error {
			for _, p := range []*exec.Place{reserve(newGate(t, domain), plan.Call{}), second} {
				framework.Go(func() { runAt(t, ctx, p, takes(0)) })
				synctest.Wait()
			}
			runAt(t, body, g.Reserve("shell", nil), takes(0))
			return nil
		})
		framework.Wait()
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
