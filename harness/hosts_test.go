package harness_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/storetest"
	"github.com/keywave-go/keywave/harness/service"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// A host keeps one conversation in a shop. Each method stands for a request to a service.
type host interface {
	run(ctx context.Context, calls []tool.Call) error
	answer(ctx context.Context, question string, a tool.Answer) error
	answerAll(ctx context.Context, answers map[string]tool.Answer) error
	questions() []string
	end() []tool.Result // closes the open questions, and returns what the model gets
}

// A tester is a *testing.T or a *rapid.T.
type tester interface {
	require.TestingT
	Helper()
	Cleanup(func())
}

// hosts has every way to postpone questions.
var hosts = map[string]func(tester, *shop) host{
	"Resume": func(_ tester, s *shop) host { return &resumed{shop: s} },
	"Agent":  func(t tester, s *shop) host { return &logged{shop: s, log: openLog(t, new(records))} },
	"Service": func(t tester, s *shop) host {
		svc, err := service.New(s.pipeline, s.tools, new(storetest.Memory), s.options...)
		require.NoError(t, err)
		return served{svc}
	},
}

// forEachHost runs a scenario through every way to postpone questions.
func forEachHost(t *testing.T, scenario func(t *testing.T, s *shop, begin func() host)) {
	for name, begin := range hosts {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newShop(t)
				scenario(t, s, func() host { return begin(t, s) })
			})
		})
	}
}

type resumed struct {
	*shop
	Calls   []tool.Call
	Results []tool.Result
}

func (c *resumed) run(ctx context.Context, calls []tool.Call) (err error) {
	c.Calls = calls
	c.Results, err = c.pipeline.Run(ctx, c.tools, calls, c.options...)
	return err
}

func (c *resumed) answer(ctx context.Context, question string, a tool.Answer) error {
	return c.answerAll(ctx, map[string]tool.Answer{question: a})
}

func (c *resumed) answerAll(ctx context.Context, answers map[string]tool.Answer) error {
	results, err := c.pipeline.Resume(ctx, c.tools, tool.Resumption{
		Calls: c.Calls, Results: c.Results, Answers: answers,
		Take: func(_ context.Context, interrupted []tool.Result) error {
			c.Results = interrupted
			return nil
		},
	}, c.options...)
	if results != nil {
		c.Results = results
	}
	return err
}

func (c *resumed) questions() (ids []string) {
	for _, r := range c.Results {
		if r.Code == tool.Pending && r.Pending.Question != "" {
			ids = append(ids, r.Pending.Question)
		}
	}
	return ids
}

// end gives the message up as the doc of Resume says.
func (c *resumed) end() []tool.Result {
	for i, r := range c.Results {
		switch {
		case r.Code != tool.Pending:
		case r.Pending.External:
			c.Results[i] = tool.Result{Code: tool.Interrupted}
		default:
			c.Results[i] = tool.Result{Code: tool.NotRun}
		}
	}
	return c.Results
}

type logged struct {
	*shop
	log    *session.Log
	script script
}

func (c *logged) agent(ctx context.Context) *harness.Agent {
	config := harness.Config{Model: c.script.model, Tools: c.tools, Pipeline: c.pipeline, Options: c.options}
	agent, _ := harness.New(ctx, c.log, config)
	return agent
}

func (c *logged) run(ctx context.Context, calls []tool.Call) error {
	c.script = script{messages: []session.Message{{Calls: calls}}}
	_, err := c.agent(ctx).Ask(ctx, "go")
	return err
}

func (c *logged) answer(ctx context.Context, question string, a tool.Answer) error {
	_, err := c.agent(ctx).Answer(ctx, question, a)
	return err
}

func (c *logged) answerAll(ctx context.Context, answers map[string]tool.Answer) error {
	_, err := c.agent(ctx).AnswerAll(ctx, answers)
	return err
}

func (c *logged) questions() (ids []string) {
	c.log.View(func(v *session.View) {
		for _, q := range v.Questions() {
			ids = append(ids, q.ID)
		}
	})
	return ids
}

func (c *logged) end() (results []tool.Result) {
	c.agent(north).Cancel(errStop)
	c.log.View(func(v *session.View) {
		for _, call := range v.Turns[len(v.Turns)-1].Steps[0].Calls {
			results = append(results, *call.Result)
		}
	})
	return results
}

type served struct{ *service.Service }

func (c served) run(ctx context.Context, calls []tool.Call) error {
	_, err := c.Run(ctx, "chat", calls)
	return err
}

func (c served) answer(ctx context.Context, question string, a tool.Answer) error {
	_, err := c.Answer(ctx, "chat", question, a)
	return err
}

func (c served) answerAll(ctx context.Context, answers map[string]tool.Answer) error {
	_, err := c.AnswerAll(ctx, "chat", answers)
	return err
}

