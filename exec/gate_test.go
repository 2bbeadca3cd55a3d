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
	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// A framework starts all calls of a message at once. They run in the model's order all the same.
func ExampleGate() {
	gate, err := exec.NewGate()
	if err != nil {
		panic(err)
	}
	var framework errgroup.Group
	for _, word := range []string{"one", "two", "three"} {
		place := gate.Reserve("print", func() plan.Call { return plan.Writes("stdout") })
		framework.Go(func() error {
			if _, err := place.Enter(context.Background()); err != nil {
				return err
			}
			defer place.Leave()
			fmt.Println(word)
			return nil
		})
	}
	fmt.Println(framework.Wait())
	// Output:
	// one
	// two
	// three
	// <nil>
}

func newGate(t require.TestingT, opts ...exec.Option) *exec.Gate {
	g, err := exec.NewGate(opts...)
	require.NoError(t, err)
	return g
}

func reserve(g *exec.Gate, c plan.Call) *exec.Place {
	return g.Reserve("edit", func() plan.Call { return c })
}

func enter(t *testing.T, p *exec.Place) context.Context {
	t.Helper()
	ctx, err := p.Enter(t.Context())
	require.NoError(t, err)
	return ctx
}

// reserve takes a place for an operation. It has a look-up, unless that would take no time.
func (d *disk) reserve(g *exec.Gate, o operation, lookup time.Duration) *exec.Place {
	if lookup == 0 {
		return g.Reserve(o.Kind, func() plan.Call { return d.classify(o) })
	}
	return g.ReserveContext(o.Kind, func(ctx context.Context) (plan.Call, error) {
		class := d.classify(o)
		return class, sleep(ctx, lookup)
	})
}

// The framework has a limit of its own, is late, skips calls, and interrupts and resumes them. If
// it starts them out of order or loses one, some calls may fail, but none hangs or overtakes.
func TestE17AFrameworkGetsTheSerialResults(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ops, orderly := operations.Draw(t, "calls"), rapid.Bool().Draw(t, "orderly")
		limit, own := rapid.IntRange(1, 24).Draw(t, "limit"), rapid.IntRange(1, 24).Draw(t, "limit of the gate")
		kinds := []string{"run", "run", "run", "run", "skip", "interrupt"}
		var pending []int
		for i := range ops {
			pending = append(pending, i)
		}
		if !orderly {
			kinds, pending = append(kinds, "lose"), rapid.Permutation(pending).Draw(t, "order")
		}
		fates := rapid.SliceOfN(rapid.SampledFrom(kinds), len(ops), len(ops)).Draw(t, "fates")
		delays := rapid.SliceOfN(milliseconds, len(ops), len(ops)).Draw(t, "delays")
		lookups := rapid.SliceOfN(milliseconds, len(ops), len(ops)).Draw(t, "look-ups")
		rapid.SyncTest(t, func(t *rapid.T) {
			var d disk
			g := newGate(t, exec.In(exec.NewDomain()), exec.Limit(own), exec.Group(semaphore.NewWeighted(1), "read"))
			places, results, errs := make([]*exec.Place, len(ops)), make([]*string, len(ops)), make([]error, len(ops))
			for i, o := range ops {
				places[i] = d.reserve(g, o, lookups[i])
			}
			call := func(i int) error {
				time.Sleep(delays[i])
				if fates[i] == "skip" {
					places[i].Skip()
				}
				if fates[i] == "skip" || fates[i] == "lose" {
					return nil
				}
				if _, err := places[i].Enter(context.Background()); err != nil {
					return err
				}
				defer places[i].Leave()
				if fates[i] == "interrupt" {
					fates[i] = "run"
					places[i].Pause()
					return exec.ErrPaused
				}
				results[i] = new(d.do(i, ops[i]))
				return nil
			}
			for round := 0; len(pending) > 0; round++ {
				require.LessOrEqual(t, round, len(ops))
				var framework errgroup.Group
				framework.SetLimit(limit)
				for _, i := range pending {
					framework.Go(func() error { errs[i] = call(i); return nil })
				}
				require.NoError(t, framework.Wait())
				pending = slices.DeleteFunc(pending, func(i int) bool { return !errors.Is(errs[i], exec.ErrPaused) })
				g.Resume()
			}
			for _, err := range errs {
				if orderly || !errors.Is(err, exec.ErrAbsent) {
					require.NoError(t, err)
				}
			}
			d.requireSerial(t, ops, results)
		})
	})
}

func TestE17AnAbsentCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, start := newGate(t, exec.Patience(time.Second)), time.Now()
		reserve(g, plan.Writes("a"))
		other, second, third := reserve(g, plan.Writes("b")), reserve(g, plan.Writes("a")), reserve(g, plan.Reads("a"))
		enter(t, other)
		time.AfterFunc(time.Minute, other.Leave)
		for _, p := range []*exec.Place{second, third} {
			_, err := p.Enter(t.Context())
			assert.EqualError(t, err, "an earlier call has not started after 1s: call 1 (edit)")
		}
		enter(t, reserve(g, plan.Writes("a")))
		assert.Equal(t, time.Minute+time.Second, time.Since(start))
	})
}

