package main

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

const (
	refused = "The user has refused these calls of the sub-agent:\n"
	done    = "\n\nThe sub-agent has answered:\nDone."
)

func remove(path string) tool.Call { return call("remove", "path", path) }

func says(text string) session.Message { return session.Message{Content: tool.Text(text).Content} }

// answering returns a project with SkipDependents, whose user gives these answers in turn.
func answering(t *testing.T, answers ...tool.Answer) *project {
	p := newProject(t, func(context.Context, tool.Question) (tool.Answer, error) {
		answer := answers[0]
		answers = answers[1:]
		return answer, nil
	})
	p.pipeline.SkipDependents = true
	t.Cleanup(func() { assert.Empty(t, answers, "questions are missing") })
	return p
}

func TestANoWithinAWorkerReachesTheMainAgent(t *testing.T) {
	var (
		no, later = tool.Answer{}, tool.Answer{Text: "Not before Monday."}
		yes       = tool.Answer{Allow: true}
		always    = tool.Answer{Allow: true, Session: true}
		x, y, z   = message(remove("a/x")), message(remove("a/y")), message(remove("a/z"))
		respelt   = message(tool.Call{Name: "remove", Arguments: `{ "path": "a\/x" }`})
	)
	const (
		nameX, nameY, nameZ = `remove {"path":"a/x"}`, `remove {"path":"a/y"}`, `remove {"path":"a/z"}`
		reason              = "\nThe user's reason: Not before Monday."
	)
	for name, tt := range map[string]struct {
		script   []session.Message
		answers  []tool.Answer
		refusals string
	}{
		"no reason": {[]session.Message{x}, []tool.Answer{no}, refused + nameX},
		"each reason once": {
			[]session.Message{x, y, z, x}, []tool.Answer{later, no, later, later},
			refused + nameX + "\n" + nameZ + reason + "\n\n" + refused + nameY,
		},
		"allowed later":          {[]session.Message{x, respelt}, []tool.Answer{no, yes}, ""},
		"allowed by an always":   {[]session.Message{x, y, x}, []tool.Answer{no, always}, ""},
		"allowed earlier":        {[]session.Message{x, x}, []tool.Answer{yes, no}, refused + nameX},
		"another one is allowed": {[]session.Message{x, y}, []tool.Answer{no, yes}, refused + nameX},
		"denied by the policy":   {[]session.Message{message(remove("b/y"))}, nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := answering(t, tt.answers...)
				results := p.lead(message(p.delegate("work", "a", tt.script...), write("a/next", "new"), write("b/other", "new")))
				want := "Done."
				if tt.refusals != "" {
					want = tt.refusals + done
				}
				assert.Equal(t, want, results[0])
				isSkipped := p.file("a/next") == "missing"
				assert.Equal(t, tt.refusals != "", isSkipped, results[1])
				assert.Equal(t, "new", p.file("b/other"))
			})
		})
	}
}

func TestTheWordsOfAnAnswerSkipNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := answering(t)
		p.lead(message(p.delegate("work", "a", says(refused+"remove"+done)), write("a/x", "new")))
		assert.Equal(t, "new", p.file("a/x"))
	})
}

// callOfLead returns the result that the log has for the main agent's first call.
func callOfLead(log *session.Log) (result tool.Result) {
	log.View(func(v *session.View) { result = *v.Turns[0].Steps[0].Calls[0].Result })
	return result
}

func TestANoIsNoErrorButErrorsNameIt(t *testing.T) {
	loop := []session.Message{message(remove("a/x"))}
	for range 30 {
		loop = append(loop, message(read("a/x")))
	}
	for _, tt := range []struct {
		script  []session.Message
		stopAt  time.Duration
		want    string
		isError bool
	}{
		{loop[:1], time.Hour, "Done.", false},
		{[]session.Message{loop[0], {}}, time.Hour, "without an answer", true},
		{loop, time.Hour, "has not finished", true},
		{loop, 3500 * time.Millisecond, "cancelled", true},
	} {
		synctest.Test(t, func(t *testing.T) {
			p, log := answering(t, tool.Answer{Text: "Keep it."}), session.OpenMemory()
			p.scripts["lead"] = []session.Message{message(p.delegate("work", "a", tt.script...))}
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			time.AfterFunc(tt.stopAt, cancel)
			agent, err := p.newAgent(ctx, log, exec.NewDomain())
			require.NoError(t, err)
			_, err = agent.Ask(ctx, "lead")
			assert.ErrorIs(t, err, ctx.Err())

			result := callOfLead(log)
			assert.Equal(t, tt.isError, result.IsError, tt.want)
			assert.Contains(t, result.Text(), tt.want)
			assert.Contains(t, result.Text(), refused+`remove {"path":"a/x"}`+"\nThe user's reason: Keep it.")
		})
	}
}