func (c served) questions() (ids []string) {
	open, _ := c.Questions(north, "chat")
	for _, q := range open {
		ids = append(ids, q.ID)
	}
	return ids
}

func (c served) end() []tool.Result {
	m, _ := c.Cancel(north, "chat")
	return m.Results
}

var north, south = inTenant("north"), inTenant("south")

func TestT14AnAnswerCountsOnlyInTheTenantThatAsked(t *testing.T) {
	forEachHost(t, func(t *testing.T, s *shop, begin func() host) {
		c := begin()
		require.ErrorIs(t, c.run(north, shopCalls("refund 1, close 1")), tool.ErrPending)
		open := c.questions()
		for _, answer := range []tool.Answer{yes, {}} {
			err := c.answer(south, open[0], answer)
			require.Error(t, err)
			assert.NotErrorIs(t, err, tool.ErrPending)
			assert.NotContains(t, err.Error(), "north")
		}
		assert.Empty(t, s.ran)
		assert.Equal(t, open, c.questions())

		require.NoError(t, c.answer(north, open[0], yes))
		assert.Equal(t, []string{"north: refund 1", "north: close 1"}, s.ran)
	})
}

func TestT14AnAnswerNeedsTheOptionsOfItsQuestion(t *testing.T) {
	// Of the options In and Tenant, the question has the first so many, and the answer others.
	for _, counts := range [][2]int{{2, 0}, {2, 1}, {1, 0}, {0, 2}, {1, 2}} {
		s := newShop(t)
		all := s.options
		c := &resumed{shop: s}
		s.options = all[:counts[0]]
		require.ErrorIs(t, c.run(north, shopCalls("refund 1")), tool.ErrPending)
		s.options = all[:counts[1]]
		assert.ErrorContains(t, c.answer(north, c.questions()[0], yes), "pass the options", counts)
		assert.Empty(t, s.ran)
		assert.Len(t, c.questions(), 1)
	}
}

func TestT14AlwaysStaysInItsTenant(t *testing.T) {
	forEachHost(t, func(t *testing.T, s *shop, begin func() host) {
		c := begin()
		require.ErrorIs(t, c.run(north, shopCalls("refund 1")), tool.ErrPending)
		require.NoError(t, c.answer(north, c.questions()[0], tool.Answer{Allow: true, Session: true}))
		assert.ErrorIs(t, begin().run(south, shopCalls("refund 2")), tool.ErrPending)
		assert.NoError(t, c.run(north, shopCalls("refund 3")))
		assert.ErrorIs(t, c.run(south, shopCalls("refund 4")), tool.ErrPending, "with the same ID")
		assert.Equal(t, []string{"north: refund 1", "north: refund 3"}, s.ran)
	})
}

func TestT12AnOutageLeavesUnansweredQuestionsOpen(t *testing.T) {
	fails := func(context.Context) error { return errors.New("connection reset") }
	panics := func(context.Context) error { panic("no connection") }
	hangs := func(ctx context.Context) error {
		<-ctx.Done() // at the Timeout of the tool
		return ctx.Err()
	}
	for name, outage := range map[string]struct{ inLookup, inPolicy func(context.Context) error }{
		"look-up fails": {inLookup: fails}, "look-up panics": {inLookup: panics}, "look-up hangs": {inLookup: hangs},
		"policy fails": {inPolicy: fails}, "policy panics": {inPolicy: panics}, "policy hangs": {inPolicy: hangs},
	} {
		t.Run(name, func(t *testing.T) {
			forEachHost(t, func(t *testing.T, s *shop, begin func() host) {
				c := begin()
				require.ErrorIs(t, c.run(north, shopCalls("refund 1, refund 2, close 2")), tool.ErrPending)
				open := c.questions()
				s.inLookup, s.inPolicy = outage.inLookup, outage.inPolicy
				require.ErrorIs(t, c.answer(north, open[0], yes), tool.ErrPending)
				assert.Equal(t, open[1:], c.questions())
				assert.Empty(t, s.ran)

				s.inLookup, s.inPolicy = nil, nil
				require.NoError(t, c.answer(north, open[1], yes))
				assert.Equal(t, []string{"north: refund 2", "north: close 2"}, s.ran)
			})
		})
	}
}

func TestT12AQuestionStaysOpenWhileItsToolIsMissing(t *testing.T) {
	forEachHost(t, func(t *testing.T, s *shop, begin func() host) {
		c := begin()
		require.ErrorIs(t, c.run(north, shopCalls("refund 1, refund 2, close 2")), tool.ErrPending)
		open, refund := c.questions(), s.tools.Lookup("refund")
		require.NoError(t, s.tools.Swap([]string{"refund"}))
		require.ErrorIs(t, c.answer(north, open[0], yes), tool.ErrPending)
		assert.Empty(t, s.ran)

		require.NoError(t, s.tools.Swap(nil, refund))
		require.NoError(t, c.answer(north, open[1], yes))
		assert.Equal(t, []string{"north: refund 2", "north: close 2"}, s.ran)
	})
}

