package machine

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// The first agent belongs to the outer repository, because it starts before "git init".
func TestNewRepositoryDoesNotSeparateTheAgentsInIt(t *testing.T) {
	for _, folder := range []string{"new", "new/src"} {
		top, state := t.TempDir(), t.TempDir()
		require.NoError(t, os.MkdirAll(filepath.Join(top, folder), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(top, ".git"), nil, 0o600))
		project := Project(filepath.Join(top, folder), keyOf(folder))
		before := open(t, state, project)
		require.NoError(t, os.WriteFile(filepath.Join(top, "new", ".git"), nil, 0o600))
		after := open(t, state, project)

		first := enqueue(t, before, plan.Call{})
		second := enqueue(t, after, plan.Call{})
		assert.True(t, waits(second), folder)
		first.Release()
		require.NoError(t, second.Wait(t.Context()))
		assert.True(t, waits(enqueue(t, before, plan.Call{})), "%s, in the other order", folder)
	}
}

// The many other calls make the domains use their index, and on Linux their watch.
func TestBusyDomainsKeepCallsApart(t *testing.T) {
	dir := t.TempDir()
	crowd := open(t, dir, as("crowd"), Scope("elsewhere"))
	for range 120 {
		enqueue(t, crowd, plan.Free())
	}
	var running atomic.Int32
	var processes sync.WaitGroup
	for i, call := range []plan.Call{{}, plan.Writes("p/a"), plan.ReadsTree("p")} {
		d := open(t, dir, as(fmt.Sprint(i)), Scope("p"))
		processes.Go(func() {
			for range 50 {
				l, err := d.Enqueue(exec.Request{Call: call})
				if !assert.NoError(t, err) {
					return
				}
				assert.NoError(t, l.Wait(t.Context()))
				assert.EqualValues(t, 1, running.Add(1))
				time.Sleep(100 * time.Microsecond)
				running.Add(-1)
				l.Release()
			}
		})
	}
	processes.Wait()
}

func TestOpeningADomainIsNoCall(t *testing.T) {
	dir := t.TempDir()
	opening := open(t, dir, as("other"))
	trial, err := opening.store.add(entry{Place: math.MaxUint64}) // as in all releases
	require.NoError(t, err)
	defer opening.store.remove(trial)
	calls, err := open(t, dir).Calls()
	require.NoError(t, err)
	assert.Empty(t, calls)
}
