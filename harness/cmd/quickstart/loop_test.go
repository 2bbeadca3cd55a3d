package main

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness/internal/oddtools"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

var domain = exec.NewDomain() // for all conversations that use the same data

func converse(ctx context.Context, chat *Chat, tools *tool.Set) error {
	pipeline := &tool.Pipeline{Budget: tool.Budget{Result: 50_000, Files: 5 << 20}} // shortens longer results
	for {
		response, paused, err := chat.Ask(ctx, tools.List())
		if err != nil {
			return err
		}
		calls, err := tool.ParseCalls(response)
		if err != nil {
			return err
		}
		if len(calls) == 0 && !paused {
			return nil // the model has answered
		}
		// The grace period gives up on a tool that is still running five seconds after a cancel.
		results, err := pipeline.Run(ctx, tools, calls, exec.In(domain), exec.GracePeriod(5*time.Second))

		// Even after a cancel, each call has a result. Providers refuse a history that lacks one.
		for i, r := range results {
			text := r.Text() // for a failed call, this tells the model why
			if strings.TrimSpace(text) == "" {
				text = "(no output)" // Anthropic refuses a blank text
			}
			chat.AddResult(calls[i], text, r.IsError)
		}
		if err != nil {
			return err
		}
	}
}

// Chat stands for a host's client of its provider. This one speaks chat completions, and does what
// the guide says that it must.
type Chat struct {
	client   *http.Client
	messages []json.RawMessage
}

func (c *Chat) add(message any) {
	encoded, _ := json.Marshal(message)
	c.messages = append(c.messages, encoded)
}

func (c *Chat) Ask(ctx context.Context, tools []*tool.Tool) (response []byte, paused bool, err error) {
	body, _ := json.Marshal(map[string]any{"messages": c.messages, "tools": tools})
	request, _ := http.NewRequestWithContext(ctx, http.MethodPost, oddtools.URL, bytes.NewReader(body))
	reply, err := c.client.Do(request)
	if err != nil {
		return nil, false, err
	}
	defer reply.Body.Close()
	response, _ = io.ReadAll(reply.Body)
	var completion struct {
		Choices    []struct{ Message map[string]any }
		StopReason string `json:"stop_reason"` // for the test with Anthropic's pause
	}
	err = json.Unmarshal(response, &completion)
	for _, choice := range completion.Choices {
		calls, _ := choice.Message["tool_calls"].([]any)
		if len(calls) > 0 || choice.Message["content"] != nil {
			choice.Message["role"] = "assistant"
			c.add(choice.Message)
		}
	}
	return response, completion.StopReason == "pause_turn", err
}

func (c *Chat) AddResult(call tool.Call, text string, failed bool) {
	c.add(map[string]any{"role": "tool", "tool_call_id": call.ID, "content": text, "failed": failed})
}

// The guide says that Ask must repair the IDs.
func TestTheLoopSurvivesMishaps(t *testing.T) {
	host := func(t *testing.T, client *http.Client, tools tool.Tools) oddtools.Say {
		set, err := tool.NewSet(tools.List()...)
		require.NoError(t, err)
		chat := &Chat{client: client}
		return func(ctx context.Context, text string) error {
			chat.add(map[string]string{"role": "user", "content": text})
			return converse(ctx, chat, set)
		}
	}
	oddtools.Chat.TestMishaps(t, host, oddtools.EmptyIDs, oddtools.RepeatedIDs)
}

func TestTheNoteOfAStopFollowsTheResultsOfTheStoppedTask(t *testing.T) {
	const note = "[The user has stopped the task above. Do not continue it, unless the next message resumes or amends it.]"
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	pay, err := tool.New(tool.Spec[struct{}, string]{Name: "pay", Run: func(context.Context, struct{}) (string, error) {
		stop()
		return "paid", nil
	}})
	require.NoError(t, err)
	tools, err := tool.NewSet(pay)
	require.NoError(t, err)
	var request []byte
	chat := &Chat{client: oddtools.Client(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		request, _ = io.ReadAll(r.Body)
		message := `{"tool_calls": [{"id": "1", "function": {"name": "pay", "arguments": "{}"}}]}`
		if ctx.Err() != nil {
			message = `{"content": "Done."}`
		}
		io.WriteString(w, `{"choices": [{"finish_reason": "stop", "message": `+message+`}]}`)
	}))}
	chat.add(map[string]string{"role": "user", "content": "Pay."})
	require.ErrorIs(t, converse(ctx, chat, tools), context.Canceled)
	chat.add(map[string]string{"role": "user", "content": note})
	chat.add(map[string]string{"role": "assistant", "content": "I have stopped that task."})
	chat.add(map[string]string{"role": "user", "content": "List."})
	require.NoError(t, converse(t.Context(), chat, tools))
	assert.Regexp(t, "Pay.*paid.*has stopped.*I have stopped.*List", string(request))
}

func TestTheLoopGoesOnAfterAPauseAndAFailedCall(t *testing.T) {
	all, err := newLists().tools()
	require.NoError(t, err)
	tools, err := tool.NewSet(all...)
	require.NoError(t, err)
	responses := []string{
		`{"type": "message", "role": "assistant", "content": [], "stop_reason": "pause_turn"}`,
		`{"calls": [{"id": "1", "name": "unknown", "arguments": {}},
			{"id": "2", "name": "add", "arguments": {"list": "shop", "text": "tea"}}]}`,
		`{"type": "message", "role": "assistant", "content": [], "stop_reason": "end_turn"}`,
	}
	chat := &Chat{client: oddtools.Client(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, responses[0])
		responses = responses[1:]
	}))}
	require.NoError(t, converse(t.Context(), chat, tools))
	assert.Empty(t, responses)
	require.Len(t, chat.messages, 2)
	assert.Regexp(t, `unknown.*"failed":true`, string(chat.messages[0]))
	assert.JSONEq(t, `{"role":"tool","tool_call_id":"2","content":"[\"milk\",\"tea\"]","failed":false}`, string(chat.messages[1]))
}

func TestThePipelineSkipsWhatDependsOnARefusedCall(t *testing.T) {
	all, err := newLists().tools()
	require.NoError(t, err)
	tools, err := tool.NewSet(all...)
	require.NoError(t, err)
	askAboutAdding := func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
		if c.Tool.Name == "add" {
			return tool.Verdict{Action: tool.Ask}, nil
		}
		return tool.Verdict{Action: tool.Allow}, nil
	}
	askUser := func(context.Context, tool.Question) (tool.Answer, error) { return tool.Answer{}, nil }
	ctx := t.Context()
	calls := []tool.Call{
		{Name: "add", Arguments: `{"list": "shop", "text": "tea"}`},
		{Name: "copy", Arguments: `{"from": "shop", "to": "todo"}`},
		{Name: "greet"},
	}

	pipeline := &tool.Pipeline{
		Policy:         askAboutAdding, // allows a call, denies it, or asks for an approval
		Approve:        askUser,
		SkipDependents: true, // if a write fails or is rejected, skip later writes that conflict with it
	}
	results, err := pipeline.Run(ctx, tools, calls,
		exec.In(domain),
		exec.Limit(4),             // how many calls run at once; the default is 8
		exec.Admit(plan.NewKeyed), // no waves: a call waits only for the calls that it conflicts with
	)
	require.NoError(t, err)
	assert.Equal(t, tool.ApprovalRejected, results[0].Code)
	assert.Equal(t, tool.NotRun, results[1].Code)
	assert.Equal(t, "hello", results[2].Text())
}
