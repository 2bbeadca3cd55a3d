package exec

import (
	"fmt"
	"slices"
	"time"
)

// A placeState says where a call of a gate is. Only [Place.set] changes it.
//
// From arrived to admitted, the goroutine that is in Enter owns the holder and its lease, also
// while it waits without the lock of the gate. Inside, they belong to the first call of Leave,
// Pause or Hold. In the other states, the call holds nothing.
type placeState uint8

const (
	gone     placeState = iota // it has no place in the order
	expected                   // it has not come yet
	overdue                    // the same, and later calls have waited for it in vain
	paused                     // it will enter again, and later calls get ErrPaused
	onHold                     // it will enter again, and later calls wait for that
	arrived                    // it waits for earlier calls
	admitted                   // it has its turn, and waits for its lease and its permits
	inside                     // the body runs
)

// placeTransitions has the states that can follow each state.
var placeTransitions = [...][]placeState{
	gone:     {expected, arrived},
	expected: {arrived, overdue, paused, gone},
	overdue:  {arrived, paused, gone},
	paused:   {arrived, expected, gone},
	onHold:   {arrived, gone},
	arrived:  {admitted, paused, gone},
	admitted: {inside, arrived, paused, gone},
	inside:   {gone, paused, onHold},
}

func (s placeState) hasTurn() bool { return s >= admitted }

// inUse reports whether the call is between the start of Enter and its leave.
func (s placeState) inUse() bool { return s >= arrived }

// set changes the state of a call, and wakes the calls that wait for it.
func (p *Place) set(next placeState) {
	g := p.gate
	if !slices.Contains(placeTransitions[p.state], next) {
		panic(fmt.Sprintf("exec: call %d of a gate goes from state %d to %d", p.Index()+1, p.state, next))
	}
	if next.hasTurn() && p.entry == nil {
		panic(fmt.Sprintf("exec: call %d of a gate has its turn, but holds back no other", p.Index()+1))
	}
	if p.state.hasTurn() {
		g.busy--
		g.idle = time.Now()
	}
	if next.hasTurn() {
		g.busy++
	}
	p.state = next
	p.ran = next == inside || p.ran && next != gone
	p.notify()
}

// changes returns a channel that the next notify closes.
func (p *Place) changes() <-chan struct{} {
	if p.changed == nil {
		p.changed = make(chan struct{})
	}
	return p.changed
}

// notify makes the call, and those that wait for it, look again.
func (p *Place) notify() {
	if p.changed != nil {
		close(p.changed)
		p.changed = nil
	}
}
