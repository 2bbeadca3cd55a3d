// Package validate checks arguments against the JSON Schema of a framework's tool. When in doubt
// it accepts them, because the framework and the tool still make their own checks.
package validate

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/google/jsonschema-go/jsonschema"

	"github.com/keywave-go/keywave/tool/internal/rawjson"
)

// A Schema checks arguments. The zero Schema accepts all.
type Schema struct{ resolved *jsonschema.Resolved }

// Strict compiles a schema of any Go type that encodes as one. If that fails, or if the schema
// refers to another document, the result accepts all arguments.
func Strict(schema any) Schema { return resolve(decode(schema)) }

// Lenient is [Strict] for a tool that ignores arguments which its schema does not list.
func Lenient(schema any) Schema {
	decoded := decode(schema)
	if decoded != nil {
		decoded.AdditionalProperties = nil
	}
	return resolve(decoded)
}

func decode(schema any) *jsonschema.Schema {
	data, err := json.Marshal(schema)
	if err != nil {
		return nil
	}
	var decoded *jsonschema.Schema
	if err := json.Unmarshal(data, &decoded); err != nil {
		return nil
	}
	return decoded
}

func resolve(schema *jsonschema.Schema) Schema {
	if schema == nil || !isSupported(schema.Schema) {
		return Schema{}
	}
	resolved, err := schema.Resolve(nil)
	if err != nil {
		return Schema{}
	}
	return Schema{resolved}
}

// isSupported reports whether the validator knows a dialect. With any other, it refuses all values.
func isSupported(dialect string) bool {
	empty, err := (&jsonschema.Schema{Schema: dialect}).Resolve(nil)
	return err == nil && empty.Validate(true) == nil
}

// Check returns what is wrong with the arguments. Some frameworks take a null member for one that
// was left out, so it accepts arguments that are valid in either reading.
func (s Schema) Check(arguments string) error {
	if s.resolved == nil {
		return nil
	}
	var value any
	text := cmp.Or(strings.TrimSpace(arguments), "null")
	if err := rawjson.Check([]byte(text)); errors.Is(err, rawjson.ErrTooDeep) {
		return err
	}
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		return fmt.Errorf("the arguments are not JSON: %w", err)
	}
	problem := s.resolved.Validate(value)
	if problem == nil {
		return nil
	}
	if value == nil {
		value = map[string]any{}
	}
	removeNullMembers(value)
	if s.resolved.Validate(value) == nil {
		return nil
	}
	return fmt.Errorf("invalid arguments: %w", problem)
}

func removeNullMembers(value any) {
	switch value := value.(type) {
	case []any:
		for _, element := range value {
			removeNullMembers(element)
		}
	case map[string]any:
		for name, member := range value {
			if member == nil {
				delete(value, name)
			}
			removeNullMembers(member)
		}
	}
}
