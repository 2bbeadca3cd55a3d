package tool_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

func later(context.Context, tool.Question) (tool.Answer, error) {
	return tool.Answer{}, tool.ErrPending
}

func take(context.Context, []tool.Result) error { return nil }

// postponing returns a pipeline for acts, whose answers all come later.
func postponing() *tool.Pipeline { return &tool.Pipeline{Policy: careful(nil).Policy, Approve: later} }

// stored returns the results as another process would read them.
func stored(t require.TestingT, results []tool.Result) (read []tool.Result) {
	data, err := json.Marshal(results)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(data, &read))
	return read
}

// historyTool runs acts. The result of each names the calls that have written its keys before.
func historyTool(t require.TestingT) *tool.Tool {
	var mu sync.Mutex
	writers := map[rune][]int{}
	return newTool(t, tool.Spec[act, [][]int]{Name: "act", Classify: act.class,
		Run: func(ctx context.Context, a act) (seen [][]int, err error) {
			time.Sleep(a.Takes)
			if a.Fails {
				return nil, errors.New("failed")
			}
			mu.Lock()
			defer mu.Unlock()
			for _, key := range a.Reads + a.Writes {
				seen = append(seen, slices.Clone(writers[key]))
			}
			for _, key := range a.Writes {
				writers[key] = append(writers[key], tool.InvocationOf(ctx).Index)
			}
			return seen, nil
		}})
}

func TestT12ARestartAtEveryQuestionGivesTheSerialResults(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all := rapid.SliceOfN(anyAct, 3, 10).Draw(t, "message")
		skip := rapid.Bool().Draw(t, "skip")
		when := tool.AskWhen(rapid.IntRange(0, 2).Draw(t, "when"))
		admission := rapid.SampledFrom([]func() plan.Admission{plan.NewWaves, plan.NewKeyed, plan.NewSerial}).Draw(t, "admission")
		message := acts(all...)
		if typo := rapid.IntRange(0, 30).Draw(t, "typo"); typo > 0 && typo < len(message) {
			message[typo].Name = "typo"
		}
		answerTo := func(reason string) tool.Answer {
			// The effect of "always" depends on the order of the questions.
			return tool.Answer{Allow: reason != "no", Session: reason == "always" && skip && when != tool.AskFirst}
		}
		pipeline := func(s *tool.Session) *tool.Pipeline {
			p := postponing()
			p.SkipDependents, p.AskWhen = skip, when
			p.Session = func(context.Context) *tool.Session { return s }
			return p
		}
		rapid.SyncTest(t, func(t *rapid.T) {
			serial := pipeline(nil)
			serial.Approve = func(_ context.Context, q tool.Question) (tool.Answer, error) { return answerTo(q.Reason), nil }
			want, err := serial.Run(t.Context(), newSet(t, historyTool(t)), message, exec.Limit(1))
			require.NoError(t, err)

			tools, session := newSet(t, historyTool(t)), new(tool.Session)
			opts := []exec.Option{exec.Admit(admission), exec.In(exec.NewDomain())}
			results, err := pipeline(session).Run(t.Context(), tools, message, opts...)
			answered := map[int]bool{}
			for errors.Is(err, tool.ErrPending) {
				i := rapid.SampledFrom(openQuestions(results)).Draw(t, "answered")
				require.False(t, answered[i], "asked twice")
				answered[i] = true
				answers := map[string]tool.Answer{results[i].Pending.Question: answerTo(results[i].Pending.Reason)}
				r := tool.Resumption{Calls: message, Results: stored(t, results), Answers: answers, Take: take}
				results, err = pipeline(session).Resume(t.Context(), tools, r, opts...)
			}
			require.NoError(t, err)
			for i := range results {
				// With answers that come at once, AskFirst also asks about calls that are then skipped.
				if when == tool.AskFirst && want[i].Code == tool.ApprovalRejected && results[i].Code == tool.NotRun {
					want[i] = results[i]
				}
			}
			if skip && when == tool.AskFirst { // so a skipped call can name another cause
				require.Equal(t, codes(want), codes(results))
				return
			}
			require.Equal(t, texts(want), texts(results))
		})
	})
}

