package tooltest

import (
	"path"
	"slices"
	"strings"

	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// maxWidePairs is how many conflicts of two tools hintWideClaims tries.
const maxWidePairs = 10

// hintWideClaims logs the tools whose calls wait for others without a visible need. One
// conflict in which the order matters shows a need. So does a change that no argument names.
func (c *checker[W]) hintWideClaims(t rapid.TB) {
	t.Helper()
	working := filter(c.probes, (*probe).works)
	for _, tested := range c.source.tools {
		own := filter(working, func(p *probe) bool { return p.call.Name == tested.Name })
		if len(own) == 0 {
			continue
		}
		if c.needsEarlierCall(tested) { // Its probes do not show what it does.
			continue
		}
		mayWrite := own[0].class.Exclusive() || own[0].claimsWrite()
		if mayWrite && !slices.ContainsFunc(own, (*probe).writes) {
			t.Logf("Hint: %s may claim too much. None of its calls changed the state, but it %s.",
				tested.Name, claims(own[0].class))
			continue
		}
		tried := treeConflicts(own, working)
		matters := func(p pair) bool { return !c.commute(t, p.a.call, p.b.call) }
		if len(tried) == 0 || slices.ContainsFunc(own, changesUnnamed) || slices.ContainsFunc(tried, matters) {
			continue
		}
		a, b := tried[0].a, tried[0].b
		t.Logf("Hint: %s may claim too much. The order made no difference in %d conflicts, such as:"+
			"\n\t%s\n\t%s", tested.Name, len(tried), describe(a.call, a.class), describe(b.call, b.class))
	}
}

// changesUnnamed reports whether a call changes something that none of its arguments is near.
func changesUnnamed(p *probe) bool {
	arguments := setOf(p.texts())
	return slices.ContainsFunc(p.changes, func(c change) bool {
		around := wordsOf(change{path: c.path, before: c.before, record: c.record}.text())
		return c.before == "" || !slices.ContainsFunc(around, func(word string) bool { return arguments[word] })
	})
}

// treeConflicts returns the most suspicious pairs, for each other tool, that conflict only because
// the first call is exclusive or claims a tree.
func treeConflicts(own, others []*probe) []pair {
	frequency := frequencies(others)
	byTool := map[string][]pair{}
	for _, a := range first(maxPaired, own) {
		for _, b := range others {
			if (a.writes() || b.writes()) && isBroader(a, b) {
				byTool[b.call.Name] = append(byTool[b.call.Name], pair{a, b, suspicion(a, b, frequency)})
			}
		}
	}
	var lists [][]pair
	for _, name := range sortedKeys(byTool) {
		slices.SortStableFunc(byTool[name], bySuspicion)
		lists = append(lists, first(maxWidePairs, byTool[name]))
	}
	return interleave(lists)
}

// isBroader reports whether a conflicts with b because it is exclusive or claims a tree, although
// its arguments name none of the keys of b.
func isBroader(a, b *probe) bool {
	isNamed := func(c plan.Claim) bool {
		return slices.ContainsFunc(a.named, func(word string) bool { return strings.EqualFold(word, path.Base(c.Key)) })
	}
	if a.call.Name == b.call.Name || slices.ContainsFunc(b.class.Claims, isNamed) {
		return false
	}
	if a.class.Exclusive() {
		return !a.writes() // An exclusive change may protect the look-ups of other tools.
	}
	ofA, ofB, found := plan.Overlap(a.class, b.class)
	return found && ofA.Tree && len(ofA.Key) <= len(ofB.Key)
}

// commute reports whether two calls give the same results and state in either order.
func (c *checker[W]) commute(t rapid.TB, a, b tool.Call) bool {
	forward := c.run(t, []tool.Call{a, b}, oneByOne)
	backward := c.run(t, []tool.Call{b, a}, oneByOne)
	slices.Reverse(backward.results)
	return forward.equal(backward)
}
