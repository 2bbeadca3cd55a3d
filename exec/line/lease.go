package line

import (
	"context"
	"slices"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// A lease is a request of this host that takes claims. The lock of the domain guards the fields
// below granted.
type lease struct {
	domain  *Domain
	request exec.Request
	lost    context.Context // is done when the lease is lost
	lose    context.CancelFunc
	granted chan struct{} // closed when the lease is granted

	token  uint64              // 0: not granted
	place  uint64              // 0: not in the log yet
	queued *plan.Entry[origin] // in the queue of all hosts; nil: not there yet
}

func (l *lease) Wait(ctx context.Context) error {
	select {
	case <-l.granted:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-l.domain.ctx.Done():
		return ErrClosed
	}
}

func (l *lease) Blocked() (exec.Block, bool) {
	l.domain.mu.Lock()
	defer l.domain.mu.Unlock()
	if l.token != 0 {
		return exec.Block{}, false
	}
	if l.queued != nil && l.queued.Waits() && l.domain.problem == "" {
		by := l.queued.Blocker()
		b := exec.Block{By: by.Value.by}
		b.Mine, b.Other, _ = plan.Overlap(l.queued.Call, by.Call)
		if b == (exec.Block{}) { // that would mean "not known yet"
			b.By.Lane = "another lane"
		}
		return b, true
	}
	return exec.Block{Problem: l.domain.problem}, true
}

// Release takes effect on this host at once, and on others when they have read it from the log.
func (l *lease) Release() {
	d := l.domain
	d.mu.Lock()
	defer d.mu.Unlock()
	d.own = slices.DeleteFunc(d.own, func(other *lease) bool { return other == l })
	if l.queued != nil {
		d.queue.Remove(l.queued)
	}
	d.change()
	d.grant()
}

func (l *lease) Token() uint64 {
	l.domain.mu.Lock()
	defer l.domain.mu.Unlock()
	return l.token
}

func (l *lease) Lost() <-chan struct{} {
	l.domain.expire()
	return l.lost.Done()
}
