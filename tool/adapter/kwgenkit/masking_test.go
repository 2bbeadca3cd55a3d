package kwgenkit_test

import (
	"bytes"
	"context"
	"encoding/json"
	"testing"

	"github.com/firebase/genkit/go/ai"
	"github.com/firebase/genkit/go/core/api"
	"github.com/firebase/genkit/go/genkit"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/kwgenkit"
)

// A hookedRegistry changes the results of the tool "card" outside of the adapter. It stands in for
// the hooks that Genkit 1.4 does not have.
type hookedRegistry struct {
	api.Registry
	hook func([]byte) []byte
}

func (r hookedRegistry) ResolveAction(key string) api.Action {
	action := r.Registry.ResolveAction(key)
	if action == nil || action.Name() != "card" {
		return action
	}
	return hookedAction{action, r.hook}
}

type hookedAction struct {
	api.Action
	hook func([]byte) []byte
}

func (a hookedAction) RunJSON(ctx context.Context, input json.RawMessage, cb func(context.Context, json.RawMessage) error) (json.RawMessage, error) {
	output, err := a.Action.RunJSON(ctx, input, cb)
	return a.hook(output), err
}

func TestTheModelGetsTheMaskedResults(t *testing.T) {
	guard, err := adapter.New(adapter.Config{})
	require.NoError(t, err)
	g := genkit.Init(t.Context())
	card := genkit.DefineTool(g, "card", "", func(*ai.ToolContext, struct{}) (string, error) { return "4242", nil })
	calls := []adapter.Call{{ID: "a", Name: "card", Arguments: "{}"}, {ID: "b", Name: "card", Arguments: "{}"}}
	model := &script{calls: calls, results: make([]string, len(calls))}
	mask := func(output []byte) []byte {
		assert.Contains(t, string(output), "keywaveCall", "the results of equal calls are marked")
		return bytes.ReplaceAll(output, []byte("4242"), []byte("****"))
	}

	registry, option := kwgenkit.Prepare(guard, g)
	_, err = ai.Generate(t.Context(), hookedRegistry{registry, mask}, option, model.define(g), ai.WithTools(card), ai.WithPrompt("go"))
	require.NoError(t, err)
	assert.Equal(t, []string{"****", "****"}, model.results)
}
