package exec_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// A shop knows the customer of each order. A query takes a second.
type shop struct {
	owners  sync.Map
	queries atomic.Int32
}

func (s *shop) cancel(order string, body func(context.Context) error) work {
	return work{tool: "cancel", body: body, lookup: func(ctx context.Context) (plan.Call, error) {
		s.queries.Add(1)
		owner, ok := s.owners.Load(order)
		if err := sleep(ctx, time.Second); err != nil {
			return plan.Call{}, err
		}
		if !ok {
			return plan.Free(), errTest // with an error, the claims must not count
		}
		return plan.Writes(order, owner.(string)), nil
	}}
}

// assign gives an order to a customer after a while.
func (s *shop) assign(order, owner string, class plan.Call, after time.Duration) work {
	return work{class: class, body: func(context.Context) error {
		time.Sleep(after)
		s.owners.Store(order, owner)
		return nil
	}}
}

func TestE20LookupsAreNotMultiplied(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		for _, c := range []struct {
			customers, queries int
			opts               []exec.Option
			took               time.Duration
		}{
			{8, 8, nil, 2 * time.Second},
			{8, 16, []exec.Option{exec.In(exec.NewDomain())}, 3 * time.Second},
			{1, 15, nil, 16 * time.Second},
		} {
			var s shop
			var message []work
			for i := range 8 {
				s.owners.Store(fmt.Sprint(i), fmt.Sprint("customer", i%c.customers))
				message = append(message, s.cancel(fmt.Sprint(i), takes(time.Second)))
			}
			start := time.Now()
			require.NoError(t, errors.Join(w(t.Context(), message, c.opts...)...))
			assert.EqualValues(t, c.queries, s.queries.Load())
			assert.Equal(t, c.took, time.Since(start))
		}
	})
}

// The order changes its customer, or is made, during or after the first look-up.
func TestE15NoCallPassesAnOutdatedLookup(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		for _, after := range []time.Duration{time.Millisecond, time.Minute} {
			for _, exists := range []bool{true, false} {
				var s shop
				change := s.assign("order", "new", plan.Writes("order"), after)
				if exists {
					s.owners.Store("order", "old")
					change.class = plan.Call{}
				}
				var cancelled atomic.Bool
				errs := w(t.Context(), []work{
					change,
					{class: plan.Reads("order"), body: takes(time.Hour)},
					s.cancel("order", func(context.Context) error {
						cancelled.Store(true)
						return nil
					}),
					{class: plan.Reads("new"), body: func(context.Context) error {
						assert.True(t, cancelled.Load())
						return nil
					}},
				})
				assert.NoError(t, errors.Join(errs...))
			}
		}
	})
}

func TestE20NoCallRunsWithALookupThatAnotherSessionHasOutdated(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		var s shop
		domain := exec.In(exec.NewDomain())
		s.owners.Store("order", "old")
		go w.one(t.Context(), s.assign("order", "new", plan.Writes("order"), time.Millisecond), domain)
		err := w.one(t.Context(), s.cancel("order", needs(plan.Writes("new"))), domain)
		if err != nil { // a lane refuses the call, and a gate takes the new claims
			assert.ErrorIs(t, err, exec.ErrChanged)
		}
	})
}

func TestE20ALookupDelaysNoOtherSession(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		var s shop
		var sessions sync.WaitGroup
		opts := []exec.Option{exec.In(exec.NewDomain()), exec.Shared(semaphore.NewWeighted(2))}
		s.owners.Store("order", "customer")
		short, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		panics := work{lookup: func(context.Context) (plan.Call, error) { panic(errTest) }}
		sessions.Go(func() {
			assert.NoError(t, w.one(t.Context(), work{class: plan.Free(), body: takes(time.Hour)}, opts...))
		})
		sessions.Go(func() { assert.NoError(t, w.one(t.Context(), s.cancel("order", takes(0)), opts...)) })
		sessions.Go(func() { assert.ErrorIs(t, w.one(t.Context(), s.cancel("missing", nil), opts...), errTest) })
		sessions.Go(func() { assert.ErrorIs(t, w.one(t.Context(), panics, opts...), errTest) })
		sessions.Go(func() { assert.ErrorIs(t, w.one(short, s.cancel("order", nil), opts...), context.DeadlineExceeded) })
		for range 10 {
			time.Sleep(300 * time.Millisecond)
			start := time.Now()
			assert.NoError(t, w.one(t.Context(), work{class: plan.Reads("other"), body: takes(0)}, opts...))
			assert.Zero(t, time.Since(start))
		}
		sessions.Wait()
	})
}

