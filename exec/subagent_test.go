package exec_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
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

func calling(w way, inner ...work) func(context.Context) error {
	return func(ctx context.Context) error { return errors.Join(w(ctx, inner)...) }
}

func TestE11GroupsAndLimitsBoundSubAgents(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		edit := work{tool: "edit", class: plan.Writes("k"), body: takes(time.Second)}
		search := work{tool: "search", class: plan.Free(), body: takes(time.Second)}
		deeper := work{tool: "agent", class: subAgent, body: calling(w, edit)}
		for name, c := range map[string]struct {
			class plan.Call
			inner []work
		}{
			"calls that wait for claims and a group": {subAgent, []work{edit, search}},
			"sub-agents of their own":                {subAgent, []work{deeper, deeper}},
			"an ordinary tool with a lane":           {plan.Free(), []work{search, search}},
		} {
			for _, bound := range []exec.Option{exec.Limit(2), exec.Group(semaphore.NewWeighted(2), "agent")} {
				var g gauge
				agent := work{tool: "agent", class: c.class, body: g.count(calling(w, c.inner...))}
				message := append(slices.Repeat([]work{agent}, 20), edit)
				errs := w(t.Context(), message, bound, exec.In(exec.NewDomain()), exec.Group(semaphore.NewWeighted(1), "search"))
				assert.NoError(t, errors.Join(errs...), name)
				assert.Equal(t, 2, g.peak, name)
			}
		}
	})
}

func TestE11ApprovedSubAgentsKeepTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g gauge
		body := g.count(calling(inLane, work{class: plan.Free(), body: takes(time.Minute)}))
		jobs := newJournal().jobs(times(20, subAgent)...)
		for _, b := range jobs {
			b.asks(time.Second)
			b.run = func(ctx context.Context) exec.Outcome { return exec.Outcome{Err: body(ctx)} }
		}
		require.NoError(t, wait(submit(t, t.Context(), jobs, exec.Limit(3), exec.In(exec.NewDomain()))))
		assert.Equal(t, 3, g.peak)
	})
}

func TestE11InnerCallsUseTheWholeGroup(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		start := time.Now()
		search := work{tool: "search", class: plan.Free(), body: takes(time.Second)}
		batch := work{tool: "search", class: subAgent, body: calling(w, slices.Repeat([]work{search}, 9)...)}
		require.NoError(t, w.one(t.Context(), batch, exec.Group(semaphore.NewWeighted(3), "search")))
		assert.Equal(t, 3*time.Second, time.Since(start))
	})
}

func TestInnerGroupsAreAddedToOuterOnes(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		var g gauge
		search := work{tool: "search", class: plan.Free(), body: g.count(takes(time.Second))}
		outer := work{body: func(ctx context.Context) error {
			return errors.Join(w(ctx, []work{search, search}, exec.Group(semaphore.NewWeighted(1), "search"))...)
		}}
		require.NoError(t, w.one(t.Context(), outer, exec.Group(semaphore.NewWeighted(1), "other")))
		assert.Equal(t, 1, g.peak)
	})
}

// A mix is random sessions in which any call can be in any group and make calls.
type mix struct {
	leaves [3]gauge // by tool
}

func (m *mix) message(t *testing.T, ctx context.Context, s *scope, seed uint64, depth int, opts ...exec.Option) {
	random := rand.New(rand.NewPCG(seed, 0))
	pause := func() time.Duration { return time.Duration(random.IntN(4)*random.IntN(60)) * time.Millisecond }
	message := make([]work, 1+random.IntN(4))
	for i := range message {
		class := stressCalls[random.IntN(len(stressCalls))]
		if random.IntN(3) == 0 {
			class = subAgent
		}
		tool, innerSeed, duration := random.IntN(3), random.Uint64(), pause()
		nests := depth > 0 && (class.MakesCalls || random.IntN(3) == 0)
		message[i] = work{tool: fmt.Sprint(tool), class: class, body: func(ctx context.Context) error {
			inner := s
			if !class.MakesCalls {
				defer s.enter(t, class)()
				inner = new(scope)
			}
			err := m.leaves[tool].count(takes(duration))(ctx)
			if nests {
				m.message(t, ctx, inner, innerSeed, depth-1)
			}
			return err
		}}
		if random.IntN(4) == 0 {
			message[i].lookup = func(ctx context.Context) (plan.Call, error) { return class, sleep(ctx, duration) }
		}
	}
	if random.IntN(10) == 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, 5*pause())
		defer cancel()
	}
	opts = append(opts, exec.Limit(1+random.IntN(3)))
	w := atGate
	if random.IntN(2) == 0 {
		w = inLane
		opts = append(opts, exec.Flush(takes(pause())))
	}
	for _, err := range w(ctx, message, opts...) {
		if ctx.Err() == nil && !errors.Is(err, exec.ErrUncovered) {
			assert.NoError(t, err)
		}
	}
}

