package exec

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/keywave-go/keywave/exec/internal/permit"
	"github.com/keywave-go/keywave/exec/internal/stale"
	"github.com/keywave-go/keywave/plan"
)

// This file decides when a call of a gate has its turn. All of it runs with the lock of the gate.

// awaitTurn waits for the earlier calls that this one conflicts with.
func (p *Place) awaitTurn(ctx context.Context) error {
	since := time.Now()
	for ctx.Err() == nil {
		if p.lookupIs(unanswered) || p.lookupIs(wanted) {
			p.refreshLookup(ctx)
			since = time.Now()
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
		timeout, err := p.patienceWith(by, since)
		if err != nil {
			return err
		}
		p.report(Waiting, p.waitFor(by))
		p.sleepBehind(ctx, by, timeout)
	}
	return context.Cause(ctx)
}

// patienceWith returns an error if p cannot wait for another call. If that call has yet to come, it
// returns when to look again.
func (p *Place) patienceWith(by *Place, since time.Time) (timeout <-chan time.Time, err error) {
	g := p.gate
	switch by.state {
	case paused:
		return nil, fmt.Errorf("%w: call %d (%s)", ErrPaused, by.Index()+1, shorten(by.tool))
	case inside:
		if p.isInner() && by.scope.parent != p.scope.parent && p.wouldDeadlock(by) {
			return nil, fmt.Errorf("%w: call %d conflicts with call %d (%s), which waits for the call that has made it",
				ErrUncovered, p.Index()+1, by.Index()+1, shorten(by.tool))
		}
	case expected:
		left := p.patienceLeft(since)
		if left > 0 {
			return time.After(left), nil
		}
		if !p.isInner() { // or the absent call may only be waiting for p's parent
			by.set(overdue)
			g.overdue = append(g.overdue, by)
		}
		fallthrough
	case overdue:
		return nil, fmt.Errorf("%w after %v: call %d (%s)", ErrAbsent, g.patience, by.Index()+1, shorten(by.tool))
	}
	return nil, nil
}

// patienceLeft returns how much longer to wait for a call that has been missed since a time. Time
// in which other calls run does not count, because the framework may be at its limit. It does for
// an inner call, whose parent runs until the wait has ended.
func (p *Place) patienceLeft(since time.Time) time.Duration {
	g := p.gate
	switch {
	case p.isInner():
		return g.patience - time.Since(since)
	case g.busy > 0:
		return g.patience
	}
	return g.patience - min(time.Since(since), time.Since(g.idle))
}

// sleepBehind waits without the lock until there can be news about the call in the way, or about p.
func (p *Place) sleepBehind(ctx context.Context, by *Place, timeout <-chan time.Time) {
	// If the calls have different parents, the wait can close a cycle: the call at its head may need
	// a permit that p's parent holds.
	parent, head := p.scope.parent, by
	crosses := parent != nil && by.state.inUse() && by.scope.parent != parent
	if crosses {
		head = p.gate.headOfWait(by)
	}
	// These are taken with the lock held, so that no change is missed before the select.
	own, next, first := p.changes(), by.changes(), head.changes()
	sleep := func() {
		select {
		case <-own:
		case <-next:
		case <-first:
		case <-timeout:
		case <-ctx.Done():
		}
	}
	holder := head.holder
	if !crosses || holder == nil {
		p.unlocked(sleep)
		return
	}
	p.unlocked(func() { permit.Behind(&parent.permits, &holder.permits, sleep) })
}

// headOfWait follows the calls that wait for one another, from p to the one that does not.
func (g *Gate) headOfWait(p *Place) *Place {
	for p.state == arrived {
		by := g.inTheWay(p)
		if by == nil || by == p {
			break
		}
		p = by
	}
	return p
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
	if p.entry.Waits() { // for a call that it may pass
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
	// The queue names only the last conflict, and knows neither tenants nor parents.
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

// mayPass reports whether p need not wait for a call, although their classifications conflict.
func (p *Place) mayPass(other *Place) bool {
	mine, theirs := p.scope, other.scope
	switch {
	case theirs == nil: // only Enter shows its tenant and its parent
		return false
	case mine.tenant != theirs.tenant && mine.tenant != "" && theirs.tenant != "":
		return p.gate.limit > 1 || p.isInner() // E18, but a limit of 1 keeps the order of all calls
	case mine.parent == theirs.parent || !p.isInner():
		return false
	case !other.state.hasTurn():
		return true // an inner call is part of its parent, which the other one may be waiting for
	case mine.domain != nil && sameDomain(mine.root, theirs.root):
		return true // the domain keeps them apart, and the other one may wait there for p's parent
	}
	class := other.order.Class()
	onlyMakesCalls := class.MakesCalls && len(class.Claims) == 0
	return onlyMakesCalls || mine.isBelow(other.holder)
}

// wouldDeadlock reports whether a running call waits, through its own inner calls, for a call above
// p. Neither of them could give way, because both bodies have begun.
func (p *Place) wouldDeadlock(by *Place) bool {
	awaited := []*Place{by}
	for i := 0; i < len(awaited); i++ {
		running := awaited[i].holder
		if p.scope.isBelow(running) {
			return true
		}
		for _, inner := range p.gate.places {
			if inner.state != arrived || !inner.scope.isBelow(running) {
				continue
			}
			next := p.gate.inTheWay(inner)
			if next != nil && next.state == inside && !slices.Contains(awaited, next) {
				awaited = append(awaited, next)
			}
		}
	}
	return false
}

// isInner reports whether the call is made, at any depth, by a running call of the same gate.
func (p *Place) isInner() bool {
	for above := p.scope.parent; above != nil; above = above.scope.parent {
		if above.scope.gate == p.gate && !above.returned.Load() {
			return true
		}
	}
	return false
}

// plan moves calls into the queue, up to the first one whose look-up has no answer. That one could
// stand there as an exclusive call, but then each answer would plan all calls again.
func (g *Gate) plan() {
	for len(g.unplanned) > 0 && !g.unplanned[0].lookupIs(unanswered) {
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
