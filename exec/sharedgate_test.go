package exec_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// assertRefusedAtOnce enters a place whose wait would never end.
func assertRefusedAtOnce(t *testing.T, body context.Context, p *exec.Place) {
	t.Helper()
	soon, cancel := context.WithTimeout(body, time.Millisecond)
	defer cancel()
	_, err := p.Enter(soon)
	assert.ErrorIs(t, err, exec.ErrBusy)
	assert.ErrorContains(t, err, "a gate of its own")
}

func TestE17AnInnerCallDoesNotWaitForItsParent(t *testing.T) {
	for name, c := range map[string]struct {
		limit           int
		parent, between plan.Call
	}{
		"a limit of 1":              {1, subAgent, plan.Free()},
		"behind an undeclared call": {8, subAgent, plan.Call{}},
		"with its parent's claims":  {8, plan.Writes("k"), plan.Free()},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g := newGate(t, exec.Limit(c.limit))
				var framework sync.WaitGroup
				parent, between := reserve(g, c.parent), reserve(g, c.between)
				framework.Go(func() { runAt(t, t.Context(), between, takes(0)) })
				runAt(t, t.Context(), parent, func(body context.Context) error {
					assertRefusedAtOnce(t, body, reserve(g, plan.Writes("k")))
					return nil
				})
				framework.Wait()
			})
		})
	}
}

// Each of two running calls makes a call that needs the other's key.
func TestE17InnerCallsDoNotWaitForEachOthersParents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate(t)
		a, b := reserve(g, plan.Writes("a")), reserve(g, plan.Writes("b"))
		inA, inB := enter(t, a), enter(t, b)
		var framework sync.WaitGroup
		framework.Go(func() { runAt(t, inA, reserve(g, plan.Writes("b")), takes(0)) })
		synctest.Wait()
		assertRefusedAtOnce(t, inB, reserve(g, plan.Writes("a")))
		b.Leave()
		framework.Wait()
	})
}

// The call in the way has its turn, and waits in the domain for the parent, which is in a lane.
func TestE13AnInnerCallDoesNotWaitForItsParentThroughTheDomain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		domain := exec.In(exec.NewDomain())
		g := newGate(t, domain)
		var framework sync.WaitGroup
		parent := work{class: plan.Writes("a"), body: func(body context.Context) error {
			framework.Go(func() { runAt(t, t.Context(), reserve(g, plan.Writes("a")), takes(0)) })
			synctest.Wait()
			assertRefusedAtOnce(t, body, reserve(g, plan.Writes("a")))
			return nil
		}}
		assert.NoError(t, way(inLane).one(t.Context(), parent, domain))
		framework.Wait()
	})
}

// The wait leads to an unrelated call at first, and to the parent when a call between is cancelled.
func TestE17AnInnerCallFollowsTheCallsAheadOfIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, start := newGate(t), time.Now()
		parent := reserve(g, plan.Writes("a"))
		body := enter(t, parent)
		enter(t, reserve(g, plan.Writes("x")))
		cancelled := reserve(g, plan.Writes("x", "y"))
		first, second := reserve(g, plan.Writes("a", "y", "z")), reserve(g, plan.Writes("z", "k"))
		var framework sync.WaitGroup
		framework.Go(func() { assert.Error(t, entersSoon(t, cancelled)) })
		framework.Go(func() { runAt(t, t.Context(), first, takes(0)) })
		framework.Go(func() { runAt(t, t.Context(), second, takes(0)) })
		_, err := reserve(g, plan.Writes("k")).Enter(body)
		assert.ErrorIs(t, err, exec.ErrBusy)
		assert.Less(t, time.Since(start), time.Minute)
		parent.Leave()
		framework.Wait()
	})
}

// Both workers of the framework run a sub-agent, so it cannot start the edit.
func TestE17InnerCallsOfSeveralParentsDoNotWaitForeverForAnAbsentOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		g := newGate(t)
		agents, edit := []*exec.Place{reserve(g, subAgent), reserve(g, subAgent)}, reserve(g, plan.Writes("k"))
		var framework sync.WaitGroup
		for _, agent := range agents {
			framework.Go(func() {
				runAt(t, ctx, agent, func(body context.Context) error {
					_, err := reserve(g, plan.Reads("k")).Enter(body)
					assert.ErrorIs(t, err, exec.ErrAbsent)
					return nil
				})
			})
		}
		framework.Wait()
		runAt(t, t.Context(), edit, takes(0))
	})
}

