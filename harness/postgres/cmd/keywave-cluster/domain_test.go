package main

import (
	"path"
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
		machine: exec.NewDomain(), cluster: exec.NewDomain(),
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
