package schema

import (
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
)

// A nullableSchema knows where a schema has OpenAPI's "nullable": true, which the validator
// ignores. Older MCP servers in Rust mark each optional value that way. The zero value has no such
// place.
//
// It takes away errors instead of adding null to the types. A schema that allows more can refuse
// more, below "oneOf", "not" or "if", and would describe other mistakes in other words.
type nullableSchema struct{ root any }

// excuse removes the causes of an error that only object to a null where the schema is nullable. It
// reports whether the arguments then satisfy the part of the schema that the error is about.
func (n nullableSchema) excuse(e *jsonschema.ValidationError, arguments any) bool {
	if n.root == nil {
		return false
	}
	isAboutNull := valueAt(arguments, e.InstanceLocation) == nil
	if isAboutNull && n.isNullableAt(e.SchemaURL) {
		return true
	}
	if slices.ContainsFunc(e.Causes, isUnevaluated) {
		return false
	}
	before := len(e.Causes)
	e.Causes = slices.DeleteFunc(e.Causes, func(cause *jsonschema.ValidationError) bool {
		return n.excuse(cause, arguments)
	})
	excused := before - len(e.Causes)
	switch e.ErrorKind.(type) {
	case *kind.Schema, *kind.Group, *kind.Reference, *kind.AllOf:
		return excused == before
	case *kind.AnyOf, *kind.Contains:
		return excused > 0
	case *kind.OneOf:
		return excused == 1 || (isAboutNull && excused > 0) // each alternative can allow null
	}
	return false
}

// isUnevaluated reports whether an error objects to a value that no valid part of the schema
// covers. A null can be why a part is not valid, so the model needs the error about that null too.
func isUnevaluated(e *jsonschema.ValidationError) bool {
	keyword := path.Base(e.SchemaURL)
	return keyword == "unevaluatedProperties" || keyword == "unevaluatedItems"
}

func (n nullableSchema) isNullableAt(location string) bool {
	return keywordsAt(n.root, location)["nullable"] == true
}

// keywordsAt returns the part of a schema at a URL that the validator has reported. It returns nil
// for a part of another schema, such as that of a draft.
func keywordsAt(root any, location string) Shape {
	fragment, isOurs := strings.CutPrefix(location, schemaURL+"#")
	pointer, err := url.PathUnescape(fragment)
	if !isOurs || err != nil {
		return nil
	}
	names := slices.Collect(jsontext.Pointer(pointer).Tokens())
	return as[Shape](valueAt(root, names))
}

// valueAt returns the part of a JSON value at a path that the validator has reported.
func valueAt(value any, names []string) any {
	for _, name := range names {
		elements, isArray := value.([]any)
		if !isArray {
			value = as[map[string]any](value)[name]
			continue
		}
		i, err := strconv.Atoi(name)
		if err != nil || i < 0 || i >= len(elements) {
			return nil
		}
		value = elements[i]
	}
	return value
}
