package kwfantasy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"charm.land/fantasy"

	"github.com/keywave-go/keywave/tool/adapter"
)

// Describe returns tools for package adaptertest. Pass your own, not those from [Tools].
func Describe(tools ...fantasy.AgentTool) (described []adapter.Tool, err error) {
	for _, t := range tools {
		info := t.Info()
		parameters, err := json.Marshal(schemaOf(info))
		if err != nil {
			return nil, fmt.Errorf("tool %s: %w", info.Name, err)
		}
		run := func(ctx context.Context, arguments json.RawMessage) (string, error) {
			r, err := t.Run(ctx, fantasy.ToolCall{Name: info.Name, Input: string(arguments)})
			if err == nil && r.IsError {
				err = errors.New(r.Content)
			}
			return fmt.Sprintf("%s%x", r.Content, r.Data), err
		}
		described = append(described, adapter.Tool{Name: info.Name, Parameters: parameters, Run: run})
	}
	return described, nil
}

type objectSchema struct {
	Type       string         `json:"type"`
	Properties map[string]any `json:"properties,omitempty"`
	Required   []string       `json:"required,omitempty"`
}

func schemaOf(info fantasy.ToolInfo) objectSchema {
	return objectSchema{Type: "object", Properties: info.Parameters, Required: info.Required}
}
