package tooltest

import (
	"slices"

	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// These bound the time that overtake takes.
const (
	pairsPerWriter = 10  // findSuspects runs World.Pairs/pairsPerWriter writers
	maxWatched     = 100 // calls that are classified again after such a writer

	firstSuspects   = 20 // are tried whatever their tools are
	suspectsPerPair = 2  // are tried for each pair of tools, however late they come
	firstOvertakers = 5  // are tried with a suspect whatever their tools are
)

// overtake looks for a call that redirects the look-up of a later one to another record. While the
// later call waits, it still has its old claims, so a third call can reach the new record first.
//
// Few random messages have three calls that fit each other like that. So overtake takes two calls
// that depend on each other, and adds one that conflicts only with the new claims.
func (c *checker[W]) overtake(t rapid.TB) failure {
	c.findSuspects(t)
	if len(c.suspects) == 0 {
		return failure{}
	}
	candidates := c.candidates(t)
	for _, calls := range chooseSuspects(c.suspects) {
		d, ok := c.dependence(t, calls)
		if !ok {
			continue
		}
		for _, third := range chooseOvertakers(d, candidates) {
			f := c.tryMessage(t, []tool.Call{calls[d.earlier], calls[d.later], third})
			if f.found() {
				return f
			}
		}
	}
	return failure{}
}

// findSuspects adds to the suspects. The exploration has watched only the claims of the examples,
// whose records may be ones that no call can redirect.
func (c *checker[W]) findSuspects(t rapid.TB) {
	// No call passes an exclusive one, so it can redirect or be redirected without harm.
	safe := filter(c.probes, func(p *probe) bool { return !p.class.Exclusive() })
	writers := filter(safe, (*probe).writes)
	for _, writer := range first(c.world.Pairs/pairsPerWriter, writers) {
		// A call claims what its look-up reads, so it conflicts with those that can redirect it.
		conflicts := func(p *probe) bool { return plan.Conflict(writer.class, p.class) }
		watched := first(maxWatched, filter(safe, conflicts))
		c.probe(t, []tool.Call{writer.call}, probedCalls(watched))
	}
}

// chooseSuspects returns the suspects that are tried. The first ones can all be harmless, as when
// they only increase counters, so every pair of tools gets its turn after them.
func chooseSuspects(suspects [][]tool.Call) [][]tool.Call {
	type toolPair struct{ earlier, later string }
	var chosen [][]tool.Call
	turns := map[toolPair]int{}
	for _, calls := range suspects {
		hasTurn := false
		if len(calls) == 2 { // a longer message does not say which of its calls depend on each other
			tools := toolPair{calls[0].Name, calls[1].Name}
			turns[tools]++
			hasTurn = turns[tools] <= suspectsPerPair
		}
		if len(chosen) < firstSuspects || hasTurn {
			chosen = append(chosen, calls)
		}
	}
	return chosen
}

// A candidate is a call that may serve as the third one, with its classification in a fresh world.
type candidate struct {
	call      tool.Call
	class     plan.Call
	isExample bool
}

// candidates returns the calls that have worked. Those that write come first, because they can
// disturb both a redirected read and a redirected write.
func (c *checker[W]) candidates(t rapid.TB) []candidate {
	calls := probedCalls(filter(c.probes, (*probe).writes))
	for _, m := range interleave(c.source.succeeded) {
		calls = append(calls, m.calls[0])
	}
	calls = distinct(calls)
	isExample := setOf(c.examples(t))

	w := c.open(t)
	defer w.close()
	var candidates []candidate
	for i, class := range w.classify(calls...) {
		candidates = append(candidates, candidate{calls[i], class, isExample[calls[i]]})
	}
	return candidates
}

// chooseOvertakers returns calls that conflict with the later call of d only once it is redirected.
// The first ones can all use other fields of the record, so every tool gets its turn after them.
// So does every example, because a tool can have several actions that read.
func chooseOvertakers(d dependence, candidates []candidate) []tool.Call {
	// A tool with several actions, such as an editor, gets one turn to write and one to read.
	type turn struct {
		tool        string
		claimsWrite bool
	}
	var chosen []tool.Call
	taken := map[turn]bool{}
	for _, third := range candidates {
		passes := !plan.Conflict(third.class, d.before)
		shouldWait := plan.Conflict(third.class, d.after)
		if !passes || !shouldWait {
			continue
		}
		own := turn{tool: third.call.Name, claimsWrite: len(writesOf(third.class)) > 0}
		if len(chosen) < firstOvertakers || !taken[own] || third.isExample {
			chosen = append(chosen, third.call)
			taken[own] = true
		}
	}
	return chosen
}

// A dependence is a call that needs other claims after an earlier, safe call has run.
type dependence struct {
	earlier, later int
	before, after  plan.Call // the classifications of the later call
}

// dependence runs calls one by one, and returns the first dependence among them.
func (c *checker[W]) dependence(t rapid.TB, calls []tool.Call) (dependence, bool) {
	w := c.open(t)
	defer w.close()
	before := w.classify(calls...)
	for i := range calls {
		w.runAlone(calls[i])
		after := w.classify(calls...)
		for j := i + 1; j < len(calls) && !before[i].Exclusive(); j++ {
			if !covers(before[j], after[j]) {
				return dependence{i, j, before[j], after[j]}, true
			}
		}
		before = after
	}
	return dependence{}, false
}

func covers(held, needed plan.Call) bool {
	lacks := func(c plan.Claim) bool { return !held.Covers(c) }
	return held.Exclusive() || !needed.Exclusive() && !slices.ContainsFunc(needed.Claims, lacks)
}
