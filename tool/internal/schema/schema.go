// Package schema infers the JSON Schemas of Go types, checks arguments against schemas, and repairs them.
package schema

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/keywave-go/keywave/tool/internal/clip"
	"github.com/keywave-go/keywave/tool/internal/rawjson"
)

// Two libraries work together here: one infers schemas from Go types, the other reports everything that is wrong with a value
// and where, so that a model can correct a call in one attempt.

// Input returns the schemas that arguments must satisfy, and the one that the model sees.
func Input(in reflect.Type, given json.RawMessage, unchecked bool) (check []*Compiled, shown json.RawMessage, err error) {
	var accepted json.RawMessage
	switch {
	case !custom(in, true):
		inferred := inputOf(in, given)
		if inferred.err != nil {
			return nil, nil, inferred.err
		}
		check, accepted = []*Compiled{inferred.compiled}, inferred.accepted
		if len(given) == 0 {
			return check, slices.Clone(inferred.shown), nil
		}
	case len(given) == 0:
		return nil, nil, fmt.Errorf("parameters are missing, and do not follow from %v", in)
	}
	given, err = rawjson.Plain(given)
	if err != nil {
		return nil, nil, fmt.Errorf("parameters: %w", err)
	}
	if unchecked {
		return check, Complete(given), nil
	}
	s, err := compileSchema(given)
	if err != nil {
		return nil, nil, fmt.Errorf("parameters: %w", err)
	}
	if len(check) > 0 {
		if err := contradiction("", given, accepted); err != nil {
			return nil, nil, fmt.Errorf("parameters contradict %v: %w", in, err)
		}
	}
	return append([]*Compiled{s}, check...), Complete(given), nil // the model knows this one: its errors come first
}

// contradiction returns an error if no value, or none with some property, can satisfy both schemas.
func contradiction(at string, given, inferred json.RawMessage) error {
	type schema struct {
		Type       any                        `json:"type"`
		Properties map[string]json.RawMessage `json:"properties"`
		Required   []string                   `json:"required"`
		Additional json.RawMessage            `json:"additionalProperties"`
		Items      json.RawMessage            `json:"items"`
	}
	var a, b schema
	if json.Unmarshal(given, &a) != nil || json.Unmarshal(inferred, &b) != nil {
		return nil // true or false in place of a schema
	}
	name := func(property string) string { return at + "/" + property }
	if x, ok := a.Type.(string); ok {
		overlap := typeAllows(b.Type, x) || x == "number" && typeAllows(b.Type, "integer")
		if !overlap {
			y := b.Type
			if types, ok := y.([]any); ok {
				y = types[len(types)-1] // not null, which comes first
			}
			return fmt.Errorf("%s is of type %s, and of type %v in Go", at, x, y)
		}
	}
	for property, of := range a.Properties {
		if other, ok := b.Properties[property]; ok {
			if err := contradiction(name(property), of, other); err != nil {
				return err
			}
		} else if string(b.Additional) == "false" {
			return fmt.Errorf("%s is not in the Go type", name(property))
		}
	}
	for _, property := range b.Required {
		if _, ok := a.Properties[property]; !ok && a.Properties != nil {
			return fmt.Errorf("%s is missing, and the Go type requires it: add it, or mark the field omitempty", name(property))
		}
	}
	if len(a.Items) > 0 && len(b.Items) > 0 {
		return contradiction(at+"/items", a.Items, b.Items)
	}
	return nil
}

// A Compiled is a schema that can check values. It is safe for concurrent use.
type Compiled struct {
	schema   *jsonschema.Schema
	source   any // the decoded JSON, which has the numbers as they were written
	nullable nullableSchema
}

// schemaURL is where the validator takes each schema to be.
const schemaURL = "mem:///schema"

// compileSchema compiles the schema of an object.
func compileSchema(raw json.RawMessage) (*Compiled, error) {
	doc, err := jsonschema.UnmarshalJSON(bytes.NewReader(raw))
	if err != nil {
		return nil, err
	}
	keywords, _ := doc.(map[string]any)
	if keywords["type"] != "object" {
		return nil, notObjectError(raw)
	}
	c := jsonschema.NewCompiler()
	c.UseLoader(noLoader{})
	if err := c.AddResource(schemaURL, doc); err != nil {
		return nil, err
	}
	s, err := c.Compile(schemaURL)
	if err != nil {
		return nil, explainPatterns(err)
	}
	compiled := &Compiled{schema: s, source: doc}
	if bytes.Contains(raw, []byte(`"nullable"`)) { // no other schema has errors to excuse
		compiled.nullable = nullableSchema{doc}
	}
	return compiled, nil
}

var errNotObject = errors.New(`the schema must be of type "object"`)

// notObjectError says what a schema has in place of the type "object".
func notObjectError(raw json.RawMessage) error {
	var keywords map[string]json.RawMessage
	err := json.Unmarshal(raw, &keywords)
	found := string(keywords["type"])
	switch {
	case err != nil || keywords == nil:
		return fmt.Errorf("%w, but it is not a JSON object: %s", errNotObject, clip.Shorten(string(raw), 100))
	case found == "": // adding one would not help if this is a whole declaration, with the schema inside
		return fmt.Errorf("%w, but it has no type", errNotObject)
	case strings.EqualFold(found, `"object"`): // Google's SDK writes all types in capitals
		return fmt.Errorf("%w, not %s: write every type in it in lower case", errNotObject, found)
	}
	return fmt.Errorf("%w, not %s", errNotObject, clip.Shorten(found, 100))
}

// noLoader prevents that a schema reads files or URLs through its references.
type noLoader struct{}

func (noLoader) Load(url string) (any, error) {
	return nil, fmt.Errorf("reference to %q: it must stay within the schema", url)
}

// Violations returns everything that is wrong with arguments, one line each, in a stable order.
func Violations(schemas []*Compiled, raw json.RawMessage) []string {
	doc := document(rawjson.Decoder(raw, rawjson.Lenient...))
	for _, s := range schemas {
		err := s.schema.Validate(doc)
		if err == nil {
			continue
		}
		var invalid *jsonschema.ValidationError
		if !errors.As(err, &invalid) {
			return []string{err.Error()}
		}
		relocateNameErrors(invalid) // otherwise, a null elsewhere could excuse a bad name
		isExcused := s.nullable.excuse(invalid, doc)
		if isExcused {
			continue
		}
		lines := s.appendViolations(nil, invalid, doc)
		slices.Sort(lines)
		return slices.Compact(lines)
	}
	return nil
}

// Accepts reports whether an object is known to satisfy a schema, which is JSON without white
// space.
func Accepts(schema, object json.RawMessage) bool {
	compiled, err := compileSchema(asObject(schema))
	if err != nil || rawjson.Check(object) != nil {
		return false
	}
	return Violations([]*Compiled{compiled}, object) == nil
}

// document reads a valid value in the form that the validator takes. The validator's own function
// for this needs six times the size of a long text.
func document(d *jsontext.Decoder) any {
	token, _ := d.ReadToken()
	switch token.Kind() {
	case '{':
		members := map[string]any{}
		for d.PeekKind() != '}' {
			name := document(d).(string)
			members[name] = document(d)
		}
		_, _ = d.ReadToken()
		return members
	case '[':
		elements := []any{}
		for d.PeekKind() != ']' {
			elements = append(elements, document(d))
		}
		_, _ = d.ReadToken()
		return elements
	case '"':
		return token.String()
	case '0':
		return json.Number(token.String())
	case 't', 'f':
		return token.Bool()
	}
	return nil
}
