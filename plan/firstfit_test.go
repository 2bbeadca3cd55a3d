package plan_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/plan/plantest"
)

// Long messages with repeated calls make first-fit use what it remembers of earlier searches.
func TestP5LongMessagesHaveTheNaivePlan(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		kinds := rapid.SliceOfN(anyCall, 2, 8).Draw(t, "kinds")
		calls := rapid.SliceOfN(rapid.SampledFrom(kinds), 30, 60).Draw(t, "calls")
		require.Equal(t, plan.Waves(plantest.NewFirstFit(), calls...), plan.Waves(plan.NewFirstFit(), calls...))
	})
}

// plainKeys has kinds of long messages. Each function returns call i of one.
var plainKeys = map[string]func(i int) plan.Call{
	"distinct": func(i int) plan.Call { return plan.Writes(file(i)) },
	"one":      func(int) plan.Call { return plan.Writes("file") },
	"pairs":    func(i int) plan.Call { return plan.Writes(file(i%3), file((i+1)%3)) },
	"mixed": func(i int) plan.Call {
		return []plan.Call{{}, plan.Writes("file"), plan.Reads("file"), plan.Writes("file", file(i))}[i%4]
	},
	// Transfers between three accounts, each with a receipt.
	"transfers": func(i int) plan.Call {
		return plan.Writes(fmt.Sprint(i%3), fmt.Sprint((i+1)%3), fmt.Sprint("receipt", i))
	},
}

func file(i int) string { return fmt.Sprint("file", i) }

// Allocations stand in for time.
func TestFirstFitIsLinearWithPlainKeys(t *testing.T) {
	for name, call := range plainKeys {
		calls := make([]plan.Call, 500)
		for i := range calls {
			calls[i] = call(i)
		}
		cost := func(n int) float64 {
			return testing.AllocsPerRun(1, func() { plan.NewFirstFit().Submit(calls[:n]...) })
		}
		require.Less(t, cost(500), 15*cost(50), name)
	}
}

// BenchmarkFirstFit reports how many times as long 10,000 calls take as 1,000. Linear is 10.
func BenchmarkFirstFit(b *testing.B) {
	for name, call := range plainKeys {
		b.Run("keys="+name, func(b *testing.B) {
			calls := make([]plan.Call, 10_000)
			for i := range calls {
				calls[i] = call(i)
			}
			var few, many time.Duration
			for b.Loop() {
				start := time.Now()
				for range 10 {
					plan.Waves(plan.NewFirstFit(), calls[:1000]...)
				}
				middle := time.Now()
				plan.Waves(plan.NewFirstFit(), calls...)
				few, many = few+middle.Sub(start)/10, many+time.Since(middle)
			}
			b.ReportMetric(float64(many)/float64(few), "x-1000-calls")
			b.ReportMetric(float64(many)/float64(b.N*len(calls)), "ns/call")
		})
	}
}
