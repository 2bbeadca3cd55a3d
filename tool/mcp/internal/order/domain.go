package order

import (
	"context"
	"slices"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/machine"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/mcp/internal/claims"
)

// OpenDomain returns the domain of the machine. It does not fail, because some clients start their
// servers without the right to write.
func OpenDomain(stateDir, scope string, warn func(problem string)) exec.Domain {
	domain, err := machine.Open(machine.Dir(stateDir), machine.Scope(scope), machine.Fallback(warn))
	if err != nil {
		warn("calls are not kept apart from those of other clients: " + err.Error())
		return exec.NewDomain()
	}
	return domain
}

// Reclaim waits for the claims of a call that has released them and is about to be sent again.
func (t *Ticket) Reclaim(ctx context.Context) error {
	t.latest.Store(nil) // the client can have named new roots
	return t.claim(ctx)
}

// claim waits for the claims of the call in its domain.
func (t *Ticket) claim(ctx context.Context) error {
	if t.hold.Domain == nil {
		return nil
	}
	first, fresh := t.classify, t.call.Classify
	if t.hold.Claims != nil {
		first, fresh = t.hold.Claims, t.hold.Claims
	}
	const maxAttempts = 100
	held := first()
	for range maxAttempts {
		if err := t.awaitLease(ctx, held); err != nil {
			return err
		}
		if !slices.ContainsFunc(held.Claims, claims.IsOnPath) {
			return nil
		}
		needed := fresh() // another client can have changed where a path leads
		if covers(held, needed) {
			return nil
		}
		t.Release()
		held = needed
	}
	return exec.ErrChanged
}

func covers(held, needed plan.Call) bool {
	if needed.Exclusive() {
		return held.Exclusive()
	}
	return !slices.ContainsFunc(needed.Claims, func(c plan.Claim) bool { return !held.Covers(c) })
}

func (t *Ticket) awaitLease(ctx context.Context, class plan.Call) error {
	request := exec.Request{By: t.hold.By, Call: class, Tool: t.call.Tool, Arguments: t.hold.Arguments}
	lease, err := t.hold.Domain.Enqueue(request)
	if err != nil {
		return err
	}
	block, blocked := lease.Blocked()
	t.queue.mu.Lock()
	t.lease = lease
	if blocked {
		t.startWaiting(exec.Wait{For: exec.WaitDomain, Block: block})
	}
	t.queue.mu.Unlock()

	err = lease.Wait(ctx)
	t.queue.mu.Lock()
	defer t.queue.mu.Unlock()
	t.wait = nil
	return err
}

// Release frees the claims for other clients. The call keeps its place in the Queue.
func (t *Ticket) Release() {
	t.queue.mu.Lock()
	lease := t.lease
	t.queue.mu.Unlock()
	if lease != nil {
		lease.Release()
	}
}
