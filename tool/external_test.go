package tool_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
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

func external(t require.TestingT, name string, class plan.Call) *tool.Tool {
	classify := func(none) (plan.Call, error) { return class, nil }
	return newTool(t, tool.Spec[none, string]{Name: name, External: true, Classify: classify})
}

// answering returns a pipeline that gives each external call this result after a second.
func answering(r tool.Result) *tool.Pipeline {
	return &tool.Pipeline{Approve: func(context.Context, tool.Question) (tool.Answer, error) {
		time.Sleep(time.Second)
		return tool.Answer{Result: &r}, nil
	}}
}

func TestT17AResultThatHasArrivedWaitsForNoOtherConversation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tools := newSet(t, free(t, "export", takes(time.Minute)), external(t, "ask", plan.Call{}))
		p, domain := answering(tool.Text("blue")), exec.In(exec.NewDomain())
		go p.Run(t.Context(), tools, calls("export"), domain)
		synctest.Wait()

		start := time.Now()
		results, err := p.Run(t.Context(), tools, calls("ask"), domain)
		require.NoError(t, err)
		assert.Equal(t, []string{"blue"}, texts(results))
		assert.Equal(t, time.Second, time.Since(start))
		time.Sleep(time.Minute) // for the export
	})
}

func TestT17OutsideWorkRepeatsTheLookUpsThatItCanHaveChanged(t *testing.T) {
	agent := plan.Free()
	agent.MakesCalls = true
	for name, c := range map[string]struct {
		class   plan.Call
		resumed bool
		lookups int32
	}{
		"a write":          {class: plan.Writes("order"), lookups: 2},
		"exclusive":        {class: plan.Call{}, lookups: 2},
		"a sub-agent":      {class: agent, lookups: 2},
		"a read":           {class: plan.Reads("order"), lookups: 1},
		"another key":      {class: plan.Writes("other"), lookups: 1},
		"before a restart": {class: plan.Writes("order"), resumed: true, lookups: 2}, // one in each request
	} {
		synctest.Test(t, func(t *testing.T) {
			var lookups atomic.Int32
			refund := newTool(t, tool.Spec[none, string]{
				Name: "refund",
				ClassifyContext: func(context.Context, none) (plan.Call, error) {
					lookups.Add(1)
					return plan.Writes("order"), nil
				},
				Run: func(context.Context, none) (string, error) { return "paid", nil },
			})
			tools, message := newSet(t, external(t, "move", c.class), refund), calls("move", "refund")
			p := answering(tool.Text("moved"))
			if c.resumed {
				p.Approve = later
			}
			results, err := p.Run(t.Context(), tools, message, exec.Limit(1))
			if c.resumed {
				answers := map[string]tool.Answer{results[0].Pending.Question: {Result: new(tool.Text("moved"))}}
				results, err = p.Resume(t.Context(), tools, tool.Resumption{Calls: message, Results: results, Answers: answers, Take: take})
			}
			require.NoError(t, err)
			assert.Equal(t, []string{"moved", "paid"}, texts(results), name)
			assert.Equal(t, c.lookups, lookups.Load(), name)
		})
	}
}

// The edit is classified again when the last call passes it, and once more when it starts.
func TestE20OutsideWorkRepeatsALookUpOnlyOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lookups atomic.Int32
		edit := newTool(t, tool.Spec[file, string]{Name: "edit", Run: read,
			ClassifyContext: func(context.Context, file) (plan.Call, error) {
				lookups.Add(1)
				return plan.Writes("a", "b"), nil
			}})
		tools := newSet(t, actTool(t), external(t, "move", plan.Writes("a")), edit)
		message := slices.Concat(calls("move"), acts(act{Reads: "b", Takes: time.Hour}), edits("a"),
			acts(act{Writes: "c", Takes: time.Minute}, act{Writes: "c"}))
		_, err := answering(tool.Text("moved")).Run(t.Context(), tools, message, exec.Admit(plan.NewKeyed))
		require.NoError(t, err)
		assert.EqualValues(t, 2, lookups.Load())
	})
}

func TestT17AlwaysWaitsForAQuestionBehindAnExternalCall(t *testing.T) {
	cancel := newTool(t, tool.Spec[none, string]{
		Name:     "cancel",
		Classify: func(none) (plan.Call, error) { return plan.Writes("order"), nil },
		Run:      func(context.Context, none) (string, error) { return "cancelled", nil },
	})
	refund := newTool(t, tool.Spec[none, string]{
		Name:     "refund",
		Classify: func(none) (plan.Call, error) { return plan.Writes("card"), nil },
		Run:      func(context.Context, none) (string, error) { return "paid", nil },
	})
	var session tool.Session
	session.Allow(refund, "")
	p := &tool.Pipeline{
		SkipDependents: true,
		Approve:        later,
		Session:        func(context.Context) *tool.Session { return &session },
		Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			if c.Tool.External {
				return tool.Verdict{Action: tool.Allow}, nil
			}
			return tool.Verdict{Action: tool.Ask}, nil
		},
	}
	tools := newSet(t, external(t, "scan", plan.Writes("order")), cancel, refund)
	results, err := p.Run(t.Context(), tools, calls("scan", "cancel", "refund"))
	require.ErrorIs(t, err, tool.ErrPending)
	assert.Equal(t, []tool.Code{tool.Pending, tool.Pending, tool.Pending}, codes(results))

	p.AskWhen = tool.AskFirst // then it is known at once that the cancel is allowed
	session.Allow(cancel, "")
	results, err = p.Run(t.Context(), tools, calls("scan", "cancel", "refund"), exec.Limit(1))
	require.ErrorIs(t, err, tool.ErrPending)
	assert.Equal(t, []tool.Code{tool.Pending, tool.Pending, ""}, codes(results))
}

