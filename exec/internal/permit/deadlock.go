package permit

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
)

// A running call keeps its place and its group's permit while its inner calls wait. That can close
// a cycle:
//
//   - A sub-agent has the last place, and its call waits for a claim. The call that holds this claim
//     waits for a place.
//   - A sub-agent of one group calls a tool of another group, and the other way round.
//
// So a call that goes to sleep searches the waits that it depends on. A call is stuck if a call that
// it has made is stuck, if a stuck call has claims that it waits for, or if it needs a permit of a
// pool whose holders are all stuck. The search ends a deadlock with the first remedy that applies:
//
//  1. A call that has claims and waits for permits gives up its claims. So that it does not starve,
//     it keeps the permits that it then gets while it queues for its claims again.
//  2. A call that has kept its permits in that way gives them up.
//  3. A stuck call lends its permit to a call that the deadlock depends on.
//
// Only the last one lets more calls run than a limit allows. The pool then has a holder that is not
// stuck, so it makes no other such loan until that call has ended or is stuck too.

// graph is one for the process, because any limiters can share a pool.
var graph waitGraph

// A waitGraph has the waits of inner calls, and of calls that keep permits while they wait for
// claims. Every deadlock has one of these. Other calls are found through what they hold, and take
// the lock only while the graph has a wait that can be part of a cycle with theirs.
type waitGraph struct {
	mu    sync.Mutex
	waits atomic.Int32 // how many it has
}

// claimants has the calls that wait for permits with claims, their own or those of a call above
// them. It maps a *Call to its *claims.
var claimants sync.Map

// A wait is one sleep of a call. Exactly one of claims, ahead and behind is set.
type wait struct {
	claims *claims // it waits for permits, and holds these
	wake   func()  // ends a wait for permits

	ahead  Ahead // it waits for claims
	behind *Call // it waits until this call has ended
}

// An Ahead returns the calls that hold claims for which a call waits, directly or through other
// waiting calls. If known is false, it may also wait for any other call with claims. An Ahead is
// called with the lock of the graph held.
type Ahead func() (holders []*Call, known bool)

// claims are those that a call holds while it waits for permits.
type claims struct {
	release func() // nil: the call has none
	decide  sync.Once
	givenUp bool // is set with the lock of the graph held
}

func (c *claims) canGiveUp() bool { return c.release != nil && !c.givenUp }

// giveUp releases the claims, unless the call has got its permits meanwhile and kept them.
func (c *claims) giveUp() {
	c.decide.Do(func() {
		defer func() {
			// A search that has seen the claims must still see this remedy, or it would lend.
			graph.mu.Lock()
			defer graph.mu.Unlock()
			c.givenUp = true
		}()
		c.release()
	})
}

// keep prevents a later giveUp, and waits for one that has begun.
func (c *claims) keep() (givenUp bool) {
	c.decide.Do(func() {})
	return c.givenUp
}

// WaitForClaims calls block, in which the call waits for its claims. A call that has given way
// keeps its place and its group's permit meanwhile, unless that is a deadlock too.
func (c *Call) WaitForClaims(ahead Ahead, block func()) {
	c.ReleaseShared()
	c.sleep(&wait{ahead: ahead}, block)
}

// WaitForCall calls block, in which a call that parent has made waits until other has ended. In a
// deadlock that has no other remedy, it cancels the context of block, and reports that.
func WaitForCall(ctx context.Context, parent, other *Call, block func(context.Context)) (deadlocked bool) {
	waitCtx, wake := context.WithCancel(ctx)
	defer wake()
	c := &Call{parent: parent, underClaims: parent.hasClaims || parent.underClaims}
	c.sleep(&wait{behind: other, wake: wake}, func() { block(waitCtx) })
	return waitCtx.Err() != nil && ctx.Err() == nil
}

// Waits returns how many waits the graph has.
func Waits() int { return int(graph.waits.Load()) }

// sleep publishes the wait, ends a deadlock that it completes, and calls block.
func (c *Call) sleep(w *wait, block func()) {
	c.wait.Store(w)
	c.sleepPublished(w, block)
}

