package exec

import (
	"fmt"
	"slices"
)

// A state says where a call of a lane is. Only the driver changes it, in [Lane.set].
//
// From approving to running, the call has a goroutine of its own, which owns the holder and its
// lease. In all other states the driver owns them, except that the timer of a parked call can
// release them: see [Lane.park].
type state uint8

const (
	waiting   state = iota // for the admission; it holds nothing
	starting               // the driver takes it to its next wait, or to its body
	approving              // Approve is called; it holds nothing
	queueing               // it waits for its lease
	lookingUp              // it repeats its look-up, now that it has the lease
	acquiring              // it waits for its permits, and has the lease unless it has given way
	running                // the body runs, with the lease and the permits
	ready                  // it has waited, and is parked until the driver goes on with it
	settled                // it has an outcome, and holds nothing unless its body was abandoned
	recorded               // the outcome is recorded, and waits for its commit
)

// states has the transitions of a call, and the name of what it does on its own goroutine.
var states = [...]struct {
	next   []state
	method string
}{
	waiting:   {next: []state{starting, settled}},
	starting:  {next: []state{running, approving, queueing, lookingUp, acquiring, ready, settled}},
	approving: {next: []state{ready, settled}, method: "Approve"},
	queueing:  {next: []state{ready, settled}, method: "Wait"},
	lookingUp: {next: []state{ready, settled}, method: "Lookup"},
	acquiring: {next: []state{ready, settled}, method: "Acquire"},
	running:   {next: []state{settled}, method: "Run"},
	ready:     {next: []state{starting, settled}},
	settled:   {next: []state{recorded}},
	recorded:  {},
}

// hasGoroutine reports whether the call performs a stage on a goroutine of its own.
func (s state) hasGoroutine() bool { return approving <= s && s <= running }

// set changes the state of a call, and the counts that follow from it.
func (l *Lane) set(c *call, next state) {
	if !slices.Contains(states[c.state].next, next) {
		panic(fmt.Sprintf("exec: call %d goes from state %d to %d", c.Index+1, c.state, next))
	}
	if c.parked != nil && next != ready {
		panic(fmt.Sprintf("exec: call %d goes on while its timer can release its lease", c.Index+1))
	}
	l.count(c, -1)
	c.state = next
	switch next {
	case starting:
		c.active = true
	case approving, queueing, recorded:
		c.active = false
	case acquiring:
		// Other calls start in its stead (E16), unless they would wait for the same permits.
		c.active = !c.holder.permits.InGroup()
	case running:
		c.ran = true
	}
	l.count(c, +1)
}

func (l *Lane) count(c *call, n int) {
	if c.active {
		l.active += n
	}
	if c.state.hasGoroutine() {
		l.performing += n
	}
	if c.state == lookingUp {
		l.lookingUp += n
	}
}
