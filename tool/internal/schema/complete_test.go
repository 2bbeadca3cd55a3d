package schema

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestCompleteAddsWhatProvidersInsistOn(t *testing.T) {
	for given, want := range map[string]string{
		`{"type":"object"}`:                   `{"type":"object","properties":{}}`,
		`{"type":"object","properties":null}`: `{"type":"object","properties":{}}`,
		`true`:                                `{"type":"object","properties":{}}`,
		`{"type":"object","properties":{"z":true,"no":false,"a":{"type":["null","array"]}}}`: `{"type":"object",` +
			`"properties":{"z":{},"no":{"not":{}},"a":{"type":["null","array"],"items":{}}}}`,
		`{"type":"object","properties":{"a":{"anyOf":[{"type":"object"},true]}},"additionalProperties":{"items":true}}`: `{"type":"object",` +
			`"properties":{"a":{"anyOf":[{"type":"object"},{}]}},"additionalProperties":{"items":{}}}`,
		`{"$id":"a:b","type":"object","properties":{"top":{"$ref":"#"}}}`: `{"$id":"a:b","type":"object",` +
			`"properties":{"top":{"$ref":"#/$defs/top_"}},` +
			`"$defs":{"top_":{"type":"object","properties":{"top":{"$ref":"#/$defs/top_"}}}}}`,
	} {
		assert.Equal(t, want, string(Complete(json.RawMessage(given))))
	}
}

func TestCompleteKeepsTheBytesOfOtherSchemas(t *testing.T) {
	for _, given := range []string{
		`{"properties":{"\u003c":{"type":"number","maximum":1.50e3}},"type":"object","additionalProperties":true}`,
		`{"type":"object","properties":{"type":{"default":{"type":"array","$ref":"#"},"enum":[true]}}}`,
		`{"type":"object","properties":{"filter":{"type":"object"},"rows":{"type":"array","items":{"type":"object"}}}}`,
		`{"type":"object","properties":{"a":{"$id":"a:b","properties":{"b":{"$ref":"#"}}}}}`,
	} {
		assert.Equal(t, given, string(Complete(json.RawMessage(given))))
	}
}

func TestCompleteKeepsTheMeaning(t *testing.T) {
	// Each schema goes one level into the value, or a reference to the top would be a loop.
	var part func(t *rapid.T, depth int) any
	part = func(t *rapid.T, depth int) any {
		leaves := []any{true, false, Shape{"$ref": "#"}, Shape{"type": "array"}, Shape{"type": "object"}}
		if depth == 0 || rapid.Bool().Draw(t, "leaf") {
			return rapid.SampledFrom(leaves).Draw(t, "schema")
		}
		inner := part(t, depth-1)
		return rapid.SampledFrom([]Shape{
			{"type": "array", "items": inner}, {"type": "array", "prefixItems": []any{inner}, "unevaluatedItems": false},
			{"not": inner}, {"oneOf": []any{inner, Shape{"type": "array"}}}, {"type": "object", "additionalProperties": inner},
			{"type": "object", "properties": Shape{"a": inner}, "required": []string{"a"}},
		}).Draw(t, "schema")
	}
	values := []string{`1`, `[]`, `[1]`, `[[],1]`, `{}`, `{"a":1}`, `{"a":{"a":[]}}`, `{"b":{}}`, `[{"a":{}}]`}
	rapid.Check(t, func(t *rapid.T) {
		given, err := json.Marshal(Shape{"type": "object", "properties": Shape{"a": part(t, 3)}})
		require.NoError(t, err)
		before, _, err := Input(rawMessage, given, false)
		require.NoError(t, err)
		after, again, err := Input(rawMessage, Complete(given), false)
		require.NoError(t, err)
		require.Equal(t, string(Complete(given)), string(again))
		for _, value := range values {
			arguments := []byte(`{"a":` + value + `}`)
			require.Equal(t, Violations(before, arguments) == nil, Violations(after, arguments) == nil, value)
		}
	})
}

var rawMessage = reflect.TypeFor[json.RawMessage]()
