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
}

type waitKind uint8

const (
	forPermits waitKind = iota
	forClaims
	forCall // until it has ended
)

// is reports whether there is a wait, and of this kind.
func (w *wait) is(kind waitKind) bool { return w != nil && w.kind == kind }

// An Ahead returns the calls that hold claims for which a call waits, directly or through other
// waiting calls. If known is false, it may also wait for any other call with claims. An Ahead is
// called with the lock of the graph held.
type Ahead func() (holders []*Call, known bool)

// WaitForClaims calls block, in which the call waits for its claims. A call that has given up its
// claims keeps the permits of its limiter and its group meanwhile, unless that is a deadlock too.
func (c *Call) WaitForClaims(ahead Ahead, block func()) {
	c.ReleaseShared()
	c.sleep(&wait{kind: forClaims, ahead: ahead}, block)
}

// WaitForCall calls block, in which a call that parent has made waits until other has ended. In a
// deadlock that has no other remedy, it cancels the context of block, and reports that.
func WaitForCall(ctx context.Context, parent, other *Call, block func(context.Context)) (deadlocked bool) {
	waitCtx, wake := context.WithCancel(ctx)
	defer wake()
	inner := &Call{parent: parent}
	inner.sleep(&wait{kind: forCall, other: other, wake: wake}, func() { block(waitCtx) })
	return waitCtx.Err() != nil && ctx.Err() == nil
}

// sleep publishes a wait, ends a deadlock that it completes, and calls block.
func (c *Call) sleep(w *wait, block func()) {
	// Each call publishes its wait before it looks at those of others. So of two calls that close a
	// cycle at the same moment, at least one sees it.
	c.wait.Store(w)
	keepsPermits := w.is(forClaims) && c.limit.held.Load()
	if c.parent != nil || keepsPermits {
		graph.add(c, w)
		defer graph.remove(c, w)
	}
	defer c.wait.Store(nil)
	if c.mayCloseCycle(w) {
		graph.resolve(c)
	}
	block()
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
func (c *Call) mayCloseCycle(w *wait) bool {
	if w.is(forPermits) {
		return graph.waits.Load() > 0 && c.anyExhausted(false)
	}
	// A cycle must come back to something that this call holds, or one above it.
	if c.isBelowClaims() {
		return true
	}
	for holder := c; holder != nil; holder = holder.parent {
		if holder.awaited.Load() > 0 || holder.anyExhausted(true) {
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

// graph is one for the process, because any limiters can share a pool.
var graph waitGraph

// A waitGraph has the waits of inner calls, and of calls that keep permits while they wait for
// claims. Every deadlock has one of these. Other calls are found through what they hold, and take
// the lock only while the graph has a wait that can be part of a cycle with theirs.
type waitGraph struct {
	mu    sync.Mutex
	waits atomic.Int32 // how many it has
}

// Waits returns how many waits the graph has.
func Waits() int { return int(graph.waits.Load()) }

func (g *waitGraph) add(c *Call, w *wait) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.waits.Add(1)
	if w.is(forCall) {
		w.other.awaited.Add(1)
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
	if w.is(forCall) {
		w.other.awaited.Add(-1)
	}
	for above := c.parent; above != nil; above = above.parent {
		delete(above.below, c)
		above.waitsBelow.Add(-1)
	}
}