func TestARepeatedLookupHoldsNoPermit(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		start, shared := time.Now(), semaphore.NewWeighted(3)
		call := work{tool: "cancel", body: takes(0), lookup: func(context.Context) (plan.Call, error) {
			time.Sleep(time.Second)
			oneBodyRuns := time.Since(start) > time.Minute
			if oneBodyRuns && assert.True(t, shared.TryAcquire(2)) {
				shared.Release(2)
			}
			return plan.Writes("k"), nil
		}}
		wait := besideAWaitingSubAgent(t, w, call, exec.In(exec.NewDomain()), exec.Shared(shared))
		wait()
	})
}

func TestOutdatedLookupsAreRepeatedTogether(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		var s shop
		message := []work{{body: takes(2 * time.Second)}}
		for i := range 8 {
			s.owners.Store(fmt.Sprint(i), fmt.Sprint("customer", i))
			message = append(message, s.cancel(fmt.Sprint(i), takes(0)))
		}
		start := time.Now()
		require.NoError(t, errors.Join(w(t.Context(), message, exec.In(exec.NewDomain()))...))
		assert.LessOrEqual(t, int(s.queries.Load()), 24)
		assert.LessOrEqual(t, time.Since(start), 5*time.Second)
	})
}

func TestTheLimitBoundsTheLookupsOfALane(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g gauge
		query := g.count(takes(time.Second))
		call := work{body: takes(0), lookup: func(ctx context.Context) (plan.Call, error) { return plan.Free(), query(ctx) }}
		require.NoError(t, errors.Join(inLane(t.Context(), slices.Repeat([]work{call}, 9), exec.Limit(3))...))
		assert.Equal(t, 3, g.peak)
	})
}

// The claims of a sub-agent do not show that it makes the order, or changes its customer.
func TestE20ASubAgentOutdatesTheLookupsOfLaterCalls(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		for _, after := range []time.Duration{time.Millisecond, time.Minute} {
			for _, exists := range []bool{true, false} {
				var s shop
				if exists {
					s.owners.Store("order", "old")
				}
				errs := w(t.Context(), []work{
					s.assign("order", "new", subAgent, after),
					s.cancel("order", needs(plan.Writes("new"))),
				}, exec.Limit(1))
				assert.NoError(t, errors.Join(errs...), "after %v, exists %v", after, exists)
			}
		}
	})
}

func TestASubAgentLetsNoPausedCallBlockUnrelatedOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, err := exec.NewGate()
		require.NoError(t, err)
		writes := func(key string) *exec.Place {
			return g.ReserveContext("edit", func(context.Context) (plan.Call, error) { return plan.Writes(key), nil })
		}
		enter := func(p *exec.Place) *exec.Place {
			_, err := p.Enter(t.Context())
			require.NoError(t, err)
			return p
		}
		agent := g.Reserve("agent", func() plan.Call { return subAgent })
		paused, first, second := writes("a"), writes("b"), writes("b")
		enter(agent)
		enter(paused).Pause()
		enter(first)
		agent.Leave()
		first.Leave()
		enter(second).Leave()
	})
}

func TestASubAgentCostsNoCallItsPlaceInAGroup(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		var s shop
		s.owners.Store("order", "customer")
		opts := []exec.Option{exec.In(exec.NewDomain()), exec.Group(semaphore.NewWeighted(1), "cancel")}
		slow := work{tool: "cancel", class: plan.Free(), body: takes(time.Minute)}
		var others sync.WaitGroup
		defer others.Wait()
		others.Go(func() { assert.NoError(t, w.one(t.Context(), slow, opts...)) })
		others.Go(func() {
			time.Sleep(10 * time.Second)
			assert.NoError(t, w.one(t.Context(), slow, opts...))
		})

		start := time.Now()
		message := []work{{class: subAgent, body: takes(20 * time.Second)}, s.cancel("order", takes(0))}
		require.NoError(t, errors.Join(w(t.Context(), message, opts...)...))
		assert.Equal(t, time.Minute, time.Since(start))
	})
}

// A slowPolicy is a job whose Prepare takes a while.
type slowPolicy struct {
	workJob
	takes time.Duration
}

