// Package permit bounds how many calls run at once, without deadlocks.
//
// A call runs with up to three permits: one of its group, one of its [Limiter], and a shared one.
// It takes them last, when it has its claims, so that it holds none during a longer wait.
//
// A running call can make inner calls. It then gives back its shared permit, which each of them
// needs, and keeps the other two, which is how limits bound sub-agents. Inner calls of its own
// group borrow its permit, one at a time. If kept permits and claims still close a cycle of waits,
// a call that has not started gives up its claims or its permits. Failing that, one call borrows a
// permit beyond the limit. Failing that too, a wait for another call is refused.
//
//	permit.go    how a call takes its permits, and in which order the calls of a limiter do
//	pool.go      who holds the permits of a semaphore, and loans
//	wait.go      what each sleeping call waits for
//	search.go    which calls are stuck
//	deadlock.go  which of them gives way
//
// Locks are taken in this order: a limiter, the graph of waits, a pool.
package permit

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/semaphore"
)

// A Limiter bounds the calls that belong to it, and serves those with equal needs in their order.
type Limiter struct {
	pool Pool

	mu sync.Mutex
	// Only the first call of a line waits at a semaphore. If all did, the scheduler would decide
	// their order, and one limiter with many calls would crowd out the others.
	lines map[lineKey][]*Call
}

// A lineKey is equal for calls that need the same permits.
type lineKey struct {
	group, shared *Pool
	lender        *slot
}

// NewLimiter returns a Limiter with n permits.
func NewLimiter(n int) *Limiter {
	return &Limiter{pool: Pool{semaphore: semaphore.NewWeighted(int64(n))}}
}

// Needs says what a call needs in order to run.
type Needs struct {
	Limiter       *Limiter
	Group, Shared *Pool // nil: no such limit; they must differ
	Parent        *Call // the running call that has made this one, or nil
	Claims        bool  // it runs with claims that other calls can wait for
}

// A Call takes and holds the permits of one call. Take and the methods that wait are for one
// goroutine at a time. A Call must not be copied after Init.
type Call struct {
	limiter       *Limiter
	parent        *Call
	limit         slot
	group, shared *slot // nil: no such limit
	hasClaims     bool  // see Needs.Claims

	// The lock of the limiter guards these.
	first  chan struct{} // is closed when the call is the first of its line; nil: it is in no line
	inWait bool

	// These are for the graph of waits, whose lock guards below.
	wait       atomic.Pointer[wait] // nil unless the call is asleep
	below      map[*Call]struct{}   // the sleeping calls that it has made, at any depth
	waitsBelow atomic.Int32         // len(below), for readers without the lock
	awaited    atomic.Bool          // a search has found a call in WaitForCall that waits for it
}

// Init prepares a call that holds nothing yet.
func (c *Call) Init(n Needs) {
	c.limiter, c.parent, c.hasClaims = n.Limiter, n.Parent, n.Claims
	c.limit.call, c.limit.pool = c, &n.Limiter.pool
	if n.Shared != nil {
		c.shared = &slot{call: c, pool: n.Shared}
	}
	if n.Group != nil {
		c.group = &slot{call: c, pool: n.Group, lender: n.Parent.nearestIn(n.Group)}
	}
}

// nearestIn returns the slot of c, or of the nearest call above it, that is in the group.
func (c *Call) nearestIn(group *Pool) *slot {
	for ; c != nil; c = c.parent {
		if c.group != nil && c.group.pool == group {
			return c.group
		}
	}
	return nil
}

// isBelowClaims reports whether a call above c has claims, which it keeps until c has ended.
func (c *Call) isBelowClaims() bool {
	for above := c.parent; above != nil; above = above.parent {
		if above.hasClaims {
			return true
		}
	}
	return false
}

// InGroup reports whether the call needs the permit of a group.
func (c *Call) InGroup() bool { return c.group != nil }

// slots returns the slots of the call, some of which can be nil.
func (c *Call) slots() [3]*slot { return [3]*slot{c.shared, &c.limit, c.group} }

// Take takes the permits that the call lacks, if they are free. Otherwise it reserves the call's
// turn and returns false, and Wait or Release must follow.
func (c *Call) Take() bool {
	if c.limit.held.Load() {
		// It must not join a line, whose first call may be waiting for this very permit.
		return c.shared.try()
	}
	l, key := c.limiter, c.lineKey()
	l.mu.Lock()
	defer l.mu.Unlock()
	line := l.lines[key]
	if len(line) == 0 {
		hasAll := c.tryAll()
		if hasAll {
			return true
		}
	}
	if l.lines == nil {
		l.lines = map[lineKey][]*Call{}
	}
	l.lines[key] = append(line, c)
	c.first = make(chan struct{})
	if len(line) == 0 {
		close(c.first)
	}
	return false
}

