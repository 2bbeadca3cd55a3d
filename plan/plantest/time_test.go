package plantest_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/plan/internal/subagents"
	"github.com/keywave-go/keywave/plan/plantest"
)

// seconds returns how long a real lane takes for calls that last the given seconds.
func seconds(t require.TestingT, admission func() plan.Admission, limit int, calls []plan.Call, last []int) int {
	start := time.Now()
	_, err := exec.Run(context.Background(), calls, func(_ context.Context, i int) (int, error) {
		time.Sleep(time.Duration(last[i]) * time.Second)
		return i, nil
	}, exec.Admit(admission), exec.Limit(limit))
	require.NoError(t, err)
	return int(time.Since(start) / time.Second)
}

func TestA10KeyedTakesTheLongestChain(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		calls := rapid.SliceOfN(subagents.Among(plantest.Calls()), 1, 12).Draw(t, "calls")
		last := rapid.SliceOfN(rapid.IntRange(1, 1000), len(calls), len(calls)).Draw(t, "seconds")
		ends, chain := make([]int, len(calls)), 0
		for i := range calls {
			for j := range i {
				if plantest.Conflict(calls[j], calls[i]) {
					ends[i] = max(ends[i], ends[j])
				}
			}
			ends[i] += last[i]
			chain = max(chain, ends[i])
		}
		rapid.SyncTest(t, func(t *rapid.T) {
			keyed := seconds(t, plan.NewKeyed, len(calls), calls, last)
			require.Equal(t, chain, keyed)
			require.LessOrEqual(t, keyed, seconds(t, plan.NewRolling, len(calls), calls, last))
		})
	})
}

// The shrunk case of the property above with a limit of 2. Keyed gives the idle permit to the last
// call, which still has it when the longest call could start.
func TestA10NeedsEnoughPermits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls := []plan.Call{plan.Writes("a"), plan.Reads("a"), plan.Reads("a"), plan.Reads("b")}
		last := []int{1, 1, 3, 2}
		require.Equal(t, 4, seconds(t, plan.NewRolling, 2, calls, last))
		require.Equal(t, 5, seconds(t, plan.NewKeyed, 2, calls, last))
	})
}