// A host can keep the provider's response in a column of the type jsonb.
func TestT12AnAnswerOutlivesAnotherSpellingOfTheArguments(t *testing.T) {
	s := newShop(t)
	c := &resumed{shop: s}
	require.ErrorIs(t, c.run(north, shopCalls("refund 9007199254740993")), tool.ErrPending)
	question, results := c.questions()[0], c.Results

	c.Calls[0].Arguments = `{"id":9007199254740992,"note":"é"}`
	require.ErrorIs(t, c.answer(north, question, yes), tool.ErrPending)
	assert.Empty(t, s.ran)

	c.Calls[0].Arguments, c.Results = `{"id":9007199254740993,"note":"é"}`, results
	require.NoError(t, c.answer(north, question, yes))
	assert.Equal(t, []string{"north: refund 9007199254740993"}, s.ran)
}

func TestQuestionsOfTheLastReleaseCanBeAnswered(t *testing.T) {
	for name, load := range map[string]func(*shop) host{
		"results": func(s *shop) host {
			data, err := os.ReadFile("testdata/pending.json")
			require.NoError(t, err)
			c := &resumed{shop: s}
			require.NoError(t, json.Unmarshal(data, c))
			return c
		},
		"log": func(s *shop) host {
			data, err := os.ReadFile("session/testdata/v2-paused-tenant.jsonl")
			require.NoError(t, err)
			return &logged{shop: s, log: openLog(t, &records{all: slices.Collect(bytes.Lines(data))})}
		},
	} {
		s := newShop(t)
		c := load(s)
		open := c.questions()
		require.Len(t, open, 2, name)
		require.ErrorIs(t, c.answer(north, open[1], yes), tool.ErrPending, name)
		require.Equal(t, open[:1], c.questions(), name)
		require.NoError(t, c.answer(north, open[0], yes), name)
		assert.Equal(t, []string{"north: refund 2", "north: close 2", "north: refund 1"}, s.ran, name)
	}
}

func TestT15NoCallPassesAPausedSubAgent(t *testing.T) {
	forEachHost(t, func(t *testing.T, s *shop, begin func() host) {
		for _, answersInBody := range []bool{false, true} {
			s.ran = nil
			inner := begin()
			clerk := newTool(t, tool.Spec[none, string]{
				Name: "clerk", MakesCalls: true,
				Classify: func(none) (plan.Call, error) { return plan.Writes("orders/1"), nil },
				Run: func(ctx context.Context, _ none) (string, error) {
					assert.ErrorIs(t, inner.run(ctx, shopCalls("refund 1")), tool.ErrPending)
					if answersInBody {
						assert.NoError(t, inner.answer(ctx, inner.questions()[0], yes))
					}
					return "all done", nil
				},
			})
			calls := append([]tool.Call{{Name: "clerk"}}, shopCalls("close 1, close 2")...)
			tools := newSet(t, clerk, s.tools.Lookup("close"))
			results, err := tool.Run(north, tools, calls, append(s.options, exec.Limit(1))...)
			require.NoError(t, err)
			if answersInBody {
				assert.Equal(t, []string{"north: refund 1", "north: close 1", "north: close 2"}, s.ran)
				continue
			}
			assert.Equal(t, tool.NotRun, results[1].Code)
			assert.Contains(t, results[1].Text(), "must follow call 1, clerk")
			require.NoError(t, inner.answer(north, inner.questions()[0], yes))
			assert.Equal(t, []string{"north: close 2", "north: refund 1"}, s.ran)
		}
	})
}

// With AskFirst, the outer call is pending before the sub-agent has paused.
func TestT15NoResumedCallPassesAPausedSubAgent(t *testing.T) {
	forEachHost(t, func(t *testing.T, s *shop, begin func() host) {
		s.pipeline.AskWhen = tool.AskFirst
		outer, inner := begin(), begin()
		require.NoError(t, s.tools.Swap(nil, newTool(t, tool.Spec[none, string]{
			Name: "clerk", MakesCalls: true,
			Run: func(ctx context.Context, _ none) (string, error) {
				return "", inner.run(ctx, shopCalls("refund 1"))
			},
		})))
		calls := append([]tool.Call{{Name: "clerk"}}, shopCalls("refund 2")...)
		require.ErrorIs(t, outer.run(north, calls), tool.ErrPending)
		require.NoError(t, outer.answer(north, outer.questions()[0], yes))
		assert.Empty(t, s.ran)
	})
}
