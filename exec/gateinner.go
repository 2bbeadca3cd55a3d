package exec

import (
	"context"
	"fmt"
	"time"

	"github.com/keywave-go/keywave/exec/internal/permit"
)

// A body can make a call at a gate that other calls use too, even at its own. If that call waits
// for one that the body has not made, the wait can lead back to the body.

// waitsOutsideItsParent reports whether a body has made p, and may not have made the other call.
func (p *Place) waitsOutsideItsParent(by *Place) bool {
	if !by.state.inUse() { // only Enter shows its parent
		return p.isBelowItsGate()
	}
	return p.scope.parent != nil && by.scope.parent != p.scope.parent
}

// isBelowItsGate reports whether a running call of the same gate has made p, at any depth.
func (p *Place) isBelowItsGate() bool {
	for above := p.scope.parent; above != nil; above = above.scope.parent {
		if above.scope.gate == p.gate && !above.returned.Load() {
			return true
		}
	}
	return false
}

// waitAsInnerCall waits until anything changes at the gate. It fails if the wait cannot end before
// p's parent has.
func (p *Place) waitAsInnerCall(ctx context.Context, by *Place, since time.Time) error {
	g := p.gate
	head := g.headOfWait(by)
	var timeout <-chan time.Time
	if head.state == expected && p.isBelowItsGate() {
		// The framework may start that call only after p's parent, so it is not overdue. But the gate
		// is never idle meanwhile, so all of p's wait counts.
		left := g.patience - time.Since(since)
		if left <= 0 {
			return g.absent(head)
		}
		timeout = time.After(left)
	}
	p.report(Waiting, p.waitFor(by))
	changed := g.changed.next() // a change of any call between p and the head can give it a new one
	sleep := func(ctx context.Context) {
		select {
		case <-changed:
		case <-timeout:
		case <-ctx.Done():
		}
	}
	parent, awaited := p.scope.parent, head.holder
	if awaited == nil { // without its turn, the head waits for nothing that p's parent holds
		p.unlocked(func() { sleep(ctx) })
		return nil
	}
	var deadlocked bool
	p.unlocked(func() { deadlocked = permit.WaitForCall(ctx, &parent.permits, &awaited.permits, sleep) })
	if deadlocked {
		return fmt.Errorf("%w: %s is made by a body, and would wait forever for %s: "+
			"give the calls of a body a gate of their own", ErrBusy, p.name(), head.name())
	}
	return nil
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