func (j *slowPolicy) Prepare(ctx context.Context) (exec.Decision, error) {
	return exec.Proceed, sleep(ctx, j.takes)
}

func TestE20ASlowPolicyDoesNotMultiplyLookups(t *testing.T) {
	for _, policy := range []time.Duration{5, 20, 45, 90, 150, 1000} {
		for _, query := range []time.Duration{5, 500} {
			synctest.Test(t, func(t *testing.T) {
				const calls = 20
				var lookups atomic.Int32
				var jobs []exec.Job
				for i := range calls {
					call := work{body: takes(50 * time.Millisecond), lookup: func(ctx context.Context) (plan.Call, error) {
						lookups.Add(1)
						return plan.Writes(fmt.Sprint(i)), sleep(ctx, query*time.Millisecond)
					}}
					jobs = append(jobs, &slowPolicy{workJob{work: call}, policy * time.Millisecond})
				}
				l := submit(t, t.Context(), nil, exec.In(exec.NewDomain()))
				_, err := l.Submit(jobs...)
				require.NoError(t, err)
				require.NoError(t, wait(l))
				if policy >= 100 && 2*query > policy {
					assert.LessOrEqual(t, lookups.Load(), int32(5*calls), "slow look-ups overlap, and some are repeated")
					return
				}
				repeated := 0
				if policy < 100 && query > policy { // these overlap, and a few return at the same time
					repeated = calls / 4
				}
				assert.InDelta(t, 2*calls, lookups.Load(), float64(repeated), "policy %d ms, look-up %d ms", policy, query)
			})
		}
	}
}

func TestE20SlowLookupsOverlapUnderASlowPolicy(t *testing.T) {
	for _, tt := range []struct {
		calls                 int
		policy, query, within time.Duration
	}{
		{32, 150 * time.Millisecond, 2 * time.Second, 35 * time.Second},
		{8, 120 * time.Millisecond, time.Second, 8 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			var jobs []exec.Job
			for i := range tt.calls {
				call := work{body: takes(50 * time.Millisecond), lookup: func(ctx context.Context) (plan.Call, error) {
					return plan.Writes(fmt.Sprint(i)), sleep(ctx, tt.query)
				}}
				jobs = append(jobs, &slowPolicy{workJob{work: call}, tt.policy})
			}
			start := time.Now()
			l := submit(t, t.Context(), nil, exec.In(exec.NewDomain()))
			_, err := l.Submit(jobs...)
			require.NoError(t, err)
			require.NoError(t, wait(l))
			assert.Less(t, time.Since(start), tt.within)
		})
	}
}

func TestLastLookupsOverlapUnderAQuickPolicy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g gauge
		query := g.count(takes(time.Second))
		var jobs []exec.Job
		for range 8 {
			var lookups atomic.Int32
			call := work{body: takes(0), lookup: func(ctx context.Context) (plan.Call, error) {
				isFirst := lookups.Add(1) == 1
				if isFirst {
					return plan.Free(), nil
				}
				return plan.Free(), query(ctx)
			}}
			jobs = append(jobs, &slowPolicy{workJob{work: call}, 50 * time.Millisecond})
		}
		l := submit(t, t.Context(), nil, exec.In(exec.NewDomain()))
		_, err := l.Submit(jobs...)
		require.NoError(t, err)
		require.NoError(t, wait(l))
		assert.Equal(t, 8, g.peak)
	})
}

func TestDoubtfulLookupsAreRepeatedTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s shop
		list := work{class: plan.ReadsTree("customers"), body: takes(time.Minute)}
		message := []work{{class: subAgent, body: takes(time.Second)}, list}
		for i := range 8 {
			edit := s.cancel(fmt.Sprint(i), takes(0))
			s.owners.Store(fmt.Sprint(i), fmt.Sprint("customers/", i))
			message = append(message, edit)
		}
		start := time.Now()
		require.NoError(t, errors.Join(inLane(t.Context(), message)...))
		assert.Equal(t, time.Minute+2*time.Second, time.Since(start))
	})
}