func TestE13KeptPermitsDoNotDeadlock(t *testing.T) {
	seeds := uint64(30)
	if os.Getenv("KEYWAVE_EXHAUSTIVE") != "" {
		seeds = 2000
	}
	for seed := range seeds {
		synctest.Test(t, func(t *testing.T) {
			var m mix
			var tenants [2]scope
			var sessions sync.WaitGroup
			domain := exec.NewDomain()
			one, two, shared := semaphore.NewWeighted(1), semaphore.NewWeighted(2), semaphore.NewWeighted(3)
			for n := range 1 + seed%5 {
				sessions.Go(func() {
					m.message(t, as(t.Context(), fmt.Sprint(n/3)), &tenants[n/3], seed*10+n, 3,
						exec.In(domain), byTenant, exec.Group(one, "1"), exec.Group(two, "2"), exec.Shared(shared))
				})
			}
			sessions.Wait()
			assert.Zero(t, exec.WaitsInGraph(), "seed %d", seed)
			assert.LessOrEqual(t, m.leaves[1].peak, 1, "seed %d", seed)
			assert.LessOrEqual(t, m.leaves[2].peak, 2, "seed %d", seed)
			assert.True(t, one.TryAcquire(1) && two.TryAcquire(2) && shared.TryAcquire(3), "seed %d", seed)
			assert.NoError(t, way(inLane).one(t.Context(), work{body: takes(0)}, exec.In(domain)))
		})
	}
}

func TestStrictNestingRefusesWhatAParentCannotCover(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		undeclared := work{tool: "shell", body: takes(0)}
		through := work{class: plan.Call{MakesCalls: true}, body: calling(w, undeclared)}
		for _, opts := range [][]exec.Option{{exec.StrictNesting()}, {exec.StrictNesting(), exec.In(exec.NewDomain())}} {
			for _, inner := range []work{undeclared, through} {
				parent := work{tool: "task", class: plan.Writes("task/1"), body: calling(w, inner)}
				err := w.one(t.Context(), parent, opts...)
				assert.ErrorIs(t, err, exec.ErrUncovered)
				assert.ErrorContains(t, err, "the call of shell must run alone, but its parent, the call of task, does not")
				assert.NoError(t, w.one(t.Context(), parent, opts[1:]...))
				for _, parent.class = range []plan.Call{{}, subAgent} {
					assert.NoError(t, w.one(t.Context(), parent, opts...))
				}
			}
		}
	})
}

func TestDetachedWorkTakesItsOwnClaims(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		ctx, domain := as(t.Context(), "a"), exec.In(exec.NewDomain())
		var kept, detached context.Context
		require.NoError(t, w.one(ctx, work{class: plan.Free(), body: func(ctx context.Context) error {
			kept, detached = context.WithoutCancel(ctx), exec.Detach(ctx)
			return nil
		}}, domain, byTenant, exec.StrictNesting()))

		var g gauge
		write := work{class: plan.Writes("k"), body: g.count(takes(time.Second))}
		assert.ErrorContains(t, w.one(kept, write), "exec.Detach")
		assert.ErrorIs(t, exec.CheckClaims(kept, plan.Free()), exec.ErrLeaseEnded)
		assert.NoError(t, exec.CheckClaims(detached, plan.Writes("k")))

		go w.one(ctx, write, domain, byTenant)
		synctest.Wait()
		assert.NoError(t, w.one(detached, write))
		assert.NoError(t, w.one(detached, work{body: takes(0)}, domain))
		assert.Equal(t, 1, g.peak)
		assert.Equal(t, "a", exec.Detach(ctx).Value(tenantKey{}))
	})
}

func TestASubAgentCanHaveADomainOfItsOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, outer, own := way(atGate), exec.In(exec.NewDomain()), exec.In(exec.NewDomain())
		var g gauge
		for _, class := range []plan.Call{{}, plan.Writes("task"), subAgent} {
			write := work{class: plan.Writes("k"), body: g.count(takes(time.Second))}
			back := work{body: func(ctx context.Context) error {
				return w.one(ctx, work{class: plan.Writes("task"), body: takes(0)}, outer)
			}}
			go w.one(t.Context(), write, own)
			synctest.Wait()
			assert.NoError(t, w.one(t.Context(), work{class: class, body: func(ctx context.Context) error {
				return errors.Join(w(ctx, []work{write, back}, own)...)
			}}, outer))
		}
		assert.Equal(t, 1, g.peak)
	})
}

func TestAnInnerCallAtItsParentsGateDoesNotDeadlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		g, err := exec.NewGate(exec.Limit(2), exec.In(exec.NewDomain()))
		require.NoError(t, err)
		edit := func(ctx context.Context) {
			p := g.Reserve("edit", func() plan.Call { return plan.Writes("k") })
			_, err := p.Enter(ctx)
			assert.NoError(t, err)
			p.Leave()
		}
		var framework sync.WaitGroup
		for range 2 {
			agent := g.Reserve("agent", func() plan.Call { return subAgent })
			body, err := agent.Enter(ctx)
			require.NoError(t, err)
			framework.Go(func() {
				defer agent.Leave()
				time.Sleep(time.Second)
				edit(body)
			})
		}
		edit(ctx)
		framework.Wait()
	})
}

func TestAParentsGroupCanBeSharedByItsCalls(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		api := semaphore.NewWeighted(1)
		batch := work{tool: "batch", class: plan.Free(), body: func(ctx context.Context) error {
			return w.one(ctx, work{class: plan.Free(), body: takes(0)}, exec.Shared(api))
		}}
		assert.NoError(t, w.one(ctx, batch, exec.Group(api, "batch")))
	})
}

func TestOneGroupBoundsSubAgentsOfAnyDepth(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		agent := func(inner ...work) work {
			return work{tool: "agent", class: subAgent, body: calling(w, inner...)}
		}
		leaf := work{tool: "agent", class: subAgent, body: takes(time.Minute)}
		late := work{class: subAgent, body: func(ctx context.Context) error {
			time.Sleep(time.Second)
			return w.one(ctx, leaf)
		}}
		// The write makes the last sub-agent begin its wait after the deeper ones.
		write := work{class: plan.Writes("k"), body: takes(2 * time.Second)}
		last := leaf
		last.class.Claims = write.class.Claims
		var g gauge
		top := agent(agent(leaf, late), write, last)
		top.body = g.count(top.body)
		errs := w(t.Context(), slices.Repeat([]work{top}, 20), exec.Group(semaphore.NewWeighted(2), "agent"))
		require.NoError(t, errors.Join(errs...))
		assert.Equal(t, 2, g.peak)
	})
}

func TestALimitBoundsSubAgentsBesideABusyKey(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		var g gauge
		domain := exec.In(exec.NewDomain())
		edit := work{tool: "edit", class: plan.Writes("k"), body: takes(time.Second)}
		agent := work{class: subAgent, body: g.count(calling(w, edit, edit, edit))}
		message := append([]work{edit}, slices.Repeat([]work{agent}, 30)...)
		go w.one(t.Context(), edit, domain)
		synctest.Wait()
		require.NoError(t, errors.Join(w(t.Context(), message, domain, exec.Limit(3))...))
		assert.Equal(t, 3, g.peak)
	})
}

// besideAWaitingSubAgent starts a call that waits a minute for its group. The other call of its
// message is a sub-agent that waits for an unrelated key, so there is no cycle.
func besideAWaitingSubAgent(t *testing.T, w way, call work, opts ...exec.Option) (wait func()) {
	var sessions sync.WaitGroup
	opts = append(opts, exec.Group(semaphore.NewWeighted(1), call.tool))
	unrelated := work{class: plan.Writes("unrelated"), body: takes(time.Hour)}
	inGroup := work{tool: call.tool, class: plan.Free(), body: takes(time.Minute)}
	agent := work{class: subAgent, body: calling(w, unrelated)}
	for _, message := range [][]work{{unrelated, inGroup}, {agent, call}} {
		sessions.Go(func() { w(t.Context(), message, opts...) })
		synctest.Wait()
	}
	return sessions.Wait
}