// sleepPublished is the rest of sleep. Each call publishes its wait before it looks at those of
// others. So of two calls that close a cycle at the same moment, at least one sees it.
func (c *Call) sleepPublished(w *wait, block func()) {
	keepsPermits := w.ahead != nil && c.place.held.Load()
	if c.parent != nil || keepsPermits {
		graph.add(c, w)
		defer graph.remove(c, w)
	}
	defer c.wait.Store(nil)
	if c.mayBeStuck(w) {
		graph.resolve(c)
	}
	block()
}

// wake ends a wait for permits. From now on, no search takes the call for stuck.
func (c *Call) wake() {
	w := c.wait.Swap(nil)
	if w != nil {
		w.wake()
	}
}

// waits reports whether the call, or one that it has made, is asleep.
func (c *Call) waits() bool { return c.wait.Load() != nil || c.waitsBelow.Load() > 0 }

// mayBeStuck is a quick test that spares most waits the search, which takes linear time.
func (c *Call) mayBeStuck(w *wait) bool {
	if w.claims != nil {
		return graph.waits.Load() > 0 && c.anyExhausted(false)
	}
	// A cycle must come back to something that this call holds, or one above it.
	if c.underClaims {
		return true
	}
	for ; c != nil; c = c.parent {
		if c.awaited.Load() > 0 || c.anyExhausted(true) {
			return true
		}
	}
	return false
}

// anyExhausted looks at the pools whose permits the call holds, or at those whose permits it lacks.
func (c *Call) anyExhausted(held bool) bool {
	for _, s := range c.slots() {
		if s != nil && s.held.Load() == held && s.pool.exhausted() != nil {
			return true
		}
	}
	return false
}

func (g *waitGraph) add(c *Call, w *wait) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.waits.Add(1)
	if w.behind != nil {
		w.behind.awaited.Add(1)
	}
	for above := c.parent; above != nil; above = above.parent {
		if above.below == nil {
			above.below = map[*Call]struct{}{}
		}
		above.below[c] = struct{}{}
		above.waitsBelow.Add(1)
	}
}

func (g *waitGraph) remove(c *Call, w *wait) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.waits.Add(-1)
	if w.behind != nil {
		w.behind.awaited.Add(-1)
	}
	for above := c.parent; above != nil; above = above.parent {
		delete(above.below, c)
		above.waitsBelow.Add(-1)
	}
}

// resolve applies remedies until the call is not stuck, or none is left. None is left if the cycle
// has only running calls, as with domains or gates that are nested in different orders.
func (g *waitGraph) resolve(c *Call) {
	for c.waits() {
		then := g.applyRemedy(c)
		if then == nil {
			return
		}
		then()
	}
}

// applyRemedy searches once. It returns nil if there is nothing to do, and otherwise the part of
// the remedy that must run without the lock.
func (g *waitGraph) applyRemedy(c *Call) (then func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	stuck := findStuck(c)
	for _, n := range stuck {
		if n.blocksClaims && n.waitsForPermits() && n.wait.claims.canGiveUp() {
			return n.wait.claims.giveUp // this can be the code of any domain
		}
	}
	for _, n := range stuck {
		if n.blocksPool && n.wait != nil && n.wait.ahead != nil {
			// The call cannot start meanwhile, because it needs the lock to end its wait.
			sharesPlace, sharesGroup := n.call.place.drop(), n.call.group.drop()
			return func() {
				sharesPlace.afterLoan()
				sharesGroup.afterLoan()
			}
		}
	}
	for _, n := range stuck {
		for _, need := range n.needs {
			if need.slot == nil || need.canBeMet() {
				continue
			}
			lent := need.slot.rescue(n.wait)
			if lent {
				return func() {}
			}
		}
	}
	for _, n := range slices.Backward(stuck) { // backward, to begin with the wait that has closed the cycle
		if n.wait != nil && n.wait.behind != nil {
			n.call.wake()
			return func() {}
		}
	}
	return nil
}