func TestT17TheModelReadsTheValueOfAResultWithoutContent(t *testing.T) {
	for want, r := range map[string]tool.Result{
		`{"city":"Oslo"}`: {Value: json.RawMessage(`{"city":"Oslo"}`)},
		"Oslo":            {Value: json.RawMessage(`"Oslo"`)},
		"null":            {Value: json.RawMessage(`null`)},
		"1":               {Value: json.RawMessage(`1`), Content: tool.Text("").Content},
		"2":               {Value: json.RawMessage(`2`), Code: tool.NotRun},
		"shown":           {Value: json.RawMessage(`"hidden"`), Content: tool.Text("shown").Content},
		" ":               tool.Text(" "),
		"":                {},
	} {
		synctest.Test(t, func(t *testing.T) {
			results := run(t, answering(r), newSet(t, external(t, "locate", plan.Free())), calls("locate")...)
			assert.Equal(t, []string{want}, texts(results))
		})
	}
}

func TestT17ACallThatWasReportedAsNotRunIsNeverHandedOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var handedOut atomic.Bool
		p := &tool.Pipeline{
			Approve: func(context.Context, tool.Question) (tool.Answer, error) {
				handedOut.Store(true)
				return tool.Answer{}, tool.ErrPending
			},
			Observe: func(_ context.Context, e tool.Event) error {
				if e.Stage == tool.Asked {
					time.Sleep(time.Minute)
				}
				return nil
			},
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		tools := newSet(t, external(t, "print", plan.Free()))
		results, _ := p.Run(ctx, tools, calls("print"), exec.GracePeriod(time.Second))
		time.Sleep(time.Hour)
		assert.Equal(t, []tool.Code{tool.NotRun}, codes(results))
		assert.False(t, handedOut.Load())
	})
}

func TestT17AnExternalCallIsCheckedAgainAfterItsApproval(t *testing.T) {
	a, ab := plan.Writes("a"), plan.Writes("a", "b")
	for name, c := range map[string]struct {
		before, after plan.Call
		err           error // of Classify
		changesCall   bool
		want          tool.Code
	}{
		"fewer claims":     {before: ab, after: a},
		"more claims":      {before: a, after: ab, want: tool.Denied},
		"now exclusive":    {before: a, want: tool.Denied},
		"still exclusive":  {},
		"never classified": {err: assert.AnError},
		"other arguments":  {changesCall: true, want: tool.NotRun},
	} {
		class, handedOut := c.before, false
		classify := func(none) (plan.Call, error) { return class, c.err }
		p := &tool.Pipeline{Policy: askAlways, Approve: func(_ context.Context, q tool.Question) (tool.Answer, error) {
			if q.External {
				handedOut = true
				return tool.Answer{Allow: true, Result: new(tool.Text("printed"))}, nil
			}
			class = c.after
			if c.changesCall {
				q.Call.Arguments = json.RawMessage(`{"copies":9}`)
			}
			return tool.Answer{Allow: true}, nil
		}}
		tools := newSet(t, newTool(t, tool.Spec[none, string]{Name: "print", External: true, Classify: classify}))
		r := run(t, p, tools, calls("print")...)[0]
		assert.Equal(t, c.want, r.Code, name)
		assert.Equal(t, c.want == "", handedOut, name)
		if c.changesCall {
			assert.Contains(t, r.Text(), "a hook has changed")
		}
	}
}

func askAlways(context.Context, *tool.Invocation) (tool.Verdict, error) {
	return tool.Verdict{Action: tool.Ask}, nil
}

func TestT17ThePolicyCanStillDenyWhatAlwaysHasAllowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		p := &tool.Pipeline{
			Policy: func(ctx context.Context, c *tool.Invocation) (tool.Verdict, error) {
				if time.Since(start) > 0 {
					return tool.Verdict{Action: tool.Deny}, nil
				}
				return askAlways(ctx, c)
			},
			Approve: func(context.Context, tool.Question) (tool.Answer, error) {
				time.Sleep(time.Second)
				return tool.Answer{Allow: true, Session: true}, nil
			},
		}
		results := run(t, p, newSet(t, external(t, "print", plan.Free())), calls("print", "print")...)
		assert.Equal(t, []tool.Code{tool.Denied, tool.Denied}, codes(results))
	})
}

