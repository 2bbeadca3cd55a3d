package tool_test

import (
	"context"
	"encoding/json"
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
