package harness_test

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

const malformedCall = "function_call_filter: MALFORMED_FUNCTION_CALL"

// fetchAndEmptyAnswers returns a call of fetch, and then n answers that end for a reason.
func fetchAndEmptyAnswers(n int, reason string) []session.Message {
	empty := slices.Repeat([]session.Message{{CutOff: true, StopReason: reason}}, n)
	return append([]session.Message{calls("fetch")}, empty...)
}

func TestMalformedAnswersCostNoHistory(t *testing.T) {
	figures := strings.Repeat("figures,", 1000)
	for _, reason := range []string{malformedCall, "MALFORMED_RESPONSE", "UNEXPECTED_TOOL_CALL", "malformed_tool_use"} {
		for _, then := range []string{"success", "Continue", "Ask"} {
			t.Run(reason+"/"+then, func(t *testing.T) {
				c := newFilteredChat(t, "error")
				c.result, c.steps = tool.Text(figures), 0
				want := "user: Look. assistant: fetch() tool: " + figures
				if then == "success" {
					require.NoError(t, c.say("Look.", fetchAndEmptyAnswers(4, reason)...))
				} else {
					err := c.say("Look.", fetchAndEmptyAnswers(5, reason)...)
					assert.EqualError(t, err, "answer was cut off ("+reason+")")
					assert.ErrorIs(t, err, harness.ErrCutOff)
					assert.NotErrorIs(t, err, harness.ErrFiltered)
				}
				assert.Equal(t, 6, c.steps)
				switch then {
				case "Continue":
					require.NoError(t, c.resume())
				case "Ask":
					require.NoError(t, c.say("Again."))
					want += " user: Again."
				}
				c.hasRead(want)
				assert.Empty(t, c.notices())
			})
		}
	}
}

func TestMalformedAnswersEndNoRecovery(t *testing.T) {
	c := newFilteredChat(t, "error")
	require.NoError(t, c.say("Look.", fetchAndEmptyAnswers(4, malformedCall)...))
	c.hasRead("user: Look. assistant: fetch() tool: " + hasRun + noResult)

	c.result, c.window = tool.Text(strings.Repeat("x", 50_000)), 10_000
	require.NoError(t, c.say("More.", fetchAndEmptyAnswers(4, malformedCall)...))
	assert.Contains(t, c.sent(), c.history)
	assert.Len(t, c.notices(), 2)
}

// If the cut were made anew after the empty answer, it would drop the result as an old one.
func TestAClippedResultOutlastsATurnOfMalformedAnswers(t *testing.T) {
	c := newFilteredChat(t, "error")
	c.result, c.window = tool.Text("RECEIPT "+strings.Repeat("x", 50_000)), 10_000
	require.ErrorIs(t, c.say("Look.", fetchAndEmptyAnswers(5, malformedCall)...), harness.ErrCutOff)
	require.NoError(t, c.resume())
	assert.Contains(t, c.sent(), "RECEIPT")
	assert.Len(t, c.notices(), 1)
}

func TestWhichMalformedAnswersAreRepeated(t *testing.T) {
	for besides, want := range map[string]int{"reasoning": 5, "stream": 1, "text": 1, "call": 1, "error": 1, "stop": 1} {
		ctx, stop := context.WithCancelCause(t.Context())
		requests := 0
		model := func(_ context.Context, r harness.Request) (m session.Message, err error) {
			requests++
			switch besides {
			case "reasoning":
				m.Usage.Output = 900
			case "stream":
				r.Stream("Thinking.")
			case "text":
				m = says("Well")
			case "call":
				m = calls("fetch")
			case "error":
				err = os.ErrClosed
			case "stop":
				stop(harness.ErrStopped)
			}
			m.CutOff, m.StopReason = true, malformedCall
			return m, err
		}
		agent, _, _ := newAgent(t, harness.Config{Model: model, MaxSteps: 1})
		_, err := agent.Ask(ctx, strings.Repeat("Go. ", 2000))
		assert.Error(t, err, besides)
		assert.Equal(t, want, requests, besides)
		stop(nil)
	}
}

func TestAnErrorThatMentionsMalformedDataIsNotRepeated(t *testing.T) {
	for _, reason := range []string{"malformed chunked encoding", "the stream is malformed"} {
		requests := 0
		model := func(context.Context, harness.Request) (session.Message, error) {
			requests++
			return session.Message{CutOff: true, StopReason: reason}, nil
		}
		agent, _, _ := newAgent(t, harness.Config{Model: model})
		_, err := agent.Ask(t.Context(), "Go.")
		assert.ErrorIs(t, err, harness.ErrCutOff, reason)
		assert.Equal(t, 1, requests, reason)
	}
}

func TestAResultCanStillBeBlockedAfterMalformedAnswers(t *testing.T) {
	withBlocks(t, "error unexplained", func(t *testing.T, c *filteredChat) {
		c.result = tool.Text("borderline")
		require.ErrorIs(t, c.say("Look.", fetchAndEmptyAnswers(5, malformedCall)...), harness.ErrCutOff)
		c.word = "borderline"
		require.NoError(t, c.resume())
		c.hasRead("user: Look. assistant: fetch() tool: " + hasRun + noResult)
	})
}

func TestCutsComeToAnEndAfterEmptyAnswers(t *testing.T) {
	for length := 1; length < 100; length += 5 {
		answer, refusals := says(strings.Repeat("x", length)), 0
		model := func(_ context.Context, r harness.Request) (session.Message, error) {
			if !strings.Contains(textOf(r.Messages), "Too much.") {
				return answer, nil
			}
			refusals++
			require.Less(t, refusals, 20, length)
			return session.Message{}, harness.ErrTooLong
		}
		agent, _, _ := newAgent(t, harness.Config{Model: model})
		for _, want := range []error{nil, harness.ErrCutOff, harness.ErrCutOff} {
			_, err := agent.Ask(t.Context(), "Go.")
			require.ErrorIs(t, err, want)
			answer = session.Message{CutOff: true, StopReason: malformedCall}
		}
		_, err := agent.Ask(t.Context(), "Too much.")
		assert.ErrorIs(t, err, harness.ErrTooLong)
	}
}
