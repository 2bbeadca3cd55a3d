package bench_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// These tests check the example TwoRealRuns against a pool that does not use keywave.

const meanTime = 100 * time.Millisecond

// A visit is a call of the shop. It brings its own time, so that all runs do the same work.
type visit struct {
	Tool  string // get, bill, ship or cancel; or agent, a sub-agent that ships three orders
	Order int    // orders 0 and 1 have the same customer, and so on; negative ones do not exist
	Takes time.Duration
}

func (v visit) onlyReads() bool     { return v.Tool == "get" || v.Tool == "bill" }
func (v visit) needsCustomer() bool { return v.Tool == "bill" || v.Tool == "cancel" }

func (v visit) innerVisits() []visit {
	return []visit{{"ship", v.Order, v.Takes}, {"ship", v.Order + 1, v.Takes}, {"ship", v.Order + 2, v.Takes}}
}

func toolCalls(visits []visit) (calls []tool.Call) {
	for _, v := range visits {
		arguments, _ := json.Marshal(v) // it has only a text and numbers
		calls = append(calls, tool.Call{Name: v.Tool, Arguments: string(arguments)})
	}
	return calls
}

// A setting says what a shop and its messages are like.
type setting struct {
	spread        float64 // of the logarithm of a call's time
	lookup        time.Duration
	oneConnection bool
	readsInGroup  bool // the host lets only one read run at a time
	hasCache      bool // the first use of a customer is slow
	hasAgents     bool
	agentsInWaves bool // even in the pool's run
	limit         int  // of the host, but not of its sub-agents; 0: the default
	flatKeys      bool // the keys of customers form no tree
}

func (s setting) drawMessages() (messages [][]visit) {
	names := []string{"get", "get", "get", "bill", "bill", "bill", "ship", "cancel"}
	if s.hasAgents {
		names = append(names, "agent", "agent")
	}
	random := rand.New(rand.NewPCG(1, 1))
	for m := range 30 {
		var message []visit
		for range 2 + random.IntN(5) {
			factor := math.Exp(s.spread*random.NormFloat64() - s.spread*s.spread/2)
			message = append(message, visit{
				Tool:  names[random.IntN(len(names))],
				Order: 20*m + random.IntN(10),
				Takes: time.Duration(factor * float64(meanTime)),
			})
		}
		messages = append(messages, message)
	}
	return messages
}

// A store is the data of one run.
type store struct {
	setting
	connection *semaphore.Weighted
	cached     sync.Map // the customers that have been fetched
}

func (s setting) newStore() *store { return &store{setting: s, connection: semaphore.NewWeighted(1)} }

func (s *store) query(v visit, takes time.Duration) error {
	if v.Order < 0 {
		return errors.New("there is no such order")
	}
	if s.oneConnection {
		_ = s.connection.Acquire(context.Background(), 1) // only a cancel makes it fail
		defer s.connection.Release(1)
	}
	_, isCached := s.cached.Load(v.Order / 2)
	if s.hasCache && v.needsCustomer() && !isCached {
		time.Sleep(meanTime)
		s.cached.Store(v.Order/2, true)
	}
	time.Sleep(takes)
	return nil
}

// uses returns the exact claims of a visit, or those with the tree of all customers.
func (s *store) uses(v visit, withTree bool) plan.Call {
	key, tree := plan.Writes, plan.WritesTree
	if v.onlyReads() {
		key, tree = plan.Reads, plan.ReadsTree
	}
	order := key(fmt.Sprint("orders/", v.Order))
	switch {
	case !v.needsCustomer():
		return order
	case withTree:
		return plan.Join(order, tree("customers"))
	case s.flatKeys:
		return plan.Join(order, key(fmt.Sprint("customers:", v.Order/2)))
	}
	return plan.Join(order, key(fmt.Sprint("customers/", v.Order/2)))
}

