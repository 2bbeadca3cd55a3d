package exec

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/keywave-go/keywave/exec/internal/permit"
	"github.com/keywave-go/keywave/exec/internal/stale"
	"github.com/keywave-go/keywave/plan"
)

// A holder takes and keeps the lease and the permits of a call, in a lane or at a gate. It is in
// the context of the body. The states of lanes and gates say which goroutine owns it.
type holder struct {
	scope    *scope
	request  Request
	lease    Lease // nil: the call is not in the queue of a domain; fixed once the body has begun
	permits  permit.Call
	gaveWay  int         // how often it has given up its lease in a deadlock
	returned atomic.Bool // the body has returned

	stopWatching func() // for the loss of the lease; nil: nobody watches
}

type holderKey struct{}

// holderOf returns the holder of the call whose body was given ctx, or nil.
func holderOf(ctx context.Context) *holder {
	h, _ := ctx.Value(holderKey{}).(*holder)
	return h
}

// newHolder returns a holder that holds nothing yet.
func (s *scope) newHolder(l *permit.Limiter, r Request) *holder {
	needs := permit.Needs{Limiter: l, Claims: s.domain != nil && !r.Call.MakesCalls}
	if !r.Call.MakesCalls { // its calls take their own, and it may wait long for a model first
		needs.Shared = s.shared
	}
	if group := s.groups[r.Tool]; group != s.shared { // a call must not wait for its own permit
		needs.Group = group
	}
	if s.parent != nil {
		needs.Parent = &s.parent.permits
	}
	h := &holder{scope: s, request: r}
	h.permits.Init(needs)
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
	var lease Lease
	var err error
	if d, inMemory := h.scope.domain.(memoryQueuer); inMemory {
		lease, err = d.enqueueFor(&h.permits, r)
	} else {
		lease, err = h.scope.domain.Enqueue(r)
	}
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

// maxGaveWay is how often a call gives way and then waits for its claims without permits. After
// that it keeps them, or it could find either the claims or the permits taken forever.
const maxGaveWay = 3

// awaitLease waits until the lease is granted. report can be nil.
func (h *holder) awaitLease(ctx context.Context, report func(Wait)) (err error) {
	if report != nil {
		stop := inBackground(func(done <-chan struct{}) { h.reportBlocks(done, report) })
		defer stop()
	}
	if h.gaveWay <= maxGaveWay {
		h.permits.Release() // the wait can be long, and other calls can run with them meanwhile
	}
	h.permits.WaitForClaims(aheadOf(h.lease), func() { err = h.lease.Wait(ctx) })
	return err
}

// aheadOf returns whom a lease waits for, which only a domain of NewDomain can tell.
func aheadOf(lease Lease) permit.Ahead {
	if l, inMemory := lease.(*memoryLease); inMemory {
		return l.ahead
	}
	return func() (holders []*permit.Call, known bool) { return nil, false }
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

// awaitPermits waits for the permits, after [permit.Call.Take] has failed. The call may have to
// give up its lease meanwhile, and then needs a new one.
func (h *holder) awaitPermits(ctx context.Context) error {
	var releaseClaims func()
	if h.holdsClaims() {
		releaseClaims = h.lease.Release
	}
	gaveWay, err := h.permits.Wait(ctx, releaseClaims)
	if gaveWay {
		h.lease = nil
		h.gaveWay++
	}
	return err
}

// outgrown returns an error if a call now needs more than it has waited for.
func outgrown(held, now plan.Call) error {
	if now.Exclusive() && !held.Exclusive() {
		return fmt.Errorf("%w: the call must run alone now", ErrChanged)
	}
	if held.MakesCalls && !now.MakesCalls {
		return fmt.Errorf("%w: the call takes claims now", ErrChanged)
	}
	if stale.SameClaims(held.Claims, now.Claims) { // spares comparing all pairs
		return nil
	}
	if claim, lacks := missingClaim(held, now); lacks {
		return fmt.Errorf("%w: the call needs %v now", ErrChanged, claim)
	}
	return nil
}

// begin returns the context for the body, unless the body must not start. Until end is called, the
// loss of the lease calls onLoss, which is nil if the lease cannot be lost.
func (h *holder) begin(ctx context.Context, onLoss func(error)) (body context.Context, err error) {
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	if err := h.leaseError(); err != nil {
		return nil, err
	}
	if onLoss != nil {
		h.stopWatching = inBackground(func(done <-chan struct{}) {
			select {
			case <-h.lease.Lost():
				onLoss(ErrLeaseLost)
			case <-done:
			case <-ctx.Done(): // an abandoned body may never end
			}
		})
	}
	return &bodyContext{ctx, h}, nil
}

// end is called when the body has returned.
func (h *holder) end() {
	h.returned.Store(true)
	if h.stopWatching != nil {
		h.stopWatching()
	}
}

// A bodyContext has the holder of a call, for its inner calls and for CheckClaims.
type bodyContext struct {
	context.Context
	holder *holder
}

func (c *bodyContext) Value(key any) any {
	switch key.(type) {
	case holderKey, checkedKey:
		return c.holder
	}
	return c.Context.Value(key)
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
