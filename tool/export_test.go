package tool

import (
	"encoding/json"
	"reflect"

	"github.com/keywave-go/keywave/tool/internal/schema"
)

// SchemasOf returns the schemas that [New] infers, for types that a test makes while it runs. The
// function returns what is wrong with arguments.
func SchemasOf(t reflect.Type) (parameters, output json.RawMessage, check func([]byte) []string, err error) {
	schemas, parameters, err := schema.Input(t, nil, false)
	check = func(arguments []byte) []string { return schema.Violations(schemas, arguments) }
	return parameters, schema.Output(t), check, err
}
