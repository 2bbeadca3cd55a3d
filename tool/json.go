package tool

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/keywave-go/keywave/tool/internal/clip"
	"github.com/keywave-go/keywave/tool/internal/rawjson"
)

// maxArguments is how many bytes the arguments of one call can have.
const maxArguments = 32 << 20

// decodeNumbers is [json.Unmarshal], except that a field of type any does not round a number.
func decodeNumbers(raw []byte, v any) error {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	return d.Decode(v)
}

// hasInterface reports whether a value of the type can contain an interface.
func hasInterface(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] {
		return false
	}
	seen[t] = true
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return hasInterface(t.Elem(), seen)
	case reflect.Struct:
		for f := range t.Fields() {
			if (f.IsExported() || f.Anonymous) && hasInterface(f.Type, seen) {
				return true
			}
		}
	}
	return t.Kind() == reflect.Interface
}

// maxDepth is how many levels the JSON in a result can have. Decoders refuse more than 10,000 levels, and a log adds some of its
// own: a result that is too deep would make the whole log unreadable.
const maxDepth = 9000

// tooDeep reports whether valid JSON has more than maxDepth levels.
func tooDeep(raw json.RawMessage) bool {
	if bytes.Count(raw, []byte("["))+bytes.Count(raw, []byte("{")) <= maxDepth {
		return false
	}
	d := jsontext.NewDecoder(bytes.NewReader(raw))
	for {
		if _, err := d.ReadToken(); err != nil || d.StackDepth() > maxDepth {
			return err == nil
		}
	}
}

// present reports whether a member exists and is not null.
func present(v jsontext.Value) bool { return len(v) > 0 && v.Kind() != 'n' }

// members returns the members of an object.
func members(v jsontext.Value) (object, error) {
	if v.Kind() != '{' {
		return nil, fmt.Errorf("want an object, got %.100s", orNothing(v))
	}
	o := object{}
	for key, member := range rawjson.Entries(v) {
		if _, twice := o[key]; twice {
			return nil, fmt.Errorf("%s comes twice", clip.Shorten(strconv.Quote(key), 100))
		}
		o[key] = member
	}
	return o, nil
}

// each calls f for the objects of an array. An error says which of them is wrong.
func each(what string, v jsontext.Value, f func(object) error) error {
	if v.Kind() != '[' {
		return fmt.Errorf("want an array, got %.100s", orNothing(v))
	}
	i := 0
	for _, element := range rawjson.Entries(v) {
		i++
		o, err := members(element)
		if err == nil {
			err = f(o)
		}
		if err != nil {
			return fmt.Errorf("%s %d: %w", what, i, err)
		}
	}
	return nil
}

func orNothing(v jsontext.Value) string {
	if len(v) == 0 {
		return "nothing"
	}
	return string(v)
}

// text returns a string, which is empty if it is missing or null.
func text(v jsontext.Value) (string, error) {
	if !present(v) {
		return "", nil
	}
	s, err := jsontext.AppendUnquote(nil, v)
	if err != nil {
		return "", fmt.Errorf("want a valid string, got %.100s", v)
	}
	return string(s), nil
}

// at returns the value at a path of names, or nil.
func at(v jsontext.Value, path ...string) jsontext.Value {
	for _, name := range path {
		o, _ := members(v)
		v = o[name]
	}
	return v
}

// textAt returns the string at a path of names. It is empty if there is none.
func textAt(v jsontext.Value, path ...string) string {
	s, _ := text(at(v, path...))
	return s
}
