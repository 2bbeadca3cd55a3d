package sdks

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/anthropics/anthropic-sdk-go/v2"
	"github.com/anthropics/anthropic-sdk-go/v2/option"
	"github.com/openai/openai-go/v3/responses"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/internal/oddtools"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// An asyncHost starts a conversation with one of the two loops.
type asyncHost func(t *testing.T, client *http.Client, chat asyncChat) oddtools.Say

func claudeAsyncHost(t *testing.T, client *http.Client, chat asyncChat) oddtools.Say {
	sdk := anthropic.NewClient(option.WithoutEnvironmentDefaults(),
		option.WithBaseURL(oddtools.URL), option.WithHTTPClient(client), option.WithAPIKey("key"))
	request, err := claudeAsyncRequest(chat.tools, "m", "Hello.")
	require.NoError(t, err)
	return func(ctx context.Context, text string) error {
		request.Messages = append(request.Messages, anthropic.NewUserMessage(anthropic.NewTextBlock(text)))
		return converseClaudeAsync(ctx, sdk, chat, &request)
	}
}

func openAIAsyncHost(t *testing.T, client *http.Client, chat asyncChat) oddtools.Say {
	request, err := openAIAsyncRequest(chat, "m", "Hello.")
	require.NoError(t, err)
	return func(ctx context.Context, text string) error {
		request.Input.OfInputItemList = append(request.Input.OfInputItemList, openAIMessage(text))
		return converseOpenAIAsync(ctx, openAIOver(client), chat, &request)
	}
}

// with returns the host for the mishaps, in which these tools are slow.
func (h asyncHost) with(slow ...string) oddtools.Host {
	return func(t *testing.T, client *http.Client, tools tool.Tools) oddtools.Say {
		return h(t, client, asyncChat{tools: tools, slow: slow, show: ignore})
	}
}

// release has three slow tools that share a key, one that shares nothing, an exclusive one,
// and a quick one.
func release(t *testing.T) asyncChat {
	tools := new(tool.Set)
	add := func(name string, claims plan.Call, takes time.Duration) {
		made, err := tool.New(tool.Spec[struct{}, string]{
			Name:     name,
			Classify: func(struct{}) (plan.Call, error) { return claims, nil },
			Run: func(context.Context, struct{}) (string, error) {
				time.Sleep(takes)
				return name + " done", nil
			},
		})
		require.NoError(t, err)
		require.NoError(t, tools.Swap(nil, made))
	}
	add("build", plan.Writes("app"), 5*time.Minute)
	add("test", plan.Reads("app"), 2*time.Minute)
	add("deploy", plan.Writes("app"), time.Minute)
	add("crawl", plan.Free(), time.Hour)
	add("shell", plan.Call{}, time.Minute)
	add("weather", plan.Free(), 0)
	return asyncChat{tools: tools, slow: []string{"build", "test", "deploy", "crawl"}, show: ignore}
}

func forBothLoops(t *testing.T, test func(*testing.T, oddtools.Provider, asyncHost)) {
	t.Run("anthropic", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) { test(t, oddtools.Anthropic, claudeAsyncHost) })
	})
	t.Run("responses", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) { test(t, oddtools.Responses, openAIAsyncHost) })
	})
}

func TestLateCallsKeepTheirOrderWhileTheUserIsAnswered(t *testing.T) {
	forBothLoops(t, func(t *testing.T, provider oddtools.Provider, host asyncHost) {
		// Each message has a wait, so that the model continues with both providers.
		model := provider.Script(t, "b:build 1:wait", "t:test 2:wait", "d:deploy 3:wait", "w:weather")
		said, chat := make(chan string), release(t)
		chat.said = said
		go func() {
			for _, text := range []string{"Then test.", " ", "Then deploy.", "Is it raining?"} {
				time.Sleep(time.Minute)
				said <- text
			}
			close(said)
		}()
		require.NoError(t, host(t, oddtools.Client(model), chat)(t.Context(), "Build."))
		assert.Equal(t, []string{
			"1m0s The wait has ended.", "3m0s The wait has ended.", "4m0s The wait has ended.",
			"4m0s weather done", "5m0s build done", "7m0s test done", "8m0s deploy done",
		}, model.FinalResults)
		assert.Contains(t, model.Text(), "Is it raining?")
	})
}

