package openai

import (
	"context"
	"encoding/json"

	"github.com/keywave-go/keywave/tool"
)

// parametersOf returns the parameters of a tool as [tool.New] completes them. A host that calls the
// model itself can have described the tool without New.
func parametersOf(t *tool.Tool) json.RawMessage {
	completed, err := tool.New(tool.Spec[json.RawMessage, tool.Result]{
		Name: "t", Parameters: t.Parameters, Unchecked: true,
		Run: func(context.Context, json.RawMessage) (tool.Result, error) { return tool.Result{}, nil },
	})
	if err != nil {
		return t.Parameters
	}
	return completed.Parameters
}
