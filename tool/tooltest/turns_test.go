package tooltest

import (
	"context"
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

func TestExclusiveAndUnrelatedCallsUseUpNoTurns(t *testing.T) {
	c := &checker[*string]{world: World[*string]{
		New:    func() (*string, error) { return new(string), nil },
		Digest: func(link *string) (string, error) { return *link, nil },
		Pairs:  pairsPerWriter,
	}}
	c.tools = func(link *string) ([]*tool.Tool, error) {
		next, err := tool.New(tool.Spec[struct{}, string]{
			Name:     "next",
			Classify: func(struct{}) (plan.Call, error) { return plan.Writes("link", "to/"+*link), nil },
			Run:      func(context.Context, struct{}) (string, error) { *link += "x"; return "", nil },
		})
		return []*tool.Tool{next}, err
	}
	exclusive, unrelated := &probe{changes: []change{{}}}, &probe{class: plan.Reads("other")}
	next := &probe{call: tool.Call{Name: "next"}, class: plan.Writes("link"), changes: []change{{}}}
	c.probes = append(slices.Repeat([]*probe{exclusive, unrelated}, maxWatched), next)
	c.findSuspects(t)
	assert.Equal(t, [][]tool.Call{{next.call, next.call}}, c.suspects)
}
