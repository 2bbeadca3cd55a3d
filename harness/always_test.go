package harness_test

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// A deployment is what can differ between two processes that serve one session.
type deployment struct {
	description string
	parameters  json.RawMessage
	dir         string
	ownSession  bool
}

// asks calls a tool in a new agent, answers "always", and reports whether there was a question.
func (d deployment) asks(t *testing.T, store *records) (asked bool) {
	refund := newTool(t, tool.Spec[json.RawMessage, string]{
		Name: "refund", Description: d.description, Parameters: d.parameters,
		Run: func(context.Context, json.RawMessage) (string, error) { return "done", nil },
	})
	pipeline := &tool.Pipeline{
		Policy: askAbout("refund"),
		Approve: func(context.Context, tool.Question) (tool.Answer, error) {
			asked = true
			return tool.Answer{Allow: true, Session: true}, nil
		},
	}
	if d.ownSession {
		pipeline.Session = func(context.Context) *tool.Session { return new(tool.Session) }
	}
	log := openLog(t, store)
	model := &script{messages: []session.Message{calls("refund")}}
	config := harness.Config{Model: model.model, Tools: newSet(t, refund), Pipeline: pipeline}
	agent, err := harness.New(t.Context(), log, config)
	require.NoError(t, err)
	_, err = log.Append(session.Event{Type: session.Entered, Dir: d.dir})
	require.NoError(t, err)
	_, err = agent.Ask(t.Context(), "go")
	require.NoError(t, err)
	return asked
}

func TestH13RestoredAlwaysIsNoWiderThanItsAnswer(t *testing.T) {
	anyObject := json.RawMessage(`{"type":"object"}`)
	now := deployment{parameters: anyObject}
	for name, before := range map[string]deployment{
		"another description":      {parameters: anyObject, description: "Refunds up to 10."},
		"other parameters":         {parameters: json.RawMessage(`{"type":"object","maxProperties":0}`)},
		"another directory":        {parameters: anyObject, dir: "scratch"},
		"the host kept the answer": {parameters: anyObject, ownSession: true},
	} {
		t.Run(name, func(t *testing.T) {
			store := new(records)
			require.True(t, before.asks(t, store))
			assert.True(t, now.asks(t, store))
			assert.False(t, now.asks(t, store), "the new answer holds")
		})
	}
}
