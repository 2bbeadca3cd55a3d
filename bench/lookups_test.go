package bench_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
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

// A remoteShop takes a second for each query. Each of its orders has a customer of its own.
type remoteShop struct {
	connection chan struct{} // if set, it is a mutex, on which synctest can wait

	queries    atomic.Int32 // that run now
	overlapped atomic.Bool
}

var oneSecondEach = map[string]time.Duration{"cancel": time.Second, "cancel_with_tree": time.Second, "read": time.Second}

func (s *remoteShop) query() {
	if s.connection != nil {
		s.connection <- struct{}{}
		defer func() { <-s.connection }()
	}
	running := s.queries.Add(1)
	defer s.queries.Add(-1)
	if running > 1 {
		s.overlapped.Store(true)
	}
	time.Sleep(time.Second)
}

func (s *remoteShop) tools(t *testing.T) tool.Tools {
	run := func(_ context.Context, in orderID) (string, error) {
		if in.ID == "shipped" {
			return "", errors.New("the order has been shipped")
		}
		s.query()
		return "ok", nil
	}
	withLookup, err := tool.New(tool.Spec[orderID, string]{
		Name: "cancel",
		ClassifyContext: func(ctx context.Context, in orderID) (plan.Call, error) {
			if ctx.Err() != nil {
				return plan.Call{}, ctx.Err()
			}
			s.query()
			return plan.Writes("orders/"+in.ID, "customers/of "+in.ID), nil
		},
		Run: run,
	})
	require.NoError(t, err)
	withTree, err := tool.New(tool.Spec[orderID, string]{
		Name: "cancel_with_tree",
		Classify: func(in orderID) (plan.Call, error) {
			return plan.Join(plan.Writes("orders/"+in.ID), plan.WritesTree("customers")), nil
		},
		Run: run,
	})
	require.NoError(t, err)
	read, err := tool.New(tool.Spec[orderID, string]{
		Name:     "read",
		Classify: func(in orderID) (plan.Call, error) { return plan.Reads("orders/" + in.ID), nil },
		Run:      run,
	})
	require.NoError(t, err)
	tools, err := tool.NewSet(withLookup, withTree, read)
	require.NoError(t, err)
	return tools
}

func callsOf(name string, ids ...string) (calls []tool.Call) {
	for _, id := range ids {
		calls = append(calls, tool.Call{Name: name, Arguments: `{"ID":"` + id + `"}`})
	}
	return calls
}

func TestTheRecipeChargesOnlyKeywaveForLookups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tools := new(remoteShop).tools(t)
		ratio := func(calls []tool.Call, options ...exec.Option) float64 {
			r, err := ratioWithLookups(t.Context(), tools, calls, oneSecondEach, options...)
			require.NoError(t, err)
			return r
		}
		one, two := callsOf("cancel", "1"), callsOf("cancel", "1", "2")
		inDomain, asThePool := exec.In(exec.NewDomain()), exec.Admit(plan.NewRolling)

		simulated, err := compareTools(t.Context(), tools, two, oneSecondEach)
		require.NoError(t, err)
		assert.Equal(t, simulated.Rolling/2, simulated.Time, "Compare alone shows a gain")
		assert.Equal(t, 1.0, ratio(two))
		assert.Equal(t, 1.5, ratio(two, inDomain))

		assert.Equal(t, 2.0, ratio(one))
		assert.Equal(t, 3.0, ratio(one, inDomain))

		assert.Equal(t, 1.5, ratio(two, asThePool), "it runs the look-ups")
		assert.Equal(t, 1.0, ratio(callsOf("cancel_with_tree", "1", "2"), asThePool))
	})
}

func TestTheRecipeGivesNoRatioAfterAFailureOrACancel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tools := new(remoteShop).tools(t)
		_, err := ratioWithLookups(t.Context(), tools, callsOf("cancel", "1", "shipped"), oneSecondEach)
		assert.ErrorContains(t, err, "has been shipped")

		ctx, cancel := context.WithTimeout(t.Context(), 1500*time.Millisecond)
		defer cancel()
		_, err = ratioWithLookups(ctx, tools, callsOf("cancel", "1"), oneSecondEach)
		assert.ErrorIs(t, err, context.DeadlineExceeded)

		start := time.Now()
		_, err = ratioWithLookups(ctx, tools, callsOf("cancel", "1"), oneSecondEach)
		assert.ErrorIs(t, err, context.DeadlineExceeded)
		assert.Zero(t, time.Since(start), "the first look-up gets the context too")
	})
}

func TestOnOneConnectionThePoolTakesTheSumOfTheTimes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shop := &remoteShop{connection: make(chan struct{}, 1)}
		reads := callsOf("read", "1", "2", "3", "4")
		ratio, err := ratioWithLookups(t.Context(), shop.tools(t), reads, oneSecondEach, exec.Admit(plan.NewRolling))
		require.NoError(t, err)
		assert.Equal(t, 4.0, ratio, "the pool itself, divided by Rolling")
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
		_, err := tool.Run(t.Context(), new(remoteShop).tools(t), calls, observer)
		require.NoError(t, err)
		assert.Equal(t, 2*time.Second, readEnded)
	})
}

func TestConversationsTakeTurnsWithATreeButNotWithALookup(t *testing.T) {
	for name, want := range map[string]time.Duration{"cancel": 3 * time.Second, "cancel_with_tree": 5 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			tools, inDomain, start := new(remoteShop).tools(t), exec.In(exec.NewDomain()), time.Now()
			var users sync.WaitGroup
			for _, id := range []string{"1", "2", "3", "4", "5"} {
				users.Go(func() {
					_, err := tool.Run(t.Context(), tools, callsOf(name, id), inDomain)
					assert.NoError(t, err)
				})
			}
			users.Wait()
			assert.Equal(t, want, time.Since(start), name)
		})
	}
}

// The calls conflict, so only their look-ups can overlap.
func TestLookupsNeedAMutexForASingleConnection(t *testing.T) {
	for _, hasMutex := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			shop := new(remoteShop)
			if hasMutex {
				shop.connection = make(chan struct{}, 1)
			}
			results, err := tool.Run(t.Context(), shop.tools(t), callsOf("cancel", "1", "1"), exec.In(exec.NewDomain()))
			require.NoError(t, err)
			assert.Equal(t, "ok", results[1].Text())
			assert.Equal(t, !hasMutex, shop.overlapped.Load())
		})
	}
}