// The framework has two workers, and the second one is busy for longer than the patience.
func TestE17AnInnerCallWaitsForAnAbsentOneWhileAnotherRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, start := newGate(t), time.Now()
		agent, build, edit := reserve(g, subAgent), reserve(g, plan.Writes("b")), reserve(g, plan.Writes("k"))
		var framework sync.WaitGroup
		framework.Go(func() {
			runAt(t, t.Context(), build, takes(time.Minute))
			runAt(t, t.Context(), edit, takes(0))
		})
		assert.Equal(t, time.Minute, runAt(t, enter(t, agent), reserve(g, plan.Writes("k")), takes(0)).Sub(start))
		framework.Wait()
	})
}

// Only a parent at the same gate stops counting as running, so it is the build that counts here.
func TestE17AParentAtAnotherGateHidesNoRunningCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, body := newGate(t), enter(t, reserve(newGate(t), subAgent))
		build, edit := reserve(g, plan.Writes("b")), reserve(g, plan.Writes("k"))
		enter(t, build)
		time.AfterFunc(time.Minute, edit.Skip)
		runAt(t, body, reserve(g, plan.Reads("k")), takes(0))
	})
}

// The third call waits for the parent. The inner one waits only for its look-up.
func TestE17AnInnerCallPassesALookupThatWaitsForItsParent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate(t)
		first, parent := reserve(g, plan.Writes("a")), reserve(g, plan.Reads("a"))
		third := g.ReserveContext("third", func(context.Context) (plan.Call, error) { return plan.Writes("a"), nil })
		var framework sync.WaitGroup
		framework.Go(func() { runAt(t, t.Context(), third, takes(0)) })
		runAt(t, t.Context(), first, takes(time.Second))
		runAt(t, t.Context(), parent, func(body context.Context) error {
			synctest.Wait()
			runAt(t, body, reserve(g, plan.Free()), takes(0))
			return nil
		})
		framework.Wait()
	})
}

// The inner call of a has waited for b, through a call that has just been cancelled.
func TestE17ACancelledCallIsPartOfNoCycle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate(t)
		a, b := reserve(g, plan.Writes("a")), reserve(g, plan.Writes("b"))
		inA, inB := enter(t, a), enter(t, b)
		between, inner := reserve(g, plan.Writes("b", "k")), reserve(g, plan.Writes("k"))
		var framework sync.WaitGroup
		framework.Go(func() {
			runAt(t, inA, inner, takes(0))
			a.Leave()
		})
		assert.Error(t, entersSoon(t, between))
		runAt(t, inB, reserve(g, plan.Writes("a")), takes(0))
		framework.Wait()
	})
}

func TestDetachedWorkWaitsForItsParentAtTheirGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, start := newGate(t), time.Now()
		edit := reserve(g, plan.Writes("k"))
		detached := exec.Detach(enter(t, edit))
		time.AfterFunc(time.Minute, edit.Leave)
		assert.Equal(t, time.Minute, runAt(t, detached, reserve(g, plan.Reads("k")), takes(0)).Sub(start))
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

// callAtSharedGates makes a random call at one of the gates, whose body can make more of them.
func callAtSharedGates(t *testing.T, ctx context.Context, gates []*exec.Gate, d dice, depth int) {
	class := pick(d, subAgent, subAgent, plan.Free(), plan.Call{}, plan.Reads("a"), plan.Writes("a"), plan.Writes("b"), plan.Writes("a", "b"))
	p := pick(d, gates...).Reserve(fmt.Sprint(d.IntN(3)), func() plan.Call { return class })
	body, err := p.Enter(ctx)
	if err != nil {
		isRefusal := errors.Is(err, exec.ErrBusy) || errors.Is(err, exec.ErrUncovered) || errors.Is(err, exec.ErrAbsent)
		assert.True(t, isRefusal && depth > 0, "at depth %d: %v", depth, err)
		return
	}
	defer p.Leave()
	d.nap(ctx)
	var inner sync.WaitGroup
	for range d.IntN(3 - depth) {
		own := d.fork()
		inner.Go(func() { callAtSharedGates(t, body, gates, own, depth+1) })
	}
	inner.Wait()
}

func TestE13CallsOfAnyDepthAtSharedGatesDoNotHang(t *testing.T) {
	seeds := uint64(100)
	if os.Getenv("KEYWAVE_EXHAUSTIVE") != "" {
		seeds = 3000
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := newDice(seed)
				opts := []exec.Option{exec.Group(semaphore.NewWeighted(1), "1"), exec.Group(semaphore.NewWeighted(2), "2")}
				if d.oneIn(2) {
					opts = append(opts, exec.In(exec.NewDomain()))
				}
				gates := []*exec.Gate{newGate(t, opts...), newGate(t, append(opts, exec.Limit(1+d.IntN(3)))...)}
				ctx, cancel := context.WithTimeout(t.Context(), 20*time.Hour)
				defer cancel()
				var sessions sync.WaitGroup
				for range 2 + d.IntN(4) {
					own := d.fork()
					sessions.Go(func() { callAtSharedGates(t, ctx, gates, own, 0) })
				}
				sessions.Wait()
				assert.Zero(t, exec.WaitsInGraph())
			})
		})
	}
}

