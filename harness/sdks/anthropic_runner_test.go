package sdks

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/anthropics/anthropic-sdk-go"
	anthropicoption "github.com/anthropics/anthropic-sdk-go/option"
	"github.com/anthropics/anthropic-sdk-go/toolrunner"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/rules"
)

const claudeAnswers = `{"role":"assistant","stop_reason":"end_turn","content":[{"type":"text","text":"Done."}]}`

func anthropicClient(url string) anthropic.Client {
	return anthropic.NewClient(anthropicoption.WithBaseURL(url), anthropicoption.WithAPIKey("key"))
}

func claudeCalls(blocks ...string) string {
	return `{"role":"assistant","stop_reason":"tool_use","content":[` + strings.Join(blocks, ",") + `]}`
}

// appends returns a call whose input the runner sorts, escapes and rounds.
func appends(list, text string) string {
	const input = `{"text": %[1]q, "list": %[2]q, "note": "<é>", "ticket": 9007199254740993}`
	return fmt.Sprintf(`{"type":"tool_use","id":%[1]q,"name":"append","input":`+input+`}`, text, list)
}

// appender returns a tool that reads a list, pauses, and writes it. It takes no lock meanwhile.
func appender(lists *sync.Map, pause func()) []anthropic.BetaTool {
	type input struct{ List, Text string }
	run := func(_ context.Context, in input) (anthropic.BetaToolResultBlockParamContentUnion, error) {
		before, _ := lists.LoadOrStore(in.List, "")
		pause()
		after := before.(string) + in.Text
		lists.Store(in.List, after)
		return anthropic.BetaToolResultBlockParamContentUnion{OfText: &anthropic.BetaTextBlockParam{Text: after}}, nil
	}
	return []anthropic.BetaTool{toolrunner.NewBetaTool("append", "", anthropic.BetaToolInputSchemaParam{}, run)}
}

// meeting returns a pause that ends when two calls are in it.
func meeting(t *testing.T) func() {
	var arrived sync.WaitGroup
	arrived.Add(2)
	return func() {
		arrived.Done()
		timeout := time.AfterFunc(time.Minute, func() { panic(t.Name() + ": the calls do not overlap") })
		defer timeout.Stop()
		arrived.Wait()
	}
}

// resultsIn returns the texts of the results at the end of a request.
func resultsIn(t *testing.T, request string) (texts []string) {
	var body struct {
		Messages []struct {
			Content []struct{ Content []struct{ Text string } }
		}
	}
	require.NoError(t, json.Unmarshal([]byte(request), &body))
	for _, result := range body.Messages[len(body.Messages)-1].Content {
		texts = append(texts, result.Content[0].Text)
	}
	return texts
}

func TestToolRunner(t *testing.T) {
	guard, err := adapter.New(adapter.Config{Rules: rules.Rules{"append": rules.WritesKey("list", "list")}})
	require.NoError(t, err)
	var params anthropic.BetaToolRunnerParams
	params.Model, params.MaxTokens = "m", 100
	guarded := func(t *testing.T, pause func(), responses ...string) (requests []string) {
		url, sent := serve(t, append(responses, claudeAnswers)...)
		answer, err := runAnthropicTools(t.Context(), anthropicClient(url), guard, appender(new(sync.Map), pause), params)
		require.NoError(t, err)
		assert.Equal(t, "Done.", answer.Content[0].Text)
		return *sent
	}

	t.Run("control loses a line", func(t *testing.T) {
		var lists sync.Map
		url, _ := serve(t, claudeCalls(appends("a", "1"), appends("a", "2")), claudeAnswers)
		client := anthropicClient(url)
		_, err := client.Beta.Messages.NewToolRunner(appender(&lists, meeting(t)), params).RunToCompletion(t.Context())
		require.NoError(t, err)
		list, _ := lists.Load("a")
		assert.Contains(t, []string{"1", "2"}, list)
	})
	t.Run("independent calls overlap", func(t *testing.T) {
		requests := guarded(t, meeting(t), claudeCalls(appends("a", "1"), appends("b", "2")))
		assert.Equal(t, []string{"1", "2"}, resultsIn(t, requests[1]))
	})
	t.Run("conflicting calls keep their order", func(t *testing.T) {
		const unknown = `{"type":"tool_use","id":"x","name":"missing","input":{}}`
		for range 20 {
			requests := guarded(t, func() {},
				claudeCalls(appends("a", "1"), unknown, appends("a", "2"), appends("a", "3")),
				claudeCalls(appends("a", "dropped"), `{"type":"fallback"}`, appends("a", "4"), appends("a", "5")))
			require.Equal(t, []string{"1", "Error: Tool 'missing' not found", "12", "123"}, resultsIn(t, requests[1]))
			require.Equal(t, []string{"1234", "12345"}, resultsIn(t, requests[2]))
		}
	})
	t.Run("a paused turn goes on", func(t *testing.T) {
		assert.Len(t, guarded(t, func() {}, claudePauses), 2)
	})
}

