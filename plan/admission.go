package plan

import (
	"fmt"
	"slices"
)

// An Admission decides which call may start next. It is a state machine without a clock, a goroutine or a lock: the
// caller asks which call may start, and reports what happened. It is not safe for concurrent use.
//
// Calls are known by their index, from 0, in the order in which they were submitted. This is the model's order. A call
// starts, settles when its body returns, and is committed when all calls before it are. A call that settles without a
// start is skipped. Reports about calls that do not exist, and repeated reports, change nothing.
//
// Except with first-fit waves, an exclusive call starts when all calls before it are committed, and no call after it
// starts before it is committed itself.
type Admission interface {
	// Submit adds calls. Those that are submitted together are planned together. Submit keeps the claims, not copies.
	Submit(calls ...Call)

	// Next returns the lowest index among the calls that may start, or false if there is none. It
	// changes nothing, so it returns the same index until another method reports an event.
	Next() (i int, ok bool)

	// Start reports that call i is about to start, and how it is classified now. If Start returns false, the call must
	// wait because of its new classification, and Next returns it again when it may start.
	//
	// Start is also called for a waiting call that Next has not returned, if its classification has
	// changed. It returns true only if that call may start now.
	Start(i int, c Call) bool

	// Wait reports that call i has started, but waits for something else, such as an approval. With NewWaves and NewKeyed,
	// only calls that conflict with it have to wait for that, too.
	Wait(i int)

	// Settle reports that the body of call i has returned, or that the call is skipped.
	Settle(i int)

	// Commit reports that the result of call i is committed. Calls are committed in their order.
	Commit(i int)

	// Blocked returns what call i waits for. It returns false if the call may start, has started or is skipped.
	Blocked(i int) (Blocker, bool)
}

// A Blocker is what a call waits for.
type Blocker struct {
	Call   int
	Reason Reason

	// The claims that conflict, if that is the Reason.
	Mine, Other Claim
}

// String returns the call, counted from 1, and the reason: "call 2 (write a)".
func (b Blocker) String() string {
	if b.Reason == ByClaim {
		return fmt.Sprintf("call %d (%v)", b.Call+1, b.Other)
	}
	return fmt.Sprintf("call %d (%v)", b.Call+1, b.Reason)
}

// A Reason says why a call waits for another one.
type Reason uint8

const (
	ByClaim     Reason = iota // their claims conflict
	ByExclusive               // one of the two must run alone
	ByOrder                   // they do not conflict, but the Admission starts them in this order
)

// String returns "claim", "exclusive" or "order".
func (r Reason) String() string {
	switch r {
	case ByClaim:
		return "claim"
	case ByExclusive:
		return "exclusive"
	}
	return "order"
}

// Waves returns the indexes of the calls, grouped as the Admission a would start them if all calls
// took equally long. The Admission must not have been used before.
func Waves(a Admission, calls ...Call) [][]int {
	a.Submit(calls...)
	var waves [][]int
	settled := make([]bool, len(calls))
	committed := 0
	for {
		var wave []int
		for i, ok := a.Next(); ok && a.Start(i, calls[i]); i, ok = a.Next() {
			wave = append(wave, i)
		}
		if len(wave) == 0 {
			return waves
		}
		waves = append(waves, wave)
		for _, i := range wave {
			a.Settle(i)
			settled[i] = true
		}
		for ; committed < len(calls) && settled[committed]; committed++ {
			a.Commit(committed)
		}
	}
}

// A ledger records how far each call has got. All admissions of this package keep one.
type ledger struct {
	calls     []record // those that are not committed
	waiting   int      // how many calls have neither started nor settled
	committed int      // how many calls are committed
}

type record struct {
	Call
	state     state
	suspended bool // it has started, but waits for something else

	entry *Entry[int] // in a queue of the admission, or nil
	wave  int         // with first-fit
}

type state uint8

const (
	waiting state = iota
	running
	settled
)

func (l *ledger) submit(calls []Call) {
	l.calls = slices.Grow(l.calls, len(calls))
	l.waiting += len(calls)
	for _, c := range calls {
		l.calls = append(l.calls, record{Call: c})
	}
}

// submitted returns how many calls there have been.
func (l *ledger) submitted() int { return l.committed + len(l.calls) }

// call returns the record of a call that is not committed.
func (l *ledger) call(i int) *record { return &l.calls[i-l.committed] }

// in reports whether call i exists, is not committed, and is in the state.
func (l *ledger) in(i int, s state) bool {
	return i >= l.committed && i < l.submitted() && l.call(i).state == s
}

// reclassify records a new classification. It returns false if it is the old one.
func (l *ledger) reclassify(i int, c Call) (changed bool) {
	old := l.call(i).Call
	l.call(i).Call = c
	return old.ConcurrencySafe != c.ConcurrencySafe || !slices.Equal(old.Claims, c.Claims)
}

// Wait implements [Admission].
func (l *ledger) Wait(i int) {
	if l.in(i, running) {
		l.call(i).suspended = true
	}
}

func (l *ledger) start(i int) {
	l.call(i).state = running
	l.waiting--
}

// settle returns false if the call does not exist or has settled before.
func (l *ledger) settle(i int) bool {
	switch {
	case l.in(i, waiting):
		l.waiting--
	case !l.in(i, running):
		return false
	}
	l.call(i).state = settled
	return true
}

// commit forgets call i and returns its record. It does nothing, and returns the zero record, if
// the call is not the next one to commit.
func (l *ledger) commit(i int) record {
	if i != l.committed || !l.in(i, settled) {
		return record{}
	}
	r := l.calls[0]
	l.calls = l.calls[1:]
	l.committed++
	return r
}

// blocker describes why call i waits for call by.
func (l *ledger) blocker(i, by int) Blocker {
	a, b := l.call(i).Call, l.call(by).Call
	if a.Exclusive() || b.Exclusive() {
		return Blocker{Call: by, Reason: ByExclusive}
	}
	if mine, other, found := Overlap(a, b); found {
		return Blocker{Call: by, Reason: ByClaim, Mine: mine, Other: other}
	}
	return Blocker{Call: by, Reason: ByOrder}
}
