package permit

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"weak"

	"golang.org/x/sync/semaphore"
)

// A Pool is a semaphore with a record of the calls that hold its permits.
//
// A search must know whether the holders have all permits, or whether one is on its way to a call
// that is about to wake. A semaphore does not tell its size, and its owner may take permits too. So
// size is the number that calls held when the first of them had to wait, or more if they have held
// more since. Permits that the owner had at that moment count as gone until a call gets them, and
// those that it takes later are expected back.
type Pool struct {
	semaphore *semaphore.Weighted

	mu       sync.Mutex
	holders  []*slot
	taken    int // permits that the holders have; several can share one by a loan
	sleepers int // calls that wait at the semaphore
	size     int // permits that calls can have; known only while there are sleepers
}

// pools maps a semaphore to a weak pointer to its Pool.
var pools sync.Map

// PoolOf returns the Pool of a semaphore, which is the same one for as long as anything uses it.
func PoolOf(s *semaphore.Weighted) *Pool {
	for {
		entry, found := pools.Load(s)
		if found {
			p := entry.(weak.Pointer[Pool]).Value()
			if p != nil {
				return p
			}
			pools.CompareAndDelete(s, entry) // it was collected, and its cleanup has not run yet
		}
		p := &Pool{semaphore: s}
		pointer := weak.Make(p)
		_, lostRace := pools.LoadOrStore(s, pointer)
		if !lostRace {
			runtime.AddCleanup(p, func(s *semaphore.Weighted) { pools.CompareAndDelete(s, pointer) }, s)
			return p
		}
	}
}

// exhausted returns the calls that hold the pool's permits if there is no other permit and all of
// these calls wait for something. Otherwise it returns nil.
func (p *Pool) exhausted() []*Call {
	p.mu.Lock()
	defer p.mu.Unlock()
	// With fewer permits taken than there are, one is on its way to a sleeper.
	if p.sleepers == 0 || p.taken < p.size {
		return nil
	}
	var calls []*Call
	for _, s := range p.holders {
		if !s.call.waits() {
			return nil
		}
		calls = append(calls, s.call)
	}
	return calls
}

// A slot is a call's need for one permit of a pool. A nil slot needs nothing.
//
// Slots that share a permit form a stack. Each has lent the permit to the one over it, and the last
// one to leave gives it back to the semaphore.
type slot struct {
	call   *Call
	pool   *Pool
	lender *slot // of the nearest call above in the same group, or nil

	// The lock of the pool guards these. held can be read without it.
	held        atomic.Bool
	rescued     bool // it has the permit by a loan that has ended a deadlock
	at          int  // its index in pool.holders
	under, over *slot
	borrowers   []*slot // the sleeping slots whose lender this is
}

// try takes a permit if the slot has none and one is free.
func (s *slot) try() bool {
	if s == nil {
		return true
	}
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	return s.tryLocked()
}

func (s *slot) tryLocked() bool {
	if s.held.Load() {
		return true
	}
	if s.lender.canLend() {
		s.hold(s.lender)
		return true
	}
	free := s.pool.semaphore.TryAcquire(1)
	if free {
		s.hold(nil)
	}
	return free
}

// canLend is called with the lock of the pool held.
func (s *slot) canLend() bool { return s != nil && s.held.Load() && s.over == nil }

// hold records that s has a permit: that of the slot under it, or with nil one of the semaphore.
// It is called with the lock of the pool held.
func (s *slot) hold(under *slot) {
	p := s.pool
	s.held.Store(true)
	s.at = len(p.holders)
	p.holders = append(p.holders, s)
	s.under = under
	if under != nil {
		under.over = s
		return
	}
	p.taken++
	p.size = max(p.size, p.taken)
}

// acquire waits for a permit of the semaphore or for a loan, whichever comes first.
func (s *slot) acquire(ctx context.Context, held *claims) error {
	if s == nil {
		return nil
	}
	// A sleep ends without the permit if a loan for another slot of the call has woken it.
	for ctx.Err() == nil {
		hasPermit := s.tryOrQueue()
		if hasPermit {
			return nil
		}
		s.sleepInQueue(ctx, held)
	}
	return ctx.Err()
}

