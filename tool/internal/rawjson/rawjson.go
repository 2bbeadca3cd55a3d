// Package rawjson checks and reads JSON without decoding it.
package rawjson

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/keywave-go/keywave/tool/internal/clip"
)

// maxValues is how many names and values the arguments of one call can have.
const maxValues = 1_000_000

// maxDepth is how many levels the arguments can have. The errors of a validator need memory that
// grows with the square of the depth.
const maxDepth = 1000

// ErrTooDeep is the error of [Check] for arguments with too many levels.
var ErrTooDeep = fmt.Errorf("the arguments have exceeded max depth: they have more than %d levels", maxDepth)

// Lenient makes a decoder accept what [Check] refuses later.
var Lenient = []jsontext.Options{jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)}

// Check returns what is wrong with JSON that a model has written. Package encoding/json accepts
// repeated names and invalid text, which another parser could read in another way. Numbers are
// bounded, because computing with a number such as 1e999999999 takes forever.
func Check(raw []byte) error {
	// The limits come first, because the check of the syntax has one for depth that it does not name.
	d := Decoder(raw, Lenient...)
	for values := 0; values <= maxValues; {
		token, err := d.ReadToken()
		if err != nil { // the end, or a mistake
			return SyntaxError(raw)
		}
		if d.StackDepth() > maxDepth {
			return ErrTooDeep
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

// Decoder returns a decoder that makes no copy of raw.
func Decoder(raw []byte, opts ...jsontext.Options) *jsontext.Decoder {
	return jsontext.NewDecoder(bytes.NewBuffer(raw), opts...)
}

// SyntaxError returns nil if raw is one valid JSON value.
func SyntaxError(raw []byte, opts ...jsontext.Options) error {
	if jsontext.Value(raw).IsValid(opts...) {
		return nil
	}
	_, err := jsontext.AppendFormat(nil, raw, opts...)
	return describe(err)
}

// Entries yields the members of a valid object, or the elements of a valid array without names.
// The values are parts of v, not copies.
func Entries(v jsontext.Value) iter.Seq2[string, jsontext.Value] {
	return func(yield func(string, jsontext.Value) bool) {
		d, named := Decoder(v, Lenient...), v.Kind() == '{'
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

func computable(number string) bool {
	const most = 1000
	_, exponent, found := strings.Cut(strings.ToLower(number), "e")
	n, err := strconv.Atoi(exponent)
	return len(number) <= most && (!found || err == nil && -most <= n && n <= most)
}

// Plain returns JSON without white space and unnecessary escapes. Numbers stay as they are. [json.Marshal] adds escapes to
// JSON within JSON, which Plain removes again.
func Plain(raw json.RawMessage) (json.RawMessage, error) {
	if len(raw) == 0 {
		return nil, nil
	}
	plain, err := jsontext.AppendFormat(make([]byte, 0, len(raw)), raw)
	if err != nil {
		return nil, describe(err)
	}
	return plain, nil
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
	return clip.Shorten(string(p), 100)
}
