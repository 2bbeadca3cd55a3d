package tooltest

import (
	"cmp"
	"maps"
	"slices"

	"github.com/keywave-go/keywave/tool"
)

// These bound the search for arguments that fit together.
const (
	fitBudget = 4000 // for each tool, in calls that change nothing
	writeCost = 3    // A call that changes the state also needs a new world.
	patience  = 15   // values in a row that show nothing new
	maxAlike  = 40   // kept calls that change nothing and get the same answer
)

// A fitter looks for calls of one tool in which several arguments differ from the example and still
// fit together, such as another order with one of its own items.
//
// It first changes each argument alone, to learn which errors that argument causes. Then it goes on
// from each call that it has made: it changes one more argument, one that can cause the call's
// error, to the values that stand nearest to those already changed.
type fitter struct {
	run    func(tool.Call) *probe
	known  map[tool.Call]*probe
	budget int

	errors  map[*slot][]string    // the outcomes of wrong values, each as often as it occurred
	helpful map[obstacle][]string // the values that have got past it
	leads   []lead
	kinds   map[string]int // counts the leads
	found   []*probe
}

// An obstacle is an outcome that another value in a slot may change. Which value does so depends on
// that of the slot's partner, as the methods of payment depend on the order.
type obstacle struct {
	outcome       string
	slot, partner *slot
	partnerValue  string
}

// A lead is a call that can be varied further.
type lead struct {
	*probe
	form    *form
	changed values  // what differs from the example
	free    []*slot // the slots that may still change
	rank    int     // The lowest comes first.
}

func newFitter(run func(tool.Call) *probe, known []*probe, budget int) *fitter {
	f := &fitter{
		run:     run,
		known:   map[tool.Call]*probe{},
		budget:  budget,
		errors:  map[*slot][]string{},
		helpful: map[obstacle][]string{},
		kinds:   map[string]int{},
	}
	for _, p := range known {
		f.known[p.call] = p
	}
	return f
}

// search returns the calls that are worth combining with others. Some of them were known before.
func (f *fitter) search(forms []*form) []*probe {
	for _, form := range forms {
		f.start(lead{probe: f.known[form.original], form: form, changed: values{}})
	}
	for f.budget > 0 && len(f.leads) > 0 {
		slices.SortStableFunc(f.leads, func(a, b lead) int { return cmp.Compare(a.rank, b.rank) })
		parent := f.leads[0]
		f.leads = f.leads[1:]
		for _, s := range f.slotsToRepair(parent) {
			others := filter(parent.free, func(other *slot) bool { return other != s })
			f.keep(f.repair(parent, s), others)
		}
	}
	return withFewAlike(distinct(f.found))
}

// start varies each slot of an example.
func (f *fitter) start(example lead) {
	var checked []*slot
	children := map[*slot][]lead{}
	effects := map[*slot]int{}
	for _, s := range example.form.slots {
		children[s] = f.survey(example, s)
		different := distinctBy(append([]lead{example}, children[s]...), lead.kind)
		effects[s] = len(different)
		if len(f.errors[s]) > 0 {
			checked = append(checked, s)
		} else { // The slot takes any value, so there is nothing to fit.
			f.keep(different, nil)
		}
	}
	// The slot with the most different effects is probably the id on which the others depend. It
	// never changes after them, because that would undo their repair.
	slices.SortStableFunc(checked, func(a, b *slot) int { return effects[b] - effects[a] })
	for i, s := range checked {
		f.keep(children[s], checked[i+1:])
	}
}

// survey tries other values in one slot of an example, and notes the errors that they cause. Any
// other answer without a change counts as one, because some tools return errors as plain text.
func (f *fitter) survey(example lead, s *slot) []lead {
	var children []lead
	seen := map[string]bool{}
	misses := 0
	for _, value := range example.form.nearest(s, example.form.originalValues()...) {
		if misses == patience || f.budget <= 0 {
			break
		}
		child := f.try(example, s, value)
		children = append(children, child)
		isError := !child.writes() && child.outcome != example.outcome
		if isError {
			f.errors[s] = append(f.errors[s], child.outcome)
		}
		misses++
		if isError || !seen[child.kind()] {
			misses = 0
		}
		seen[child.kind()] = true
	}
	return children
}

// slotsToRepair returns the free slots that can cause the outcome of a lead, or all of them if none
// is known to. That includes an error that quotes the record, and so seems to come from its id.
func (f *fitter) slotsToRepair(l lead) []*slot {
	canCause := func(s *slot) bool { return slices.Contains(f.errors[s], l.outcome) }
	if slices.ContainsFunc(l.free, canCause) {
		return filter(l.free, canCause)
	}
	return l.free
}

// repair tries ever more distant values in a slot, and returns the calls that get further. If it
// has met the same obstacle before, it tries only the values that helped then.
func (f *fitter) repair(parent lead, s *slot) []lead {
	partner := parent.form.partner(s, parent.changed)
	o := obstacle{parent.outcome, s, partner, parent.changed[partner]}
	candidates, met := f.helpful[o]
	if !met {
		candidates = parent.form.nearest(s, o.partnerValue)
	}
	refusal := mostFrequent(f.errors[s]) // such as "not found"
	var children []lead
	var helpful []string
	misses := 0
	for _, value := range candidates {
		if misses == patience || f.budget <= 0 {
			break
		}
		child := f.try(parent, s, value)
		if !child.writes() && (child.outcome == parent.outcome || child.outcome == refusal) {
			misses++
			continue
		}
		misses = 0
		children = append(children, child)
		helpful = append(helpful, value)
	}
	if !met {
		f.helpful[o] = helpful
	}
	return children
}

// try returns a lead with another value in a slot. It runs the call unless that is known.
func (f *fitter) try(parent lead, s *slot, value string) lead {
	changed := maps.Clone(parent.changed)
	changed[s] = value
	call := parent.form.call(changed)
	f.budget--
	if f.known[call] == nil {
		f.known[call] = f.run(call)
		f.budget -= points(writeCost, f.known[call].writes())
	}
	return lead{probe: f.known[call], form: parent.form, changed: changed}
}

// keep notes calls, and queues them if they have free slots. Those that repeat others come behind
// those that are new, so that each record gets its turn.
func (f *fitter) keep(leads []lead, free []*slot) {
	for _, l := range leads {
		f.found = append(f.found, l.probe)
		if len(free) == 0 {
			continue
		}
		kind := l.kind()
		l.free = free
		l.rank = f.kinds[kind] * len(free)
		f.kinds[kind]++
		f.leads = append(f.leads, l)
	}
}

// withFewAlike drops most of the frequent errors, which are only steps on the way. A rare one, such
// as a balance that is too low, may go away after another call.
func withFewAlike(probes []*probe) []*probe {
	var kept []*probe
	count := map[string]int{}
	for _, p := range probes {
		count[p.outcome]++
		if p.writes() || count[p.outcome] <= maxAlike {
			kept = append(kept, p)
		}
	}
	return kept
}
