package tool_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// These times lie on both sides of that for which a call keeps its claims in a busy lane.
var mixedMilliseconds = []time.Duration{0, 0, 1, 30, 100, 150, 1000, 3000}

func mixedPause(n int) { time.Sleep(mixedMilliseconds[n%len(mixedMilliseconds)] * time.Millisecond) }

// A booking is the arguments of a call to a ledger.
type booking struct {
	Number, Order, Customer, Pause int
	Fails, Asks, IsAllowed         bool
}

func (b booking) order() string    { return fmt.Sprint("orders/", b.Order) }
func (b booking) customer() string { return fmt.Sprint("customers/", b.Customer) }

// A mixedLedger has tools whose results show the order of conflicting calls.
type mixedLedger struct {
	owners sync.Map // from the key of an order to that of its customer

	mu      sync.Mutex
	history map[string]string
}

func (l *mixedLedger) use(key string, b booking, access plan.Access) (string, error) {
	mixedPause(b.Pause)
	if b.Fails {
		return "", errors.New("failed")
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if access == plan.Write {
		l.history[key] += fmt.Sprint(b.Number, ";")
	}
	return key + "=" + l.history[key], nil
}

func newMixedLedger(t *testing.T) (*mixedLedger, tool.Tools) {
	l := &mixedLedger{history: map[string]string{}}
	l.owners.Store("orders/0", "customers/0")
	l.owners.Store("orders/1", "customers/1")
	type spec = tool.Spec[booking, string]
	var tools []*tool.Tool
	for _, s := range []spec{{
		Name:     "write",
		Classify: func(b booking) (plan.Call, error) { return plan.Writes(b.customer()), nil },
		Run:      func(_ context.Context, b booking) (string, error) { return l.use(b.customer(), b, plan.Write) },
	}, {
		Name:     "read",
		Classify: func(b booking) (plan.Call, error) { return plan.Reads(b.customer()), nil },
		Run:      func(_ context.Context, b booking) (string, error) { return l.use(b.customer(), b, plan.Read) },
	}, {
		Name: "move",
		Run: func(_ context.Context, b booking) (string, error) {
			if _, exists := l.owners.Load(b.order()); exists && !b.Fails {
				l.owners.Store(b.order(), b.customer())
			}
			return l.use(b.order(), b, plan.Write)
		},
	}, {
		Name:     "create",
		Classify: func(b booking) (plan.Call, error) { return plan.Writes(b.order()), nil },
		Run: func(_ context.Context, b booking) (string, error) {
			if !b.Fails {
				l.owners.LoadOrStore(b.order(), b.customer())
			}
			return l.use(b.order(), b, plan.Write)
		},
	}, {
		Name: "refund",
		ClassifyContext: func(_ context.Context, b booking) (plan.Call, error) {
			owner, exists := l.owners.Load(b.order())
			mixedPause(b.Pause + b.Number)
			if !exists {
				return plan.Call{}, errors.New("no such order")
			}
			return plan.Writes(b.order(), owner.(string)), nil
		},
		Run: func(_ context.Context, b booking) (string, error) {
			owner, _ := l.owners.Load(b.order())
			return l.use(owner.(string), b, plan.Write)
		},
	}} {
		tools = append(tools, newTool(t, s))
	}
	return l, newSet(t, tools...)
}

// A mixedMessage is random calls, with settings that affect their results.
type mixedMessage struct {
	calls          []tool.Call
	bookings       []booking
	skipDependents bool
	askWhen        tool.AskWhen
}

func newMixedMessage(r *rand.Rand) mixedMessage {
	m := mixedMessage{skipDependents: r.IntN(2) == 0, askWhen: tool.AskWhen(r.IntN(3))}
	names := []string{"write", "write", "read", "read", "move", "create", "refund", "refund", "refund", "unknown"}
	for n := range 2 + r.IntN(7) {
		b := booking{Number: n, Order: r.IntN(3), Customer: r.IntN(3), Pause: r.IntN(8),
			Fails: r.IntN(10) == 0, Asks: r.IntN(2) == 0, IsAllowed: r.IntN(3) > 0}
		arguments, _ := json.Marshal(b)
		m.calls = append(m.calls, tool.Call{Name: names[r.IntN(len(names))], Arguments: string(arguments)})
		m.bookings = append(m.bookings, b)
	}
	return m
}

// pipeline returns hooks of which some are slow, and some answer later. Both are sets of bits.
func (m mixedMessage) pipeline(slow, later uint64) *tool.Pipeline {
	lag := func(bit int) {
		if slow>>bit&3 == 3 {
			mixedPause(int(slow>>60) + bit)
		}
	}
	return &tool.Pipeline{SkipDependents: m.skipDependents, AskWhen: m.askWhen,
		Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			lag(c.Index)
			if m.bookings[c.Index].Asks {
				return tool.Verdict{Action: tool.Ask}, nil
			}
			return tool.Verdict{Action: tool.Allow}, nil
		},
		Review: func(_ context.Context, c *tool.Invocation, r tool.Result) (tool.Result, error) {
			lag(c.Index + 20)
			return r, nil
		},
		Approve: func(_ context.Context, q tool.Question) (tool.Answer, error) {
			lag(q.Call.Index + 40)
			if later>>q.Call.Index&1 == 1 {
				return tool.Answer{}, tool.ErrPending
			}
			return tool.Answer{Allow: m.bookings[q.Call.Index].IsAllowed}, nil
		}}
}