// answerLate pauses one call of print, and returns its resumption with an answer.
func answerLate(t *testing.T, p *tool.Pipeline, tools tool.Tools, a tool.Answer) tool.Resumption {
	results, err := p.Run(t.Context(), tools, calls("print"))
	require.ErrorIs(t, err, tool.ErrPending)
	answers := map[string]tool.Answer{results[0].Pending.Question: a}
	return tool.Resumption{Calls: calls("print"), Results: stored(t, results), Answers: answers, Take: take}
}

func TestT17ALateApprovalHandsNothingOutInAnotherScope(t *testing.T) {
	version := 1
	p := &tool.Pipeline{
		Approve: later,
		Policy: func(context.Context, *tool.Invocation) (tool.Verdict, error) {
			return tool.Verdict{Action: tool.Ask, Scope: fmt.Sprint(version)}, nil
		},
		Observe: func(_ context.Context, e tool.Event) error {
			if e.Stage == tool.Answered {
				version++
			}
			return nil
		},
	}
	tools := newSet(t, external(t, "print", plan.Free()))
	results, err := p.Resume(t.Context(), tools, answerLate(t, p, tools, tool.Answer{Allow: true}))
	require.NoError(t, err)
	assert.Equal(t, tool.Denied, results[0].Code)
}

func TestT17AToolThatReplacesAnExternalOneDoesNotRepeatItsWork(t *testing.T) {
	p := &tool.Pipeline{Approve: later}
	r := answerLate(t, p, newSet(t, external(t, "print", plan.Free())), tool.Answer{Result: new(tool.Text("printed"))})
	ran := false
	local := free(t, "print", func(ctx context.Context) (string, error) {
		ran = true
		return done(ctx)
	})
	results, err := p.Resume(t.Context(), newSet(t, local), r)
	require.NoError(t, err)
	assert.Equal(t, []string{"printed"}, texts(results))
	assert.False(t, ran)
}

func TestT17ACallThatIsOutWithoutAResultMayHaveHadAnEffect(t *testing.T) {
	printed, jam := new(tool.Text("printed")), errors.New("paper jam")
	for name, c := range map[string]struct {
		answer tool.Answer
		err    error
		takes  time.Duration // the timeout and the grace period are a minute each
		nested bool
		code   tool.Code
		says   string
	}{
		"an error":     {err: jam, code: tool.Interrupted, says: "(paper jam)"},
		"postponed":    {err: tool.ErrPending, code: tool.Pending, says: "handed out"},
		"always":       {answer: tool.Answer{Session: true, Result: printed}, code: tool.Pending, says: "handed out"},
		"an approval":  {answer: tool.Answer{Allow: true}, nested: true, code: tool.Interrupted, says: "about print: the question is an external call"},
		"a late no":    {takes: 90 * time.Second, code: tool.TimedOut, says: "(it timed out"},
		"a late error": {answer: tool.Answer{Result: printed}, err: jam, takes: 90 * time.Second, code: tool.TimedOut, says: "(it timed out"},
		"abandoned":    {takes: time.Hour, code: tool.Interrupted, says: "(it timed out"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var got tool.Result
			p := &tool.Pipeline{
				Approve: func(context.Context, tool.Question) (tool.Answer, error) {
					_, _ = takes(c.takes)(t.Context())
					return c.answer, c.err
				},
				Observe: func(_ context.Context, e tool.Event) error {
					if e.Stage == tool.Committed && e.Call.Tool.External {
						got = e.Result
					}
					return nil
				},
			}
			tools, message := newSet(t, newTool(t, tool.Spec[none, string]{Name: "print", External: true, RunTimeout: time.Minute})), calls("print")
			if c.nested {
				tools, message = newSet(t, program(t, new(tool.Pipeline), tools, message...)), calls("program")
			}
			_, err := p.Run(t.Context(), tools, message, exec.GracePeriod(time.Minute))
			assert.Equal(t, c.code == tool.Pending, errors.Is(err, tool.ErrPending), name)
			assert.Equal(t, c.code, got.Code, name)
			assert.Contains(t, got.Text(), c.says, name)
			assert.Contains(t, got.Text(), "It may have had an effect", name)
		})
	}
}

func TestAWrongAnswerHidesNoCancel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &tool.Pipeline{Approve: func(context.Context, tool.Question) (tool.Answer, error) { return tool.Answer{Allow: true}, nil }}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		tools := newSet(t, external(t, "print", plan.Free()), free(t, "slow", takes(time.Hour)))
		_, err := p.Run(ctx, tools, calls("print", "slow"))
		assert.ErrorIs(t, err, context.DeadlineExceeded)
		assert.ErrorIs(t, err, tool.ErrPending)
	})
}
