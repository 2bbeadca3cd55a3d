package exec_test

import (
	"context"
	"errors"
	"fmt"
	"os"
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

// inTurn returns a body that calls the others one after another.
func inTurn(bodies ...func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) (err error) {
		for _, body := range bodies {
			err = errors.Join(err, body(ctx))
		}
		return err
	}
}

// An opaque domain does not tell whom its calls wait for, like one that reaches other processes.
type opaque struct{ exec.Domain }

func (d opaque) Enqueue(r exec.Request) (exec.Lease, error) {
	lease, err := d.Domain.Enqueue(r)
	if err != nil {
		return nil, err
	}
	return struct{ exec.Lease }{lease}, nil
}

func TestE11OneTenantLiftsNoGroupForAnother(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		opts := []exec.Option{exec.In(exec.NewDomain()), byTenant, exec.Group(semaphore.NewWeighted(2), "agent")}
		var g gauge
		var sessions sync.WaitGroup
		edit := work{class: plan.Writes("notes"), body: takes(time.Second)}
		agent := work{tool: "agent", class: subAgent, body: g.count(inTurn(calling(w, edit), takes(time.Minute)))}
		for _, call := range append([]work{edit}, slices.Repeat([]work{agent}, 50)...) {
			sessions.Go(func() { assert.NoError(t, w.one(as(t.Context(), "B"), call, opts...)) })
			synctest.Wait()
		}
		triage := work{class: plan.Writes("tickets/1"), body: calling(w, work{tool: "agent", class: subAgent, body: g.count(takes(time.Second))})}
		assert.NoError(t, w.one(as(t.Context(), "A"), triage, opts...))
		sessions.Wait()
		assert.Equal(t, 2, g.peak)
	})
}

// With the key "repo/notes", the two kinds of sub-agent do wait for each other.
func TestE11TwoKindsOfSubAgentKeepTheirGroup(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		for _, domain := range []exec.Domain{exec.NewDomain(), opaque{exec.NewDomain()}} {
			for _, key := range []string{"notes", "repo/notes"} {
				opts := []exec.Option{exec.In(domain), exec.Group(semaphore.NewWeighted(4), "agent")}
				var g gauge
				var sessions sync.WaitGroup
				step := inTurn(calling(w, work{class: plan.Writes(key), body: takes(3 * time.Second)}), takes(7*time.Second))
				research := work{tool: "agent", class: subAgent, body: g.count(inTurn(step, step, step, step, step, step))}
				coder := work{tool: "agent", class: plan.WritesTree("repo"), body: g.count(takes(time.Minute))}
				for _, call := range slices.Repeat([]work{coder, research, research, research}, 25) {
					sessions.Go(func() { assert.NoError(t, w.one(t.Context(), call, opts...)) })
					time.Sleep(10 * time.Second)
				}
				sessions.Wait()
				assert.Equal(t, 4, g.peak, "%T, %s", domain, key)
			}
		}
	})
}

// All sub-agents wait for the key of a call whose own sub-agent waits for their group.
func TestE11ADeadlockLetsOneCallPassItsLimit(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		for _, domain := range []exec.Domain{exec.NewDomain(), opaque{exec.NewDomain()}} {
			opts := []exec.Option{exec.In(domain), exec.Group(semaphore.NewWeighted(2), "agent")}
			var g gauge
			var sessions sync.WaitGroup
			helper := work{tool: "agent", class: subAgent, body: g.count(takes(time.Minute))}
			owner := work{class: plan.Writes("k"), body: inTurn(takes(time.Second), calling(w, helper, helper, helper))}
			agent := work{tool: "agent", class: subAgent, body: g.count(calling(w, work{class: plan.Writes("k"), body: takes(time.Second)}))}
			for _, call := range append([]work{owner}, slices.Repeat([]work{agent}, 20)...) {
				sessions.Go(func() { assert.NoError(t, w.one(t.Context(), call, opts...)) })
				synctest.Wait()
			}
			sessions.Wait()
			assert.Equal(t, 3, g.peak, "%T", domain)
		}
	})
}

// Whenever the coder has its permit, the key is busy. Whenever it has the key, the group is stuck.
func TestE13ACallThatGivesWayDoesNotStarve(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		opts := []exec.Option{exec.In(exec.NewDomain()), exec.Group(semaphore.NewWeighted(2), "agent")}
		var g gauge
		var sessions sync.WaitGroup
		read := work{class: plan.Reads("k"), body: takes(time.Second)}
		agent := work{tool: "agent", class: subAgent, body: g.count(calling(w, read))}
		for _, call := range []work{read, read, agent, agent, agent, agent, agent, agent} {
			sessions.Go(func() {
				for ctx.Err() == nil {
					_ = w.one(ctx, call, opts...)
				}
			})
			time.Sleep(300 * time.Millisecond)
		}
		start := time.Now()
		assert.NoError(t, w.one(ctx, work{tool: "agent", class: plan.Writes("k"), body: g.count(takes(0))}, opts...))
		assert.Less(t, time.Since(start), 20*time.Second)
		cancel()
		sessions.Wait()
		assert.Equal(t, 2, g.peak)
	})
}

