package main

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/machine"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/keys"
)

// A workspace has the two keys of the agent's directory.
type workspace struct {
	local  string // by its path on this machine
	shared string // by its name in the cluster
}

func newWorkspace(name string, root *keys.Root) (workspace, error) {
	sharedRoot, err := keys.OpenShared(name, root.Name())
	if err != nil {
		return workspace{}, err
	}
	defer sharedRoot.Close()
	local, err := root.Follow(".")
	if err != nil {
		return workspace{}, err
	}
	shared, err := sharedRoot.Follow(".")
	return workspace{local.Key, shared.Key}, err
}

// share adds the claims that a root of [keys.OpenShared] has for the same files. The other
// direction is not possible, because shared keys have lost their letter case. The local claims stay
// for hosts that claim absolute paths, as the tools of MCP servers do.
func (w workspace) share(call plan.Call) plan.Call {
	var shared []plan.Claim
	for _, claim := range call.Claims {
		rest, inside := strings.CutPrefix(claim.Key, w.local+"/")
		above := claim.Tree && strings.HasPrefix(w.local, claim.Key+"/")
		if !inside && !above && claim.Key != w.local {
			continue
		}
		claim.Key = w.shared
		if inside {
			for name := range strings.SplitSeq(rest, "/") {
				claim.Key += "/" + keys.Fold(name)
			}
		}
		shared = append(shared, claim)
	}
	call.Claims = append(shared, call.Claims...)
	return call
}

// A joinedDomain keeps a call apart from the other processes of its machine, and then from the
// other machines. All calls take the two in this order, so they cannot wait in a cycle.
type joinedDomain struct {
	machine, cluster exec.Domain
	workspace        workspace
	maxWait          time.Duration // in the cluster; 0: no limit
	outer            *joinedLease  // of the body that makes the calls; nil: none
}

func (d joinedDomain) Enqueue(r exec.Request) (exec.Lease, error) {
	local, err := d.machine.Enqueue(r)
	if err != nil {
		return nil, err
	}
	r.Call = d.workspace.share(r.Call)
	l := &joinedLease{domain: d, request: r, local: local, users: 1}
	d.outer.addUsers(1)
	if _, waits := local.Blocked(); !waits {
		if _, err := l.joinCluster(); err != nil {
			l.Release()
			return nil, err
		}
	}
	return l, nil
}

type joinedLease struct {
	domain  joinedDomain
	request exec.Request // for the cluster
	local   exec.Lease

	mu       sync.Mutex
	shared   exec.Lease // nil until the local lease is granted
	released bool
	users    int // of shared: the call, and those of its body, which may have yet to join it
}

// joinCluster returns the lease in the cluster, and asks for it the first time.
func (l *joinedLease) joinCluster() (shared exec.Lease, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.released {
		return nil, exec.ErrLeaseEnded
	}
	if l.shared == nil {
		l.shared, err = l.domain.cluster.Enqueue(l.request)
	}
	return l.shared, err
}

// current returns the lease that the call has asked for last.
func (l *joinedLease) current() (lease exec.Lease, inCluster bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.shared == nil {
		return l.local, false
	}
	return l.shared, true
}

func (l *joinedLease) Enqueue(r exec.Request) (exec.Lease, error) {
	shared, err := l.joinCluster()
	if err != nil {
		return nil, err
	}
	inner := l.domain
	inner.machine, inner.cluster, inner.outer = l.local, shared, l
	return inner.Enqueue(r)
}

func (l *joinedLease) Wait(ctx context.Context) error {
	err := l.local.Wait(ctx)
	if err == nil {
		err = l.waitInCluster(ctx)
	}
	if err != nil {
		l.Release()
	}
	return err
}

func (l *joinedLease) waitInCluster(ctx context.Context) error {
	shared, err := l.joinCluster()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if limit := l.domain.maxWait; limit > 0 {
		timer := time.AfterFunc(limit, func() {
			if block, waits := shared.Blocked(); waits {
				cancel(fmt.Errorf("%w: it has waited %v for %v", machine.ErrMaxWait, limit, block))
			}
		})
		defer timer.Stop()
	}
	return shared.Wait(ctx)
}

func (l *joinedLease) Blocked() (exec.Block, bool) {
	lease, inCluster := l.current()
	block, waits := lease.Blocked()
	return block, waits || !inCluster
}

func (l *joinedLease) Release() {
	l.mu.Lock()
	first := !l.released
	l.released = true
	l.mu.Unlock()
	if first {
		l.addUsers(-1)
		l.local.Release()
		l.domain.outer.addUsers(-1)
	}
}

// addUsers releases the lease in the cluster when its last user has ended. l can be nil.
func (l *joinedLease) addUsers(delta int) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.users += delta
	if l.users == 0 && l.shared != nil {
		l.shared.Release()
	}
}

func (l *joinedLease) Token() uint64 {
	lease, _ := l.current()
	return lease.Token()
}

func (l *joinedLease) Lost() <-chan struct{} {
	lease, _ := l.current()
	return lease.Lost()
}
