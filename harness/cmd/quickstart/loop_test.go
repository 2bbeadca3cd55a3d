package main

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// Chat stands for a host's client of its provider. This one plays back responses.
type Chat struct {
	responses []string
	results   []string
}

const pausedTurn = `{"type": "message", "role": "assistant", "content": [], "stop_reason": "pause_turn"}`

func (c *Chat) Ask(context.Context, []*tool.Tool) (response []byte, paused bool, err error) {
	next := c.responses[0]
	c.responses = c.responses[1:]
	return []byte(next), next == pausedTurn, nil
}

func (c *Chat) AddResult(id, text string) { c.results = append(c.results, id+" "+text) }

var domain = exec.NewDomain() // keeps the calls of all conversations apart

func converse(ctx context.Context, chat *Chat, tools *tool.Set) error {
	for {
		// Offer the model the Name, Description and Parameters of each tool.
		response, paused, err := chat.Ask(ctx, tools.List())
		if err != nil {
			return err
		}
		calls, err := tool.ParseCalls(response) // the JSON of the whole response
		if err != nil {
			return err
		}
		if len(calls) == 0 && !paused { // a paused turn, such as Anthropic's pause_turn, goes on
			return nil
		}
		results, err := tool.Run(ctx, tools, calls, exec.In(domain))
		if err != nil {
			return err
		}
		for i, r := range results {
			text := r.Text() // if r.IsError, it tells the model why
			if strings.TrimSpace(text) == "" {
				text = "(no output)" // Anthropic refuses a blank text
			}
			chat.AddResult(calls[i].ID, text)
		}
	}
}

func TestTheLoopGoesOnAfterAPauseAndAFailedCall(t *testing.T) {
	all, err := newLists().tools()
	require.NoError(t, err)
	tools, err := tool.NewSet(all...)
	require.NoError(t, err)
	chat := &Chat{responses: []string{
		pausedTurn,
		`{"calls": [{"id": "1", "name": "unknown", "arguments": {}},
			{"id": "2", "name": "add", "arguments": {"list": "shop", "text": "tea"}}]}`,
		`{"type": "message", "role": "assistant", "content": [], "stop_reason": "end_turn"}`,
	}}
	require.NoError(t, converse(t.Context(), chat, tools))
	assert.Empty(t, chat.responses)
	require.Len(t, chat.results, 2)
	assert.Contains(t, chat.results[0], "unknown")
	assert.Equal(t, `2 ["milk","tea"]`, chat.results[1])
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
		Policy:         askAboutAdding, // allows a call, denies it, or wants a person to decide
		Approve:        askUser,
		SkipDependents: true, // after a no or a failure, skip the changes that conflict with it
	}
	results, err := pipeline.Run(ctx, tools, calls,
		exec.In(domain),
		exec.Limit(4),             // calls at once; the default is 8
		exec.Admit(plan.NewKeyed), // no waves: a call waits only for those that it conflicts with
	)
	require.NoError(t, err)
	assert.Equal(t, tool.ApprovalRejected, results[0].Code)
	assert.Equal(t, tool.NotRun, results[1].Code)
	assert.Equal(t, "hello", results[2].Text())
}
