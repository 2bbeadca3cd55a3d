package tool

import (
	"encoding/json"
	"reflect"
)

// SchemasOf returns the schemas that [New] infers, for types that a test makes while it runs. The
// function returns what is wrong with arguments.
func SchemasOf(t reflect.Type) (parameters, output json.RawMessage, check func([]byte) []string, err error) {
	schemas, parameters, err := inputSchemas(t, nil, false)
	check = func(arguments []byte) []string { return violations(schemas, arguments) }
	return parameters, outputSchema(t), check, err
}
