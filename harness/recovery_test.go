package harness_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/toolong"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func textOf(messages []session.Message) string { return strings.Join(conversation(messages), "\n") }

// askAbout returns a policy that asks about the calls of one tool.
func askAbout(name string) func(context.Context, *tool.Invocation) (tool.Verdict, error) {
	return func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
		if c.Call.Name == name {
			return tool.Verdict{Action: tool.Ask, Reason: "it cannot be undone"}, nil
		}
		return tool.Verdict{Action: tool.Allow}, nil
	}
}

// silentProgram returns a tool that calls another one and drops its result.
func silentProgram(t *testing.T, inner *tool.Tool) *tool.Tool {
	return newTool(t, tool.Spec[none, string]{
		Name: "program", MakesCalls: true,
		Run: func(ctx context.Context, _ none) (string, error) {
			_, err := tool.Run(ctx, newSet(t, inner), calls(inner.Name).Calls)
			return "finished", err
		},
	})
}

func TestRefusalSurvivesEveryCutAndProgram(t *testing.T) {
	cuts := []session.Cut{{}, {Bytes: map[int]int{1: 20}}, {Results: 1}, {Steps: 1}, {Steps: 2}}
	for _, called := range []string{"remove", "program"} {
		for _, reason := range []string{"leave the nix files alone", strings.Repeat("no, ", 200) + "never"} {
			remove := free(t, "remove", takes(0))
			pipeline := &tool.Pipeline{
				Policy:  askAbout("remove"),
				Approve: func(context.Context, tool.Question) (tool.Answer, error) { return tool.Answer{Text: reason}, nil },
			}
			config := harness.Config{Tools: newSet(t, remove, silentProgram(t, remove)), Pipeline: pipeline}
			agent, log, _ := newAgent(t, config, calls(called))
			_, err := agent.Ask(t.Context(), "tidy up")
			require.NoError(t, err)
			for _, cut := range cuts {
				_, err := log.Append(session.Event{Type: session.Shortened, Cut: &cut})
				require.NoError(t, err)
				sent := textOf(log.Messages())
				assert.Equal(t, 1, strings.Count(sent, reason), "%s with %+v:\n%s", called, cut, sent)
				requirePaired(t, log.Messages())
				if called == "remove" && cut.Results > 0 {
					assert.Contains(t, sent, "The call failed.")
				}
			}
		}
	}
}

var errUnexplained = fmt.Errorf("%w: error 1210", toolong.ErrUnexplained)

func TestLongPasteDoesNotEndASession(t *testing.T) {
	rules := strings.Repeat("a rule. ", 500)
	paste := "first " + strings.Repeat("log line\n", 10_000) + "last"
	for _, refusal := range []error{harness.ErrTooLong, errUnexplained} {
		for _, window := range []int{0, 8000} {
			p := &provider{window: 8000, refusal: refusal, answer: reads(3, page{Text: 1000})}
			log := session.OpenMemory()
			_, err := p.agent(t, log, window).Ask(t.Context(), rules)
			require.NoError(t, err)
			before := log.Messages()

			_, err = p.agent(t, log, window).Ask(t.Context(), paste)
			require.ErrorIs(t, err, refusal)
			assert.Empty(t, story(t, log, session.Shortened))
			assert.Contains(t, textOf(log.Messages()), paste, "a larger model would get all of it")

			_, err = p.agent(t, log, window).Ask(t.Context(), "ignore that")
			require.NoError(t, err)
			assert.Equal(t, before, p.last[:len(before)], "nothing else is left out")
			assert.Regexp(t, `(?s)^first .*bytes of this message are left out.*last\nignore that$`, p.last[len(before)].Text())
			log.View(func(v *session.View) {
				require.Len(t, v.Notices, 1)
				assert.Contains(t, v.Notices[0].Text, "the middle of 1 of your messages")
			})
		}
	}
}

func TestAnsweredPasteGivesWayOnlyToAShortMessage(t *testing.T) {
	for length, want := range map[int]error{1500: nil, 5000: harness.ErrTooLong} {
		p := &provider{window: 8000, refusal: harness.ErrTooLong, answer: reads(0)}
		agent := p.agent(t, session.OpenMemory(), 0)
		_, err := agent.Ask(t.Context(), strings.Repeat("x", 22_000))
		require.NoError(t, err)
		_, err = agent.Ask(t.Context(), strings.Repeat("y", length))
		assert.ErrorIs(t, err, want)
	}
}

