package tooltest

import (
	"cmp"
	"slices"

	"github.com/keywave-go/keywave/tool"
)

// These bound the search for arguments that fit together.
const (
	fitBudget   = 6000 // for each tool, in calls that fail
	successCost = 8    // A call that succeeds also needs a digest, and often a new world.
	patience    = 15   // values in a row that make no difference
	maxAlike    = 20   // kept calls that change nothing and get the same answer
)

// A fitter looks for calls of one tool in which several arguments differ from the example and still
// fit together, such as another order with one of its own items. It changes one argument. As long
// as that changes the outcome, it changes one more, to the values nearest to the new ones.
type fitter struct {
	run    func(tool.Call) *probe
	known  map[tool.Call]*probe
	budget int

	leads    []lead
	repaired bool           // a further change has made a failed call succeed
	kinds    map[string]int // counts the leads
	outcomes map[string]int // counts the new probes
	found    []*probe
}

// A lead is a call that can be varied further.
type lead struct {
	*probe
	form    *form
	values  []string
	changed []int // the slots that differ from the example
	free    []int // the slots that may still change
	rank    int   // The lowest comes first.
}

// search returns new calls that have changed something or have led to another answer.
func (f *fitter) search(forms []*form) []*probe {
	f.kinds, f.outcomes = map[string]int{}, map[string]int{}
	for _, form := range forms {
		if len(form.slots) > 1 && f.budget > 0 {
			f.start(form)
		}
	}
	// Until a call has needed repair, any values seem to fit, and more successes show nothing.
	isUseful := func(l lead) bool { return f.repaired || !l.writes() }
	for f.budget > 0 {
		slices.SortStableFunc(f.leads, func(a, b lead) int { return cmp.Compare(a.rank, b.rank) })
		next := slices.IndexFunc(f.leads, isUseful)
		if next < 0 {
			break
		}
		parent := f.leads[next]
		f.leads = slices.Delete(f.leads, next, next+1)
		for i, slot := range parent.free {
			others := slices.Concat(parent.free[:i], parent.free[i+1:])
			f.queue(f.vary(parent, slot), others)
		}
	}
	return f.found
}

// start varies each slot of an example. The slot with the most different effects is probably the id
// on which the others depend. It never changes after them, because that would undo their repair.
func (f *fitter) start(form *form) {
	example := lead{form: form, values: form.values()}
	example.probe, _ = f.try(form.call(example.values))
	var slots, effects []int
	var children [][]lead
	for slot := range form.slots {
		varied := f.vary(example, slot)
		kinds := map[string]bool{}
		for _, child := range varied {
			kinds[child.kind()] = true
		}
		slots = append(slots, slot)
		effects = append(effects, len(kinds))
		children = append(children, varied)
	}
	slices.SortStableFunc(slots, func(a, b int) int { return effects[b] - effects[a] })
	for i, slot := range slots {
		f.queue(children[slot], slots[i+1:])
	}
}

// queue puts leads that repeat others behind those that are new, so that each record gets its turn.
func (f *fitter) queue(leads []lead, free []int) {
	if len(free) == 0 {
		return
	}
	for _, l := range leads {
		kind := l.kind()
		l.free = free
		l.rank = f.kinds[kind] * len(free)
		f.kinds[kind]++
		f.leads = append(f.leads, l)
	}
}

// vary tries ever more distant values in a slot, and returns the calls that make a difference.
func (f *fitter) vary(parent lead, slot int) []lead {
	anchors := parent.values
	if len(parent.changed) > 0 {
		partner := parent.form.partner(slot, parent.changed)
		anchors = []string{parent.values[partner]}
	}
	var children []lead
	misses := 0
	for _, value := range first(maxLikely, parent.form.nearest(slot, anchors...)) {
		if misses == patience || f.budget <= 0 {
			break
		}
		values := slices.Clone(parent.values)
		values[slot] = value
		p, isNew := f.try(parent.form.call(values))
		if !p.writes() && p.outcome == parent.outcome {
			misses++
			continue
		}
		misses = 0
		if isNew {
			f.keep(p)
		} else if len(parent.changed) > 0 {
			continue // Another lead has got here first.
		}
		f.repaired = f.repaired || p.writes() && !parent.writes()
		changed := append(slices.Clone(parent.changed), slot)
		children = append(children, lead{probe: p, form: parent.form, values: values, changed: changed})
	}
	return children
}

// try runs a call unless it is known.
func (f *fitter) try(call tool.Call) (p *probe, isNew bool) {
	f.budget--
	if known := f.known[call]; known != nil {
		return known, false
	}
	p = f.run(call)
	f.known[call] = p
	f.budget -= points(successCost, !p.result.failed)
	return p, true
}

// keep drops most of the frequent errors, which are only steps on the way. A rare one, such as a
// balance that is too low, may go away after another call.
func (f *fitter) keep(p *probe) {
	f.outcomes[p.outcome]++
	if p.writes() || f.outcomes[p.outcome] <= maxAlike {
		f.found = append(f.found, p)
	}
}
