package adapter

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"reflect"
)

// A Call is a tool call as a framework shows it.
type Call struct {
	ID        string // can be empty or repeated
	Name      string
	Arguments string // JSON
}

// sameArguments reports whether two texts mean the same. A client may encode arguments anew, or
// leave out empty ones.
func sameArguments(a, b string) bool {
	if a == b {
		return true
	}
	var first, second map[string]any
	firstErr := json.Unmarshal([]byte(cmp.Or(a, "{}")), &first)
	secondErr := json.Unmarshal([]byte(cmp.Or(b, "{}")), &second)
	return firstErr == nil && secondErr == nil && maps.EqualFunc(first, second, reflect.DeepEqual)
}

// A Tool is a tool of any framework, for package adaptertest. The function Describe of each adapter
// makes such tools of those that a host has.
type Tool struct {
	Name       string
	Parameters json.RawMessage // a JSON Schema

	// Run returns the result as text. A result that is marked as a failure is an error.
	Run func(ctx context.Context, arguments json.RawMessage) (string, error)
}
