package bench_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// These tests check what this package's page and step 2 of tool/DECLARING.md say about look-ups.

type orderID struct{ ID string }

// remoteShop returns tools that take a second for each query. Each order has a customer of its own,
// which a cancellation either looks up, or covers with a tree.
func remoteShop(t *testing.T, withLookup bool) tool.Tools {
	run := func(context.Context, orderID) (string, error) {
		time.Sleep(time.Second)
		return "ok", nil
	}
	spec := tool.Spec[orderID, string]{Name: "cancel", Run: run}
	if withLookup {
		spec.ClassifyContext = func(_ context.Context, in orderID) (plan.Call, error) {
			time.Sleep(time.Second)
			return plan.Writes("orders/"+in.ID, "customers/of "+in.ID), nil
		}
	} else {
		spec.Classify = func(in orderID) (plan.Call, error) {
			return plan.Join(plan.Writes("orders/"+in.ID), plan.WritesTree("customers")), nil
		}
	}
	cancel, err := tool.New(spec)
	require.NoError(t, err)
	read, err := tool.New(tool.Spec[orderID, string]{
		Name:     "read",
		Classify: func(in orderID) (plan.Call, error) { return plan.Reads("orders/" + in.ID), nil },
		Run:      run,
	})
	require.NoError(t, err)
	tools, err := tool.NewSet(cancel, read)
	require.NoError(t, err)
	return tools
}

func callsOf(name string, ids ...string) (calls []tool.Call) {
	for _, id := range ids {
		calls = append(calls, tool.Call{Name: name, Arguments: `{"ID":"` + id + `"}`})
	}
	return calls
}

func TestOnlyKeywavePaysForLookups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ratio := func(calls []tool.Call, domain ...exec.Option) float64 {
			shop := host{domain: domain, newTools: func(forPool bool) (tool.Tools, error) {
				return remoteShop(t, !forPool), nil
			}}
			r, err := shop.compareWithPool(t.Context(), [][]tool.Call{calls})
			require.NoError(t, err)
			return r
		}
		one, two := callsOf("cancel", "1"), callsOf("cancel", "1", "2")
		inDomain := exec.In(exec.NewDomain())

		simulated, err := compareTools(t.Context(), remoteShop(t, true), two, map[string]time.Duration{"cancel": time.Second})
		require.NoError(t, err)
		assert.Equal(t, simulated.Rolling/2, simulated.Time, "Compare alone shows a gain")
		assert.Equal(t, 1.0, ratio(two))
		assert.Equal(t, 1.5, ratio(two, inDomain))

		assert.Equal(t, 2.0, ratio(one))
		assert.Equal(t, 3.0, ratio(one, inDomain))
	})
}

func TestALookupDelaysItsWholeMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var readEnded time.Duration
		start := time.Now()
		observer := exec.Observe(func(e exec.Event) {
			if e.Step == exec.Settled && e.Call == 0 {
				readEnded = time.Since(start)
			}
		})
		calls := append(callsOf("read", "1"), callsOf("cancel", "2")...)
		_, err := tool.Run(t.Context(), remoteShop(t, true), calls, observer)
		require.NoError(t, err)
		assert.Equal(t, 2*time.Second, readEnded)
	})
}

func TestConversationsTakeTurnsWithATreeButNotWithALookup(t *testing.T) {
	for withLookup, want := range map[bool]time.Duration{true: 3 * time.Second, false: 5 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			tools, inDomain, start := remoteShop(t, withLookup), exec.In(exec.NewDomain()), time.Now()
			var users sync.WaitGroup
			for _, id := range []string{"1", "2", "3", "4", "5"} {
				users.Go(func() {
					_, err := tool.Run(t.Context(), tools, callsOf("cancel", id), inDomain)
					assert.NoError(t, err)
				})
			}
			users.Wait()
			assert.Equal(t, want, time.Since(start), "with a look-up: %v", withLookup)
		})
	}
}