// After the relink, the edit no longer waits for the parent. Only the inner call makes it notice that.
func TestE17AWaitThatHasEndedIsPartOfNoCycle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, target := newGate(t), "a"
		relink, parent := reserve(g, plan.Call{}), reserve(g, plan.Writes("a"))
		edit := g.Reserve("edit", func() plan.Call { return plan.Writes(target) })
		var framework sync.WaitGroup
		framework.Go(func() { runAt(t, t.Context(), edit, takes(0)) })
		synctest.Wait()
		enter(t, relink)
		target = "k"
		relink.Leave()
		runAt(t, t.Context(), parent, func(body context.Context) error {
			synctest.Wait()
			runAt(t, body, reserve(g, plan.Reads("k")), takes(0))
			return nil
		})
		framework.Wait()
	})
}

// A yielding call stands in the graph of waits with a new holder after each look.
func TestE13AnInnerCallBehindAYieldingOneDoesNotDeadlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate(t, exec.Group(semaphore.NewWeighted(1), "edit"))
		parent, yielding := reserve(g, subAgent), reserve(g, plan.Writes("k"))
		var framework sync.WaitGroup
		runAt(t, t.Context(), parent, func(body context.Context) error {
			framework.Go(func() {
				_, err := yielding.EnterYielding(t.Context(), time.Minute)
				assert.NoError(t, err)
				yielding.Leave()
			})
			synctest.Wait()
			runAt(t, body, g.Reserve("read", func() plan.Call { return plan.Reads("k") }), takes(0))
			return nil
		})
		framework.Wait()
	})
}

// The bystander waits for the build and then for the parent. Its own parent is part of no cycle.
func TestE17OnlyACallWhoseParentIsInTheCycleIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate(t)
		agent, parent, build := reserve(g, subAgent), reserve(g, plan.Writes("a")), reserve(g, plan.Writes("b"))
		inAgent, bystander := enter(t, agent), reserve(g, plan.Reads("a", "b"))
		var framework sync.WaitGroup
		framework.Go(func() { runAt(t, t.Context(), build, takes(time.Second)) })
		framework.Go(func() { runAt(t, inAgent, bystander, takes(0)) })
		_, err := reserve(g, plan.Writes("a")).Enter(enter(t, parent))
		assert.ErrorIs(t, err, exec.ErrBusy)
		parent.Leave()
		framework.Wait()
	})
}

// The framework's two workers have the sub-agent and the read, so it cannot start the edit.
func TestE17AnInnerCallDoesNotWaitForeverBehindOneThatWaitsForAnAbsentOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		g := newGate(t)
		agent, edit, read := reserve(g, subAgent), reserve(g, plan.Writes("k")), reserve(g, plan.Reads("k"))
		var framework sync.WaitGroup
		framework.Go(func() {
			_, err := read.Enter(ctx)
			assert.ErrorIs(t, err, exec.ErrAbsent)
		})
		runAt(t, ctx, agent, func(body context.Context) error {
			_, err := reserve(g, plan.Writes("k")).Enter(body)
			assert.ErrorIs(t, err, exec.ErrAbsent)
			return nil
		})
		framework.Wait()
		runAt(t, ctx, reserve(g, plan.Free()), takes(0))
		runAt(t, ctx, edit, takes(0))
	})
}

// The second sub-agent works for a minute. Only when a patience runs out does its call wait briefly.
func TestE17AShortWaitOfAnInnerCallDoesNotUseUpThePatience(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate(t)
		first, second, edit := reserve(g, subAgent), reserve(g, subAgent), reserve(g, plan.Writes("k"))
		var framework sync.WaitGroup
		framework.Go(func() {
			runAt(t, t.Context(), second, func(body context.Context) error {
				time.Sleep(30*time.Second - time.Millisecond)
				late, behind := reserve(g, plan.Writes("x")), reserve(g, plan.Writes("x"))
				time.AfterFunc(2*time.Millisecond, late.Skip)
				runAt(t, body, behind, takes(30*time.Second))
				return nil
			})
			runAt(t, t.Context(), edit, takes(0))
		})
		runAt(t, enter(t, first), reserve(g, plan.Reads("k")), takes(0))
		framework.Wait()
	})
}

