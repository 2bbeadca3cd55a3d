package tooltest

import (
	"slices"

	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// maxWidePairs is how many conflicts of each tool hintWideClaims tries.
const maxWidePairs = 20

// hintWideClaims logs the tools whose calls wait for others without a visible need.
func (c *checker[W]) hintWideClaims(t rapid.TB) {
	t.Helper()
	working := filter(c.probes, (*probe).works)
	claimsWrite := func(p *probe) bool { return p.class.Exclusive() || len(writesOf(p.class)) > 0 }
	for _, tested := range c.source.tools {
		own := filter(working, func(p *probe) bool { return p.call.Name == tested.Name })
		if len(own) == 0 {
			continue
		}
		if claimsWrite(own[0]) && !slices.ContainsFunc(own, (*probe).writes) {
			t.Logf("Hint: %s may claim too much. None of its calls changed the state, but it %s.",
				tested.Name, claims(own[0].class))
			continue
		}
		tried := first(maxWidePairs, broadConflicts(own, working))
		needless := filter(tried, func(p pair) bool { return c.commute(t, p.a.call, p.b.call) })
		if 2*len(needless) > len(tried) {
			a, b := needless[0].a, needless[0].b
			t.Logf("Hint: %s may claim too much. The order made no difference in %d of %d conflicts, such as:"+
				"\n\t%s\n\t%s", tested.Name, len(needless), len(tried), describe(a.call, a.class), describe(b.call, b.class))
		}
	}
}

// broadConflicts returns pairs that conflict because the first call has a broad claim.
func broadConflicts(own, others []*probe) []pair {
	lists := make([][]pair, len(own))
	for i, a := range own {
		for j := range others {
			b := others[(i+j)%len(others)] // Each call begins with another partner.
			if a != b && (a.writes() || b.writes()) && isBroader(a, b) {
				lists[i] = append(lists[i], pair{a: a, b: b})
			}
		}
	}
	return interleave(lists)
}

// isBroader reports whether a conflicts with b because it is exclusive, because it claims a tree
// above a key of b, or because one tool has the same key for changes of different things.
func isBroader(a, b *probe) bool {
	if a.call.Name == b.call.Name {
		_, collide := a.commonChange(b)
		return a.writes() && b.writes() && !collide && plan.Conflict(a.class, b.class)
	}
	if a.class.Exclusive() {
		return true
	}
	ofA, ofB, found := plan.Overlap(a.class, b.class)
	return found && len(ofA.Key) < len(ofB.Key)
}

// commute reports whether two calls give the same results and state in either order.
func (c *checker[W]) commute(t rapid.TB, a, b tool.Call) bool {
	forward := c.run(t, []tool.Call{a, b}, oneByOne)
	backward := c.run(t, []tool.Call{b, a}, oneByOne)
	slices.Reverse(backward.results)
	return forward.equal(backward)
}
