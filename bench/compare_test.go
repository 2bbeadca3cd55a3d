package bench_test

import (
	"context"
	"fmt"
	"log"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/bench"
	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/plan/plantest"
)

// Waves lose here: the read of a waits for the whole first wave, which has the read of b.
func ExampleCompare_whereWavesLose() {
	message := []bench.TimedCall{
		{Class: plan.Writes("a"), Takes: 10 * time.Millisecond},
		{Class: plan.Reads("a"), Takes: time.Second},
		{Class: plan.Reads("b"), Takes: time.Second},
	}
	for _, admission := range []func() plan.Admission{plan.NewWaves, plan.NewKeyed} {
		c, err := bench.Compare(admission, 8, message)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Printf("%v, rolling pool %v, longest chain %v\n", c.Time, c.Rolling, c.Chain)
	}
	// Output:
	// 2s, rolling pool 1.01s, longest chain 1.01s
	// 1.01s, rolling pool 1.01s, longest chain 1.01s
}

func TestCompareHasTheTimesOfARealLane(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		calls, limit := rapid.SliceOfN(plantest.Calls(), 0, 12).Draw(t, "calls"), rapid.IntRange(1, 8).Draw(t, "limit")
		message := make([]bench.TimedCall, len(calls))
		for i, c := range calls { // no two calls end at the same time, which a lane takes in any order
			message[i] = bench.TimedCall{Class: c, Takes: time.Duration(rapid.IntRange(1, 100).Draw(t, "ms"))*time.Millisecond + 1<<i}
		}
		rapid.SyncTest(t, func(t *rapid.T) {
			for _, admission := range []func() plan.Admission{plan.NewSerial, plan.NewRolling, plan.NewFirstFit, plan.NewWaves, plan.NewKeyed} {
				start := time.Now()
				_, err := exec.Run(t.Context(), calls, func(_ context.Context, i int) (int, error) {
					time.Sleep(message[i].Takes)
					return i, nil
				}, exec.Admit(admission), exec.Limit(limit))
				require.NoError(t, err)
				c, err := bench.Compare(admission, limit, message)
				require.NoError(t, err)
				require.Equal(t, time.Since(start), c.Time)
			}
		})
	})
}

// A stuck admission starts the first call again and again.
type stuck struct{ plan.Admission }

func (stuck) Next() (int, bool)         { return 0, true }
func (stuck) Start(int, plan.Call) bool { return true }

func TestCompareNamesWhatIsWrong(t *testing.T) {
	message := []bench.TimedCall{{Class: plan.Reads("a"), Takes: 1}, {Class: plan.Writes("a"), Takes: 1}, {Class: plan.Reads("a"), Takes: 1}}
	c, err := bench.Compare(plan.NewFirstFit, 8, message)
	require.NoError(t, err)
	require.Equal(t, bench.Comparison{Time: 2, Rolling: 3, Chain: 3, OutOfOrder: 1}, c)

	_, err = bench.Compare(func() plan.Admission { return stuck{plan.NewKeyed()} }, 8, message)
	require.ErrorContains(t, err, "message 1: the admission never starts call 2")
	_, err = bench.Compare(plan.NewKeyed, 0, message)
	require.ErrorContains(t, err, "a limit of at least 1")
	_, err = bench.Compare(plan.NewKeyed, 8, message, []bench.TimedCall{{Takes: -time.Second}})
	require.ErrorContains(t, err, "message 2: call 1 takes -1s")
}