// The message has so many calls that the first one usually cancels before the runner has started the
// last. If it does not, the runner keeps the results by itself, and the history must be as good.
func TestToolRunnerKeepsResultsAfterAnEarlyCancel(t *testing.T) {
	guard, err := adapter.New(adapter.Config{})
	require.NoError(t, err)
	var params anthropic.BetaToolRunnerParams
	params.Model, params.MaxTokens = "m", 100
	blocks := []string{appends("a", "done")}
	for i := range 500 {
		blocks = append(blocks, appends("a", fmt.Sprint(i)))
	}
	for range 3 {
		ctx, cancel := context.WithCancel(t.Context())
		url, _ := serve(t, claudeCalls(blocks...))
		runner := newGuardedRunner(anthropicClient(url), guard, appender(new(sync.Map), cancel), params)
		_, err := runner.run(ctx)
		require.ErrorIs(t, err, context.Canceled)

		history := runner.Messages()
		require.Len(t, history, 2)
		results := history[1].Content
		require.Len(t, results, len(blocks))
		require.Equal(t, "done", results[0].OfToolResult.ToolUseID)
		require.Equal(t, "done", results[0].OfToolResult.Content[0].OfText.Text)
		for i, block := range results[1:] {
			require.Equal(t, fmt.Sprint(i), block.OfToolResult.ToolUseID)
			require.True(t, block.OfToolResult.IsError.Value)
		}
	}
}

func TestDroppedResultsGoToTheirOwnCalls(t *testing.T) {
	guard, err := adapter.New(adapter.Config{Rules: rules.Rules{"append": rules.WritesKey("list", "list")}})
	require.NoError(t, err)
	call := func(id, name, list string) string {
		return fmt.Sprintf(`{"type":"tool_use","id":%q,"name":%q,"input":{"list":%q,"text":"x"}}`, id, name, list)
	}
	url, _ := serve(t, claudeCalls(
		call("withdrawn", "append", "b"), `{"type":"fallback"}`, call("unknown", "missing", "a"),
		call("unstarted", "append", "a"), call("first", "append", "b"), call("second", "append", "b")))
	var params anthropic.BetaToolRunnerParams
	params.Model, params.MaxTokens = "m", 100
	tools := appender(new(sync.Map), func() {})
	runner := newGuardedRunner(anthropicClient(url), guard, tools, params)
	message, err := runner.NextMessage(t.Context())
	require.NoError(t, err)

	calls := runner.expect(message)
	ctx := context.WithValue(t.Context(), callsKey{}, calls)
	for range 2 { // the runner starts only these calls
		_, err := guardedTool{tools[0]}.Execute(ctx, json.RawMessage(`{"list":"b","text":"x"}`))
		require.NoError(t, err)
	}
	runner.answerDropped(calls)

	var got []string
	for _, block := range runner.Messages()[1].Content {
		got = append(got, block.OfToolResult.ToolUseID+": "+block.OfToolResult.Content[0].OfText.Text)
	}
	assert.Equal(t, []string{"unknown: The call did not run.", "unstarted: The call did not run.", "first: x", "second: xx"}, got)
}

func TestAFailedRequestOfTheRunnerAddsNoResults(t *testing.T) {
	guard, err := adapter.New(adapter.Config{})
	require.NoError(t, err)
	var params anthropic.BetaToolRunnerParams
	params.Model, params.MaxTokens = "m", 100
	calls := claudeCalls(appends("a", "1"))
	for name, c := range map[string]struct {
		reply          string
		messages, runs int
	}{
		"after calls":   {reply: calls, messages: 2, runs: 1},
		"after a pause": {reply: strings.Replace(calls, "tool_use", "pause_turn", 1), messages: 1},
	} {
		t.Run(name, func(t *testing.T) {
			url, _ := serve(t, c.reply, "no JSON")
			runs := 0
			runner := newGuardedRunner(anthropicClient(url), guard, appender(new(sync.Map), func() { runs++ }), params)
			_, err := runner.run(t.Context())
			require.Error(t, err)
			_, err = runner.run(t.Context())
			assert.ErrorContains(t, err, "pass its Messages to a new one")
			assert.Len(t, runner.Messages(), c.messages)
			assert.Equal(t, c.runs, runs)
		})
	}
}
