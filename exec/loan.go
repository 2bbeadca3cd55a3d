package exec

import (
	"context"
	"sync"

	"golang.org/x/sync/semaphore"
)

// A groupSource is where a call can get a permit of its [Group].
type groupSource struct {
	semaphore *semaphore.Weighted // nil: the tool is in no group
	lender    *loan               // of the nearest call above that is in the same group, or nil
}

// A groupPermit is a call's permit of its group.
type groupPermit struct {
	groupSource
	borrowed bool // it has come from the lender
}

func (g *groupPermit) tryAcquire() bool {
	if g.lender != nil {
		select {
		case <-g.lender.idle:
			g.borrowed = true
			return true
		default:
		}
	}
	return g.semaphore == nil || g.semaphore.TryAcquire(1)
}

// acquire waits for the semaphore or the lender, whichever has a permit first.
func (g *groupPermit) acquire(ctx context.Context) error {
	if g.lender == nil {
		return g.semaphore.Acquire(ctx, 1)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	acquired := make(chan error)
	go func() { acquired <- g.semaphore.Acquire(ctx, 1) }()
	select {
	case err := <-acquired:
		return err
	case <-g.lender.idle:
	}
	g.borrowed = true
	cancel()
	err := <-acquired
	if err == nil { // both have come
		g.semaphore.Release(1)
	}
	return nil
}

func (g *groupPermit) release() {
	switch {
	case g.borrowed:
		g.borrowed = false
		g.lender.repay()
	case g.semaphore != nil:
		g.semaphore.Release(1)
	}
}

// A loan is the group's permit of a body that makes calls. Those that are in the same group use it
// in turn. Otherwise a full group of sub-agents could not start sub-agents of their own.
type loan struct {
	permit *groupPermit
	idle   chan struct{} // is full while no call has borrowed the permit

	mu    sync.Mutex
	ended bool
}

func newLoan(permit *groupPermit) *loan {
	l := &loan{permit: permit, idle: make(chan struct{}, 1)}
	l.idle <- struct{}{}
	return l
}

// repay takes the permit back from the call that has borrowed it.
func (l *loan) repay() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ended {
		l.permit.release()
		return
	}
	l.idle <- struct{}{}
}

// end releases the permit: at once, or when it is repaid.
func (l *loan) end() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ended = true
	select {
	case <-l.idle:
		l.permit.release()
	default:
	}
}

// endAll also ends the loans above this one, so that the permit goes back to the semaphore.
func (l *loan) endAll() {
	for ; l != nil; l = l.permit.lender {
		l.end()
	}
}

func (l *loan) hasEnded() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ended
}
