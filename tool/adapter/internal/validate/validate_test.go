package validate_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/tool/adapter/internal/validate"
)

func TestOnlyClearViolationsCount(t *testing.T) {
	const task = `{"type": "object", "required": ["id"], "additionalProperties": false, "properties": {
		"id": {"type": ["integer", "null"]}, "tags": {"items": {"properties": {"name": {"type": "string"}}}}}}`
	for _, tt := range []struct {
		schema, arguments string
		strict, lenient   bool // whether they are accepted
	}{
		{task, `{"id": 1}`, true, true},
		{task, `{"id": null}`, true, true},
		{task, `{"id": 1, "tags": [{"name": null}]}`, true, true},
		{task, `{"id": 1, "other": 2}`, false, true},
		{task, `{"id": "one"}`, false, false},
		{task, `{"id": 1`, false, false},
		{task, ``, false, false},
		{`{"type": "object"}`, ``, true, true},
		{`null`, `text`, true, true},
		{`{"type": 7}`, `{}`, true, true},
		{`{"$ref": "other.json"}`, `{}`, true, true},
		{`{"$schema": "http://json-schema.org/draft-04/schema#"}`, `{}`, true, true},
	} {
		schema := json.RawMessage(tt.schema)
		assert.Equal(t, tt.strict, validate.Strict(schema).Check(tt.arguments) == nil, "%+v", tt)
		assert.Equal(t, tt.lenient, validate.Lenient(schema).Check(tt.arguments) == nil, "%+v", tt)
	}
}

func TestDeepArgumentsDoNotReachTheValidator(t *testing.T) {
	recursive := validate.Strict(map[string]any{"type": "array", "items": map[string]string{"$ref": "#"}})
	nested := func(levels int) string { return strings.Repeat("[", levels) + strings.Repeat("]", levels) }
	assert.NoError(t, recursive.Check(nested(1000)))
	assert.ErrorContains(t, recursive.Check(nested(1001)), "1000 levels")
}
