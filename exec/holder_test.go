package exec_test

import (
	"context"
	"errors"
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

// A fragile domain loses all leases when lost is closed.
type fragile struct {
	exec.Lease
	lost chan struct{}
}

func (f fragile) Lost() <-chan struct{} { return f.lost }

func (f fragile) Enqueue(r exec.Request) (exec.Lease, error) {
	lease, err := exec.NewDomain().Enqueue(r)
	return fragile{lease, f.lost}, err
}

// The bubble fails if the watcher of the first lease lives on.
func TestNoBodyGoesOnWithALostLease(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		kept, lost := fragile{lost: make(chan struct{})}, fragile{lost: make(chan struct{})}
		assert.NoError(t, w.one(context.Background(), work{body: takes(0)}, exec.In(kept)))
		loses := work{body: func(ctx context.Context) error {
			close(lost.lost)
			assert.ErrorIs(t, exec.CheckClaims(ctx, plan.Writes("a")), exec.ErrLeaseLost)
			return sleep(ctx, time.Hour)
		}}
		assert.ErrorIs(t, w.one(t.Context(), loses, exec.In(lost)), exec.ErrLeaseLost)
		assert.ErrorIs(t, w.one(t.Context(), work{}, exec.In(lost)), exec.ErrLeaseLost)
	})
}

func TestACancelledWaitForASharedPermitFreesTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shared := semaphore.NewWeighted(1)
		g := newGate(t, exec.Limit(1), exec.Shared(shared), exec.Group(semaphore.NewWeighted(1), "edit"))
		require.True(t, shared.TryAcquire(1))
		assert.ErrorIs(t, entersSoon(t, reserve(g, plan.Free())), context.DeadlineExceeded)
		shared.Release(1)
		assert.NoError(t, entersSoon(t, reserve(g, plan.Free())))
	})
}

func TestE15AWriteBelowATreeOutdatesItsReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, class := newGate(t), plan.ReadsTree("d")
		first, link := reserve(g, plan.Writes("a")), reserve(g, plan.Writes("d/link"))
		g.Reserve("search", func() plan.Call { return class })
		last := reserve(g, plan.Writes("target"))
		enter(t, first)
		first.Leave()
		enter(t, reserve(g, plan.Free())) // from here on, the gate tracks single claims
		enter(t, link)
		class = plan.Join(class, plan.Reads("target"))
		link.Leave()
		assert.ErrorIs(t, entersSoon(t, last), context.DeadlineExceeded)
	})
}

// While call 0 is committed for an hour, call 1 returns, gets what it has waited for, or has just
// been prepared.
func TestE19ABusyLaneHoldsNothing(t *testing.T) {
	for _, stage := range []string{"runs", "waits", "is prepared"} {
		for _, what := range []string{"claim", "group", "shared"} {
			synctest.Test(t, func(t *testing.T) {
				option := map[string]exec.Option{
					"claim":  exec.In(exec.NewDomain()),
					"group":  exec.Group(semaphore.NewWeighted(1), "edit"),
					"shared": exec.Shared(semaphore.NewWeighted(1)),
				}[what]
				var g gauge
				edit := work{tool: "edit", class: plan.Writes("a"), body: g.count(takes(time.Second))}
				if stage == "waits" {
					go inLane(t.Context(), []work{edit}, option)
					synctest.Wait()
				}
				j := newJournal()
				jobs := j.jobs(plan.Free(), edit.class)
				jobs[0].takes, jobs[0].commit = time.Millisecond, takes(time.Hour)
				jobs[1].tool = edit.tool
				jobs[1].run = func(ctx context.Context) exec.Outcome { return exec.Outcome{Err: edit.body(ctx)} }
				if stage == "is prepared" {
					jobs[1].prepare = func(ctx context.Context) (exec.Decision, error) { return exec.Proceed, sleep(ctx, time.Second) }
				}
				busy := submit(t, t.Context(), jobs, option)

				// The second of these still runs when the busy lane goes on.
				for _, at := range []time.Duration{time.Minute, time.Hour - time.Millisecond} {
					time.Sleep(time.Until(j.start.Add(at)))
					assert.NoError(t, way(inLane).one(t.Context(), edit, option))
					assert.Equal(t, at+time.Second, time.Since(j.start), what)
				}
				require.NoError(t, wait(busy))
				assert.NoError(t, j.outcome(1))
				assert.Equal(t, 1, g.peak, what)
			})
		}
	}
}

func TestASlowObserverStarvesNoCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		w, domain := way(inLane), exec.In(exec.NewDomain())
		write := work{class: plan.Writes("k"), body: takes(time.Second)}
		var others sync.WaitGroup
		others.Go(func() {
			for ctx.Err() == nil {
				_ = w.one(ctx, write, domain)
			}
		})
		synctest.Wait()
		slowLog := exec.Observe(func(exec.Event) { time.Sleep(110 * time.Millisecond) })
		assert.NoError(t, w.one(ctx, write, domain, slowLog))
		cancel()
		others.Wait()
	})
}

