package plantest

import (
	"slices"

	"github.com/keywave-go/keywave/plan"
)

// A record has the state of every call.
type record struct {
	calls    []call
	messages int // how often Submit was called
}

type call struct {
	plan.Call
	state   state
	message int
	wave    int
}

type state int

const (
	waiting state = iota
	running
	settled
	committed
)

// find returns the first call for which f returns true, or -1.
func (r *record) find(f func(i int, c call) bool) int {
	for i, c := range r.calls {
		if f(i, c) {
			return i
		}
	}
	return -1
}

// committed returns how many calls are committed.
func (r *record) committed() int {
	if i := r.find(func(_ int, c call) bool { return c.state != committed }); i >= 0 {
		return i
	}
	return len(r.calls)
}

// conflict returns a call that call i must wait for, and the contract that demands it; or -1.
func (r *record) conflict(i int) (by int, contract string) {
	for j, other := range r.calls {
		switch {
		case j == i || other.state == committed || !Conflict(other.Call, r.calls[i].Call):
		case other.state == running:
			return j, "A1"
		case j < i && other.state == waiting:
			return j, "A2"
		case j < i && (Exclusive(other.Call) || Exclusive(r.calls[i].Call)):
			return j, "A5"
		}
	}
	return -1, ""
}

// A naive Admission works out every answer from its record.
type naive struct {
	record
	blocker  func(i int) int // returns a call that the waiting call i waits for, or -1
	classify func(i int)     // what to do when call i has a new classification
	advance  func()          // what to do after each event
	wave     int             // the current one; calls that are in no wave yet have a lower one
	stays    bool            // a call joins no wave because its classification has changed
}

func newNaive() *naive { return &naive{classify: func(int) {}, advance: func() {}, wave: 1} }

func (n *naive) Submit(calls ...plan.Call) {
	n.messages++
	for _, c := range calls {
		n.calls = append(n.calls, call{Call: c, message: n.messages})
		n.classify(len(n.calls) - 1)
	}
	n.advance()
}

func (n *naive) Next() (int, bool) {
	i := n.find(func(i int, c call) bool { return c.state == waiting && n.blocker(i) < 0 })
	return i, i >= 0
}

func (n *naive) Start(i int, c plan.Call) bool {
	if !plannedAlike(c, n.calls[i].Call) {
		n.calls[i].Call = c
		if !n.stays {
			n.classify(i)
		}
		n.advance()
	}
	if n.calls[i].state != waiting || n.blocker(i) >= 0 {
		return false
	}
	n.calls[i].state = running
	return true
}

func (n *naive) Settle(i int) {
	n.calls[i].state = settled
	n.advance()
}

func (n *naive) Commit(i int) {
	n.calls[i].state = committed
	n.advance()
}

func (n *naive) Wait(int) {}

func (n *naive) Blocked(i int) (plan.Blocker, bool) {
	if n.calls[i].state != waiting || n.blocker(i) < 0 {
		return plan.Blocker{}, false
	}
	return plan.Blocker{Call: n.blocker(i), Reason: plan.ByOrder}, true
}

// NewSerial returns an Admission like that of [plan.NewSerial]: a call waits until all earlier ones are committed.
func NewSerial() plan.Admission {
	n := newNaive()
	n.blocker = func(i int) int {
		return n.find(func(j int, c call) bool { return j < i && c.state != committed })
	}
	return n
}

// NewRolling returns an Admission like that of [plan.NewRolling]: a call waits until all earlier ones have started or were
// skipped, and if one of the two must run alone, until the earlier one is committed.
func NewRolling() plan.Admission {
	n := newNaive()
	alone := func(c plan.Call) bool {
		return Exclusive(c) || slices.ContainsFunc(c.Claims, func(c plan.Claim) bool { return c.Access != plan.Read })
	}
	n.blocker = func(i int) int {
		return n.find(func(j int, c call) bool {
			return j < i && (c.state == waiting || c.state != committed && (alone(c.Call) || alone(n.calls[i].Call)))
		})
	}
	return n
}

// NewKeyed returns an Admission like that of [plan.NewKeyed]: a call waits only where the contracts A1, A2 and A5 demand
// it.
func NewKeyed() plan.Admission {
	n := newNaive()
	n.blocker = func(i int) int {
		by, _ := n.conflict(i)
		return by
	}
	return n
}

// NewWaves returns an Admission like that of [plan.NewWaves]: when all calls of a wave have settled, those that need not
// wait for another call form the next one.
func NewWaves() plan.Admission {
	n := newNaive()
	n.stays = true
	mustWait := func(i int) bool { by, _ := n.conflict(i); return by >= 0 }
	n.blocker = func(i int) int {
		if by, _ := n.conflict(i); by >= 0 || n.calls[i].wave == n.wave {
			return by
		}
		return n.find(n.unsettled)
	}
	// A call joins the current wave, unless it must wait or an earlier message has a call that is left out.
	n.classify = func(i int) {
		leftOut := n.find(func(_ int, c call) bool {
			return c.state == waiting && c.wave < n.wave && c.message < n.calls[i].message
		})
		if leftOut < 0 && !mustWait(i) {
			n.calls[i].wave = n.wave
		}
	}
	n.advance = func() {
		for i, c := range n.calls {
			if c.state == waiting && mustWait(i) {
				n.calls[i].wave = 0
			}
		}
		if n.find(n.unsettled) >= 0 {
			return
		}
		n.wave++
		for i, c := range n.calls {
			if c.state == waiting {
				n.classify(i)
			}
		}
	}
	return n
}

// NewFirstFit returns an Admission like that of [plan.NewFirstFit]: a call joins the first wave in which it conflicts with
// no other, and a wave starts when all calls of the wave before it have settled.
func NewFirstFit() plan.Admission {
	n := newNaive()
	n.blocker = func(i int) int {
		if n.calls[i].wave == n.wave {
			return -1
		}
		return n.find(n.unsettled)
	}
	n.classify = func(i int) {
		me := &n.calls[i]
		me.wave = n.wave
		for n.find(func(j int, c call) bool {
			return j != i && c.wave == me.wave && c.state < settled && Conflict(c.Call, me.Call)
		}) >= 0 {
			me.wave++
		}
	}
	n.advance = func() {
		left := func(_ int, c call) bool { return c.state < settled }
		for n.find(left) >= 0 && n.find(n.unsettled) < 0 {
			n.wave++
		}
	}
	return n
}

// unsettled reports whether a call of the current wave has not settled.
func (n *naive) unsettled(_ int, c call) bool { return c.wave == n.wave && c.state < settled }
