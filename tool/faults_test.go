package tool_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// A trait says how a tool of a faulty host behaves. The name of the tool is its place in traits.
type trait struct{ External, Asks, Reads, Exclusive, LooksUp, Fails, HasTimeout bool }

var traits = []trait{
	{}, {Reads: true}, {Asks: true}, {Fails: true}, {LooksUp: true},
	{External: true}, {External: true, Asks: true}, {External: true, Exclusive: true},
	{External: true, LooksUp: true}, {External: true, LooksUp: true, Asks: true},
	{HasTimeout: true}, {External: true, HasTimeout: true},
}

type keyed struct {
	Key string `json:"key"`
}

type plannedCall struct {
	Trait int
	Key   string
}

func (c plannedCall) class() plan.Call {
	switch {
	case traits[c.Trait].Exclusive:
		return plan.Call{}
	case traits[c.Trait].Reads:
		return plan.Reads(c.Key)
	}
	return plan.Writes(c.Key)
}

// A faultyHost takes time in each hook, and has one fault: a cancel, or an observer that fails.
type faultyHost struct {
	calls []plannedCall
	fault string

	mu             sync.Mutex
	random         *rand.Rand
	stepsLeft      int // until the fault
	cancel         context.CancelFunc
	observerFailed bool
	work           []int        // the calls that have run or were handed out, in that order
	answered       map[int]bool // a result has come in time
	rejected       map[int]bool
	wrong          []string
}

func (h *faultyHost) locked(f func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f()
}

func (h *faultyHost) draw(n int) (drawn int) {
	h.locked(func() { drawn = h.random.IntN(n) })
	return drawn
}

// step lets time pass, and reports whether the fault comes now.
func (h *faultyHost) step() (isFault bool) {
	h.locked(func() {
		h.stepsLeft--
		isFault = h.stepsLeft == 0
		if isFault && h.fault == "cancel" {
			h.cancel()
		}
	})
	if h.draw(3) == 0 {
		time.Sleep(time.Duration(h.draw(300)) * time.Millisecond)
	}
	return isFault
}

func (h *faultyHost) request() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	h.locked(func() { h.cancel = cancel })
	return ctx
}

func (h *faultyHost) tools(t require.TestingT) *tool.Set {
	var all []*tool.Tool
	for i, has := range traits {
		spec := tool.Spec[keyed, string]{Name: fmt.Sprint(i), External: has.External}
		spec.Classify = func(in keyed) (plan.Call, error) { return plannedCall{i, in.Key}.class(), nil }
		if has.LooksUp {
			spec.Classify = nil
			spec.ClassifyContext = func(ctx context.Context, in keyed) (plan.Call, error) {
				h.step()
				return plan.Writes(in.Key), ctx.Err()
			}
		}
		if has.HasTimeout {
			spec.Timeout = 700 * time.Millisecond
		}
		if !has.External {
			spec.Run = func(ctx context.Context, _ keyed) (string, error) {
				h.locked(func() { h.work = append(h.work, tool.InvocationOf(ctx).Index) })
				h.step()
				if has.Fails {
					return "", errors.New("failed")
				}
				return "ok", nil
			}
		}
		all = append(all, newTool(t, spec))
	}
	return newSet(t, all...)
}

// answer makes up an answer. inTime says that the message still waits for it.
func (h *faultyHost) answer(index int, external, inTime bool) tool.Answer {
	kind := h.draw(6)
	switch {
	case kind == 0:
		h.locked(func() { h.rejected[index] = true })
		return tool.Answer{}
	case external:
		h.locked(func() { h.answered[index] = inTime })
		return tool.Answer{Result: new(tool.Text(fmt.Sprint("result ", index)))}
	}
	return tool.Answer{Allow: true, Session: kind == 1}
}

func (h *faultyHost) pipeline(hasGracePeriod bool) *tool.Pipeline {
	return &tool.Pipeline{
		Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			h.step()
			if traits[h.calls[c.Index].Trait].Asks {
				return tool.Verdict{Action: tool.Ask}, nil
			}
			return tool.Verdict{Action: tool.Allow}, nil
		},
		Approve: func(ctx context.Context, q tool.Question) (tool.Answer, error) {
			if q.External {
				h.locked(func() { h.work = append(h.work, q.Call.Index) })
			}
			h.step()
			if h.draw(2) == 0 {
				return tool.Answer{}, tool.ErrPending
			}
			mayBeAbandoned := hasGracePeriod && ctx.Err() != nil
			return h.answer(q.Call.Index, q.External, !mayBeAbandoned), nil
		},
		Review: func(_ context.Context, c *tool.Invocation, r tool.Result) (tool.Result, error) {
			if c.Tool == nil || c.Arguments == nil {
				h.locked(func() { h.wrong = append(h.wrong, fmt.Sprint("the review lacks the tool of call ", c.Index)) })
			}
			h.step()
			return r, nil
		},
		Observe: func(context.Context, tool.Event) error {
			isFault := h.step()
			if !isFault || h.fault != "observer" {
				return nil
			}
			h.locked(func() { h.observerFailed = true })
			return errors.New("the disk is full")
		},
	}
}

