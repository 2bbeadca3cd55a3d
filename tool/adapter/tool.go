package adapter

import (
	"context"
	"encoding/json"
)

// A Call is a tool call as a framework shows it.
type Call struct {
	ID        string // can be empty or repeated
	Name      string
	Arguments string // JSON
}

// A Tool is a tool of any framework, for package adaptertest. The function Describe of each adapter
// makes such tools of those that a host has.
type Tool struct {
	Name       string
	Parameters json.RawMessage // a JSON Schema

	// Run returns the result as text. A result that is marked as a failure is an error.
	Run func(ctx context.Context, arguments json.RawMessage) (string, error)
}