// tools returns tools that check their claims before each query.
func (s *store) tools(forPool bool) (tool.Tools, error) {
	set, err := tool.NewSet()
	if err != nil {
		return nil, err
	}
	for _, name := range []string{"get", "bill", "ship", "cancel", "agent"} {
		spec := tool.Spec[visit, string]{Name: name}
		spec.Run = func(ctx context.Context, v visit) (string, error) {
			if err := exec.CheckClaims(ctx, s.uses(v, false)); err != nil {
				return "", err
			}
			return "ok", s.query(v, v.Takes)
		}
		switch {
		case name == "agent":
			spec.MakesCalls = true
			spec.Run = func(ctx context.Context, v visit) (string, error) {
				return s.runAgent(ctx, set, v, forPool)
			}
		case forPool || !(visit{Tool: name}).needsCustomer():
			spec.Classify = func(v visit) (plan.Call, error) { return s.uses(v, true), nil }
		default:
			spec.ClassifyContext = func(_ context.Context, v visit) (plan.Call, error) {
				return s.uses(v, false), s.query(v, s.lookup)
			}
		}
		made, err := tool.New(spec)
		if err != nil {
			return nil, err
		}
		if err := set.Swap(nil, made); err != nil {
			return nil, err
		}
	}
	return set, nil
}

func (s *store) runAgent(ctx context.Context, tools tool.Tools, v visit, forPool bool) (string, error) {
	var options []exec.Option
	if forPool && !s.agentsInWaves {
		options = append(options, exec.Admit(plan.NewRolling))
	}
	results, err := tool.Run(ctx, tools, toolCalls(v.innerVisits()), options...)
	for _, r := range results {
		if r.IsError {
			return "", errors.New(r.Text())
		}
	}
	return "ok", err
}

func (s setting) newHost() host {
	h := host{domain: []exec.Option{
		exec.In(exec.NewDomain()),
		exec.Tenant(func(context.Context) (string, error) { return "north", nil }),
	}}
	h.newTools = func(forPool bool) (tool.Tools, error) { return s.newStore().tools(forPool) }
	if s.limit > 0 {
		h.options = append(h.options, exec.Limit(s.limit))
	}
	if s.readsInGroup {
		h.options = append(h.options, exec.Group(semaphore.NewWeighted(1), "get", "bill"))
	}
	return h
}

// runInPool is a rolling pool without keywave.
func (s *store) runInPool(message []visit) {
	var reads errgroup.Group
	reads.SetLimit(cmp.Or(s.limit, 8))
	for _, v := range message {
		if v.onlyReads() && !s.readsInGroup {
			reads.Go(func() error { return s.query(v, v.Takes) })
			continue
		}
		_ = reads.Wait()
		if v.Tool == "agent" {
			s.runInPool(v.innerVisits())
		} else {
			_ = s.query(v, v.Takes)
		}
	}
	_ = reads.Wait()
}

// trueRatio divides keywave's time by that of runInPool. It uses nothing of the example.
func (s setting) trueRatio(t *testing.T, messages [][]visit) float64 {
	h := s.newHost()
	options := slices.Concat(h.options, h.domain)
	tools, err := s.newStore().tools(false)
	require.NoError(t, err)
	start := time.Now()
	for _, message := range messages {
		results, err := tool.Run(t.Context(), tools, toolCalls(message), options...)
		require.NoError(t, err)
		for _, r := range results {
			require.Equal(t, "ok", r.Text())
		}
	}
	own := time.Since(start)

	data := s.newStore()
	start = time.Now()
	for _, message := range messages {
		data.runInPool(message)
	}
	return float64(own) / float64(time.Since(start))
}

func (h host) compareVisits(ctx context.Context, messages ...[]visit) (float64, error) {
	var calls [][]tool.Call
	for _, message := range messages {
		calls = append(calls, toolCalls(message))
	}
	return h.compareWithPool(ctx, calls)
}

func TestTwoRealRunsGiveTheRatioToARealPool(t *testing.T) {
	const lookup = meanTime / 20
	for name, s := range map[string]setting{
		"equal times":    {lookup: lookup},
		"varying times":  {lookup: lookup, spread: 0.5},
		"one connection": {lookup: lookup, spread: 0.5, oneConnection: true},
		"a cache":        {lookup: lookup, hasCache: true},
		"sub-agents":     {lookup: lookup, spread: 0.5, hasAgents: true},
		"a limit":        {lookup: lookup, hasAgents: true, limit: 2},
		"a group":        {spread: 0.5, readsInGroup: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			messages := s.drawMessages()
			ratio, err := s.newHost().compareVisits(t.Context(), messages...)
			require.NoError(t, err)
			// In a group, keywave's own time varies by up to 1% with the read that gets the permit first.
			assert.InEpsilon(t, s.trueRatio(t, messages), ratio, 0.02, name)
		})
	}
}