// In each round, the summary gives way to a sub-agent's edit, and then waits for a build. After the
// fourth time it keeps its permit, so that it does not starve.
func TestE13ACallThatHasGivenWayWaitsForClaimsWithoutItsPermit(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		edit := work{class: plan.Writes("k"), body: takes(time.Second)}
		agent := work{tool: "model", class: subAgent, body: inTurn(takes(2*time.Second), calling(w, edit))}
		summary := work{tool: "model", class: plan.Reads("k"), body: takes(time.Second)}
		build := work{class: plan.Writes("k"), body: takes(3 * time.Second)}
		unrelated := work{tool: "model", class: plan.Reads("other"), body: takes(0)}
		for rounds := 1; rounds <= 4; rounds++ {
			opts := []exec.Option{exec.In(exec.NewDomain()), exec.Group(semaphore.NewWeighted(1), "model")}
			var sessions sync.WaitGroup
			runAfter := func(d time.Duration, call work) {
				sessions.Go(func() {
					time.Sleep(d)
					assert.NoError(t, w.one(t.Context(), call, opts...))
				})
			}
			runAfter(time.Second, summary)
			for range rounds {
				runAfter(0, agent)
				runAfter(2500*time.Millisecond, build)
				time.Sleep(5 * time.Second)
			}
			start := time.Now()
			assert.NoError(t, w.one(t.Context(), unrelated, opts...))
			assert.Equal(t, rounds == 4, time.Since(start) > 0, "after %d rounds", rounds)
			sessions.Wait()
		}
	})
}

// Each process sees half of the cycle: its sub-agent waits for a key that the other's call holds,
// which waits for the group of the other's sub-agent.
func TestE13ACycleThroughAnotherProcessDoesNotDeadlock(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		domain := exec.NewDomain()
		var sessions sync.WaitGroup
		for process := range 2 {
			opts := []exec.Option{exec.In(opaque{domain}), exec.Group(semaphore.NewWeighted(1), "agent")}
			theirs := work{class: plan.Writes(fmt.Sprint(1 - process)), body: takes(0)}
			agent := work{tool: "agent", class: subAgent, body: inTurn(takes(time.Second), calling(w, theirs))}
			for _, call := range []work{agent, {tool: "agent", class: plan.Writes(fmt.Sprint(process)), body: takes(0)}} {
				sessions.Go(func() { assert.NoError(t, w.one(ctx, call, opts...)) })
				synctest.Wait()
			}
		}
		sessions.Wait()
	})
}

// The second writer waits for the first only through a call that conflicts with both.
func TestE13ACycleThroughAWaitingCallDoesNotDeadlock(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		opts := []exec.Option{exec.In(exec.NewDomain()), exec.Group(semaphore.NewWeighted(1), "agent")}
		var sessions sync.WaitGroup
		for _, call := range []work{
			{tool: "agent", class: subAgent, body: inTurn(takes(time.Second), calling(w, work{class: plan.Writes("b"), body: takes(0)}))},
			{tool: "agent", class: plan.Writes("a"), body: takes(0)},
			{class: plan.Free(), body: takes(2 * time.Millisecond)}, // these two leave a gap in the queue
			{class: plan.Free(), body: takes(time.Millisecond)},
			{class: plan.Writes("a", "b"), body: takes(0)},
		} {
			sessions.Go(func() { assert.NoError(t, w.one(ctx, call, opts...)) })
			synctest.Wait()
		}
		sessions.Wait()
		require.Zero(t, exec.WaitsInGraph())
	})
}

// No time passes, so calls begin and end their waits during the searches of others. Every cycle can
// be ended by a call that gives up its claims.
func TestE11LimitsHoldWhileCallsRace(t *testing.T) {
	rounds := 10
	if os.Getenv("KEYWAVE_EXHAUSTIVE") != "" {
		rounds = 300
	}
	bothWays(t, func(t *testing.T, w way) {
		for _, domain := range []exec.Domain{exec.NewDomain(), opaque{exec.NewDomain()}} {
			opts := []exec.Option{exec.In(domain), exec.Group(semaphore.NewWeighted(2), "agent"), exec.Shared(semaphore.NewWeighted(2))}
			var g gauge
			var sessions sync.WaitGroup
			yield := func(context.Context) error { runtime.Gosched(); return nil }
			edit := work{class: plan.Writes("k"), body: yield}
			agent := work{tool: "agent", class: subAgent, body: g.count(calling(w, edit, edit))}
			deeper := work{tool: "agent", class: subAgent, body: calling(w, edit)}
			nesting := work{tool: "agent", class: subAgent, body: g.count(calling(w, deeper, deeper))}
			coder := work{tool: "agent", class: plan.Writes("k"), body: g.count(yield)}
			for _, call := range []work{agent, agent, agent, nesting, coder, coder, coder, edit} {
				sessions.Go(func() {
					for range rounds {
						assert.NoError(t, w.one(t.Context(), call, opts...))
					}
				})
			}
			sessions.Wait()
			assert.LessOrEqual(t, g.peak, 2, "%T", domain)
		}
	})
}

// The edit waits in a domain that does not say for whom. The other search is below a call that holds
// no claims, so the edit cannot be waiting for it, and there is no deadlock.
func TestE11AParentWithoutClaimsIsNotSuspectedOfADeadlock(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		for _, inDomain := range []bool{true, false} {
			domain, group := exec.In(opaque{exec.NewDomain()}), exec.Group(semaphore.NewWeighted(1), "search")
			var sessions sync.WaitGroup
			start := func(call work, opts ...exec.Option) {
				sessions.Go(func() { assert.NoError(t, w.one(t.Context(), call, opts...)) })
				time.Sleep(time.Second)
			}
			var searches gauge
			edit := work{class: plan.Writes("k"), body: takes(time.Minute)}
			start(edit, domain)
			start(work{tool: "search", class: subAgent, body: searches.count(calling(w, edit))}, domain, group)
			search := calling(w, work{tool: "search", class: subAgent, body: searches.count(takes(0))})
			if inDomain {
				start(work{class: subAgent, body: search}, domain, group)
			} else {
				start(work{class: plan.Writes("other"), body: search}, group)
			}
			sessions.Wait()
			assert.Equal(t, 1, searches.peak, "in a domain: %t", inDomain)
		}
	})
}
