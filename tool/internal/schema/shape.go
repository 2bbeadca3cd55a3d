package schema

import (
	"bytes"
	"encoding/json"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
)

// A Shape is a JSON Schema that is read only for the types that it allows. The validator cannot
// tell these, and does not compile the schemas of some servers. Whatever is not understood allows
// every value, so that it leads to no repair. So does a nil shape.
type Shape = map[string]any

// emptyString is a type of its own here, besides those of JSON Schema.
const emptyString = `""`

var jsonTypes = []string{"null", "boolean", "integer", "number", "string", "array", "object"}

// ShapeOf returns the shape of the arguments of a tool. Parameters are those of its Spec, if any.
func ShapeOf(in reflect.Type, parameters json.RawMessage) Shape {
	s := Shape{}
	_ = json.Unmarshal(parameters, &s) // the rest is read despite a number that is too large
	if s == nil || custom(in, true) {
		return s
	}
	raw, _ := inferSchema(in, forCheck, parameters) // New has reported its error
	// The inferred schema becomes a member of s, so its references must start there.
	raw = bytes.ReplaceAll(raw, []byte(`"$ref":"#`), []byte(`"$ref":"#/goType`))
	var inferred Shape
	_ = json.Unmarshal(raw, &inferred)
	s["goType"] = inferred
	s["allOf"] = append(as[[]any](s["allOf"]), inferred)
	return s
}

// as returns v, or the zero value if v has another type.
func as[T any](v any) T {
	t, _ := v.(T)
	return t
}

// A query answers one question about a shape.
type query struct {
	root  Shape // for references
	steps int
}

// exhausted counts a step. References can form cycles.
func (q *query) exhausted() bool {
	q.steps++
	return q.steps > 1000
}

// choices returns the schemas that s includes. A value must satisfy one schema of each choice.
func (q *query) choices(s Shape) (choices [][]any) {
	if pointer, local := strings.CutPrefix(as[string](s["$ref"]), "#"); local {
		target := q.root
		for name := range jsontext.Pointer(pointer).Tokens() {
			target = as[Shape](target[name])
		}
		choices = append(choices, []any{target})
	}
	for _, part := range as[[]any](s["allOf"]) {
		choices = append(choices, []any{part})
	}
	for _, keyword := range []string{"anyOf", "oneOf"} {
		if choice := as[[]any](s[keyword]); len(choice) > 0 {
			choices = append(choices, choice)
		}
	}
	return choices
}

// allows returns false if s refuses every value of a type. A "number" is one with a fraction.
func (q *query) allows(s Shape, kind string) bool {
	if q.exhausted() || kind == "null" && s["nullable"] == true {
		return true
	}
	for _, choice := range q.choices(s) {
		if !slices.ContainsFunc(choice, func(s any) bool { return q.allows(as[Shape](s), kind) }) {
			return false
		}
	}
	if kind == emptyString {
		matches, err := regexp.MatchString(as[string](s["pattern"]), "")
		if err == nil && !matches || as[float64](s["minLength"]) > 0 {
			return false
		}
	}
	return typeAllows(s["type"], kind) && enumAllows(s, kind)
}

func typeAllows(declared any, kind string) bool {
	if types, ok := declared.([]any); ok {
		return slices.ContainsFunc(types, func(t any) bool { return typeAllows(t, kind) })
	}
	t := as[string](declared)
	return t == kind || t == "number" && kind == "integer" || t == "string" && kind == emptyString ||
		!slices.Contains(jsonTypes, t)
}

func enumAllows(s Shape, kind string) bool {
	values := as[[]any](s["enum"])
	if only, ok := s["const"]; ok {
		values = []any{only}
	}
	return values == nil || slices.ContainsFunc(values, func(v any) bool {
		raw, _ := json.Marshal(v) // it came from JSON
		return typeOf(raw) == kind
	})
}

// requires reports whether s, or any schema that it includes, requires a member.
func (q *query) requires(s Shape, name string) bool {
	included := func(s any) bool { return q.requires(as[Shape](s), name) }
	return q.exhausted() || slices.Contains(as[[]any](s["required"]), any(name)) ||
		slices.ContainsFunc(slices.Concat(q.choices(s)...), included)
}

// child returns the shape of a member of an object, or of an element of an array by its index.
func (q *query) child(s Shape, kind, name string) Shape {
	if s == nil || q.exhausted() {
		return nil
	}
	all := []any{ownChild(s, kind, name)}
	for _, choice := range q.choices(s) {
		var children []any
		for _, alternative := range choice {
			if s := as[Shape](alternative); len(choice) == 1 || q.allows(s, kind) {
				children = append(children, q.child(s, kind, name))
			}
		}
		if len(children) == 1 { // shapes would otherwise grow with each level of the arguments
			all = append(all, as[[]any](as[Shape](children[0])["allOf"])...)
		} else {
			all = append(all, Shape{"anyOf": children})
		}
	}
	return Shape{"allOf": slices.DeleteFunc(all, func(s any) bool { return s == nil })}
}

func ownChild(s Shape, kind, name string) any {
	if kind == "array" {
		prefix := as[[]any](s["prefixItems"])
		if i, _ := strconv.Atoi(name); i < len(prefix) {
			return prefix[i]
		}
		return s["items"]
	}
	if child, ok := as[Shape](s["properties"])[name]; ok || s["patternProperties"] != nil {
		return child
	}
	return s["additionalProperties"]
}
