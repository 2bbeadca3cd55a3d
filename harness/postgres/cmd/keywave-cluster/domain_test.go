package main

import (
	"context"
	"path"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/domaintest"
	"github.com/keywave-go/keywave/exec/machine"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/keys"
)

func newJoinedDomain(maxWait time.Duration) joinedDomain {
	return joinedDomain{
		process: exec.NewDomain(), machine: exec.NewDomain(), cluster: exec.NewDomain(),
		workspace: workspace{"file/srv/shop", "file/shop"}, maxWait: maxWait,
	}
}

func TestJoinedDomain(t *testing.T) {
	domaintest.Test(t, func(*testing.T) exec.Domain { return newJoinedDomain(0) })
}

func TestWaitForAnotherMachineIsLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newJoinedDomain(time.Minute)
		_, err := d.cluster.Enqueue(exec.Request{By: exec.Caller{Lane: "session b"}, Call: plan.Writes("file/shop/a")})
		require.NoError(t, err)
		l, err := d.Enqueue(exec.Request{Call: plan.Reads("file/srv/shop/A")})
		require.NoError(t, err)
		err = l.Wait(t.Context())
		assert.ErrorIs(t, err, machine.ErrMaxWait)
		assert.ErrorContains(t, err, "waited 1m0s for call 1 of session b")

		next, err := d.machine.Enqueue(exec.Request{})
		require.NoError(t, err)
		assert.NoError(t, next.Wait(t.Context()), "its claims on the machine are free")
	})
}

func enqueue(t *testing.T, d exec.Domain, call plan.Call) exec.Lease {
	l, err := d.Enqueue(exec.Request{By: exec.Caller{Lane: "other"}, Call: call})
	require.NoError(t, err)
	t.Cleanup(l.Release)
	synctest.Wait()
	return l
}

func waits(l exec.Lease) bool {
	synctest.Wait()
	_, blocked := l.Blocked()
	return blocked
}

func TestWaitForItsOwnProcessIsNotLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newJoinedDomain(time.Minute)
		first := enqueue(t, d, plan.Call{})
		time.AfterFunc(time.Hour, first.Release)
		assert.NoError(t, enqueue(t, d, plan.Call{}).Wait(t.Context()))
	})
}

// The neighbour could be waiting for a child that needs the cluster.
func TestWaitForANeighbourDoesNotHoldUpOtherMachines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newJoinedDomain(0)
		remote := enqueue(t, d.cluster, plan.Call{})
		l := enqueue(t, d, plan.Call{})
		neighbour := enqueue(t, d.machine, plan.Call{})
		require.False(t, waits(neighbour))
		remote.Release()

		remote = enqueue(t, d.cluster, plan.Call{})
		time.Sleep(firstPatience)
		assert.False(t, waits(remote))
		assert.True(t, waits(l))
		neighbour.Release()
		assert.True(t, waits(l), "for the other machine again")
		remote.Release()
		assert.False(t, waits(l))
		assert.True(t, waits(enqueue(t, d.machine, plan.Call{})))
		assert.True(t, waits(enqueue(t, d.cluster, plan.Call{})))
	})
}

func TestCallGetsItsTurnIfBothDomainsAreAlwaysBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newJoinedDomain(time.Hour)
		ctx, stop := context.WithCancel(t.Context())
		var others sync.WaitGroup
		for _, busy := range []exec.Domain{d.machine, d.machine, d.cluster, d.cluster} {
			others.Go(func() {
				for ctx.Err() == nil {
					_, _ = exec.Run(ctx, []plan.Call{{}}, func(context.Context, int) (int, error) {
						time.Sleep(time.Minute)
						return 0, nil
					}, exec.In(busy))
				}
			})
		}
		synctest.Wait()
		assert.NoError(t, enqueue(t, d, plan.Call{}).Wait(ctx))
		stop()
		others.Wait()
		time.Sleep(time.Minute) // for bodies that were abandoned
	})
}

func TestClaimsAreThoseOfASharedRoot(t *testing.T) {
	root, err := keys.OpenRoot(t.TempDir())
	require.NoError(t, err)
	defer root.Close()
	sharedRoot, err := keys.OpenShared("Shop", root.Name())
	require.NoError(t, err)
	defer sharedRoot.Close()
	w, err := newWorkspace("Shop", root)
	require.NoError(t, err)
	for _, file := range []string{".", "README.md", "Src/Cafe\u0301/STRAßE"} {
		local, err := root.Writes(file)
		require.NoError(t, err)
		want, err := sharedRoot.Writes(file)
		require.NoError(t, err)
		assert.Equal(t, plan.Join(want, local), w.share(local))
	}
	assert.True(t, plan.Conflict(w.share(plan.ReadsTree(path.Dir(w.local))), plan.Writes("file/shop/a")))
	beside := plan.WritesTree(w.local + "2")
	assert.Equal(t, beside, w.share(beside))
}
