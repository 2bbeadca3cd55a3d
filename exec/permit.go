package exec

import (
	"context"
	"slices"
	"sync"

	"golang.org/x/sync/semaphore"
)

// A body runs with up to three permits: one of its [Group], a place in the [Limit] of its lane or
// gate, and a [Shared] one. A call takes them last, so it holds none while it waits for its turn,
// its approval or its claims. A body that makes calls gives the shared permit back, which each of
// them needs. It keeps the other two, unless that would be a deadlock: see deadlock.go.

// A limiter hands out permits to the calls of a lane or a gate.
type limiter struct {
	places *semaphore.Weighted

	mu sync.Mutex
	// lines has the calls that wait, by group. Only the first of a line waits at a semaphore: if
	// all did, the scheduler would decide their order.
	lines map[groupSource][]*permits
}

// The permits of one call.
type permits struct {
	limiter *limiter
	group   groupPermit
	shared  *semaphore.Weighted // nil: no such limit

	// The lock of the limiter guards these.
	hasGroup, hasPlace, hasShared bool

	loan  *loan         // has the group's permit, from the first call that the body makes
	first chan struct{} // is closed when the call is the first of its line; nil: it is in no line
}

// take takes all permits if they are free. Otherwise the call joins its line, and must wait.
func (p *permits) take() bool {
	l := p.limiter
	l.mu.Lock()
	defer l.mu.Unlock()
	line := l.lines[p.group.groupSource]
	if !p.hasPlace && len(line) == 0 {
		p.setHeld(p.tryAcquire())
	}
	if p.hasPlace {
		return true
	}
	if l.lines == nil {
		l.lines = map[groupSource][]*permits{}
	}
	l.lines[p.group.groupSource] = append(line, p)
	p.first = make(chan struct{})
	if len(line) == 0 {
		close(p.first)
	}
	return false
}

func (p *permits) setHeld(held bool) {
	p.hasPlace = held
	p.hasGroup = held && p.group.semaphore != nil
	p.hasShared = held && p.shared != nil
}

// tryAcquire takes all permits or none.
func (p *permits) tryAcquire() bool {
	if !p.group.tryAcquire() {
		return false
	}
	if !p.limiter.places.TryAcquire(1) {
		p.group.release()
		return false
	}
	if p.shared != nil && !p.shared.TryAcquire(1) {
		p.limiter.places.Release(1)
		p.group.release()
		return false
	}
	return true
}

// wait takes all permits after take has failed. It fails only if ctx is done.
func (p *permits) wait(ctx context.Context, announce announcer) error {
	done := announce(p.line())
	select {
	case <-p.first:
	case <-ctx.Done():
	}
	done()
	err := p.acquire(ctx, announce)
	p.limiter.mu.Lock()
	defer p.limiter.mu.Unlock()
	p.leaveLine()
	if err != nil {
		return context.Cause(ctx)
	}
	p.setHeld(true)
	return nil
}

func (p *permits) line() resource { return resource{line: lineID{p.limiter, p.group.groupSource}} }

func (p *permits) acquire(ctx context.Context, announce announcer) error {
	err := p.acquireGroupAndPlace(ctx, announce)
	if err != nil || p.shared == nil {
		return err
	}
	// Every call needs a shared permit, so none could use the other two sooner.
	held := []resource{p.line(), {permits: p.limiter.places}}
	if p.group.semaphore != nil {
		held = append(held, resource{permits: p.group.semaphore})
	}
	done := announce(resource{permits: p.shared}, held...)
	defer done()
	err = p.shared.Acquire(ctx, 1)
	if err != nil {
		p.limiter.places.Release(1)
		p.group.release()
	}
	return err
}

// acquireGroupAndPlace holds neither of the two while it waits for the other: a place is of use to
// other tools, and the permit of a group to other lanes.
func (p *permits) acquireGroupAndPlace(ctx context.Context, announce announcer) error {
	places := p.limiter.places
	for ctx.Err() == nil {
		if err := p.acquireGroup(ctx, announce); err != nil {
			return err
		}
		if places.TryAcquire(1) {
			return nil
		}
		p.group.release()

		done := announce(resource{permits: places}, p.line())
		err := places.Acquire(ctx, 1)
		done()
		if err != nil {
			return err
		}
		if p.group.tryAcquire() {
			return nil
		}
		places.Release(1)
	}
	return ctx.Err()
}

func (p *permits) acquireGroup(ctx context.Context, announce announcer) error {
	if p.group.tryAcquire() {
		return nil
	}
	done := announce(resource{permits: p.group.semaphore}, p.line())
	defer done()
	return p.group.acquire(ctx)
}

// lend is called when the body makes calls. It does not get the shared permit again, because its
// context cannot tell when it stops making calls.
func (p *permits) lend() {
	p.limiter.mu.Lock()
	defer p.limiter.mu.Unlock()
	p.releaseShared()
	if p.hasGroup {
		p.hasGroup = false
		p.loan = newLoan(&p.group)
	}
}

// giveBack releases the permits that the call has. It must not be called during wait.
func (p *permits) giveBack() {
	p.limiter.mu.Lock()
	defer p.limiter.mu.Unlock()
	p.leaveLine()
	p.releaseShared()
	p.releasePlace()
	if p.hasGroup {
		p.hasGroup = false
		p.group.release()
	}
	if p.loan != nil {
		p.loan.end()
	}
}

// giveBackPlace releases the place of a body that goes on.
func (p *permits) giveBackPlace() {
	p.limiter.mu.Lock()
	defer p.limiter.mu.Unlock()
	p.releasePlace()
}

func (p *permits) keepsPlace() bool {
	p.limiter.mu.Lock()
	defer p.limiter.mu.Unlock()
	return p.hasPlace
}

// The methods below are called with the lock of the limiter held.

func (p *permits) releaseShared() {
	if p.hasShared {
		p.hasShared = false
		p.shared.Release(1)
	}
}

func (p *permits) releasePlace() {
	if p.hasPlace {
		p.hasPlace = false
		p.limiter.places.Release(1)
	}
}

func (p *permits) leaveLine() {
	if p.first == nil {
		return
	}
	p.first = nil
	lines, group := p.limiter.lines, p.group.groupSource
	line := lines[group]
	switch i := slices.Index(line, p); {
	case len(line) == 1:
		delete(lines, group)
	case i == 0:
		lines[group] = line[1:]
		close(line[1].first)
	default:
		lines[group] = slices.Delete(line, i, i+1)
	}
}