// The last look-up of each call ends while the other one joins the queue.
func TestASlowDomainStarvesNoCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		read := work{body: takes(0), lookup: func(ctx context.Context) (plan.Call, error) {
			return plan.Reads("k"), sleep(ctx, time.Millisecond)
		}}
		assert.NoError(t, errors.Join(inLane(ctx, []work{read, read}, exec.In(slowEnqueue{exec.NewDomain()}))...))
	})
}

// When the call has a place at last, another lane has taken the group's permit.
func TestE16ACallGivesAPlaceBackIfItsGroupIsFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		group := semaphore.NewWeighted(1)
		g := newGate(t, exec.Limit(2), exec.Group(group, "search"))
		leaving := reserve(g, plan.Free())
		enter(t, leaving)
		enter(t, reserve(g, plan.Free()))
		go g.Reserve("search", plan.Free).Enter(t.Context())
		synctest.Wait()
		require.True(t, group.TryAcquire(1))
		leaving.Leave()
		synctest.Wait()
		assert.NoError(t, entersSoon(t, reserve(g, plan.Free())))
	})
}

// In a changing domain, a call waits for each of the blocks for a minute.
type changing struct {
	exec.Lease
	blocks []exec.Block
	since  time.Time
}

func (c changing) Enqueue(r exec.Request) (exec.Lease, error) {
	lease, err := exec.NewDomain().Enqueue(r)
	return changing{lease, c.blocks, time.Now()}, err
}

func (c changing) Blocked() (exec.Block, bool) {
	return c.blocks[min(int(time.Since(c.since).Minutes()), len(c.blocks)-1)], true
}

func (c changing) Wait(ctx context.Context) error {
	return sleep(ctx, time.Duration(len(c.blocks))*time.Minute)
}

func TestE14AnObserverFollowsAWaitToTheCommit(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		blocks := []exec.Block{{Problem: "down"}, {Process: 1}, {Detail: "local"}, {Process: 2}}
		var seen []exec.Block
		var steps []exec.Step
		observe := exec.Observe(func(e exec.Event) {
			if e.Wait.For == exec.WaitDomain {
				seen = append(seen, e.Wait.Block)
			}
			steps = append(steps, e.Step)
		})
		require.NoError(t, w.one(t.Context(), work{body: takes(0)}, exec.In(changing{blocks: blocks}), observe))
		assert.Equal(t, blocks, seen)
		assert.Equal(t, []exec.Step{exec.Submitted, exec.Waiting, exec.Started, exec.Settled, exec.Committed}, slices.Compact(steps))
	})
}

func TestE15AnExclusiveCallOutdatesAFreeOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, class := newGate(t), plan.Free()
		first, swap := reserve(g, plan.Writes("a")), reserve(g, plan.Call{})
		enter(t, first)
		first.Leave()
		enter(t, swap) // from here on, the gate tracks single claims
		g.Reserve("changes", func() plan.Call { return class })
		g.Reserve("stays the same", plan.Free)
		last := reserve(g, plan.Writes("target"))
		class = plan.Reads("target")
		swap.Leave()
		assert.ErrorIs(t, entersSoon(t, last), context.DeadlineExceeded)
	})
}

// Each flush outlasts the look-up of the first call, which so gives up its claims 20 times.
func TestE19ALaneThatIsOftenBusyStillGivesUpItsClaimsSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		domain := exec.In(exec.NewDomain())
		var s shop
		s.owners.Store("order", "customer")
		quick := work{class: plan.Writes("k"), body: takes(time.Millisecond)}
		message := append([]work{s.cancel("order", takes(0))}, slices.Repeat([]work{quick}, 20)...)
		slowFlush := exec.Flush(func(context.Context) error {
			time.Sleep(2 * time.Second)
			start := time.Now()
			err := way(inLane).one(t.Context(), work{class: plan.Reads("order"), body: takes(0)}, domain)
			assert.Zero(t, time.Since(start))
			return err
		})
		assert.NoError(t, errors.Join(inLane(t.Context(), message, domain, slowFlush)...))
	})
}

// A relayed domain is like one of several processes, in which the call in the way can change.
type relayed struct {
	exec.Lease
	start time.Time
}

func (r relayed) Enqueue(request exec.Request) (exec.Lease, error) {
	lease, err := exec.NewDomain().Enqueue(request)
	return relayed{lease, time.Now()}, err
}

func (r relayed) Wait(ctx context.Context) error { return sleep(ctx, 2*time.Minute) }

// Blocked names process 1 in the first minute, and process 2 in the second.
func (r relayed) Blocked() (exec.Block, bool) {
	process := 1 + int(time.Since(r.start)/time.Minute)
	return exec.Block{Process: process}, process <= 2
}

func TestE14AWaitForOtherProcessesNamesEachOfThem(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		var processes []int
		observe := exec.Observe(func(e exec.Event) {
			if e.Wait.For == exec.WaitDomain {
				processes = append(processes, e.Wait.Block.Process)
			}
		})
		require.NoError(t, w.one(t.Context(), work{body: takes(0)}, exec.In(relayed{}), observe))
		assert.Equal(t, []int{1, 2}, processes)
	})
}