// someAnswers answers at least one of the open questions.
func (h *faultyHost) someAnswers(results []tool.Result) map[string]tool.Answer {
	answers := map[string]tool.Answer{}
	for i, r := range results {
		isOpen := r.Code == tool.Pending && r.Pending.Question != ""
		if isOpen && (len(answers) == 0 || h.draw(3) == 0) {
			answers[r.Pending.Question] = h.answer(i, r.Pending.External, true)
		}
	}
	return answers
}

func (h *faultyHost) check(t *rapid.T, results []tool.Result) {
	require.Empty(t, h.wrong)
	for position, earlier := range h.work {
		for _, later := range h.work[position+1:] {
			require.NotEqual(t, earlier, later, "a call has run or was handed out twice")
			conflict := plan.Conflict(h.calls[earlier].class(), h.calls[later].class())
			require.False(t, conflict && later < earlier, "call %d has passed call %d", earlier, later)
		}
	}
	for i, r := range results {
		require.NotEqual(t, tool.Pending, r.Code)
		hasWorked := slices.Contains(h.work, i)
		if h.rejected[i] {
			require.False(t, hasWorked && !traits[h.calls[i].Trait].External, "call %d has run after a no", i)
			continue
		}
		if hasWorked {
			require.True(t, r.Code.MayHaveRun(), "call %d has worked, and the model reads: %s", i, r.Text())
		}
		if h.observerFailed { // a result that could not be recorded is withheld
			continue
		}
		if !hasWorked && r.Code != tool.Abandoned {
			require.False(t, r.Code.MayHaveRun(), "call %d has not worked, and the model reads: %s", i, r.Text())
		}
		if h.answered[i] {
			require.Equal(t, fmt.Sprint("result ", i), r.Text())
		}
	}
}

func TestT17FaultsRepeatNoWorkAndHideNone(t *testing.T) {
	anyCall := rapid.Custom(func(t *rapid.T) plannedCall {
		return plannedCall{
			Trait: rapid.IntRange(0, len(traits)-1).Draw(t, "trait"),
			Key:   rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "key"),
		}
	})
	rapid.Check(t, func(t *rapid.T) {
		planned := rapid.SliceOfN(anyCall, 1, 6).Draw(t, "calls")
		var calls []tool.Call
		for _, c := range planned {
			calls = append(calls, call(fmt.Sprint(c.Trait), `{"key":"`+c.Key+`"}`))
		}
		fault := rapid.SampledFrom([]string{"cancel", "observer"}).Draw(t, "fault")
		seed := rapid.Uint64().Draw(t, "seed")
		when := tool.AskWhen(rapid.IntRange(0, 2).Draw(t, "when"))
		skip := rapid.Bool().Draw(t, "skip")
		inDomain, hasGracePeriod := rapid.Bool().Draw(t, "domain"), rapid.Bool().Draw(t, "grace period")
		options := []exec.Option{
			exec.Limit(rapid.SampledFrom([]int{1, 2, 8}).Draw(t, "limit")),
			exec.Admit(rapid.SampledFrom([]func() plan.Admission{plan.NewWaves, plan.NewKeyed}).Draw(t, "admission")),
		}
		if hasGracePeriod {
			options = append(options, exec.GracePeriod(100*time.Millisecond))
		}
		// A fault matters at few moments, so the same message meets one at many of them.
		for moment := 1; moment <= 10*len(calls); moment += 1 + len(calls)/2 {
			rapid.SyncTest(t, func(t *rapid.T) {
				h := &faultyHost{
					calls: planned, fault: fault, stepsLeft: moment, random: rand.New(rand.NewPCG(seed, uint64(moment))),
					answered: map[int]bool{}, rejected: map[int]bool{},
				}
				options := slices.Clip(options)
				if inDomain {
					options = append(options, exec.In(exec.NewDomain()))
				}
				tools, p := h.tools(t), h.pipeline(hasGracePeriod)
				p.AskWhen, p.SkipDependents = when, skip
				take := func(context.Context, []tool.Result) error {
					h.step()
					return nil
				}
				results, err := p.Run(h.request(), tools, calls, options...)
				for round := 0; errors.Is(err, tool.ErrPending); round++ {
					require.Less(t, round, 40, "the message does not end")
					r := tool.Resumption{Calls: calls, Results: stored(t, results), Answers: h.someAnswers(results), Take: take}
					require.NotEmpty(t, r.Answers, "the message waits, and has no question")
					results, err = p.Resume(h.request(), tools, r, options...)
					require.NotNil(t, results, err)
				}
				time.Sleep(time.Hour) // for abandoned hooks and bodies
				h.locked(func() { h.check(t, results) })
			})
		}
	})
}
