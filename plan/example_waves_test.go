package plan_test

import (
	"fmt"

	"github.com/keywave-go/keywave/plan"
)

// wavesByRule puts each call into the first wave after all earlier calls that it conflicts with.
func wavesByRule(calls []plan.Call) [][]int {
	var waves [][]int
	waveOf := make([]int, len(calls))
	for i, call := range calls {
		for j, earlier := range calls[:i] {
			if plan.Conflict(earlier, call) {
				waveOf[i] = max(waveOf[i], waveOf[j]+1)
			}
		}
		wave := waveOf[i]
		if wave == len(waves) {
			waves = append(waves, nil)
		}
		waves[wave] = append(waves[wave], i)
	}
	return waves
}

// For one message, the planner gives the waves of this loop. Its code in waves.go looks different
// because it does not compare all pairs, and lets calls arrive late or change their claims.
func ExampleNewWaves() {
	calls := []plan.Call{
		plan.Writes("a"),
		plan.Join(plan.Reads("a"), plan.Writes("b")), // copies a to b
		plan.Reads("b"),
		plan.Writes("c"),
	}
	fmt.Println("the rule:   ", wavesByRule(calls))
	fmt.Println("the planner:", plan.Waves(plan.NewWaves(), calls...))
	// Output:
	// the rule:    [[0 3] [1] [2]]
	// the planner: [[0 3] [1] [2]]
}