func TestSlowCallsLeaveRoomForAQuickOne(t *testing.T) {
	forBothLoops(t, func(t *testing.T, provider oddtools.Provider, host asyncHost) {
		var message []string
		for i := range 20 {
			message = append(message, fmt.Sprintf("c%d:crawl", i))
		}
		model := provider.Script(t, strings.Join(message, " ")+" w:weather 1:wait")
		require.NoError(t, host(t, oddtools.Client(model), release(t))(t.Context(), "Go."))
		assert.Equal(t, "0s weather done", model.FinalResults[0])
		assert.Len(t, model.FinalResults, 22)
	})
}

func TestAWaitEndsAtItsLimitOrAtOnceIfNothingRuns(t *testing.T) {
	forBothLoops(t, func(t *testing.T, provider oddtools.Provider, host asyncHost) {
		model := provider.Script(t, "1:wait", "c:crawl 2:wait")
		require.NoError(t, host(t, oddtools.Client(model), release(t))(t.Context(), "Go."))
		const timedOut = "10m0s The wait has timed out. These calls are still open:\nID c: crawl \"{}\""
		want := []string{"0s The wait has ended.", timedOut, "1h0m0s crawl done"}
		assert.Equal(t, want, model.FinalResults)
	})
	for arguments, want := range map[string]time.Duration{
		`{"timeout_seconds":90}`: 90 * time.Second, `{"timeout_seconds":1e-30}`: time.Second,
		`{"timeout_seconds":1e30}`: maxWait, `{"timeout_seconds":-1}`: maxWait, `{"timeout`: maxWait,
	} {
		assert.Equal(t, want, waitLimit(tool.Call{Arguments: arguments}), arguments)
	}
}

func TestAnOutageWhileCallsRunLosesNoResult(t *testing.T) {
	forBothLoops(t, func(t *testing.T, provider oddtools.Provider, host asyncHost) {
		model, requests := provider.Script(t, "b:build w:weather"), 0
		failsOnce := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			requests++
			if requests == 2 {
				http.Error(w, `{"error":{"message":"no credit"}}`, http.StatusPaymentRequired)
				return
			}
			model.ServeHTTP(w, r)
		})
		say := host(t, oddtools.Client(failsOnce), release(t))
		require.ErrorContains(t, say(t.Context(), "Go."), "402")
		require.NoError(t, say(t.Context(), "Go on."))
		assert.Equal(t, []string{"5m0s build done", "5m0s weather done"}, slices.Sorted(slices.Values(model.FinalResults)))
	})
}

func TestAnUnknownToolIsAnsweredAtOnce(t *testing.T) {
	forBothLoops(t, func(t *testing.T, provider oddtools.Provider, host asyncHost) {
		model := provider.Script(t, "a:nope", "s:shell b:nope")
		require.NoError(t, host(t, oddtools.Client(model), release(t))(t.Context(), "Go."))
		assert.Equal(t, "0s There is no such tool.", model.FinalResults[0])
		assert.Len(t, model.FinalResults, 3)
	})
}

func TestAnEmptyMessageWhileACallRunsLeavesAValidHistory(t *testing.T) {
	forBothLoops(t, func(t *testing.T, provider oddtools.Provider, host asyncHost) {
		model := provider.Script(t, "b:build w:weather", "")
		require.NoError(t, host(t, oddtools.Client(model), release(t))(t.Context(), "Go."))
		assert.Contains(t, model.FinalResults, "5m0s build done")
	})
}

