package exec

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/plan"
)

// A Gate orders calls that other code starts, such as an agent framework or an MCP server. Where
// the model's order is known, each call takes a place. Where the call runs, it enters and leaves:
//
//	place := gate.Reserve("edit", classify)
//	…
//	ctx, err := place.Enter(ctx)
//	if err != nil {
//		return err
//	}
//	defer place.Leave()
//
// A call waits only for earlier calls that it conflicts with, so the framework may start calls
// all at once, one by one, or under a limit of its own.
//
// Make a Gate for each message or connection, and keep several apart with [In]. A call that has
// not entered holds nothing in the domain, so a Gate needs no Close. Its methods and those of its
// places are safe for concurrent use. Package tool/adapter puts gates into frameworks.
type Gate struct {
	options
	limiter limiter

	// mu is a channel, because the caller's functions run while it is held, and in a bubble of
	// testing/synctest no time passes while a goroutine waits for a mutex.
	mu       chan struct{}
	queue    plan.Queue[*Place]
	places   map[int]*Place // those in the queue, by their index
	tracker  tracker
	reserved int       // how many places there have been
	busy     int       // how many calls have their turn
	idle     time.Time // when the last of them has left
	overdue  []*Place  // calls that others have waited for in vain
	givenUp  []*Place  // those of them that have lost their place, until a conflicting call passes them
}

// NewGate returns a Gate. Unless [Limit] is among the options, it has no limit of its own. [Admit],
// [Flush] and [GracePeriod] are errors, because a gate does not start, record or abandon calls.
//
// An observer sees a call from Enter on. It must not call the gate.
func NewGate(opts ...Option) (*Gate, error) {
	g := &Gate{mu: make(chan struct{}, 1), places: map[int]*Place{}}
	g.options = options{limit: math.MaxInt, patience: 10 * time.Second}
	g.atGate = true
	if err := g.apply(opts); err != nil {
		return nil, err
	}
	if g.admit != nil || g.flush != nil || g.gracePeriod > 0 {
		return nil, fmt.Errorf("%w: Admit, Flush and GracePeriod are not for a gate", ErrOption)
	}
	g.limiter.places = semaphore.NewWeighted(int64(g.limit))
	return g, nil
}

func (g *Gate) lock()   { g.mu <- struct{}{} }
func (g *Gate) unlock() { <-g.mu }

// Reserve takes the next place in the order, for a call of the named tool (see [Group]). It waits
// for no other call.
//
// classify is called at once, and again whenever its answer can be out of date, as
// [Job.Classify] is. It must not call the gate. If it is nil or panics, the call runs alone.
func (g *Gate) Reserve(tool string, classify func() plan.Call) *Place {
	return g.reserve(&Place{tool: tool, classifier: classify})
}

// ReserveContext is Reserve for a classification that needs the context of the call, or is slow.
// [Place.Enter] calls classify, and until then no later call of the gate passes this one.
//
// classify is called again if a call of the gate has since written what this one claims, or an
// earlier one with [plan.Call.MakesCalls] has left. In a domain, it is called once more when the
// call holds its claims. If it fails or panics, the call waits for all earlier ones, and is
// classified again if one of them may have written something. After a last error, Enter returns it,
// and the call has delayed no other gate.
//
// [Limit] does not bound these look-ups. Each answer plans all calls at the gate again, which takes
// noticeable time if there are thousands at once.
func (g *Gate) ReserveContext(tool string, classify func(context.Context) (plan.Call, error)) *Place {
	if classify == nil {
		return g.Reserve(tool, nil)
	}
	p := &Place{tool: tool, lookup: &placeLookup{classify: classify}}
	p.classifier = p.lookedUp
	return g.reserve(p)
}

func (g *Gate) reserve(p *Place) *Place {
	g.lock()
	defer g.unlock()
	for _, lost := range g.overdue { // or a lost call would make a connection useless for good
		if lost.state == overdue {
			g.givenUp = append(g.givenUp, lost)
			g.remove(lost)
		}
	}
	g.overdue = nil
	p.gate, p.index = g, g.reserved
	p.order = &classification{index: p.index, outdated: true}
	g.reserved++
	g.tracker.add(p.order, p.classify())
	g.places[p.index] = p
	g.enqueue(p)
	p.set(expected)
	return p
}

// Resume says that the paused calls are about to enter again, in any order. Later calls wait for
// them again, and do not get [ErrPaused].
func (g *Gate) Resume() {
	g.lock()
	defer g.unlock()
	for _, p := range g.places {
		if p.state == paused {
			p.set(expected)
		}
	}
}

// rejoin gives p its place back. In the last place, it would wait for calls that a serial framework
// starts only after it.
func (g *Gate) rejoin(p *Place) {
	g.givenUp = slices.DeleteFunc(g.givenUp, func(lost *Place) bool { return lost == p })
	p.order.outdated = true
	g.tracker.insert(p.order, p.classify())
	g.places[p.index] = p
	g.requeue()
}

// overtake notes that p has got its turn before the calls that have lost their place.
func (g *Gate) overtake(p *Place) {
	for _, lost := range g.givenUp {
		lost.overtaken = lost.index < p.index && plan.Conflict(lost.order.class, p.order.class)
	}
	g.givenUp = slices.DeleteFunc(g.givenUp, func(lost *Place) bool { return lost.overtaken })
}

func (g *Gate) enqueue(p *Place) {
	class := p.order.class
	if g.limit == 1 { // serial, in the model's order
		class = plan.Call{}
	}
	p.entry = g.queue.Add(class, p)
}

func (g *Gate) remove(p *Place) {
	g.tracker.settle(p.order)
	for _, e := range g.queue.Remove(p.entry) {
		if ready := e.Value; ready.lookup != nil && ready.order.outdated {
			ready.lookup.due = true // at once, so that these look-ups overlap
		}
	}
	delete(g.places, p.index)
	p.set(gone)
}

// blocker returns a call that p must wait for, or nil. Before p passes other calls, it makes sure
// that their classifications and its own still hold.
func (g *Gate) blocker(p *Place) *Place {
	if !p.entry.Waits() {
		changed := g.tracker.update(p.order, p.classify())
		for {
			i, ok := g.tracker.next(p.index, g.inOrder)
			if !ok {
				break
			}
			if stale := g.places[i]; stale != nil && !stale.state.hasTurn() {
				changed = g.tracker.update(stale.order, stale.classify()) || changed
			}
		}
		if changed {
			g.requeue()
		}
	}
	if by := p.entry.Blocker(); by != nil {
		return by.Value
	}
	return nil
}

// requeue fills the queue again. Calls that have their turn come first, because an earlier call
// can conflict with them if it has changed or is retried.
func (g *Gate) requeue() {
	g.queue = plan.Queue[*Place]{}
	for _, hasTurn := range []bool{true, false} {
		for c := range g.inOrder {
			if p := g.places[c.index]; p.state.hasTurn() == hasTurn {
				g.enqueue(p)
				p.notify()
			}
		}
	}
}

func (g *Gate) inOrder(yield func(*classification) bool) {
	for _, i := range slices.Sorted(maps.Keys(g.places)) {
		if !yield(g.places[i].order) {
			return
		}
	}
}

// patienceLeft returns how much longer to wait for a call that has been missed since a time. Time
// in which other calls run does not count: the framework may be at its limit.
func (g *Gate) patienceLeft(since time.Time) time.Duration {
	if g.busy > 0 {
		return g.patience
	}
	return g.patience - min(time.Since(since), time.Since(g.idle))
}
