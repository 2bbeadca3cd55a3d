package tool_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
)

// These tests check the advice in the doc of Spec.EndsTurn.

// withFinish returns the tool "send", and the tool "finish", which takes a minute.
func withFinish(t *testing.T) *tool.Set {
	tools := mailTools()
	require.NoError(t, tools.Swap(nil, newTool(t, tool.Spec[none, string]{
		Name: "finish", EndsTurn: true,
		Run: func(context.Context, none) (string, error) {
			time.Sleep(time.Minute)
			return "accepted", nil
		},
	})))
	return tools
}

// mailsAndFinish returns a call for each word: of the tool "finish", or a mail to that address.
func mailsAndFinish(words string) (calls []tool.Call) {
	for word := range strings.FieldsSeq(words) {
		if word == "finish" {
			calls = append(calls, tool.Call{Name: word})
		} else {
			calls = append(calls, mailsTo(word)...)
		}
	}
	return calls
}

func askingAbout(names string) policy {
	return func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
		if strings.Contains(names, c.Call.Name) {
			return tool.Verdict{Action: tool.Ask}, nil
		}
		return tool.Verdict{Action: tool.Allow}, nil
	}
}

// runWithLateAnswers allows each question later, with a new pipeline, as after a restart. It
// gives an external call a result in the same way, and returns how many answers it has given.
func runWithLateAnswers(t *testing.T, tools tool.Tools, when tool.AskWhen, asked string, calls []tool.Call) (results []tool.Result, answers int) {
	newPipeline := func() *tool.Pipeline {
		postpone := func(context.Context, tool.Question) (tool.Answer, error) { return tool.Answer{}, tool.ErrPending }
		return &tool.Pipeline{Policy: nothingAfterTheEnd(askingAbout(asked)), Approve: postpone, AskWhen: when}
	}
	results, err := newPipeline().Run(t.Context(), tools, calls)
	for errors.Is(err, tool.ErrPending) {
		open := slices.IndexFunc(results, func(r tool.Result) bool { return r.Pending != nil && r.Pending.Question != "" })
		question, answer := results[open].Pending, tool.Answer{Allow: true}
		if question.External {
			answer = tool.Answer{Result: new(tool.Text("accepted"))}
		}
		answers++
		results, err = newPipeline().Resume(t.Context(), tools, tool.Resumption{
			Calls:   calls,
			Results: results,
			Answers: map[string]tool.Answer{question.Question: answer},
			Take:    func(context.Context, []tool.Result) error { return nil },
		})
	}
	require.NoError(t, err)
	return results, answers
}

func TestNoCallFollowsAFinalCheckEvenWithLateAnswers(t *testing.T) {
	for _, message := range []string{"finish a", "a finish b", "a b finish a finish c"} {
		for _, when := range []tool.AskWhen{tool.AskEach, tool.AskInOrder, tool.AskFirst} {
			for _, asked := range []string{"", "send", "finish", "send finish"} {
				synctest.Test(t, func(t *testing.T) {
					end := slices.Index(strings.Fields(message), "finish")
					results, answers := runWithLateAnswers(t, withFinish(t), when, asked, mailsAndFinish(message))
					questions := map[string]int{"send": end, "finish": 1, "send finish": end + 1}
					assert.Equal(t, questions[asked], answers, "%s, %v, %q", message, when, asked)
					assert.True(t, results[end].EndsTurn)
					for i, r := range results {
						assert.Equal(t, i > end, r.Code == tool.Denied, "%s, %v, %q: call %d", message, when, asked, i)
					}
				})
			}
		}
	}
}

func TestALaterCallStillRunsAfterAnExternalOrNestedFinalCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tools := mailTools()
		external := newTool(t, tool.Spec[none, string]{Name: "finish", EndsTurn: true, External: true})
		require.NoError(t, tools.Swap(nil, external))
		results, answers := runWithLateAnswers(t, tools, tool.AskEach, "", mailsAndFinish("finish a"))
		assert.Equal(t, 1, answers)
		assert.Equal(t, []string{"accepted", "sent"}, texts(results))

		tools = withFinish(t)
		program := newTool(t, tool.Spec[none, string]{
			Name: "program", MakesCalls: true,
			Run: func(ctx context.Context, _ none) (string, error) {
				inner, err := tool.Run(ctx, tools, mailsAndFinish("finish"))
				return strings.Join(texts(inner), ""), err
			},
		})
		require.NoError(t, tools.Swap(nil, program))
		results, _ = runWithLateAnswers(t, tools, tool.AskEach, "", append([]tool.Call{{Name: "program"}}, mailsTo("a")...))
		assert.Equal(t, []string{"accepted", "sent"}, texts(results))
	})
}

func TestAFinalCheckDeniesNothingInOtherMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pipeline, tools := &tool.Pipeline{Policy: nothingAfterTheEnd(askingAbout(""))}, withFinish(t)
		sendTwo := func() {
			results := run(t, pipeline, tools, mailsTo("a", "b")...)
			assert.Equal(t, "sent", results[1].Text())
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		var finishing sync.WaitGroup
		finishing.Go(func() {
			results, _ := pipeline.Run(ctx, tools, mailsAndFinish("finish a"))
			assert.Equal(t, tool.NotRun, results[1].Code)
		})
		synctest.Wait()
		sendTwo() // as another user
		finishing.Wait()
		sendTwo() // after the cancel
	})
}