// paused runs a message whose first call is postponed, and returns it with an answer.
func paused(t *testing.T, tools tool.Tools, a tool.Answer) tool.Resumption {
	message := acts(act{Writes: "a", Answer: "yes"}, act{Reads: "a"}, act{Writes: "b"})
	results, err := postponing().Run(t.Context(), tools, message)
	require.ErrorIs(t, err, tool.ErrPending)
	require.Equal(t, []tool.Code{tool.Pending, tool.Pending, ""}, codes(results))
	answers := map[string]tool.Answer{results[0].Pending.Question: a}
	return tool.Resumption{Calls: message, Results: stored(t, results), Answers: answers, Take: take}
}

func TestT12ThePolicyDecidesAgainFirst(t *testing.T) {
	tools := newSet(t, actTool(t))
	for _, c := range []struct {
		allow   bool
		verdict tool.Verdict
		want    tool.Code
	}{
		{true, tool.Verdict{Action: tool.Ask}, ""},
		{true, tool.Verdict{Action: tool.Deny}, tool.Denied},
		{true, tool.Verdict{Action: tool.Ask, Scope: "another"}, tool.Pending},
		{false, tool.Verdict{Action: tool.Allow}, tool.ApprovalRejected},
	} {
		p := postponing()
		p.Policy = func(context.Context, *tool.Invocation) (tool.Verdict, error) { return c.verdict, nil }
		results, _ := p.Resume(t.Context(), tools, paused(t, tools, tool.Answer{Allow: c.allow}))
		assert.Equal(t, c.want, results[0].Code)
	}
}

func TestT12AnAnswerCountsOnlyForWhatWasShown(t *testing.T) {
	tools := newSet(t, actTool(t))
	r := paused(t, tools, tool.Answer{Allow: true})
	r.Calls[0] = acts(act{Writes: "ac", Answer: "yes"})[0]
	results, err := postponing().Resume(t.Context(), tools, r)
	require.ErrorIs(t, err, tool.ErrPending)
	assert.NotContains(t, r.Answers, results[0].Pending.Question)

	equal := paused(t, tools, tool.Answer{})
	equal.Answers = r.Answers
	_, err = postponing().Resume(t.Context(), tools, equal)
	assert.ErrorIs(t, err, tool.ErrNoQuestion)
}

func TestAnOpenQuestionIsNotAskedAgain(t *testing.T) {
	tools := newSet(t, actTool(t))
	r := paused(t, tools, tool.Answer{})
	r.Answers = nil
	var asked []int
	results, err := careful(&asked).Resume(t.Context(), tools, r)
	require.ErrorIs(t, err, tool.ErrPending)
	assert.Equal(t, r.Results, results)
	assert.Empty(t, asked)
}

func TestT12TwoReplicasRunTheCallsOnce(t *testing.T) {
	tools := newSet(t, actTool(t))
	r := paused(t, tools, tool.Answer{Allow: true})
	var takers, started, succeeded atomic.Int32
	r.Take = func(_ context.Context, interrupted []tool.Result) error {
		assert.Equal(t, []tool.Code{tool.Interrupted, tool.Interrupted, ""}, codes(interrupted))
		if takers.Add(1) > 1 {
			return errors.New("taken")
		}
		return nil
	}
	var replicas sync.WaitGroup
	for range 2 {
		p := postponing()
		p.Observe = func(_ context.Context, e tool.Event) error {
			assert.NotEqual(t, 2, e.Call.Index, "it had finished")
			if e.Stage == tool.Started {
				started.Add(1)
			}
			return nil
		}
		replicas.Go(func() {
			_, err := p.Resume(t.Context(), tools, r, exec.Limit(1))
			if err == nil {
				succeeded.Add(1)
			}
		})
	}
	replicas.Wait()
	assert.EqualValues(t, 2, started.Load())
	assert.EqualValues(t, 1, succeeded.Load())
}

