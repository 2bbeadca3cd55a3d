package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/machine"
)

// firstPatience is how long a call at first keeps its claims in the cluster while it waits for its
// machine.
const firstPatience = 2 * time.Second

// joinedClaims are the claims of an outermost call on its machine and in the cluster.
type joinedClaims struct {
	users  atomic.Int32 // the call, and those that its body makes
	cancel context.CancelCauseFunc

	decided       chan struct{} // closed when the fields below are set
	local, shared exec.Lease
	err           error

	mu      sync.Mutex
	awaited exec.Lease // the last one that it has asked for; nil: none yet
}

// takeClaims asks for the claims in the background, as soon as own is granted.
func takeClaims(d joinedDomain, r exec.Request, own exec.Lease) *joinedClaims {
	ctx, cancel := context.WithCancelCause(context.Background())
	c := &joinedClaims{cancel: cancel, decided: make(chan struct{})}
	c.users.Store(1)
	go func() {
		defer close(c.decided)
		c.err = own.Wait(ctx)
		if c.err != nil {
			return
		}
		if d.maxWait > 0 {
			go c.limitWait(d.maxWait)
		}
		c.err = c.acquire(ctx, d, r)
	}()
	return c
}

// acquire sets both leases. It never holds the machine's claims while it waits, because a suspended
// process would keep those, whereas its claims in the cluster expire.
func (c *joinedClaims) acquire(ctx context.Context, d joinedDomain, r exec.Request) error {
	// A call that already runs on this machine is awaited here, where the wait can name its command
	// and holds up no other machine.
	local, err := c.await(ctx, d.machine, r)
	if err != nil {
		return err
	}
	local.Release()

	sharedRequest := r
	sharedRequest.Call = d.workspace.share(r.Call)
	// The patience grows, so that the call also gets its turn on a machine that is always busy.
	for patience := firstPatience; ; patience *= 4 {
		shared, err := c.await(ctx, d.cluster, sharedRequest)
		if err != nil {
			return err
		}
		// A call that has started on the machine meanwhile may wait for a child in the cluster.
		giveWay := time.AfterFunc(patience, shared.Release)
		local, err := c.await(ctx, d.machine, r)
		keepsShared := giveWay.Stop()
		if err != nil {
			shared.Release()
			return err
		}
		if keepsShared {
			c.local, c.shared = local, shared
			return nil
		}
		local.Release()
	}
}

// await returns a granted lease of a domain.
func (c *joinedClaims) await(
	ctx context.Context, d exec.Domain, r exec.Request,
) (exec.Lease, error) {
	lease, err := d.Enqueue(r)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	c.awaited = lease
	c.mu.Unlock()
	return lease, lease.Wait(ctx)
}

// limitWait ends the wait after the limit, once it is known that something is in the way. A call
// that only waits for the answer of the database goes on.
func (c *joinedClaims) limitWait(limit time.Duration) {
	const recheck = 100 * time.Millisecond
	for pause := limit; ; pause = recheck {
		select {
		case <-time.After(pause):
		case <-c.decided:
			return
		}
		block, _ := c.blocked()
		if block != (exec.Block{}) {
			c.cancel(fmt.Errorf("%w: it has waited %v for %v", machine.ErrMaxWait, limit, block))
			return
		}
	}
}

func (c *joinedClaims) wait(ctx context.Context) error {
	if c.granted() {
		return nil
	}
	select {
	case <-c.decided:
		return c.err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (c *joinedClaims) granted() bool {
	select {
	case <-c.decided:
		return c.err == nil
	default:
		return false
	}
}

func (c *joinedClaims) blocked() (block exec.Block, waits bool) {
	if c.granted() {
		return exec.Block{}, false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.awaited != nil {
		block, _ = c.awaited.Blocked()
	}
	return block, true
}

// addUsers releases the claims when their last user has ended. c can be nil.
func (c *joinedClaims) addUsers(delta int32) {
	if c == nil {
		return
	}
	users := c.users.Add(delta)
	if users > 0 {
		return
	}
	c.cancel(exec.ErrLeaseEnded)
	<-c.decided
	if c.err == nil {
		c.local.Release() // first, so that the next call in the cluster finds the machine free
		c.shared.Release()
	}
}
