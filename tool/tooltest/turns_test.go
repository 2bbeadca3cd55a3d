package tooltest

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

func TestEachPairOfToolsGetsItsTurnAndNoMore(t *testing.T) {
	move, count, pay := tool.Call{Name: "move"}, tool.Call{Name: "count"}, tool.Call{Name: "pay"}
	frequent, rare, long := [][]tool.Call{{move, count}}, [][]tool.Call{{move, pay}}, [][]tool.Call{{move, pay, count}}
	suspects := slices.Concat(slices.Repeat(frequent, 50), long, slices.Repeat(rare, 50))
	want := slices.Concat(slices.Repeat(frequent, firstSuspects), slices.Repeat(rare, suspectsPerPair))
	assert.Equal(t, want, chooseSuspects(suspects))
}

func TestEachToolGetsATurnToWriteAndOneToRead(t *testing.T) {
	edit, view, pay := tool.Call{Name: "editor", Arguments: "edit"}, tool.Call{Name: "editor"}, tool.Call{Name: "pay"}
	var candidates []candidate
	for _, c := range []candidate{
		{call: tool.Call{Name: "waits"}, class: plan.Writes("old", "new")},
		{call: tool.Call{Name: "unrelated"}, class: plan.Writes("other")},
		{call: edit, class: plan.Writes("new")},
		{call: pay, class: plan.Writes("new")},
		{call: view, class: plan.Reads("new")},
	} {
		candidates = append(candidates, slices.Repeat([]candidate{c}, 10)...)
	}
	d := dependence{before: plan.Writes("old"), after: plan.Writes("new")}
	want := append(slices.Repeat([]tool.Call{edit}, firstOvertakers), pay, view)
	assert.Equal(t, want, chooseOvertakers(d, candidates))
}