func TestABadResumptionTakesNothing(t *testing.T) {
	tools := newSet(t, actTool(t))
	for want, spoil := range map[string]func(*tool.Resumption){
		"Take is missing":        func(r *tool.Resumption) { r.Take = nil },
		"3 calls have 2 results": func(r *tool.Resumption) { r.Results = r.Results[:2] },
		"Pending is missing":     func(r *tool.Resumption) { r.Results[1].Pending = nil },
		"unexpected end":         func(r *tool.Resumption) { r.Results[1].Pending.State = []byte("{") },
		"call 4 of 3":            func(r *tool.Resumption) { r.Results[1].Pending.State = []byte(`{"precedents":[{"call":3}]}`) },
		"call 0 of 3":            func(r *tool.Resumption) { r.Results[1].Pending.State = []byte(`{"precedents":[{"call":-1}]}`) },
		"no such question":       func(r *tool.Resumption) { r.Answers[""] = tool.Answer{Allow: true} },
	} {
		r := paused(t, tools, tool.Answer{Allow: true})
		r.Take = func(context.Context, []tool.Result) error { return errors.New("taken") }
		spoil(&r)
		results, err := postponing().Resume(t.Context(), tools, r)
		assert.ErrorContains(t, err, want)
		assert.Nil(t, results)
	}
}

func TestAnInnerCallCannotBePostponed(t *testing.T) {
	tools := newSet(t, actTool(t))
	outer := free(t, "outer", func(ctx context.Context) (string, error) {
		results, err := tool.Run(ctx, tools, acts(act{Answer: "yes"}))
		assert.Equal(t, tool.ApprovalUnavailable, results[0].Code)
		return results[0].Text(), err
	})
	results := run(t, postponing(), newSet(t, outer), call("outer", ""))
	assert.Contains(t, results[0].Text(), "cannot wait for a later answer")
}

// allowingFirst runs a message until it is pending, and answers the question about its first call.
func allowingFirst(t *testing.T, p *tool.Pipeline, tools tool.Tools, all ...act) tool.Resumption {
	results, err := p.Run(t.Context(), tools, acts(all...))
	require.ErrorIs(t, err, tool.ErrPending)
	answers := map[string]tool.Answer{results[0].Pending.Question: {Allow: true}}
	return tool.Resumption{Calls: acts(all...), Results: stored(t, results), Answers: answers, Take: take}
}

func TestALateApprovalEndsIfTheScopeChangesDuringAWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var amount atomic.Value
		amount.Store("10")
		p, tools, domain := postponing(), newSet(t, actTool(t)), exec.In(exec.NewDomain())
		p.Policy = func(context.Context, *tool.Invocation) (tool.Verdict, error) {
			return tool.Verdict{Action: tool.Ask, Scope: amount.Load().(string)}, nil
		}
		r := allowingFirst(t, p, tools, act{Writes: "a"})
		go exec.Run(t.Context(), []plan.Call{plan.Writes("a")}, func(context.Context, int) (none, error) {
			time.Sleep(time.Second)
			amount.Store("1000")
			return none{}, nil
		}, domain)
		synctest.Wait()
		results, _ := p.Resume(t.Context(), tools, r, domain)
		assert.False(t, results[0].Code.MayHaveRun())
	})
}

func TestASecondAnswerDuringAResumptionIsNoDuplicate(t *testing.T) {
	tools := newSet(t, actTool(t))
	first := allowingFirst(t, postponing(), tools, act{Writes: "a", Answer: "yes"}, act{Writes: "b", Answer: "yes"})
	second := first
	second.Answers = map[string]tool.Answer{first.Results[1].Pending.Question: {Allow: true}}
	first.Take = func(ctx context.Context, interrupted []tool.Result) error {
		second.Results = stored(t, interrupted)
		_, err := postponing().Resume(ctx, tools, second)
		assert.ErrorIs(t, err, exec.ErrBusy)
		return nil
	}
	results, _ := postponing().Resume(t.Context(), tools, first)
	assert.Contains(t, second.Answers, results[1].Pending.Question)
}

func TestARejectedCallIsNeverInterrupted(t *testing.T) {
	tools := newSet(t, actTool(t))
	r := paused(t, tools, tool.Answer{})
	r.Take = func(_ context.Context, interrupted []tool.Result) error {
		assert.False(t, interrupted[0].Code.MayHaveRun(), interrupted[0].Text())
		return nil
	}
	_, err := postponing().Resume(t.Context(), tools, r)
	require.NoError(t, err)
}