func (c *Call) lineKey() (key lineKey) {
	if c.group != nil {
		key.group, key.lender = c.group.pool, c.group.lender
	}
	if c.shared != nil {
		key.shared = c.shared.pool
	}
	return key
}

// tryAll takes all permits or none.
func (c *Call) tryAll() bool {
	hasAll := c.group.try() && c.limit.try() && c.shared.try()
	if !hasAll {
		c.releaseSlots()
	}
	return hasAll
}

// Wait takes the permits after Take has failed. If ctx is done first, it returns the cause, and the
// call holds no permit.
//
// releaseClaims gives up the claims of the call, and is nil if it has none. In a deadlock, any
// goroutine can call it, once, before Wait returns. Wait then goes on, and reports that the call
// gave way: it must queue for its claims again.
func (c *Call) Wait(ctx context.Context, releaseClaims func()) (gaveWay bool, err error) {
	held := &claims{release: releaseClaims}
	if releaseClaims != nil || c.isBelowClaims() {
		claimants.Store(c, held)
		defer claimants.Delete(c)
	}
	err = c.acquireAll(ctx, held)
	gaveWay = held.keep()
	if err != nil {
		c.releaseSlots()
		return gaveWay, context.Cause(ctx)
	}
	return gaveWay, nil
}

func (c *Call) acquireAll(ctx context.Context, held *claims) error {
	first := c.beginWait()
	defer c.endWait()
	if first != nil {
		c.awaitLine(ctx, first, held)
	}
	// The permit of a limiter is of use to other groups, and that of a group to other limiters. So
	// the call holds neither while it waits for the other.
	next, other := &c.limit, c.group
	if other != nil {
		next, other = other, next
	}
	for {
		err := next.acquire(ctx, held)
		if err != nil {
			return err
		}
		hasBoth := other.try()
		if hasBoth {
			break
		}
		next.putBack()
		next, other = other, next
	}
	// It keeps both meanwhile: no other call could run with them, for lack of a shared permit.
	return c.shared.acquire(ctx, held)
}

// awaitLine waits until the call is the first of its line. A loan in a deadlock ends the wait
// early, because the calls ahead are as stuck as this one was.
func (c *Call) awaitLine(ctx context.Context, first <-chan struct{}, held *claims) {
	select {
	case <-first:
		return
	default:
	}
	ctx, wake := context.WithCancel(ctx)
	defer wake()
	c.sleep(&wait{kind: forPermits, claims: held, wake: wake}, func() {
		select {
		case <-first:
		case <-ctx.Done():
		}
	})
}

func (c *Call) beginWait() (first <-chan struct{}) {
	c.limiter.mu.Lock()
	defer c.limiter.mu.Unlock()
	c.inWait = true
	return c.first
}

func (c *Call) endWait() {
	c.limiter.mu.Lock()
	defer c.limiter.mu.Unlock()
	c.inWait = false
	c.leaveLine()
}

// ReleaseShared gives back the shared permit, for a call that makes calls or has other slow work
// to do before it runs. It can be called at any time after Wait.
func (c *Call) ReleaseShared() { c.shared.release() }

// Release gives back all permits, and the turn that Take has reserved. It can be called more than
// once, from any goroutine, but not during Wait, which would then return without its permits.
func (c *Call) Release() {
	c.limiter.mu.Lock()
	defer c.limiter.mu.Unlock()
	if c.inWait {
		panic("permit: Release during Wait")
	}
	c.leaveLine()
	c.releaseSlots()
}

func (c *Call) releaseSlots() {
	for _, s := range c.slots() {
		s.release()
	}
}

// leaveLine is called with the lock of the limiter held.
func (c *Call) leaveLine() {
	if c.first == nil {
		return
	}
	c.first = nil
	lines, key := c.limiter.lines, c.lineKey()
	line := lines[key]
	switch i := slices.Index(line, c); {
	case len(line) == 1:
		delete(lines, key)
	case i == 0:
		lines[key] = line[1:]
		close(line[1].first)
	default:
		lines[key] = slices.Delete(line, i, i+1)
	}
}