func TestAnAsyncSubAgentKeepsThePolicyOfItsCaller(t *testing.T) {
	forBothLoops(t, func(t *testing.T, provider oddtools.Provider, host asyncHost) {
		model := provider.Script(t, "d:deploy")
		say := host(t, oddtools.Client(model), release(t))
		delegate, err := tool.New(tool.Spec[struct{}, string]{
			Name: "delegate", MakesCalls: true,
			Run: func(ctx context.Context, _ struct{}) (string, error) { return "", say(ctx, "Deploy.") },
		})
		require.NoError(t, err)
		tools, err := tool.NewSet(delegate)
		require.NoError(t, err)
		p := &tool.Pipeline{Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			if c.Tool == delegate {
				return tool.Verdict{Action: tool.Allow}, nil
			}
			return tool.Verdict{Reason: "not on Fridays"}, nil
		}}
		_, err = p.Run(t.Context(), tools, []tool.Call{{Name: "delegate"}})
		require.NoError(t, err)
		require.Len(t, model.FinalResults, 1)
		assert.Contains(t, model.FinalResults[0], "not on Fridays")
	})
}

func TestCallsThatStartHasRefusedAreNotLeftRunning(t *testing.T) {
	chat := release(t)
	running, err := chat.open(t.Context())
	require.NoError(t, err)
	unsent, err := chat.start(t.Context(), running, []tool.Call{{ID: "w", Name: "weather"}, {Name: "weather"}})
	require.ErrorContains(t, err, "no ID")
	require.NoError(t, chat.close(t.Context(), running, &unsent))
	assert.Empty(t, unsent.stillRunning())
}

func TestAToolOfTheHostCannotHaveTheNameOfOneOfTheLoop(t *testing.T) {
	for _, name := range []string{"wait", cancelName} {
		run := func(context.Context, struct{}) (string, error) { return "", nil }
		own, err := tool.New(tool.Spec[struct{}, string]{Name: name, Run: run})
		require.NoError(t, err)
		chat := release(t)
		chat.tools, err = tool.NewSet(own)
		require.NoError(t, err)
		_, err = chat.open(t.Context())
		assert.ErrorContains(t, err, "another name")
	}
}

func TestWhatTheUserWritesGoesOutWithTheNextRequest(t *testing.T) {
	forBothLoops(t, func(t *testing.T, provider oddtools.Provider, host asyncHost) {
		model, requests := provider.Script(t, "1:weather", "2:nope", "3:wait", "4:cancel_calls"), 0
		said, chat := make(chan string, 2), release(t)
		chat.said = said
		write := func() {
			said <- fmt.Sprint("first ", requests)
			said <- fmt.Sprint("second ", requests)
		}
		write()
		interrupted := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			synctest.Wait() // a call that outlasted all requests would need one more for its result
			model.ServeHTTP(w, r)
			require.Regexp(t, fmt.Sprintf("(?s)first %d.*second %[1]d", requests), model.Text())
			requests++
			if requests <= 5 { // the fifth gets the final answer
				write()
			}
		})
		require.NoError(t, host(t, oddtools.Client(interrupted), chat)(t.Context(), "Go."))
		assert.Equal(t, 6, requests)
	})
}

func TestTheMessagesOfAResponseAreShownApart(t *testing.T) {
	want := []string{"I start it.", "It runs."}
	var message anthropic.Message
	require.NoError(t, message.UnmarshalJSON([]byte(`{"content":[{"type":"thinking"},
		{"type":"text","text":"I start"},{"type":"text","text":" it."},{"type":"tool_use"},{"type":"text","text":"It runs."}]}`)))
	assert.Equal(t, want, claudeTexts(&message))

	var response responses.Response
	require.NoError(t, response.UnmarshalJSON([]byte(`{"output":[{"type":"function_call"},
		{"type":"message","content":[{"type":"output_text","text":"I start"},{"type":"output_text","text":" it."}]},
		{"type":"message","content":[{"type":"output_text","text":"It runs."}]}]}`)))
	assert.Equal(t, want, openAITexts(&response))
}
