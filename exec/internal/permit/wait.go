package permit

import (
	"context"
	"sync"
	"sync/atomic"
)

// A wait says what a call is asleep for, so that a search for deadlocks can follow it.
type wait struct {
	kind waitKind

	claims *claims // with forPermits: those that the call holds meanwhile
	ahead  Ahead   // with forClaims
	other  *Call   // with forCall
	wake   func()  // ends the sleep; nil with forClaims

	ends [3]<-chan struct{} // with forCall: the sleep ends when one of them is closed
}

type waitKind uint8

const (
	forPermits waitKind = iota
	forClaims
	forCall // until it has ended
)

// is reports whether there is a wait, and of this kind.
func (w *wait) is(kind waitKind) bool { return w != nil && w.kind == kind }

// hasEnded reports whether the call is about to wake from a wait for another one.
func (w *wait) hasEnded() bool {
	for _, end := range w.ends {
		select {
		case <-end:
			return true
		default:
		}
	}
	return false
}

// An Ahead returns the calls that hold claims for which a call waits, directly or through other
// waiting calls. If known is false, it may also wait for any other call with claims. An Ahead is
// called with the lock of the graph held.
type Ahead func() (holders []*Call, known bool)

// WaitForClaims calls block, in which the call waits for its claims. If the call has the permits
// of its limiter and its group, it keeps them meanwhile, unless that is a deadlock too.
func (c *Call) WaitForClaims(ahead Ahead, block func()) {
	c.ReleaseShared()
	c.sleep(&wait{kind: forClaims, ahead: ahead}, block)
}

// WaitForCall is for a call that cannot go on before another one has ended. It returns when one of
// the two has changed, or ctx is done. In a deadlock that has no other remedy, it returns true for
// an inner call.
func (c *Call) WaitForCall(ctx context.Context, other *Call, changed, otherChanged <-chan struct{}) (deadlocked bool) {
	waitCtx, wake := context.WithCancel(ctx)
	defer wake()
	w := &wait{kind: forCall, other: other, wake: wake}
	w.ends = [...]<-chan struct{}{changed, otherChanged, waitCtx.Done()}
	c.sleep(w, func() {
		select {
		case <-changed:
		case <-otherChanged:
		case <-waitCtx.Done():
		}
	})
	return waitCtx.Err() != nil && ctx.Err() == nil
}

// sleep publishes a wait, ends a deadlock that it completes, and calls block.
func (c *Call) sleep(w *wait, block func()) {
	// Each call publishes its wait before it looks at those of others. So of two calls that close a
	// cycle at the same moment, at least one sees it.
	c.wait.Store(w)
	if c.isInGraph(w) {
		graph.add(c)
		defer graph.remove(c)
	}
	defer c.wait.Store(nil)
	if c.mayCloseCycle(w) {
		graph.resolve(c)
	}
	block()
}

// isInGraph reports whether the graph must record a wait. Every deadlock includes such a wait.
//
// The other calls wait for earlier calls, then for claims, then for permits, and hold nothing of a
// later step meanwhile. Within a step they wait in a fixed order, so they alone form no cycle. That
// takes a call that holds something of a later step: a parent, whose inner call waits, or a call
// that has kept its permits. A search still sees the other waits, because it comes to their calls
// through what they hold, or through who waits for them.
func (c *Call) isInGraph(w *wait) bool {
	if w.is(forCall) { // a wait for a sibling adds nothing: their parent already waits for both
		return c.parent != nil && w.other.parent != c.parent
	}
	keepsPermits := w.is(forClaims) && c.limit.held.Load()
	return c.parent != nil || keepsPermits
}

// wake ends the sleep of a call. From now on, no search takes it for stuck.
func (c *Call) wake() {
	w := c.wait.Swap(nil)
	if w != nil {
		w.wake()
	}
}

// waits reports whether the call, or one that it has made, is asleep.
func (c *Call) waits() bool { return c.wait.Load() != nil || c.waitsBelow.Load() > 0 }

// mayCloseCycle is a quick test that spares most waits the search, which takes linear time.
//
// It must be true whenever w completes a cycle, and the last wait of a cycle sees all the others (see
// sleep). A cycle can also form without a new wait, at the end of a loan: afterLoan searches then.
func (c *Call) mayCloseCycle(w *wait) bool {
	switch w.kind {
	case forPermits:
		// Every cycle has a wait of the graph. A pool that is not exhausted has a permit on its way, or
		// a holder that is awake and will end or make this test itself, or no call at its semaphore yet.
		// The first of the line is then about to sleep there, and its search finds the cycle of others too.
		return graph.waits.Load() > 0 && c.lacksExhaustedPermit()
	case forCall:
		// Outside of the graph, the call holds nothing and adds no need to a parent. So a cycle can come
		// back only through a wait for this call, and the search that began there has marked it.
		return c.isInGraph(w) || c.awaited.Load()
	}
	// A cycle must come back to this call or one above it, or to something that they hold: claims,
	// for which anybody may wait, or a permit, which keeps others stuck only in an exhausted pool. This
	// call has no claims yet, and whoever queues behind it waits for the same holders.
	if c.isBelowClaims() {
		return true
	}
	for holder := c; holder != nil; holder = holder.parent {
		if holder.awaited.Load() || holder.holdsExhaustedPermit() {
			return true
		}
	}
	return false
}

func (c *Call) lacksExhaustedPermit() bool {
	for _, s := range c.slots() {
		if s != nil && !s.held.Load() && s.pool.exhausted() != nil {
			return true
		}
	}
	return false
}

func (c *Call) holdsExhaustedPermit() bool {
	for _, s := range c.slots() {
		if s != nil && s.held.Load() && s.pool.exhausted() != nil {
			return true
		}
	}
	return false
}

// graph is one for the process, because any limiters can share a pool.
var graph waitGraph

// A waitGraph has the waits of inner calls, and of calls that keep permits while they wait for
// claims. Other calls are found through what they hold or who waits for them, and take the lock only
// if their wait can be part of a cycle with one of these.
type waitGraph struct {
	mu    sync.Mutex
	waits atomic.Int32 // how many it has
}

// Waits returns how many waits the graph has.
func Waits() int { return int(graph.waits.Load()) }

func (g *waitGraph) add(c *Call) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.waits.Add(1)
	for above := c.parent; above != nil; above = above.parent {
		if above.below == nil {
			above.below = map[*Call]struct{}{}
		}
		above.below[c] = struct{}{}
		above.waitsBelow.Add(1)
	}
}

func (g *waitGraph) remove(c *Call) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.waits.Add(-1)
	for above := c.parent; above != nil; above = above.parent {
		delete(above.below, c)
		above.waitsBelow.Add(-1)
	}
}
