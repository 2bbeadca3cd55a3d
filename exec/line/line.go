package line

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/internal/nested"
	"github.com/keywave-go/keywave/exec/internal/pace"
)

// An Option is an option of [NewDomain].
type Option func(*Domain)

// LeaseTime sets how long the others wait for a host that is silent. The default is 15 seconds. Hosts can differ.
func LeaseTime(t time.Duration) Option { return func(d *Domain) { d.leaseTime = t } }

// A Domain is an [exec.Domain] that several hosts share through a [Log]. While the log cannot be reached, calls wait for it.
type Domain struct {
	log       Log
	leaseTime time.Duration
	ctx       context.Context // is done when run ends, or has to
	stop      context.CancelFunc
	ended     chan struct{} // closed when run has returned for good
	unload    *time.Timer   // removes it from its Set; nil: it is in none
	pace      pace.Pace     // only run uses it

	mu      sync.Mutex
	own     []*lease    // the requests of this host that have not ended, in order
	changed bool        // own has changed since it was last written to the log
	closed  bool        // no more requests come
	running bool        // run was started, and has not stopped for lack of work
	wake    func()      // ends a pause of run
	expiry  *time.Timer // calls expire
	problem string      // why the log cannot be reached

	view
}

// NewDomain returns a [Domain], which must be closed. It reads the log also while this host has no requests, so that the next one
// need not wait for a host that has ended long before.
func NewDomain(log Log, opts ...Option) *Domain {
	d := newDomain(log, opts)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.start()
	return d
}

func newDomain(log Log, opts []Option) *Domain {
	d := &Domain{log: log, leaseTime: 15 * time.Second, ended: make(chan struct{}), wake: func() {}}
	for _, opt := range opts {
		opt(d)
	}
	d.ctx, d.stop = context.WithCancel(context.Background())
	d.join()
	return d
}

// ErrClosed is the error of a request that is not granted because the domain is closed.
var ErrClosed = errors.New("domain is closed")

// Enqueue implements [exec.Domain].
func (d *Domain) Enqueue(r exec.Request) (exec.Lease, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return nil, ErrClosed
	}
	return nested.Enqueue(d, r, d.take)
}

// take adds a request to those of this host.
func (d *Domain) take(r exec.Request) (nested.Claims, error) {
	l := &lease{domain: d, request: r, granted: make(chan struct{})}
	l.lost, l.lose = context.WithCancel(context.Background())
	d.own = append(d.own, l)
	d.change()
	return l, nil
}

// Close waits until all leases have ended and the log has no request of this host any more. If ctx is done before that, the
// leases that are left are lost, and other hosts get their claims after the lease time.
func (d *Domain) Close(ctx context.Context) error {
	d.mu.Lock()
	d.closed = true
	d.start()
	d.wake()
	d.mu.Unlock()
	select {
	case <-d.ended:
		return nil
	case <-ctx.Done():
	}
	d.stop()
	<-d.ended
	return context.Cause(ctx)
}
