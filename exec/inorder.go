package exec

import "github.com/keywave-go/keywave/plan"

// inOrder is the default admission of [EachApproved]. It is [plan.NewKeyed], except that no call
// passes one that waits. A call is approved when it starts, so the approvals keep the model's order.
//
// The keyed admission gets a call only when all earlier ones have started or were skipped. So it
// never has two waiting calls, and it ignores reports about the calls that it does not have yet.
type inOrder struct {
	plan.Admission // the keyed one

	calls    []orderedCall
	passedOn int // how many calls the keyed admission has
}

type orderedCall struct {
	class plan.Call
	waits bool // it has neither started nor been skipped
}

func newInOrder() plan.Admission { return &inOrder{Admission: plan.NewKeyed()} }

func (o *inOrder) Submit(calls ...plan.Call) {
	for _, c := range calls {
		o.calls = append(o.calls, orderedCall{class: c, waits: true})
	}
	o.passOn()
}

func (o *inOrder) Start(i int, c plan.Call) bool {
	if !o.waits(i) {
		return false
	}
	started := o.Admission.Start(i, c)
	o.calls[i] = orderedCall{class: c, waits: !started}
	o.passOn()
	return started
}

func (o *inOrder) Settle(i int) {
	o.Admission.Settle(i)
	if o.waits(i) {
		o.calls[i].waits = false
		o.passOn()
	}
}

func (o *inOrder) Blocked(i int) (plan.Blocker, bool) {
	if i < o.passedOn || !o.waits(i) {
		return o.Admission.Blocked(i)
	}
	// If all calls named the first one that waits, each start would send an event for all of them.
	nearest := i - 1
	for !o.waits(nearest) {
		nearest--
	}
	mine, other := o.calls[i].class, o.calls[nearest].class
	if mine.Exclusive() || other.Exclusive() {
		return plan.Blocker{Call: nearest, Reason: plan.ByExclusive}, true
	}
	if myClaim, otherClaim, found := plan.Overlap(mine, other); found {
		return plan.Blocker{Call: nearest, Reason: plan.ByClaim, Mine: myClaim, Other: otherClaim}, true
	}
	return plan.Blocker{Call: nearest, Reason: plan.ByOrder}, true
}

func (o *inOrder) waits(i int) bool { return i >= 0 && i < len(o.calls) && o.calls[i].waits }

// passOn submits calls to the keyed admission until that has one which waits.
func (o *inOrder) passOn() {
	for o.passedOn < len(o.calls) && !o.waits(o.passedOn-1) {
		next := o.calls[o.passedOn]
		o.Admission.Submit(next.class)
		if !next.waits { // it was skipped before its turn
			o.Admission.Settle(o.passedOn)
		}
		o.passedOn++
	}
}
