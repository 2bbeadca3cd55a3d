package machine

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/internal/nested"
	"github.com/keywave-go/keywave/plan"
)

// A lease is a call that takes claims. It first waits for the earlier calls of its Domain, in
// memory. Then it is a contender, and waits for those of other Domains. The lock of the Domain
// guards its fields.
type lease struct {
	domain  *Domain
	queued  *plan.Entry[*lease]
	file    *file // that of its place, or that of its running call
	granted bool
	token   uint64
	err     error
	decided chan struct{} // closed when it is granted or has an error

	contends time.Time // since when
	blocker  *entry    // of another Domain, as of the last look

	block     exec.Block // the last answer of Blocked
	explained time.Time  // when it was found
}

func byPlace(a, b *lease) int { return compare(a.file.entry, b.file.entry) }

func (d *Domain) take(r exec.Request) (nested.Claims, error) {
	e := d.template
	e.Request = exec.Request{By: r.By, Call: r.Call}
	e.Call.Claims = slices.Clone(r.Call.Claims)
	e.Summary = summarize(r)

	d.mu.Lock()
	defer d.mu.Unlock()
	e.Place = tick()
	l := &lease{domain: d, decided: make(chan struct{})}
	l.queued = d.queue.Add(e.Call, l)
	var err error
	if !l.queued.Waits() {
		err = l.try(e)
	}
	if err == nil && !l.granted {
		l.file, err = d.store.add(e)
	}
	if err != nil {
		d.queue.Remove(l.queued)
		return nil, unusable(err)
	}
	if !l.granted && !l.queued.Waits() {
		d.addContender(l)
	}
	d.leases[l] = true
	if d.heartbeat == nil {
		d.heartbeat = time.AfterFunc(heartbeatInterval, d.beat)
	}
	return l, nil
}

// try grants the lease unless a call is in its way. It writes before it reads, so that of two calls
// that try at once, at least one sees the other.
func (l *lease) try(e entry) error {
	d := l.domain
	e.Runs, e.Started = true, time.Now().UnixNano()
	f, err := d.store.add(e)
	if err != nil {
		return err
	}
	err = d.others.refresh()
	if err == nil {
		l.blocker, err = d.others.blocker(f.entry, queue.firstBlocker)
	}
	// An error only means waiting, because Windows refuses files that are being removed.
	if err != nil || l.blocker != nil {
		d.store.remove(f)
		return nil
	}
	d.store.remove(l.file)
	l.file, l.granted, l.token = f, true, tick()
	close(l.decided)
	return nil
}

func (l *lease) waits() bool { return !l.granted && l.err == nil }

// fail ends the wait with an error. The caller of Wait then releases the lease.
func (l *lease) fail(err error) {
	l.err = err
	close(l.decided)
}

// advance grants a contender if nothing is in its way any more.
func (l *lease) advance() {
	if !l.waits() || l.keepsBlocker() {
		return
	}
	var err error
	l.blocker, err = l.domain.others.blocker(l.file.entry, queue.firstBlocker)
	if err != nil || l.blocker != nil {
		return
	}
	if err := l.try(*l.file.entry); err != nil {
		l.fail(unusable(err))
	}
}

// keepsBlocker reports whether the call that was in the way at the last look still is.
func (l *lease) keepsBlocker() bool {
	if l.blocker == nil {
		return false
	}
	others := l.domain.others
	err := others.probe(l.blocker)
	blocks := others.entries.blocks(l.file.entry)
	return err == nil && others.has(l.blocker) && blocks(l.blocker)
}

// expire fails a contender that has waited too long, unless its own process is the cause.
func (l *lease) expire() {
	limit := l.domain.maxWait
	if !l.waits() || limit == 0 || time.Since(l.contends) < limit {
		return
	}
	block := l.explain()
	if block.Process != 0 || block.Problem != "" {
		l.fail(fmt.Errorf("%w: it has waited %v for %v", ErrMaxWait, limit, block))
	}
}

func (l *lease) Wait(ctx context.Context) error {
	select {
	case <-l.decided:
		return l.err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (l *lease) Blocked() (exec.Block, bool) {
	l.domain.mu.Lock()
	defer l.domain.mu.Unlock()
	if l.granted {
		return exec.Block{}, false
	}
	// In a long queue, each new answer costs a listing, and an event in the log of each agent.
	isRecent := time.Since(l.explained) < 3*l.domain.longestPause
	if l.block.Process == 0 || !isRecent {
		l.block, l.explained = l.explain(), time.Now()
	}
	return l.block, true
}

func (l *lease) Release() {
	d := l.domain
	d.mu.Lock()
	defer d.mu.Unlock()
	if l.waits() {
		l.fail(exec.ErrLeaseEnded)
	}
	d.store.remove(l.file)
	delete(d.leases, l)
	var ready []*lease
	for _, queued := range d.queue.Remove(l.queued) {
		ready = append(ready, queued.Value)
	}
	slices.SortFunc(ready, byPlace)
	d.others.round++ // what was probed before may have ended since
	for _, next := range ready {
		next.advance()
		if next.waits() {
			d.addContender(next)
		}
	}
	if len(d.leases) == 0 {
		d.rest()
	} else if len(d.contenders) > 0 {
		d.lookSoon() // they may be behind a call that has waited for this one
	}
}

func (l *lease) Token() uint64 {
	l.domain.mu.Lock()
	defer l.domain.mu.Unlock()
	return l.token
}

func (l *lease) Lost() <-chan struct{} { return nil }