// The sub-agent casts doubt on both look-ups, but the second call has started by then.
func TestE20ARunningCallIsNotLookedUpAgain(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		var waiting, running shop
		waiting.owners.Store("1", "A")
		running.owners.Store("2", "B")
		require.NoError(t, errors.Join(w(t.Context(), []work{
			{class: subAgent, body: takes(2 * time.Second)},
			{class: plan.Reads("A"), body: takes(time.Minute)},
			waiting.cancel("1", takes(0)),
			running.cancel("2", takes(time.Hour)),
		})...))
		assert.EqualValues(t, 1, running.queries.Load())
	})
}

// This happens when an earlier call replaces the tool.
func TestAWaitingJobCanGainALookup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		edit := &workJob{work: work{class: plan.Free(), body: needs(plan.Writes("k"))}}
		replace := &workJob{work: work{body: func(context.Context) error {
			edit.lookup = func(context.Context) (plan.Call, error) { return plan.Writes("k"), nil }
			return nil
		}}}
		l := submit(t, t.Context(), nil)
		_, err := l.Submit(replace, edit)
		require.NoError(t, err)
		require.NoError(t, wait(l))
		assert.NoError(t, edit.err)
	})
}

// A lastLookup is a job whose look-up takes a minute when it is repeated.
type lastLookup struct{ *job }

func (lastLookup) Lookup(outdated bool) func(context.Context) {
	if !outdated {
		return nil
	}
	return func(context.Context) { time.Sleep(time.Minute) }
}

func TestAResultDuringTheLastLookupCanStillRefuseACall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j, decision := newJournal(), exec.Proceed
		jobs := j.jobs(plan.Free(), plan.Free())
		jobs[0].takes = time.Second
		jobs[0].commit = func(context.Context) error {
			decision = exec.Refuse
			return nil
		}
		jobs[1].prepare = func(context.Context) (exec.Decision, error) { return decision, nil }
		l := submit(t, t.Context(), jobs[:1], exec.In(exec.NewDomain()))
		_, err := l.Submit(lastLookup{jobs[1]})
		require.NoError(t, err)
		require.NoError(t, wait(l))
		assert.ErrorIs(t, j.outcome(1), exec.ErrRefused)
	})
}

// The look-up of the last call is repeated early, together with that of the edit. It then has new
// claims, which the edit writes.
func TestE20AnEarlyLookupWithNewClaimsIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s shop
		var version, seen atomic.Int32
		s.owners.Store("order", "A")
		edit := work{
			lookup: func(context.Context) (plan.Call, error) { return plan.Writes("B"), nil },
			body:   func(context.Context) error { version.Add(1); return nil },
		}
		get := work{body: takes(0), lookup: func(context.Context) (plan.Call, error) {
			owner, _ := s.owners.Load("order")
			seen.Store(version.Load())
			return plan.Reads("order", owner.(string)), nil
		}}
		message := []work{s.assign("order", "B", plan.Call{}, 0), {class: plan.Free(), body: takes(time.Hour)}, edit, get}
		require.NoError(t, errors.Join(inLane(t.Context(), message, exec.Limit(2))...))
		assert.EqualValues(t, 1, seen.Load())
	})
}

func TestE6AnAbandonedLookupGivesUpItsClaims(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, domain, start := way(inLane), exec.In(exec.NewDomain()), time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		var lookups atomic.Int32
		end := make(chan struct{})
		defer close(end)
		hung := work{lookup: func(context.Context) (plan.Call, error) {
			if lookups.Add(1) == 2 {
				<-end
			}
			return plan.Writes("a"), nil
		}}
		inLane(ctx, []work{hung}, domain, exec.GracePeriod(time.Second))
		require.NoError(t, w.one(t.Context(), work{class: plan.Writes("a"), body: takes(0)}, domain))
		assert.Equal(t, 2*time.Second, time.Since(start))
	})
}

// Each sub-agent that ends casts doubt on the look-ups of all calls that wait for a place.
func TestE20SubAgentsDoNotMultiplyLookups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const calls = 40
		var lookups atomic.Int32
		var message []work
		for i := range calls {
			agent := work{class: subAgent, body: takes(time.Duration(i+1) * time.Second)}
			edit := work{body: takes(time.Minute), lookup: func(context.Context) (plan.Call, error) {
				lookups.Add(1)
				return plan.Writes(fmt.Sprint(i)), nil
			}}
			message = append(message, agent, edit)
		}
		require.NoError(t, errors.Join(inLane(t.Context(), message)...))
		assert.LessOrEqual(t, int(lookups.Load()), 3*calls)
	})
}