// runToTheEnd answers the open questions one at a time, in any order.
func (m mixedMessage) runToTheEnd(t *testing.T, r *rand.Rand, tools tool.Tools, opts []exec.Option) []tool.Result {
	slow, later := r.Uint64(), r.Uint64()
	results, err := m.pipeline(slow, later).Run(t.Context(), tools, m.calls, opts...)
	for round := 0; errors.Is(err, tool.ErrPending) && round < 30; round++ {
		var open []int
		for i, result := range results {
			if result.Pending != nil && result.Pending.Question != "" {
				open = append(open, i)
			}
		}
		require.NotEmpty(t, open)
		i := open[r.IntN(len(open))]
		results, err = m.pipeline(slow, later).Resume(t.Context(), tools, tool.Resumption{
			Calls: m.calls, Results: results,
			Answers: map[string]tool.Answer{results[i].Pending.Question: {Allow: m.bookings[i].IsAllowed}},
			Take:    func(context.Context, []tool.Result) error { return nil },
		}, opts...)
	}
	require.NoError(t, err)
	return results
}

// keepCustomersBusy runs other sessions that claim the customers, until stop is called.
func keepCustomersBusy(t *testing.T, sessions int, domain exec.Option) (stop func()) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Hour)
	var all sync.WaitGroup
	for i := range sessions {
		all.Go(func() {
			for n := i; ctx.Err() == nil; n++ {
				_, _ = exec.Run(ctx, []plan.Call{plan.Writes(booking{Customer: n % 3}.customer())},
					func(context.Context, int) (int, error) { time.Sleep(700 * time.Millisecond); return 0, nil }, domain)
			}
		})
	}
	return func() {
		assert.NoError(t, ctx.Err(), "the message has starved")
		cancel()
		all.Wait()
	}
}

// The messages have look-ups, slow hooks, late approvals and busy neighbors.
func TestT12RandomMixesHaveTheSerialResults(t *testing.T) {
	seeds := uint64(25)
	if os.Getenv("KEYWAVE_EXHAUSTIVE") != "" {
		seeds = 500
	}
	for seed := range seeds {
		synctest.Test(t, func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			m := newMixedMessage(r)
			serial, tools := newMixedLedger(t)
			want, err := m.pipeline(0, 0).Run(t.Context(), tools, m.calls, exec.Limit(1))
			require.NoError(t, err)

			admission := []func() plan.Admission{plan.NewKeyed, plan.NewWaves, plan.NewRolling}[r.IntN(3)]
			opts := []exec.Option{exec.Limit(1 + r.IntN(5)), exec.Admit(admission), exec.Group(semaphore.NewWeighted(1), "refund")}
			if r.IntN(3) > 0 {
				domain := exec.In(exec.NewDomain())
				opts = append(opts, domain)
				defer keepCustomersBusy(t, r.IntN(4), domain)()
			}
			parallel, tools := newMixedLedger(t)
			got := m.runToTheEnd(t, r, tools, opts)

			assert.Equal(t, serial.history, parallel.history, "seed %d", seed)
			for i := range want {
				neitherRan := want[i].IsError && got[i].IsError && !want[i].Code.MayHaveRun() && !got[i].Code.MayHaveRun()
				reasonCanDiffer := neitherRan && m.skipDependents && m.askWhen == tool.AskFirst
				if !reasonCanDiffer {
					assert.Equal(t, want[i].Text(), got[i].Text(), "seed %d, call %d", seed, i+1)
				}
			}
		})
	}
}

// The second call fails after the fourth and the fifth.
func TestT9AResumptionKnowsFailuresInAnyOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tools := newSet(t, actTool(t))
		calls := acts(act{Writes: "a"}, act{Writes: "b", Takes: time.Minute, Fails: true}, act{Writes: "ab"},
			act{Writes: "c", Fails: true}, act{Writes: "d", Fails: true})
		p := &tool.Pipeline{SkipDependents: true,
			Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
				if c.Index == 0 {
					return tool.Verdict{Action: tool.Ask}, nil
				}
				return tool.Verdict{Action: tool.Allow}, nil
			},
			Approve: func(context.Context, tool.Question) (tool.Answer, error) { return tool.Answer{}, tool.ErrPending }}
		results, err := p.Run(t.Context(), tools, calls)
		require.ErrorIs(t, err, tool.ErrPending)
		results, err = p.Resume(t.Context(), tools, tool.Resumption{Calls: calls, Results: results,
			Answers: map[string]tool.Answer{results[0].Pending.Question: {Allow: true}},
			Take:    func(context.Context, []tool.Result) error { return nil }})
		require.NoError(t, err)
		assert.Equal(t, tool.NotRun, results[2].Code)
	})
}