// sleepInQueue waits at the semaphore until the slot has a permit, or until its call is woken.
func (s *slot) sleepInQueue(ctx context.Context, held *claims) {
	ctx, wake := context.WithCancel(ctx)
	defer wake()
	acquired := false
	defer func() { s.leaveQueue(acquired) }() // also if a remedy panics in the code of a domain
	s.call.sleep(&wait{kind: forPermits, claims: held, wake: wake}, func() {
		if s.held.Load() {
			return // a loan has come before the wait was published, and has found nobody to wake
		}
		err := s.pool.semaphore.Acquire(ctx, 1)
		acquired = err == nil
	})
}

// tryOrQueue takes a permit, or else counts the slot as a sleeper. It is one step, so that no
// permit is given back between the failed attempt and the count of those that are taken.
func (s *slot) tryOrQueue() (hasPermit bool) {
	p := s.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	hasPermit = s.tryLocked()
	if hasPermit {
		return true
	}
	if p.sleepers == 0 {
		p.size = p.taken
	}
	p.sleepers++
	if s.lender != nil {
		s.lender.borrowers = append(s.lender.borrowers, s)
	}
	return false
}

func (s *slot) leaveQueue(acquired bool) {
	p := s.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	p.sleepers--
	if s.lender != nil {
		s.lender.borrowers = slices.DeleteFunc(s.lender.borrowers, func(b *slot) bool { return b == s })
	}
	switch {
	case acquired && s.held.Load(): // a loan has come at the same moment
		p.semaphore.Release(1)
	case acquired:
		s.hold(nil)
	}
}

// putBack releases a permit that the call cannot use yet. It keeps one that has ended a deadlock,
// or a call that needs two such loans would never have both.
func (s *slot) putBack() {
	s.pool.mu.Lock()
	rescued := s.rescued
	s.pool.mu.Unlock()
	if !rescued {
		s.release()
	}
}

// release gives up the permit, if the slot has one.
func (s *slot) release() { s.drop().afterLoan() }

// afterLoan looks for a deadlock after another slot has stopped sharing the permit of s. That has
// freed no permit, and its call may have been the last holder that was not stuck.
func (s *slot) afterLoan() {
	if s != nil && s.pool.exhausted() != nil {
		graph.resolve(s.call)
	}
}

// drop is release without the search for a deadlock. It returns a slot that still has the permit.
func (s *slot) drop() (sharer *slot) {
	if s == nil {
		return nil
	}
	p := s.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	wasHeld := s.held.Swap(false)
	if !wasHeld {
		return nil
	}
	last := len(p.holders) - 1
	p.holders[s.at] = p.holders[last]
	p.holders[s.at].at = s.at
	p.holders = slices.Delete(p.holders, last, last+1)

	under, over := s.under, s.over
	s.under, s.over, s.rescued = nil, nil, false
	if under != nil {
		under.over = over
	}
	switch {
	case over != nil:
		over.under = under
		return over
	case under != nil:
		under.lendToNext()
		return under
	}
	p.taken--
	p.semaphore.Release(1)
	return nil
}

// lendToNext passes a permit that has come back to the next inner call that waits for one. It is
// called with the lock of the pool held.
func (s *slot) lendToNext() {
	for _, b := range s.borrowers {
		if !b.held.Load() {
			b.hold(s)
			b.call.wake()
			return
		}
	}
}

// isBlocked reports whether the slot lacks a permit and cannot borrow one.
func (s *slot) isBlocked() bool {
	if s == nil {
		return false
	}
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	return !s.held.Load() && !s.lender.canLend()
}

// rescue lends s the permit of a call that runs, but waits for its own calls. The permit of a call
// that has yet to start would not do, because both could then work at once. It returns false
// if there is no such lender.
func (s *slot) rescue(w *wait) bool {
	p := s.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	at := slices.IndexFunc(p.holders, func(h *slot) bool { return h.canLend() && h.call.waitsBelow.Load() > 0 })
	if at < 0 {
		return false
	}
	// A call that has woken since the search may have released its permits for good.
	stillAsleep := s.call.wait.CompareAndSwap(w, nil)
	if stillAsleep {
		s.hold(p.holders[at])
		s.rescued = true
		w.wake()
	}
	return true
}