func TestEachRuleForThePoolsRunMatters(t *testing.T) {
	warm := setting{hasCache: true}.newStore()
	for name, tt := range map[string]struct {
		setting setting
		spoil   func(*host)
	}{
		"the same options": {setting{readsInGroup: true}, func(h *host) {
			h.domain, h.options = append(h.domain, h.options...), nil
		}},
		"empty caches": {warm.setting, func(h *host) { h.newTools = warm.tools }},
		"also in sub-agents": {setting{hasAgents: true}, func(h *host) {
			*h = setting{hasAgents: true, agentsInWaves: true}.newHost()
		}},
		"no look-ups": {setting{lookup: meanTime}, func(h *host) {
			newTools := h.newTools
			h.newTools = func(bool) (tool.Tools, error) { return newTools(false) }
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			messages := tt.setting.drawMessages()[:10]
			h := tt.setting.newHost()
			tt.spoil(&h)
			ratio, err := h.compareVisits(t.Context(), messages...)
			require.NoError(t, err)
			deviation := math.Abs(ratio/tt.setting.trueRatio(t, messages) - 1)
			assert.Greater(t, deviation, 0.05, name)
		})
	}
}

func TestTwoRealRunsGiveARatioOnlyIfTheSameCallsFail(t *testing.T) {
	get, bill, missing := visit{"get", 1, meanTime}, visit{"bill", 1, meanTime}, visit{"cancel", -1, meanTime}
	synctest.Test(t, func(t *testing.T) {
		ratio, err := setting{}.newHost().compareVisits(t.Context(), []visit{missing, get})
		require.NoError(t, err)
		assert.Equal(t, 1.0, ratio)

		_, err = setting{flatKeys: true}.newHost().compareVisits(t.Context(), []visit{get}, []visit{get, get, bill})
		assert.ErrorContains(t, err, `call 3 of message 2 has failed in only one run: keywave gave "ok", and the pool`)
		assert.ErrorContains(t, err, "customers:0")

		ownFails := host{newTools: func(forPool bool) (tool.Tools, error) {
			return setting{flatKeys: true}.newStore().tools(!forPool)
		}}
		_, err = ownFails.compareVisits(t.Context(), []visit{get, bill})
		assert.ErrorContains(t, err, `and the pool "ok"`)

		for _, messages := range [][][]visit{nil, {{}}, {{missing}}, {{{"agent", -1, meanTime}}}} {
			_, err = setting{}.newHost().compareVisits(t.Context(), messages...)
			assert.ErrorContains(t, err, "no call has succeeded")
		}
	})
}

func TestACancelInEitherRunGivesNoRatio(t *testing.T) {
	for _, cancelAt := range []time.Duration{time.Second, 90 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), cancelAt)
			defer cancel()
			_, err := setting{}.newHost().compareVisits(ctx, []visit{{"get", 1, time.Minute}})
			assert.ErrorIs(t, err, context.DeadlineExceeded)
		})
	}
}

// With the mean time for every call, the simulation misses that a wave waits for its slowest one.
func TestEqualTimesOverstateTheGain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := setting{spread: 1}
		messages := s.drawMessages()
		tools, err := s.newStore().tools(true) // without look-ups, so that only the times differ
		require.NoError(t, err)
		takes := map[string]time.Duration{"get": meanTime, "bill": meanTime, "ship": meanTime, "cancel": meanTime}
		var waves, pool time.Duration
		for _, message := range messages {
			simulated, err := compareTools(t.Context(), tools, toolCalls(message), takes)
			require.NoError(t, err)
			waves += simulated.Time
			pool += simulated.Rolling
		}
		withoutLookups := host{newTools: func(bool) (tool.Tools, error) { return s.newStore().tools(true) }}
		measured, err := withoutLookups.compareVisits(t.Context(), messages...)
		require.NoError(t, err)
		assert.Less(t, float64(waves)/float64(pool), measured-0.05)
	})
}
