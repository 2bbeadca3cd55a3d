package schema

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"reflect"
	"slices"
	"time"

	infer "github.com/google/jsonschema-go/jsonschema"
)

// A purpose is what an inferred schema is for.
type purpose int

const (
	// forModel shows one way to write each argument, because some providers refuse lists of types.
	forModel purpose = iota

	// forCheck also accepts what else encoding/json writes, such as null for a nil slice.
	forCheck

	// forOutput describes what encoding/json writes.
	forOutput
)

// An inference derives a schema from a Go type by the rules of encoding/json. The library's own
// inference departs from them for tag options, embedded structs, bytes, map keys and recursion, so
// it gets only the scalars.
type inference struct {
	purpose  purpose
	untagged bool                     // a given schema takes the place of the tags
	open     map[nullableType]bool    // the types that are being described
	refs     map[nullableType]string  // the names in defs of the types that contain themselves
	defs     map[string]*infer.Schema // the "$defs" of the schema
	root     nullableType             // its reference is "#"
}

type nullableType struct {
	reflect.Type
	nullable bool
}

// inferSchema returns the schema of a type, or an error that names the field which cannot work.
// given is the schema that the model sees in its place, or nil.
func inferSchema(t reflect.Type, p purpose, given json.RawMessage) (json.RawMessage, error) {
	n := &inference{
		purpose:  p,
		untagged: len(given) > 0,
		open:     map[nullableType]bool{},
		refs:     map[nullableType]string{},
		defs:     map[string]*infer.Schema{},
		root:     nullableType{pointee(t), p == forOutput && canBeNil(t)},
	}
	s, err := n.schema(t, n.root.nullable)
	if err != nil {
		return nil, err
	}
	s.Defs = n.defs
	if s.Type == "object" && s.Properties == nil {
		s.Properties = map[string]*infer.Schema{} // stored answers name a tool by the bytes of its schema
	}
	return json.Marshal(s)
}

// schema describes a type, by a reference if the type contains itself.
func (n *inference) schema(t reflect.Type, nullable bool) (*infer.Schema, error) {
	if s := n.byMethods(t); s != nil {
		return withNull(s, nullable), nil
	}
	if t != pointee(t) {
		return n.schema(t.Elem(), nullable)
	}
	key := nullableType{t, nullable}
	if n.open[key] || n.refs[key] != "" {
		return n.reference(key), nil
	}
	n.open[key] = t.Name() != "" || t.Kind() == reflect.Struct // every cycle has such a type
	s, err := n.byKind(t)
	delete(n.open, key)
	if err != nil {
		return nil, err
	}
	s = withNull(s, nullable)
	if name := n.refs[key]; name != "" {
		n.defs[name] = s
		return n.reference(key), nil
	}
	return s, nil
}

func (n *inference) reference(t nullableType) *infer.Schema {
	if t == n.root {
		return &infer.Schema{Ref: "#"}
	}
	if n.refs[t] == "" { // Go's names are not unique, and some are not valid in a reference
		n.refs[t] = fmt.Sprint("type", len(n.refs)+1)
	}
	return &infer.Schema{Ref: "#/$defs/" + n.refs[t]}
}

// byMethods describes a type that has an encoding of its own. For others it returns nil.
func (n *inference) byMethods(t reflect.Type) *infer.Schema {
	input, pointer := n.purpose != forOutput, reflect.PointerTo(t)
	onlyByPointer := custom(pointer, false) && !custom(t, false) || isText(pointer, false) && !isText(t, false)
	switch {
	case t.Kind() == reflect.Interface:
		return nil
	case !input && onlyByPointer: // the encoder calls the method only if the value is addressable
		return &infer.Schema{}
	case pointee(t) == reflect.TypeFor[time.Time]():
		return &infer.Schema{Type: "string"}
	case pointee(t) == reflect.TypeFor[json.Number]():
		return &infer.Schema{Type: "number"}
	case pointee(t) == reflect.TypeFor[big.Int]():
		return &infer.Schema{Type: "integer"}
	case custom(t, input):
		return &infer.Schema{}
	case isText(t, input):
		return &infer.Schema{Type: "string"}
	}
	return nil
}

func (n *inference) byKind(t reflect.Type) (*infer.Schema, error) {
	switch kind := t.Kind(); {
	case kind == reflect.Struct:
		return n.object(t)
	case kind == reflect.Map:
		return n.dictionary(t)
	case kind == reflect.Slice, kind == reflect.Array:
		return n.list(t)
	case kind == reflect.Pointer: // one with a name
		return n.element(t)
	case kind == reflect.Interface && (t.NumMethod() == 0 || n.purpose == forOutput):
		return &infer.Schema{}, nil
	case isScalar(t):
		return infer.ForType(t, nil)
	}
	return nil, fmt.Errorf(`JSON cannot fill a %v: use another type, or the tag json:"-"`, t)
}

// element describes what a slice, an array or a map contains.
func (n *inference) element(t reflect.Type) (*infer.Schema, error) {
	return n.schema(t.Elem(), n.purpose != forModel && canBeNil(t.Elem()))
}