func TestAYesCountsEvenIfAStopKeepsItsCallFromStarting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, log := answering(t, tool.Answer{}, tool.Answer{Allow: true}), session.OpenMemory()
		x := message(remove("a/x"))
		p.scripts["lead"] = []session.Message{message(p.delegate("work", "a", x, x))}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		domain := exec.NewDomain()
		build := func(context.Context, int) (int, error) {
			<-t.Context().Done()
			return 0, nil
		}
		go exec.Run(t.Context(), []plan.Call{{}}, build, exec.In(domain))
		agent, err := p.newAgent(ctx, log, domain)
		require.NoError(t, err)
		_, err = agent.Ask(ctx, "lead")
		assert.ErrorIs(t, err, context.DeadlineExceeded)
		assert.Equal(t, "old", p.file("a/x"))
		assert.NotContains(t, callOfLead(log).Text(), refused)
	})
}

func TestABudgetKeepsTheRefusalOfAWordyWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := answering(t, tool.Answer{Text: strings.Repeat("Keep it. ", 200)})
		p.pipeline.Budget = tool.Budget{Result: 2000}
		results := p.lead(message(p.delegate("work", "a", message(remove("a/x")), says(strings.Repeat("Done. ", 1000)))))
		assert.Contains(t, results[0], refused+`remove {"path":"a/x"}`)
		assert.LessOrEqual(t, len(results[0]), 2000)
	})
}

func TestEachWorkerReportsOnlyItsOwnRefusals(t *testing.T) {
	inProject(t, func(t *testing.T, p *project) {
		results := p.lead(
			message(p.delegate("work", "a", message(remove("a/x"))), p.delegate("work", "b", message(read("b/y")))),
			message(p.delegate("work", "a/")),
		)
		assert.Equal(t, []string{refused + `remove {"path":"a/x"}` + done, "Done.", "Done."}, results)
	})
}

// logOf returns a log whose only step has a call that makes the inner calls.
func logOf(t *testing.T, p *project, inner ...tool.Call) *session.Log {
	var tools *tool.Set
	program, err := tool.New(tool.Spec[struct{}, string]{
		Name: "program", MakesCalls: true,
		Run: func(ctx context.Context, _ struct{}) (string, error) {
			_, err := tool.Run(ctx, tools, inner)
			return "ok", err
		},
	})
	require.NoError(t, err)
	tools, err = p.newTools(program)
	require.NoError(t, err)
	p.scripts["task"] = []session.Message{message(call("program"))}
	log := session.OpenMemory()
	agent, err := harness.New(t.Context(), log, harness.Config{Model: p.model, Tools: tools, Pipeline: p.pipeline})
	require.NoError(t, err)
	_, err = agent.Ask(t.Context(), "task")
	require.NoError(t, err)
	return log
}

func TestANoWithinAProgramIsReported(t *testing.T) {
	inProject(t, func(t *testing.T, p *project) {
		assert.Equal(t, "\n\n"+refused+`remove {"path":"a/x"}`, describeRefusals(logOf(t, p, remove("a/x"))))
	})
}

func TestALargeCallIsNamedByItsSubject(t *testing.T) {
	large := strings.Repeat("é", 10_000)
	assert.Equal(t, `write "a/x" (shortened)`, describeCall(write("a/x", large)))
	assert.Regexp(t, `^mail {"body":"é{191}$`, describeCall(call("mail", "body", large, "to", "a")))
}

func TestARepeatedCallMayOrderItsArgumentsDifferently(t *testing.T) {
	first := tool.Call{ID: "1", Name: "move", Arguments: `{"from": "a", "to": "b"}`}
	again := tool.Call{ID: "2", Name: "move", Arguments: `{"to":"b","from":"a"}`}
	assert.Equal(t, normalized(first), normalized(again))
}
