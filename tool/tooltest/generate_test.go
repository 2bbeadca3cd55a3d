package tooltest

import (
	"context"
	"encoding/json"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

func TestArgumentsSatisfyTheirSchema(t *testing.T) {
	made, err := tool.New(tool.Spec[json.RawMessage, string]{
		Name: "any",
		Parameters: json.RawMessage(`{
			"type": "object",
			"properties": {
				"name":  {"type": "string"},
				"when":  {"type": "string", "pattern": "^2026-"},
				"id":    {"type": "string", "pattern": "^(0|-?[1-9][0-9]*)$"},
				"flag":  {"type": "string", "pattern": "^(true|false)$"},
				"quote": {"type": "string", "pattern": "^\".*\"$"},
				"mode":  {"enum": ["fast", 3, null]},
				"fixed": {"const": {"a": 1}},
				"count": {"type": "integer", "minimum": 5, "maximum": 6},
				"below": {"type": "number", "maximum": -2},
				"int64": {"type": "integer", "minimum": 1, "maximum": 9223372036854775807},
				"float": {"type": "number", "minimum": -1.7e308, "maximum": 1.7e308},
				"maybe": {"type": ["null", "boolean"]},
				"list":  {"type": "array", "minItems": 1, "maxItems": 2, "items": {"anyOf": [{"type": "string"}, {"type": "integer"}]}},
				"map":   {"type": "object", "additionalProperties": {"type": "boolean"}},
				"tree":  {"$ref": "#/$defs/tree"}
			},
			"required": ["name", "when", "id", "flag", "quote", "mode", "fixed", "count", "below", "int64", "float", "maybe", "list", "map", "tree"],
			"additionalProperties": false,
			"$defs": {"tree": {"type": "object", "properties": {"children": {"type": "array", "items": {"$ref": "#/$defs/tree"}}}}}
		}`),
		Classify: func(json.RawMessage) (plan.Call, error) { return plan.Free(), nil },
		Run:      func(context.Context, json.RawMessage) (string, error) { return "", nil },
	})
	require.NoError(t, err)
	tools, err := tool.NewSet(made)
	require.NoError(t, err)
	s := source{tools: tools.List(), words: []string{"a", "b"}, values: map[string][]any{"when": {"2026-01-02"}}}
	for seed := range 50 {
		calls := s.messages().Example(seed).calls
		_, errs := tool.Classify(tools, calls)
		for i, err := range errs {
			require.NoError(t, err, calls[i].Arguments)
		}
	}
}

func TestALargeBoundThatFitsIsKept(t *testing.T) {
	const large = math.MaxInt/2 + 1
	require.Equal(t, large, number(schema{"minimum": float64(large)}, "minimum", 0))
}
