// Package subagents adds calls with MakesCalls to the tests of planning. The exported generators of
// package plantest leave them out, because users also run their calls in domains, where a call with
// MakesCalls can overlap one that it conflicts with.
package subagents

import (
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
)

// Among generates the same calls, and sets MakesCalls in some of them.
func Among(calls *rapid.Generator[plan.Call]) *rapid.Generator[plan.Call] {
	return rapid.Custom(func(t *rapid.T) plan.Call {
		c := calls.Draw(t, "call")
		c.MakesCalls = rapid.IntRange(0, 7).Draw(t, "makes calls") == 7
		return c
	})
}