func TestACallKeepsItsTurnWithoutACycle(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		var order []string
		write := func(name string) work {
			return work{tool: name, class: plan.Writes("k"), body: func(context.Context) error {
				order = append(order, name)
				return nil
			}}
		}
		domain := exec.In(exec.NewDomain())
		wait := besideAWaitingSubAgent(t, w, write("first"), domain)
		assert.NoError(t, w.one(t.Context(), write("second"), domain))
		wait()
		assert.Equal(t, []string{"first", "second"}, order)
	})
}

func TestStrictNestingRefusesUncoveredClaimsWithoutADomain(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		parent := work{class: plan.Writes("task"), body: calling(w, work{class: plan.Writes("k"), body: takes(0)})}
		assert.ErrorIs(t, w.one(t.Context(), parent, exec.StrictNesting()), exec.ErrUncovered)

		parent.body = func(ctx context.Context) error {
			return w.one(ctx, work{class: plan.Writes("k"), body: takes(0)}, exec.StrictNesting())
		}
		assert.ErrorIs(t, w.one(t.Context(), parent), exec.ErrUncovered, "only the nested call has the option")
	})
}

func TestE11ASubAgentNeedsNoSharedPermit(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		shared := exec.Shared(semaphore.NewWeighted(1))
		waitsForItsModel := work{class: subAgent, body: takes(time.Minute)}
		var session sync.WaitGroup
		session.Go(func() { assert.NoError(t, w.one(t.Context(), waitsForItsModel, shared)) })
		synctest.Wait()

		start := time.Now()
		require.NoError(t, w.one(t.Context(), work{class: plan.Free(), body: takes(0)}, shared))
		assert.Zero(t, time.Since(start))
		session.Wait()
	})
}

// The batch waits for a search, and the search of another session for the batch's permit.
func TestE13AGroupThatAnotherSessionSharesDoesNotDeadlock(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		api, searches := semaphore.NewWeighted(1), exec.Group(semaphore.NewWeighted(1), "search")
		search := work{tool: "search", class: plan.Free(), body: takes(0)}
		batch := work{tool: "batch", class: plan.Free(), body: func(ctx context.Context) error {
			time.Sleep(time.Minute)
			return w.one(ctx, search)
		}}
		var session sync.WaitGroup
		session.Go(func() { assert.NoError(t, w.one(ctx, batch, exec.Group(api, "batch"), searches)) })
		synctest.Wait()
		assert.NoError(t, w.one(ctx, search, exec.Shared(api), searches))
		session.Wait()
	})
}

func TestWorkDetachedFromAnInnerCallHasItsOwnClaims(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		var detached context.Context
		inner := work{class: plan.Writes("a"), body: func(ctx context.Context) error {
			detached = exec.Detach(ctx)
			return nil
		}}
		require.NoError(t, w.one(t.Context(), work{class: plan.Writes("a"), body: calling(w, inner)}, exec.In(exec.NewDomain())))
		assert.NoError(t, w.one(detached, work{class: plan.Writes("b"), body: needs(plan.Writes("b"))}))
	})
}

func TestAnotherDomainBelowClaimsIsRefusedAtAnyDepth(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		edit := work{class: plan.Writes("a"), body: func(ctx context.Context) error {
			return way(inLane).one(ctx, work{class: plan.Free()}, exec.In(exec.NewDomain()))
		}}
		err := w.one(t.Context(), work{class: subAgent, body: calling(w, edit)}, exec.In(exec.NewDomain()))
		assert.ErrorIs(t, err, exec.ErrOption)

		edit.body = func(ctx context.Context) error {
			return w.one(ctx, work{class: plan.Free(), body: takes(0)}, exec.In(opaque{exec.NewDomain()}))
		}
		err = w.one(t.Context(), edit, exec.In(exec.NewDomain()))
		assert.ErrorIs(t, err, exec.ErrOption, "even a gate accepts only a domain from NewDomain")
		edit.class = subAgent
		assert.NoError(t, w.one(t.Context(), edit, exec.In(exec.NewDomain())), "it holds no claims")
	})
}
