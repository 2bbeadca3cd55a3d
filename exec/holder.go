package exec

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// A holder takes and keeps the lease and the permits of a call, in a lane or at a gate. It is in
// the context of the body.
type holder struct {
	scope    *scope
	request  Request
	lease    Lease // nil: the call is not in the queue of a domain
	permits  permits
	requeued int         // how often the call has given up its lease to prevent a deadlock
	returned atomic.Bool // the body has returned
}

type holderKey struct{}

// holderOf returns the holder of the call whose body was given ctx, or nil.
func holderOf(ctx context.Context) *holder {
	h, _ := ctx.Value(holderKey{}).(*holder)
	return h
}

// newHolder returns a holder that holds nothing yet.
func (s *scope) newHolder(l *limiter, r Request) *holder {
	h := &holder{scope: s, request: r, permits: permits{limiter: l, shared: s.shared}}
	if r.Call.MakesCalls { // its calls take their own, and it may wait long for a model first
		h.permits.shared = nil
	}
	group := s.groups[r.Tool]
	if group == nil || group == s.shared { // a call must not wait for its own permit
		return h
	}
	h.permits.group.semaphore = group
	for above := s.parent; above != nil; above = above.scope.parent {
		if above.permits.group.semaphore == group {
			h.permits.group.lender = above.permits.loan
			break
		}
	}
	return h
}

// holdsClaims reports whether calls in the domain can have to wait for this one.
func (h *holder) holdsClaims() bool { return h.lease != nil && !h.request.Call.MakesCalls }

// needsLease reports whether the call has yet to join the queue of a domain.
func (h *holder) needsLease() bool { return h.scope.domain != nil && h.lease == nil }

// enqueue joins the queue of the domain.
func (h *holder) enqueue() error {
	r := h.request
	r.Call = h.scope.tenant.confine(r.Call, h.scope.owner != nil)
	lease, err := h.scope.domain.Enqueue(r)
	if errors.Is(err, ErrLeaseEnded) {
		return fmt.Errorf("%w; %s", err, useDetach)
	}
	if err != nil {
		return err
	}
	h.lease = lease
	return nil
}

const useDetach = "work that outlives its call needs the context of exec.Detach"

// blocked is [Lease.Blocked], with the keys as the calls have declared them.
func (h *holder) blocked() (Block, bool) {
	by, blocked := h.lease.Blocked()
	return h.scope.tenant.declared(by), blocked
}

// awaitLease waits until the lease is granted. report can be nil.
func (h *holder) awaitLease(ctx context.Context, report func(Wait)) error {
	h.permits.giveBack() // a call that queues again can have them, and the holder may need them
	waits := h.edgesFromAbove(resource{owner: h.scope.owner})
	waitGraph.add(waits)
	defer waitGraph.remove(waits)
	if report != nil {
		stop := inBackground(func(done <-chan struct{}) { h.reportBlocks(done, report) })
		defer stop()
	}
	return h.lease.Wait(ctx)
}

// reportBlocks reports what the lease waits for. A domain on a server learns that only after a
// moment, and among processes the call that is in the way can change.
func (h *holder) reportBlocks(done <-chan struct{}, report func(Wait)) {
	otherProcess := false
	for pause := 50 * time.Millisecond; ; pause = min(2*pause, 2*time.Second) {
		select {
		case <-done:
			return
		case <-time.After(pause):
		}
		by, blocked := h.blocked()
		if !blocked {
			return
		}
		report(Wait{For: WaitDomain, Block: by})
		known := by != (Block{}) && by.Problem == ""
		otherProcess = otherProcess || by.Process != 0
		if known && !otherProcess {
			return
		}
	}
}

// awaitPermits waits for the permits, after [permits.take] has failed. The call may have to give up
// its lease meanwhile, and then needs a new one.
func (h *holder) awaitPermits(ctx context.Context) error {
	return h.permits.wait(ctx, h.announceWait)
}

// begin returns the context for the body, unless the body must not start. Until end is called, the
// loss of the lease calls cancel.
func (h *holder) begin(ctx context.Context, cancel func(error)) (body context.Context, end func(), err error) {
	if err := context.Cause(ctx); err != nil {
		return nil, nil, err
	}
	if err := h.leaseError(); err != nil {
		return nil, nil, err
	}
	stopWatching := func() {}
	if h.canLoseLease() {
		stopWatching = inBackground(func(done <-chan struct{}) {
			select {
			case <-h.lease.Lost():
				cancel(ErrLeaseLost)
			case <-done:
			case <-ctx.Done(): // an abandoned body may never end
			}
		})
	}
	end = func() {
		h.returned.Store(true)
		stopWatching()
	}
	body = context.WithValue(ctx, holderKey{}, h)
	body = context.WithValue(body, checkedKey{}, h)
	return body, end, nil
}

func (h *holder) canLoseLease() bool { return h.lease != nil && h.lease.Lost() != nil }

// leaseError returns an error if the lease is lost.
func (h *holder) leaseError() error {
	if h.lease == nil {
		return nil
	}
	select {
	case <-h.lease.Lost():
		return ErrLeaseLost
	default:
		return nil
	}
}

// inBackground calls f in a new goroutine. stop closes done, and waits until f has returned.
func inBackground(f func(done <-chan struct{})) (stop func()) {
	var running sync.WaitGroup
	done := make(chan struct{})
	running.Go(func() { f(done) })
	return func() {
		close(done)
		running.Wait()
	}
}
