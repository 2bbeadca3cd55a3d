package exec_test

import (
	"context"
	"crypto/rand"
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

// readFor reads the key "a" in a new gate, and returns how long it has waited.
func readFor(t *testing.T, d time.Duration, opts ...exec.Option) time.Duration {
	gate, err := exec.NewGate(append([]exec.Option{exec.Name(rand.Text())}, opts...)...)
	assert.NoError(t, err)
	place, start := gate.Reserve("read", func() plan.Call { return plan.Reads("a") }), time.Now()
	_, err = place.Enter(t.Context())
	assert.NoError(t, err)
	defer place.Leave()
	time.Sleep(d)
	return time.Since(start) - d
}

func TestYieldingCallKeepsItsPlace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, option := range map[string]exec.Option{
			"claims":             exec.In(exec.NewDomain()),
			"claims on a server": exec.In(slowToTellDomain{exec.NewDomain()}),
			"permit":             exec.Shared(semaphore.NewWeighted(1)),
		} {
			var wg sync.WaitGroup
			wg.Go(func() { readFor(t, time.Minute, option) })
			synctest.Wait()

			first, second := writersInOneGate(t, "a", option)
			start, firstHasRun := time.Now(), false
			wg.Go(func() {
				_, err := second.Enter(t.Context())
				assert.NoError(t, err, name)
				assert.True(t, firstHasRun, name)
				second.Leave()
			})
			body, err := first.EnterYielding(t.Context(), time.Hour)
			require.NoError(t, err, name)
			assert.NoError(t, body.Err(), name)
			assert.InDelta(t, 60.5, time.Since(start).Seconds(), 0.5, name)
			firstHasRun = true
			first.Leave()
			wg.Wait()
		}
	})
}

func TestYieldingCallLetsOthersPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in := exec.In(exec.NewDomain())
		var wg sync.WaitGroup
		defer wg.Wait()
		wg.Go(func() { readFor(t, time.Hour, in) })
		synctest.Wait()

		var line exec.Timeline
		writer, _ := writersInOneGate(t, "a", in, exec.Observe(line.Add))
		wg.Go(func() {
			_, err := writer.EnterYielding(t.Context(), 10*time.Minute)
			assert.ErrorIs(t, err, exec.ErrBusy)
			assert.Equal(t, exec.WaitDomain, line.Spans()[0].Waits[0].For)
		})
		for range 300 {
			assert.Zero(t, readFor(t, 300*time.Millisecond, in))
			time.Sleep(610 * time.Millisecond)
		}
		var waited time.Duration
		for range 600 { // without pauses, these hide the slow call
			waited += readFor(t, time.Second/2, in)
		}
		assert.Less(t, waited, time.Minute)
	})
}

func TestYieldingCallDoesNotStarve(t *testing.T) {
	for read, opts := range map[time.Duration][]exec.Option{
		time.Second: nil,
		time.Minute: {exec.Name("reader")}, // under one name, the reads look like a single slow call
	} {
		synctest.Test(t, func(t *testing.T) {
			in := exec.In(exec.NewDomain())
			var wg sync.WaitGroup
			defer wg.Wait()
			wg.Go(func() {
				for range 120 { // each overlaps the next
					wg.Go(func() { readFor(t, read, append(opts, in)...) })
					time.Sleep(read / 2)
				}
			})
			synctest.Wait()

			writer, _ := writersInOneGate(t, "a", in)
			start := time.Now()
			body, err := writer.EnterYielding(t.Context(), time.Hour)
			require.NoError(t, err)
			defer writer.Leave()
			assert.NoError(t, body.Err())
			assert.Less(t, time.Since(start), 40*read)
		})
	}
}

// Each call in the way is quick, so the yielding one queues. But the queue is too long at first.
func TestAYieldingCallThatGivesUpItsPlaceInTheQueueDoesNotRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		domain := exec.In(exec.NewDomain())
		var g gauge
		write := work{class: plan.Writes("a"), body: g.count(takes(30 * time.Millisecond))}
		var sessions sync.WaitGroup
		defer sessions.Wait()
		for range 10 {
			sessions.Go(func() {
				for range 10 {
					assert.NoError(t, way(inLane).one(t.Context(), write, domain, exec.Name(rand.Text())))
				}
			})
		}
		synctest.Wait()

		yielding, _ := writersInOneGate(t, "a", domain)
		body, err := yielding.EnterYielding(t.Context(), time.Hour)
		require.NoError(t, err)
		require.NoError(t, write.body(body))
		yielding.Leave()
		assert.Equal(t, 1, g.peak)
	})
}

// The call looks up whenever it has its claims, both when it looks for a permit and when it queues.
func TestAYieldingCallWhoseLookupFailsDoesNotRun(t *testing.T) {
	for successes := range 30 {
		synctest.Test(t, func(t *testing.T) {
			g := newGate(t, exec.In(exec.NewDomain()), exec.Shared(semaphore.NewWeighted(0)))
			lookups := 0
			p := g.ReserveContext("edit", func(context.Context) (plan.Call, error) {
				lookups++
				if lookups > successes {
					return plan.Call{}, errTest
				}
				return plan.Call{}, nil
			})
			_, err := p.EnterYielding(t.Context(), time.Minute)
			assert.Equal(t, errTest, err, "after %d look-ups", successes)
		})
	}
}
