package tool

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"reflect"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
)

// Limits of the arguments of one call.
const (
	maxArguments = 32 << 20 // bytes
	maxValues    = 1_000_000
)

// checkJSON returns what is wrong with JSON that a model has written. Package encoding/json accepts
// repeated names and invalid text, which another parser could read in another way. Numbers are
// bounded, because computing with a number such as 1e999999999 takes forever.
func checkJSON(raw []byte) error {
	if err := syntaxError(raw); err != nil {
		return err
	}
	d := decoder(raw, lenient...) // it need not check the names again
	for values := 0; values <= maxValues; {
		token, err := d.ReadToken()
		if err != nil { // the end, as the JSON is valid
			return nil
		}
		kind := token.Kind()
		if kind == '0' && !computable(token.String()) {
			return fmt.Errorf("%s: the number is too long", location(d.StackPointer()))
		}
		if kind != '}' && kind != ']' {
			values++
		}
	}
	return fmt.Errorf("the arguments have more than %d names and values: make several calls", maxValues)
}

// decoder returns a decoder that makes no copy of raw.
func decoder(raw []byte, opts ...jsontext.Options) *jsontext.Decoder {
	return jsontext.NewDecoder(bytes.NewBuffer(raw), opts...)
}

// syntaxError returns nil if raw is one valid JSON value.
func syntaxError(raw []byte, opts ...jsontext.Options) error {
	if jsontext.Value(raw).IsValid(opts...) {
		return nil
	}
	_, err := jsontext.AppendFormat(nil, raw, opts...)
	return describe(err)
}

// entries yields the members of a valid object, or the elements of a valid array without names.
// The values are parts of v, not copies.
func entries(v jsontext.Value) iter.Seq2[string, jsontext.Value] {
	return func(yield func(string, jsontext.Value) bool) {
		d, named := decoder(v, lenient...), v.Kind() == '{'
		_, _ = d.ReadToken()
		for d.PeekKind() != '}' && d.PeekKind() != ']' {
			name := ""
			if named {
				token, _ := d.ReadToken()
				name = token.String()
			}
			value, err := d.ReadValue()
			end := int(d.InputOffset())
			if err != nil || !yield(name, v[end-len(value):end:end]) {
				return
			}
		}
	}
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

func computable(number string) bool {
	const most = 1000
	_, exponent, found := strings.Cut(strings.ToLower(number), "e")
	n, err := strconv.Atoi(exponent)
	return len(number) <= most && (!found || err == nil && -most <= n && n <= most)
}

// plainJSON returns JSON without white space and unnecessary escapes. Numbers stay as they are. [json.Marshal] adds escapes to
// JSON within JSON, which plainJSON removes again.
func plainJSON(raw json.RawMessage) (json.RawMessage, error) {
	if len(raw) == 0 {
		return nil, nil
	}
	plain, err := jsontext.AppendFormat(make([]byte, 0, len(raw)), raw)
	if err != nil {
		return nil, describe(err)
	}
	return plain, nil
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

// describe returns a syntax error in words for a model.
func describe(err error) error {
	var syntax *jsontext.SyntacticError
	if !errors.As(err, &syntax) {
		return err
	}
	return fmt.Errorf("%s: %w (byte %d)", location(syntax.JSONPointer), syntax.Err, syntax.ByteOffset)
}

// location returns a JSON pointer, or a noun for the top of the document.
func location(p jsontext.Pointer) string {
	if p == "" {
		return "the JSON"
	}
	return shorten(string(p), 100)
}

// present reports whether a member exists and is not null.
func present(v jsontext.Value) bool { return len(v) > 0 && v.Kind() != 'n' }

// members returns the members of an object.
func members(v jsontext.Value) (object, error) {
	if v.Kind() != '{' {
		return nil, fmt.Errorf("want an object, got %.100s", orNothing(v))
	}
	o := object{}
	for key, member := range entries(v) {
		if _, twice := o[key]; twice {
			return nil, fmt.Errorf("%s comes twice", shorten(strconv.Quote(key), 100))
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
	for _, element := range entries(v) {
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