func TestAnOpenQuestionSurvivesACancelledResumption(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tools := newSet(t, actTool(t))
		slow := act{Writes: "a", Answer: "yes", Takes: time.Minute}
		r := allowingFirst(t, postponing(), tools, slow, act{Writes: "b", Answer: "yes"}, act{Reads: "b"})
		request, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		results, _ := postponing().Resume(request, tools, r, exec.Limit(1))
		assert.Equal(t, []tool.Code{tool.Pending, tool.Pending}, codes(results[1:]))
	})
}

func TestAClosedLaneTakesNothing(t *testing.T) {
	tools := newSet(t, actTool(t))
	r := paused(t, tools, tool.Answer{Allow: true})
	r.Take = func(context.Context, []tool.Result) error { return errors.New("taken") }
	l, err := postponing().Open(t.Context(), tools)
	require.NoError(t, err)
	require.NoError(t, l.Close())
	assert.ErrorIs(t, l.Resume(r, nil), exec.ErrClosed)
}

func TestNoCallStaysPendingWithoutAQuestion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tools, domain := newSet(t, actTool(t)), exec.In(exec.NewDomain())
		message := acts(act{Writes: "a", Answer: "yes"}, act{Writes: "b", Answer: "yes"})
		results, err := postponing().Run(t.Context(), tools, message)
		require.ErrorIs(t, err, tool.ErrPending)
		answers := map[string]tool.Answer{results[1].Pending.Question: {Allow: true}}

		// The policy closes the open question, and the approved call waits until the cancel.
		p := postponing()
		p.Policy = func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			if c.Index == 0 {
				return tool.Verdict{Action: tool.Deny}, nil
			}
			return tool.Verdict{Action: tool.Ask}, nil
		}
		var other sync.WaitGroup
		defer other.Wait()
		other.Go(func() { _, _ = tool.Run(t.Context(), tools, acts(act{Writes: "b", Takes: time.Minute}), domain) })
		synctest.Wait()
		request, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		r := tool.Resumption{Calls: message, Results: results, Answers: answers, Take: take}
		results, err = p.Resume(request, tools, r, domain)
		assert.NotErrorIs(t, err, tool.ErrPending)
		assert.Equal(t, []tool.Code{tool.Denied, tool.NotRun}, codes(results))
	})
}

func TestAMessageIsNotTakenTwiceWithoutAnswers(t *testing.T) {
	tools := newSet(t, actTool(t))
	first := paused(t, tools, tool.Answer{Allow: true})
	first.Take = func(ctx context.Context, interrupted []tool.Result) error {
		second := tool.Resumption{Calls: first.Calls, Results: stored(t, interrupted), Take: take}
		results, err := postponing().Resume(ctx, tools, second)
		assert.ErrorIs(t, err, tool.ErrNoQuestion)
		assert.Nil(t, results)
		return nil
	}
	_, err := postponing().Resume(t.Context(), tools, first)
	require.NoError(t, err)
}

func TestAQuestionIsClosedWhenThePolicyLetsItsCallStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tools := newSet(t, actTool(t))
		r := paused(t, tools, tool.Answer{})
		r.Answers = nil
		failsLate := func(tool.Handler) tool.Handler {
			return func(context.Context, *tool.Invocation) (tool.Result, error) {
				time.Sleep(time.Minute)
				return tool.Result{}, errors.New("failed")
			}
		}
		request, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		allowsAll := &tool.Pipeline{Middleware: []tool.Middleware{failsLate}}
		results, err := allowsAll.Resume(request, tools, r)
		assert.NotErrorIs(t, err, tool.ErrPending)
		assert.Equal(t, tool.NotRun, results[1].Code)
	})
}

func actsWithin(t *testing.T, timeout time.Duration) *tool.Set {
	body := func(ctx context.Context, _ act) (string, error) { return done(ctx) }
	return newSet(t, newTool(t, tool.Spec[act, string]{Name: "act", Classify: act.class, Timeout: timeout, Run: body}))
}

