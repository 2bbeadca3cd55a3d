package exec_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// writersInOneGate returns the places of two calls that write a key.
func writersInOneGate(t *testing.T, key string, opts ...exec.Option) (first, second *exec.Place) {
	gate, err := exec.NewGate(opts...)
	require.NoError(t, err)
	classify := func() plan.Call { return plan.Writes(key) }
	return gate.Reserve("edit", classify), gate.Reserve("edit", classify)
}

func TestHoldKeepsOnlyThePlace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opts := []exec.Option{exec.In(exec.NewDomain()), exec.Shared(semaphore.NewWeighted(1))}
		first, second := writersInOneGate(t, "a", opts...)
		_, err := first.Enter(t.Context())
		require.NoError(t, err)
		first.Hold()

		other, _ := writersInOneGate(t, "a", opts...)
		_, err = other.EnterYielding(t.Context(), 0)
		require.NoError(t, err)
		other.Leave()

		start := time.Now()
		time.AfterFunc(time.Hour, first.Skip)
		_, err = second.EnterYielding(t.Context(), 0)
		require.NoError(t, err)
		require.Equal(t, time.Hour, time.Since(start))
		second.Leave()
	})
}

// A slowToTellDomain is like one on a server: at first, it does not know what a lease waits for.
type slowToTellDomain struct{ exec.Domain }

type slowToTellLease struct {
	exec.Lease
	known time.Time
}

func (d slowToTellDomain) Enqueue(r exec.Request) (exec.Lease, error) {
	lease, err := d.Domain.Enqueue(r)
	return slowToTellLease{lease, time.Now().Add(time.Second)}, err
}

func (l slowToTellLease) Blocked() (exec.Block, bool) {
	if time.Now().Before(l.known) {
		return exec.Block{}, true
	}
	return l.Lease.Blocked()
}

func TestYieldingCallLeavesAtItsLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, option := range map[string]exec.Option{
			"claims":             exec.In(exec.NewDomain()),
			"claims on a server": exec.In(slowToTellDomain{exec.NewDomain()}),
			"permit":             exec.Shared(semaphore.NewWeighted(1)),
		} {
			holder, _ := writersInOneGate(t, "a", option)
			_, err := holder.EnterYielding(t.Context(), 0)
			require.NoError(t, err, name)

			first, second := writersInOneGate(t, "a", option)
			_, err = first.EnterYielding(t.Context(), 0)
			require.ErrorIs(t, err, exec.ErrBusy, name)

			lookup := func(context.Context) (plan.Call, error) { return plan.Writes("a"), nil }
			_, err = newGate(t, option).ReserveContext("edit", lookup).EnterYielding(t.Context(), 0)
			require.ErrorIs(t, err, exec.ErrBusy, "%s: with a look-up", name)

			holder.Leave()
			_, err = second.EnterYielding(t.Context(), 0)
			require.NoError(t, err, "%s: the first call has left nothing behind", name)
			second.Leave()
		}
	})
}