func (n *inference) list(t reflect.Type) (*infer.Schema, error) {
	items, err := n.element(t)
	if err != nil {
		return nil, err
	}
	s := &infer.Schema{Type: "array", Items: items}
	if t.Kind() == reflect.Array {
		s.MinItems, s.MaxItems = new(t.Len()), new(t.Len())
		return s, nil
	}
	pointer := reflect.PointerTo(t.Elem())
	if t.Elem().Kind() != reflect.Uint8 || custom(pointer, false) || isText(pointer, false) {
		return s, nil
	}
	// The encoder writes base64, and the decoder reads both forms.
	switch {
	case n.purpose == forCheck && t != reflect.TypeFor[[]byte]():
		s.Type, s.Types = "", []string{"string", "array"}
	case n.purpose == forOutput || t.Elem() == reflect.TypeFor[byte](): // not a list of an enum
		s = &infer.Schema{Type: "string", ContentEncoding: "base64"}
	}
	return s, nil
}

func (n *inference) dictionary(t reflect.Type) (*infer.Schema, error) {
	values, err := n.element(t)
	if err != nil {
		return nil, err
	}
	s := &infer.Schema{Type: "object", AdditionalProperties: values}
	switch key := t.Key(); {
	case key.Kind() == reflect.String, isText(key, n.purpose != forOutput):
	case isInteger(key):
		s.PropertyNames = &infer.Schema{Pattern: integerPattern}
	default:
		return nil, fmt.Errorf("JSON has no keys of type %v: use a string, an integer or a text", key)
	}
	return s, nil
}

func (n *inference) object(t reflect.Type) (*infer.Schema, error) {
	fields, err := jsonFields(t)
	if err != nil {
		return nil, err
	}
	s := &infer.Schema{
		Type:                 "object",
		Properties:           map[string]*infer.Schema{},
		AdditionalProperties: &infer.Schema{Not: &infer.Schema{}}, // false
		DependentRequired:    map[string][]string{},
	}
	for _, f := range fields {
		property, required, err := n.property(f)
		if err != nil {
			return nil, fmt.Errorf("field %s: %w", f.Name, err)
		}
		s.Properties[f.name] = property
		s.PropertyOrder = append(s.PropertyOrder, f.name)
		switch {
		case !required:
		case f.pointer == nil, n.purpose == forModel:
			s.Required = append(s.Required, f.name)
		case n.purpose == forCheck: // a nil pointer has no fields, but any other needs this one
			for _, other := range fields {
				if hasPrefix(other.Index, f.pointer) {
					s.DependentRequired[other.name] = append(s.DependentRequired[other.name], f.name)
				}
			}
		}
	}
	return s, nil
}

// property describes a field, and reports whether it is required.
func (n *inference) property(f field) (s *infer.Schema, required bool, err error) {
	switch {
	case f.unsettable && n.purpose != forOutput:
		return nil, false, errors.New("JSON cannot fill an embedded pointer to an unexported struct: embed its value")
	case f.quoted:
		s, err = n.quoted(f)
	default:
		s, err = n.schema(f.Type, n.isNullable(f))
	}
	if err != nil || n.untagged {
		return s, !f.omits, err
	}
	a, err := readTags(f.Tag, s)
	if n.purpose == forOutput { // nothing makes a result keep the settings
		s.Description = a.description
		return s, !f.omits, nil
	}
	if a.required && f.omits { // null must not stand in for the value
		s.Types = slices.DeleteFunc(s.Types, func(t string) bool { return t == "null" })
	}
	a.addTo(s)
	return s, !f.omits || a.required, err
}

func (n *inference) isNullable(f field) bool {
	switch kind := f.Type.Kind(); {
	case n.purpose == forModel: // only here a model has no other way to give no value
		return kind == reflect.Pointer && !f.omits
	case kind == reflect.Pointer, kind == reflect.Slice && n.purpose == forOutput:
		return true
	}
	return canBeNil(f.Type) && !f.omits
}

// Patterns of values that JSON holds in a string. An integer has one spelling, so that two keys
// cannot become one entry of a map.
const (
	integerPattern = `^(0|-?[1-9][0-9]*)$`
	numberPattern  = `^-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]+)?$`
	stringPattern  = `^".*"$`
)

// quoted describes a field with the option "string", whose JSON is within a string.
func (n *inference) quoted(f field) (*infer.Schema, error) {
	t, input := pointee(f.Type), n.purpose != forOutput
	pointer := reflect.PointerTo(t)
	s := &infer.Schema{Type: "string"}
	switch {
	case !input && (custom(pointer, false) || isText(pointer, false)): // the option is ignored
		return n.schema(f.Type, n.isNullable(f))
	case input && custom(t, true):
	case input && isText(t, true):
		return nil, fmt.Errorf(`%v is text already: remove the option "string" from the tag`, t)
	case isInteger(t):
		s.Pattern = integerPattern
	case t.Kind() == reflect.Bool:
		s.Pattern = `^(true|false)$`
	case t.Kind() == reflect.String && t != reflect.TypeFor[json.Number]():
		s.Pattern = stringPattern
	default:
		s.Pattern = numberPattern
	}
	return withNull(s, n.isNullable(f)), nil
}

// withNull adds null to the types of s, if s has any and nullable is set.
func withNull(s *infer.Schema, nullable bool) *infer.Schema {
	if nullable && s.Type != "" {
		s.Type, s.Types = "", []string{s.Type}
	}
	if nullable && s.Types != nil && s.Types[0] != "null" {
		s.Types = slices.Insert(s.Types, 0, "null")
	}
	return s
}

func canBeNil(t reflect.Type) bool {
	return t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Map
}

func hasPrefix(index, prefix []int) bool {
	return len(index) >= len(prefix) && slices.Equal(index[:len(prefix)], prefix)
}
