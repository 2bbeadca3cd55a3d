package main

import (
	"context"
	"sync"
	"time"

	"github.com/keywave-go/keywave/exec"
)

// A joinedDomain keeps a call apart from the other calls of its process, and then from those of
// its machine and of the cluster. Only an outermost call takes claims in the last two.
type joinedDomain struct {
	process, machine, cluster exec.Domain

	workspace workspace
	maxWait   time.Duration // for other processes; 0: no limit
	claims    *joinedClaims // of the body that makes the calls; nil: none
}

func (d joinedDomain) Enqueue(r exec.Request) (exec.Lease, error) {
	d.claims.addUsers(1) // first, because the body can end at any time
	own, err := d.process.Enqueue(r)
	if err != nil {
		d.claims.addUsers(-1)
		return nil, err
	}
	inner := d
	inner.process = own
	if d.claims == nil && !r.Call.MakesCalls {
		inner.claims = takeClaims(d, r, own)
	}
	return &joinedLease{own: own, claims: inner.claims, Domain: inner}, nil
}

type joinedLease struct {
	exec.Domain // of the calls that the body makes

	own     exec.Lease    // in the process
	claims  *joinedClaims // its own or those of an outer call; nil: it only makes calls
	release sync.Once
}

func (l *joinedLease) Wait(ctx context.Context) error {
	err := l.own.Wait(ctx)
	if err == nil && l.claims != nil {
		err = l.claims.wait(ctx)
	}
	if err != nil {
		l.Release()
	}
	return err
}

func (l *joinedLease) Blocked() (exec.Block, bool) {
	block, waits := l.own.Blocked()
	if waits || l.claims == nil {
		return block, waits
	}
	return l.claims.blocked()
}

func (l *joinedLease) Release() {
	l.release.Do(func() {
		l.own.Release()
		l.claims.addUsers(-1)
	})
}

func (l *joinedLease) Token() uint64 { return l.widest().Token() }

func (l *joinedLease) Lost() <-chan struct{} { return l.widest().Lost() }

// widest returns the lease in the cluster if the call has one, or else that in the process.
func (l *joinedLease) widest() exec.Lease {
	if l.claims != nil && l.claims.granted() {
		return l.claims.shared
	}
	return l.own
}