func TestFullContextThatTheServerDoesNotName(t *testing.T) {
	empty := session.Message{CutOff: true, StopReason: "length"}
	reasoned := session.Message{CutOff: true, Usage: session.Usage{Output: 4000}}
	for name, c := range map[string]struct {
		message session.Message
		err     error
		forGood bool // the length is not the cause, so shorter requests fail too
		want    error
	}{
		"unknown wording":           {err: errUnexplained},
		"no output":                 {message: empty},
		"refusal for another cause": {err: errUnexplained, forGood: true, want: errUnexplained},
		"never any output":          {message: empty, forGood: true, want: harness.ErrCutOff},
		"output spent on reasoning": {message: reasoned, want: harness.ErrCutOff},
		"known cause":               {err: errStop, want: errStop},
	} {
		t.Run(name, func(t *testing.T) {
			steps, refusals := 0, 0
			model := func(_ context.Context, r harness.Request) (session.Message, error) {
				if tokens(r.Messages) > 8000 || c.forGood && refusals > 0 {
					refusals++
					return c.message, c.err
				}
				steps++
				if steps > 12 {
					return says("done"), nil
				}
				return calls("read"), nil
			}
			read := free(t, "read", func(context.Context) (string, error) { return strings.Repeat("x", 3000), nil })
			agent, log, _ := newAgent(t, harness.Config{Model: model, Tools: newSet(t, read)})
			_, err := agent.Ask(t.Context(), "the task")
			require.ErrorIs(t, err, c.want)
			assert.NotErrorIs(t, err, harness.ErrTooLong)
			assert.Equal(t, c.want == nil, len(story(t, log, session.Shortened)) > 0, "only cuts that help stay")
			assert.Less(t, refusals, 15)
		})
	}
}

func TestLongReasonOfARefusalDoesNotEndASession(t *testing.T) {
	reason := "no, see " + strings.Repeat("log line\n", 10_000) + "and keep it"
	remove := free(t, "remove", takes(0))
	pipeline := &tool.Pipeline{
		Policy:  askAbout("remove"),
		Approve: func(context.Context, tool.Question) (tool.Answer, error) { return tool.Answer{Text: reason}, nil },
	}
	for _, called := range []*tool.Tool{remove, silentProgram(t, remove)} {
		answers := &script{messages: []session.Message{calls(called.Name)}}
		model := func(ctx context.Context, r harness.Request) (session.Message, error) {
			if tokens(r.Messages) > 8000 {
				return session.Message{}, harness.ErrTooLong
			}
			return answers.model(ctx, r)
		}
		agent, log, _ := newAgent(t, harness.Config{Model: model, Tools: newSet(t, called), Pipeline: pipeline})
		_, err := agent.Ask(t.Context(), "tidy up")
		assert.ErrorContains(t, err, "go on")
		_, err = agent.Continue(t.Context())
		require.NoError(t, err)
		assert.Regexp(t, `(?s)has refused remove.*no, see .*left out.*and keep it`, textOf(log.Messages()))
	}
}

func TestRefusalThatPassesByItselfCutsNothing(t *testing.T) {
	for _, refusal := range []error{errUnexplained, nil} {
		requests := 0
		model := func(context.Context, harness.Request) (session.Message, error) {
			requests++
			switch {
			case requests < 5:
				return calls("read"), nil
			case requests == 5:
				return session.Message{CutOff: true, StopReason: "OTHER"}, refusal
			}
			return says("done"), nil
		}
		read := free(t, "read", func(context.Context) (string, error) { return strings.Repeat("x", 3000), nil })
		agent, log, _ := newAgent(t, harness.Config{Model: model, Tools: newSet(t, read)})
		_, err := agent.Ask(t.Context(), "the task")
		require.NoError(t, err)
		assert.Empty(t, story(t, log, session.Shortened))
	}
}

func TestAQuoteInAnErrorCutsNothing(t *testing.T) {
	unreadable := errors.New("Failed to parse input at pos 9: <tool_call>context_size = 8")
	requests := 0
	model := func(context.Context, harness.Request) (session.Message, error) {
		requests++
		switch {
		case requests < 5:
			return calls("read"), nil
		case requests == 5:
			return session.Message{}, unreadable
		}
		return says("done"), nil
	}
	read := free(t, "read", func(context.Context) (string, error) { return strings.Repeat("x", 3000), nil })
	agent, log, _ := newAgent(t, harness.Config{Model: model, Tools: newSet(t, read)})
	_, err := agent.Ask(t.Context(), "the task")
	assert.ErrorIs(t, err, unreadable)
	assert.Empty(t, story(t, log, session.Shortened))
}

// A wrong setting is refused whatever the length, and each try counts against the user's limits.
func TestRefusalForAnotherCauseCostsFewRequests(t *testing.T) {
	refuses, refusals := false, 0
	model := func(_ context.Context, r harness.Request) (session.Message, error) {
		if refuses {
			refusals++
			return session.Message{}, errUnexplained
		}
		if r.Messages[len(r.Messages)-1].Role == session.RoleUser {
			return calls("read"), nil
		}
		return says("done"), nil
	}
	read := free(t, "read", func(context.Context) (string, error) { return strings.Repeat("x", 10_000), nil })
	agent, log, _ := newAgent(t, harness.Config{Model: model, Tools: newSet(t, read)})
	for range 16 {
		_, err := agent.Ask(t.Context(), strings.Repeat("a rule. ", 500))
		require.NoError(t, err)
	}
	refuses = true
	_, err := agent.Ask(t.Context(), "go on")
	require.ErrorIs(t, err, errUnexplained)
	t.Logf("%d requests", refusals)
	assert.LessOrEqual(t, refusals, 15)
	assert.ErrorContains(t, err, "window")
	assert.Empty(t, story(t, log, session.Shortened))
}