func TestE17ARetryWaitsForCallsThatHavePassedIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, start := newGate(t), time.Now()
		first, second := reserve(g, plan.Writes("a")), reserve(g, plan.Writes("a"))
		enter(t, first)
		_, err := first.Enter(t.Context())
		require.ErrorContains(t, err, "has entered and not left")
		first.Leave()
		enter(t, second)
		second.Skip() // it runs, so it keeps its place
		time.AfterFunc(time.Minute, second.Leave)
		enter(t, first)
		assert.Equal(t, time.Minute, time.Since(start))
	})
}

// A serial framework starts the second call only after the last attempt of the first.
func TestE17ARetryDoesNotWaitForLaterCallsToCome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var line exec.Timeline
		g := newGate(t, exec.Observe(line.Add))
		first, second := reserve(g, plan.Writes("a")), reserve(g, plan.Writes("a"))
		for _, p := range []*exec.Place{first, first, second} {
			enter(t, p)
			assert.Zero(t, line.Spans()[p.Index()].Settled, "the span is that of this attempt")
			p.Leave()
		}
	})
}

func TestE17APausedCallHoldsBackNoEarlierOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, key := newGate(t), "a"
		first := g.Reserve("edit", func() plan.Call { return plan.Writes(key) })
		second := reserve(g, plan.Writes("b"))
		enter(t, second)
		key = "b"
		time.AfterFunc(time.Minute, second.Pause)
		enter(t, first)
	})
}

func TestE17ClaimsThatKeepChanging(t *testing.T) {
	g, n := newGate(t), 0
	p := g.Reserve("edit", func() plan.Call { n++; return plan.Writes(fmt.Sprint(min(n, 1000))) })
	_, err := p.Enter(t.Context())
	require.ErrorIs(t, err, exec.ErrChanged)
	enter(t, reserve(g, plan.Call{}))
}

// Retries can change the order, but they neither fail nor overlap a conflicting call. Some calls
// have a slow look-up, whose answer can be out of date when it arrives.
func TestE17AFrameworkRetries(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ops, limit := operations.Draw(t, "calls"), rapid.IntRange(1, 8).Draw(t, "limit")
		attempts := rapid.SliceOfN(rapid.IntRange(1, 3), len(ops), len(ops)).Draw(t, "attempts")
		lookups := rapid.SliceOfN(milliseconds, len(ops), len(ops)).Draw(t, "look-ups")
		rapid.SyncTest(t, func(t *rapid.T) {
			var d disk
			var running sync.Map
			g, places := newGate(t), make([]*exec.Place, len(ops))
			for i, o := range ops {
				places[i] = d.reserve(g, o, lookups[i])
			}
			attempt := func(i int) {
				body, err := places[i].Enter(context.Background())
				if !assert.NoError(t, err) {
					return
				}
				defer places[i].Skip() // it does nothing after Leave
				defer places[i].Leave()
				assert.NoError(t, exec.CheckClaims(body, d.classify(ops[i])))
				running.Store(i, d.classify(ops[i]))
				defer running.Delete(i)
				for j, other := range running.Range {
					assert.False(t, j != i && plan.Conflict(d.classify(ops[i]), other.(plan.Call)))
				}
				d.do(i, ops[i])
			}
			var framework errgroup.Group
			framework.SetLimit(limit)
			for i, o := range ops {
				framework.Go(func() error {
					for range attempts[i] {
						attempt(i)
						time.Sleep(o.Takes)
					}
					return nil
				})
			}
			require.NoError(t, framework.Wait())
		})
	})
}

func TestE17ACancelledCallHoldsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, shared := exec.In(exec.NewDomain()), exec.Shared(semaphore.NewWeighted(1))
		g, other := newGate(t, in, shared), newGate(t, in, shared)
		first := reserve(g, plan.Writes("a"))
		enter(t, first)
		// They wait for their turn, the domain and a permit.
		for _, p := range []*exec.Place{reserve(g, plan.Writes("a")), reserve(other, plan.Writes("a")), reserve(g, plan.Writes("b"))} {
			ctx, cancel := context.WithTimeoutCause(t.Context(), time.Second, errTest)
			_, err := p.Enter(ctx)
			cancel()
			assert.Equal(t, errTest, err)
		}
		first.Leave()
		enter(t, g.Reserve("broken", func() plan.Call { panic(errTest) }))
	})
}

func TestE13ABodyAtAGateHasItsLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newLossy()
		p := reserve(newGate(t, exec.In(d), exec.Shared(semaphore.NewWeighted(1))), plan.Writes("a"))
		ctx := enter(t, p)
		defer p.Leave()
		token, _ := exec.FencingToken(ctx)
		assert.NotZero(t, token)

		body := func(context.Context, int) error { return nil }
		assert.NoError(t, run(ctx, times(2, plan.Writes("a")), body))
		assert.ErrorIs(t, run(ctx, times(1, plan.Writes("b")), body), exec.ErrUncovered)
		inner := reserve(newGate(t, exec.In(d)), plan.Reads("a"))
		_, err := inner.Enter(ctx)
		require.NoError(t, err)
		inner.Leave()

		close(d.lost)
		<-ctx.Done()
		assert.Equal(t, exec.ErrLeaseLost, context.Cause(ctx))
		assert.Equal(t, exec.ErrLeaseLost, exec.LeaseError(ctx))
	})
}

// While the call waits for a in the domain, another gate makes it lead to b.
func TestE15ACallAtAGateWaitsForItsNewClaims(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, start := exec.In(exec.NewDomain()), time.Now()
		a, b := reserve(newGate(t, in), plan.Writes("a")), reserve(newGate(t, in), plan.Writes("b"))
		enter(t, a)
		enter(t, b)
		var key atomic.Pointer[string]
		key.Store(new("a"))
		time.AfterFunc(time.Second, func() { key.Store(new("b")); a.Leave() })
		time.AfterFunc(time.Minute, b.Leave)
		enter(t, newGate(t, in).Reserve("edit", func() plan.Call { return plan.Writes(*key.Load()) }))
		assert.Equal(t, time.Minute, time.Since(start))
	})
}

func waitsOf(s exec.Span) (texts []string) {
	for _, w := range s.Waits {
		texts = append(texts, fmt.Sprintf("%v for %v", w.To.Sub(w.From), w.Wait))
	}
	return texts
}

func TestE14AGateHasATimeline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var line exec.Timeline
		var calls sync.WaitGroup
		in := exec.In(exec.NewDomain())
		other := reserve(newGate(t, in, exec.Name("B")), plan.Writes("a"))
		enter(t, other)
		time.AfterFunc(time.Minute, other.Leave)
		g := newGate(t, in, exec.Observe(line.Add))
		for _, c := range []plan.Call{plan.Writes("a"), plan.Reads("a"), plan.Reads("b")} {
			p := reserve(g, c)
			calls.Go(func() { enter(t, p); time.Sleep(time.Second); p.Leave() })
		}
		calls.Wait()
		spans := line.Spans()
		assert.Equal(t, []string{"1m0s for call 1 of B (write a)"}, waitsOf(spans[0]))
		assert.Equal(t, []string{"1m1s for call 1 (write a)"}, waitsOf(spans[1]))
		assert.Empty(t, waitsOf(spans[2]))
	})
}

// A remote domain knows after 10 ms whether a call is blocked.
type remote struct{ exec.Domain }

type remoteLease struct {
	exec.Lease
	known time.Time
}

func (d remote) Enqueue(r exec.Request) (exec.Lease, error) {
	l, err := d.Domain.Enqueue(r)
	return remoteLease{l, time.Now().Add(10 * time.Millisecond)}, err
}

func (l remoteLease) Blocked() (exec.Block, bool) {
	if time.Now().Before(l.known) {
		return exec.Block{}, true
	}
	return l.Lease.Blocked()
}

func TestE14OnlyRealWaitsInARemoteDomainAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var waits []string
		opts := []exec.Option{exec.In(remote{exec.NewDomain()}), exec.Name("A"), exec.Observe(func(e exec.Event) {
			if e.Wait.For == exec.WaitDomain {
				waits = append(waits, e.Wait.String())
			}
		})}
		p := reserve(newGate(t, opts...), plan.Writes("a"))
		enter(t, p)
		time.AfterFunc(time.Minute, p.Leave)
		require.NoError(t, wait(submit(t, t.Context(), newJournal().jobs(plan.Reads("a"), plan.Reads("b")), opts...)))
		assert.Equal(t, []string{"call 1 of A (write a)"}, waits)
	})
}

func TestWaitAfterRelease(t *testing.T) {
	d := exec.NewDomain()
	granted, _ := d.Enqueue(exec.Request{})
	waiting, _ := d.Enqueue(exec.Request{})
	for _, l := range []exec.Lease{waiting, granted} {
		l.Release()
		assert.ErrorIs(t, l.Wait(t.Context()), exec.ErrLeaseEnded)
	}
}

func TestOptionsThatAGateCannotHonour(t *testing.T) {
	flush := exec.Flush(takes(0))
	for _, opt := range []exec.Option{exec.Admit(plan.NewWaves), exec.GracePeriod(time.Second), exec.Patience(0), flush} {
		_, err := exec.NewGate(opt)
		assert.ErrorIs(t, err, exec.ErrOption)
	}
}