// The framework's two workers have the sub-agent and the read, and it starts the edit afterwards.
func TestE17AParentRunsWhileItsInnerCallLooksUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate(t)
		agent, edit, read := reserve(g, subAgent), reserve(g, plan.Writes("k")), reserve(g, plan.Reads("k"))
		var framework sync.WaitGroup
		framework.Go(func() { runAt(t, t.Context(), read, takes(0)) })
		runAt(t, t.Context(), agent, func(body context.Context) error {
			slow := func(ctx context.Context) (plan.Call, error) { return plan.Free(), sleep(ctx, time.Minute) }
			runAt(t, body, g.ReserveContext("slow", slow), takes(0))
			return nil
		})
		runAt(t, t.Context(), edit, takes(0))
		framework.Wait()
	})
}

func TestE17AParentThatHasLeftHidesNoRunningCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate(t)
		agent, build, edit := reserve(g, subAgent), reserve(g, plan.Writes("b")), reserve(g, plan.Writes("k"))
		body := enter(t, agent)
		var framework sync.WaitGroup
		framework.Go(func() {
			runAt(t, t.Context(), build, takes(time.Minute))
			runAt(t, t.Context(), edit, takes(0))
		})
		time.AfterFunc(time.Second, agent.Leave)
		runAt(t, body, reserve(g, plan.Reads("k")), takes(0))
		framework.Wait()
	})
}

// The domain does not keep these apart, because they only make calls.
func TestE18ACallThatComesBackForAnotherTenantWaitsForItsCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, start := newGate(t, exec.In(exec.NewDomain()), byTenant), time.Now()
		class := plan.Writes("k")
		class.MakesCalls = true
		held, passing := reserve(g, class), reserve(g, class)
		runAt(t, as(t.Context(), "a"), held, func(context.Context) error {
			held.Hold()
			return nil
		})
		_, err := passing.Enter(as(t.Context(), "b"))
		assert.NoError(t, err)
		time.AfterFunc(time.Minute, passing.Leave)
		assert.Equal(t, time.Minute, runAt(t, as(t.Context(), "b"), held, takes(0)).Sub(start))
	})
}

func TestE17FurtherInnerCallsDoNotExtendThePatience(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, start := newGate(t), time.Now()
		body := enter(t, reserve(g, subAgent))
		reserve(g, plan.Writes("k"))
		var framework sync.WaitGroup
		framework.Go(func() {
			time.Sleep(5 * time.Second)
			_, err := reserve(g, plan.Reads("k")).Enter(body)
			assert.ErrorIs(t, err, exec.ErrAbsent)
		})
		_, err := reserve(g, plan.Reads("k")).Enter(body)
		assert.ErrorIs(t, err, exec.ErrAbsent)
		assert.Equal(t, 10*time.Second, time.Since(start))
		framework.Wait()
	})
}

// The call of c is the last conflict of the one that comes back, and hides that of b from the queue.
func TestE18ACallThatPassesOneTenantStillWaitsForALaterCallOfItsOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, start := newGate(t, exec.In(exec.NewDomain()), byTenant), time.Now()
		class := plan.Writes("k")
		class.MakesCalls = true
		enterAs := func(tenant string) *exec.Place {
			p := reserve(g, class)
			_, err := p.Enter(as(t.Context(), tenant))
			assert.NoError(t, err)
			return p
		}
		held := enterAs("a")
		held.Hold()
		own, foreign := enterAs("b"), enterAs("c")
		defer foreign.Leave()
		time.AfterFunc(time.Minute, own.Leave)
		assert.Equal(t, time.Minute, runAt(t, as(t.Context(), "b"), held, takes(0)).Sub(start))
	})
}

func TestE17AnAbsentCallKeepsItsPlaceWhileAParentWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate(t)
		agent, edit := reserve(g, subAgent), reserve(g, plan.Writes("k"))
		body := enter(t, agent)
		for range 2 { // a retry must not pass the edit
			_, err := reserve(g, plan.Writes("k")).Enter(body)
			assert.ErrorIs(t, err, exec.ErrAbsent)
		}
		agent.Leave()
		runAt(t, t.Context(), edit, takes(0))
	})
}

func TestE17PatienceBeginsAfterTheLookupOfAnInnerCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, start := newGate(t), time.Now()
		body := enter(t, reserve(g, subAgent))
		reserve(g, plan.Writes("k"))
		read := reserve(g, plan.Reads("k"))
		slow := func(ctx context.Context) (plan.Call, error) { return plan.Reads("k"), sleep(ctx, 25*time.Second) }
		var framework sync.WaitGroup
		framework.Go(func() {
			_, err := g.ReserveContext("slow", slow).Enter(body)
			assert.ErrorIs(t, err, exec.ErrAbsent)
			assert.Equal(t, 35*time.Second, time.Since(start))
		})
		ctx, cancel := context.WithTimeout(t.Context(), 34*time.Second) // just before the patience ends
		defer cancel()
		_, err := read.Enter(ctx)
		assert.ErrorIs(t, err, context.DeadlineExceeded)
		framework.Wait()
	})
}
