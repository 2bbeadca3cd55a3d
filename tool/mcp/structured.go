package mcp

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"reflect"
	"regexp"
	"strings"
	"unicode"
)

// The content beside a structured result can be a copy of it in any notation, or a mere summary.
// The model must get the data, and should get it once. So the two are compared by their words.

// An exactResult has the two parts of a result, with numbers that are not rounded.
type exactResult struct {
	Content           any `json:"content"`
	StructuredContent any `json:"structuredContent"`
}

func decodeExactly[T any](data []byte, v *T) error {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	return d.Decode(v)
}

// longMember is the size in bytes from which a value is not in the content by chance.
const longMember = 100

// base64Data matches what a model cannot read, such as an image.
var base64Data = regexp.MustCompile(`[A-Za-z0-9+/]{1000,}=*`)

// notInContent returns the structured result, without long members that the content has. It returns
// nil if the content has all of it. text is that of the content.
func (r exactResult) notInContent(text string) json.RawMessage {
	shown := wordsOf(r.Content)
	isLongAndShown := func(value any) bool { return len(encode(value)) >= longMember && shown.hasValues(value) }
	members, isObject := r.StructuredContent.(map[string]any)
	switch {
	case spells(text, r.StructuredContent), !isObject && isLongAndShown(r.StructuredContent):
		return nil
	case !isObject:
		return withoutBase64(encode(r.StructuredContent))
	}
	rest, hasAll := map[string]any{}, true
	for name, value := range members {
		if isLongAndShown(value) {
			continue
		}
		rest[name] = value
		isWrapped := len(members) == 1 && spells(text, value) // as in {"result": value}
		isNamed := shown.has(name) && shown.hasValues(value)  // "Found 6." does not say that 6 are late
		hasAll = hasAll && (isWrapped || isNamed)
	}
	if hasAll {
		return nil
	}
	return withoutBase64(encode(rest))
}

func withoutBase64(data json.RawMessage) json.RawMessage {
	return base64Data.ReplaceAllFunc(data, func(run []byte) []byte {
		return fmt.Appendf(run[:8:8], "… (%d bytes)", len(run)) // its first bytes can belong to an escape
	})
}

// spells reports whether a text is the value itself, or its JSON.
func spells(text string, value any) bool {
	var decoded any
	isJSON := json.Valid([]byte(text)) && decodeExactly([]byte(text), &decoded) == nil
	return value == text || isJSON && reflect.DeepEqual(decoded, value)
}

func encode[T any](value T) json.RawMessage {
	encoded, _ := json.Marshal(value) // it was decoded from JSON
	return encoded
}

// A wordSet has the words of texts, in lower case.
type wordSet map[string]bool

// wordsOf returns the words in the content of a result. A text that is JSON also counts without its
// escapes.
func wordsOf(content any) wordSet {
	set := wordSet{}
	eachValue(content, func(text string) {
		set.add(text)
		var inner any
		err := decodeExactly([]byte(text), &inner)
		if err == nil {
			eachValue(inner, set.add)
		}
	})
	return set
}

func (s wordSet) add(text string) {
	for word := range words(text) {
		s[word] = true
	}
}

func (s wordSet) has(text string) bool {
	for word := range words(text) {
		if !s[word] {
			return false
		}
	}
	return true
}

func (s wordSet) hasValues(value any) bool {
	hasAll := true
	eachValue(value, func(text string) { hasAll = hasAll && s.has(text) })
	return hasAll
}

func words(text string) iter.Seq[string] {
	separates := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	return strings.FieldsFuncSeq(strings.ToLower(text), separates)
}

// eachValue calls f with the strings, numbers and booleans in decoded JSON.
func eachValue(value any, f func(text string)) {
	switch value := value.(type) {
	case nil:
	case map[string]any:
		for _, member := range value {
			eachValue(member, f)
		}
	case []any:
		for _, element := range value {
			eachValue(element, f)
		}
	default:
		f(fmt.Sprint(value))
	}
}