// Without a policy, both calls may run, and wait for another conversation.
func TestCancellingOneResumedCallClosesItsQuestion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tools := actsWithin(t, time.Hour)
		r := paused(t, tools, tool.Answer{})
		r.Answers = nil
		request, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		l, err := new(tool.Pipeline).Open(request, tools, busyDomain(t, "a"))
		require.NoError(t, err)
		var results []tool.Result
		require.NoError(t, l.Resume(r, func(_ int, r tool.Result) { results = append(results, r) }))
		synctest.Wait()
		l.Cancel(0, errors.New("not needed"))
		assert.ErrorIs(t, l.Close(), context.DeadlineExceeded)
		assert.Equal(t, []tool.Code{tool.NotRun, tool.NotRun, ""}, codes(results))
	})
}

// The first question stays open, and the call of the second one waits for another conversation.
func TestAnApprovedCallEndsWithItsOwnTimeoutButNotWithTheRequest(t *testing.T) {
	for timeout, want := range map[time.Duration]tool.Code{0: tool.Pending, time.Second: tool.NotRun} {
		synctest.Test(t, func(t *testing.T) {
			tools := actsWithin(t, timeout)
			r := allowingFirst(t, postponing(), tools, act{Writes: "a", Answer: "yes"}, act{Writes: "b", Answer: "yes"})
			r.Answers = map[string]tool.Answer{r.Results[1].Pending.Question: {Allow: true}}
			request, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			results, err := postponing().Resume(request, tools, r, busyDomain(t, "b"))
			assert.ErrorIs(t, err, tool.ErrPending)
			assert.Equal(t, []tool.Code{tool.Pending, want}, codes(results))
		})
	}
}

func TestT12ACallWhoseClaimsGrowDependsOnlyOnEarlierOnes(t *testing.T) {
	for name, c := range map[string]struct {
		message         []act // only the last call needs an approval
		paused, resumed []tool.Code
	}{
		"it now depends on a failure": {
			[]act{{Writes: "a", Takes: 1, Fails: true}, {Writes: "b", Later: "a", Answer: "yes"}},
			[]tool.Code{"", tool.Pending}, []tool.Code{"", tool.NotRun},
		},
		"an earlier call now conflicts with it": {
			[]act{{Writes: "a", Takes: 1}, {Writes: "a", Later: "b"}, {Writes: "b", Answer: "yes"}},
			[]tool.Code{"", "", tool.Pending}, []tool.Code{"", "", ""},
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			p, tools, message := postponing(), newSet(t, actTool(t)), acts(c.message...)
			p.SkipDependents = c.message[0].Fails
			results, _ := p.Run(t.Context(), tools, message)
			require.Equal(t, c.paused, codes(results), name)
			answers := map[string]tool.Answer{results[len(results)-1].Pending.Question: {Allow: true}}
			results, err := p.Resume(t.Context(), tools, tool.Resumption{Calls: message, Results: stored(t, results), Answers: answers, Take: take})
			require.NoError(t, err)
			assert.Equal(t, c.resumed, codes(results), name)
		})
	}
}

func TestAResumedLaneDeliversAllResultsWithinOneBudget(t *testing.T) {
	long := strings.Repeat("x", 2000)
	p, tools := postponing(), newSet(t, actTool(t))
	p.Budget.Message = 3000
	p.Review = func(context.Context, *tool.Invocation, tool.Result) (tool.Result, error) { return tool.Text(long), nil }
	r := allowingFirst(t, p, tools, act{Writes: "a", Answer: "yes"}, act{Writes: "b"})

	finished, err := p.Finish(t.Context(), tools, r.Calls, r.Results, 0)
	require.NoError(t, err)
	assert.Equal(t, r.Results, finished, "Finish leaves the question open")

	l, err := p.Open(t.Context(), tools)
	require.NoError(t, err)
	var results []tool.Result
	require.NoError(t, l.Resume(r, func(_ int, r tool.Result) { results = append(results, r) }))
	require.NoError(t, l.Close())
	require.Len(t, results, 2)
	assert.InDelta(t, 950, len(results[0].Text()), 60)
	assert.Equal(t, long, results[1].Text())
}
