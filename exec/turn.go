package exec

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/keywave-go/keywave/exec/internal/stale"
	"github.com/keywave-go/keywave/plan"
)

// This file decides when a call of a gate has its turn. All of it runs with the lock of the gate.

// awaitTurn waits for the earlier calls that this one conflicts with.
func (p *Place) awaitTurn(ctx context.Context) error {
	since := p.beginWait()
	for ctx.Err() == nil {
		if p.lacksAnswer() {
			p.refreshLookup(ctx)
			since = p.beginWait()
			continue
		}
		by := p.gate.blocker(p)
		switch {
		case by == nil && p.lookup != nil:
			return p.lookup.err
		case by == nil:
			return nil
		case by == p: // its own look-up is wanted
			continue
		}
		err := p.waitBehind(ctx, by, since)
		if err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// beginWait returns the time from which p's patience counts.
func (p *Place) beginWait() time.Time {
	now := time.Now()
	if p.hasRunningParent() { // it stops counting as running now: see waitingParents
		p.gate.idle = now
	}
	return now
}

// hasRunningParent reports whether p has a parent at the gate that has no other inner call waiting.
func (p *Place) hasRunningParent() bool {
	parents := p.parentsAtGate()
	if len(parents) == 0 {
		return false
	}
	nearest := parents[0]
	for _, other := range p.gate.places {
		if other != p && other.waitsForTurn() && slices.Contains(other.parentsAtGate(), nearest) {
			return false
		}
	}
	return true
}

func (p *Place) waitsForTurn() bool { return p.state == arrived && !p.lacksAnswer() }

// waitBehind waits until there can be news about the call in the way, or about p.
func (p *Place) waitBehind(ctx context.Context, by *Place, since time.Time) error {
	timeout, err := p.patienceWith(by, since)
	if err != nil {
		return err
	}
	p.report(Waiting, p.waitFor(by))
	// These are taken with the lock held, so that no change is missed before the select.
	own, next := p.changes(), by.changes()
	if !by.state.inUse() || by.lacksAnswer() { // p waits for it to come or to answer, not to end
		p.unlocked(func() {
			select {
			case <-own:
			case <-next:
			case <-timeout:
			case <-ctx.Done():
			}
		})
		return nil
	}
	// If a body has made a call at this gate, the wait can be part of a cycle through that body.
	waiter, awaited := &p.holder.permits, &by.holder.permits
	var deadlocked bool
	p.unlocked(func() { deadlocked = waiter.WaitForCall(ctx, awaited, own, next) })
	if deadlocked {
		return fmt.Errorf("%w: %s is part of the call that has made it, and would wait forever for %s: "+
			"give it a gate of its own, or the context of exec.Detach", ErrBusy, p.name(), by.name())
	}
	return nil
}

// patienceWith returns an error if p cannot wait for another call. If that call has yet to come, it
// returns when to look again.
func (p *Place) patienceWith(by *Place, since time.Time) (timeout <-chan time.Time, err error) {
	g := p.gate
	switch by.state {
	case paused:
		return nil, fmt.Errorf("%w: %s", ErrPaused, by.name())
	case expected:
		left := g.patienceLeft(since)
		if left > 0 {
			return time.After(left), nil
		}
		if g.busy == 0 { // otherwise the framework may only be waiting for a parent to end
			by.set(overdue)
			g.overdue = append(g.overdue, by)
		}
		fallthrough
	case overdue:
		return nil, fmt.Errorf("%w after %v: %s", ErrAbsent, g.patience, by.name())
	}
	return nil, nil
}

// patienceLeft returns how much longer to wait for a call that has been missed since a time. Time
// in which other calls run does not count, because the framework may be at its limit.
func (g *Gate) patienceLeft(since time.Time) time.Duration {
	left := g.patience - min(time.Since(since), time.Since(g.idle))
	if left > 0 { // this comes first, because counting the parents takes linear time
		return left
	}
	running := g.busy - g.waitingParents()
	if running > 0 {
		return g.patience
	}
	return 0
}

// waitingParents returns how many calls have an inner call that waits for its turn here. They do
// not count as running, or that wait would never end.
func (g *Gate) waitingParents() int {
	parents := map[*holder]bool{}
	for _, p := range g.places {
		if !p.waitsForTurn() {
			continue
		}
		for _, parent := range p.parentsAtGate() {
			parents[parent] = true
		}
	}
	return len(parents)
}

// parentsAtGate returns the running calls of the same gate that are above p.
func (p *Place) parentsAtGate() (parents []*holder) {
	for above := p.scope.parent; above != nil; above = above.scope.parent {
		if above.scope.gate == p.gate && !above.returned.Load() {
			parents = append(parents, above)
		}
	}
	return parents
}

func (p *Place) waitFor(by *Place) Wait {
	b := plan.Blocker{Call: by.Index(), Reason: plan.ByOrder}
	class, other := p.order.Class(), by.order.Class()
	if mine, theirs, found := plan.Overlap(class, other); found {
		b.Reason, b.Mine, b.Other = plan.ByClaim, mine, theirs
	} else if plan.Conflict(class, other) {
		b.Reason = plan.ByExclusive
	}
	return Wait{For: WaitCall, Call: b}
}

// blocker returns a call that p must wait for, or nil. Before p passes other calls, it makes sure
// that their classifications and its own still hold (E15). If that needs a look-up, it returns the
// call that must make it, which can be p.
func (g *Gate) blocker(p *Place) *Place {
	if by := g.inTheWay(p); by != nil {
		return by
	}
	if g.tracker.Lookup(&p.order) != stale.Current {
		p.wantLookup()
		return p
	}
	if p.entry.Waits() { // it passes a conflicting call of another tenant
		g.tracker.Rescan()
	}
	ownChanged := g.tracker.Update(&p.order, p.classify())
	outdated, othersChanged := g.classifyBefore(p)
	if ownChanged || othersChanged {
		g.requeue()
	}
	if by := g.inTheWay(p); by != nil {
		return by
	}
	if outdated != nil {
		outdated.wantLookup()
	}
	return outdated
}

// classifyBefore classifies the calls before p again, as far as they can be out of date. It stops at
// one whose look-up is outdated.
func (g *Gate) classifyBefore(p *Place) (outdated *Place, changed bool) {
	for {
		c := g.tracker.Next(p.Index(), g.inOrder)
		if c == nil {
			return nil, changed
		}
		earlier, class := g.places[c.Index], c.Class()
		if !earlier.state.hasTurn() { // with its turn, it keeps the claims that it has waited for
			if g.tracker.Lookup(c) == stale.Outdated {
				return earlier, changed
			}
			class = earlier.classify()
		}
		differs := g.tracker.Update(c, class)
		changed = changed || differs
	}
}

// inTheWay returns a call that p must wait for by the classifications at hand, or nil.
func (g *Gate) inTheWay(p *Place) *Place {
	if p.entry == nil {
		return g.unplanned[0]
	}
	last := p.entry.Blocker()
	if last == nil {
		return nil
	}
	if !p.mayPass(last.Value) {
		return last.Value
	}
	// The queue names only the last conflict, and knows no tenants.
	var by *Place
	for _, other := range g.places {
		isAhead := other.state.hasTurn() || other.Index() < p.Index()
		if !isAhead || !plan.Conflict(p.entry.Call, other.entry.Call) || p.mayPass(other) {
			continue
		}
		if by == nil || other.Index() > by.Index() {
			by = other
		}
	}
	return by
}

// mayPass reports whether two calls belong to different tenants (E18), which only Enter shows. A
// limit of 1 keeps the order of all calls.
func (p *Place) mayPass(other *Place) bool {
	if other.scope == nil || p.gate.limit == 1 {
		return false
	}
	mine, theirs := p.scope.tenant, other.scope.tenant
	return mine != theirs && mine != "" && theirs != ""
}

// plan moves calls into the queue, up to the first one whose look-up has no answer. That one could
// stand there as an exclusive call, but then each answer would plan all calls again.
func (g *Gate) plan() {
	for len(g.unplanned) > 0 && !g.unplanned[0].lacksAnswer() {
		g.enqueue(takeFirst(&g.unplanned))
	}
}

func (g *Gate) enqueue(p *Place) {
	class := p.order.Class()
	if g.limit == 1 { // serial, in the model's order
		class = plan.Call{}
	}
	p.entry = g.queue.Add(class, p)
	g.tracker.Add(&p.order)
}

// requeue fills the queue again. Calls that have their turn come first, because an earlier call
// can conflict with them if it has changed, is retried, or was passed.
func (g *Gate) requeue() {
	g.queue, g.unplanned = plan.Queue[*Place]{}, nil
	for c := range g.inOrder {
		p := g.places[c.Index]
		p.entry = nil
		p.notify()
		if p.state.hasTurn() {
			g.enqueue(p)
		} else {
			g.unplanned = append(g.unplanned, p)
		}
	}
	g.plan()
}

func (g *Gate) inOrder(yield func(*stale.Call) bool) {
	for _, i := range slices.Sorted(maps.Keys(g.places)) {
		if !yield(&g.places[i].order) {
			return
		}
	}
}
