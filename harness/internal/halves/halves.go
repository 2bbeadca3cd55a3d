// Package halves keeps a character whole that a gateway has cut in the streamed arguments of a call.
//
// In UTF-16, an emoji is a pair of surrogates. A gateway that counts in such units can end one piece
// with \ud83c and begin the next with \udf89, and a JSON decoder makes U+FFFD of each.
package halves

import (
	"encoding/json"
	"regexp"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
)

// These are patterns for parts of a JSON string.
const (
	backslash = `\\\\`
	half      = `\\u[dD][89a-fA-F]\w\w`
	pair      = `\\u[dD][89abAB]\w\w\\u[dD][c-fC-F]\w\w`
)

// escapes matches each half that should stay an escape. Its other matches only step over text.
var escapes = regexp.MustCompile(strings.Join([]string{
	`^"(` + backslash + `)+`, // the first of these can complete an escape of the previous piece
	backslash + backslash,
	backslash + half, // these arguments are invalid, but would become valid, with other text
	backslash,
	pair,
	half,
}, "|"))

// Unquote decodes a JSON string that has half a character, and keeps that half as an escape. For
// any other value it reports false, and the caller decodes it as usual.
//
// The pieces of arguments add up to JSON again, in which two adjacent escapes are one character. A
// half without a partner makes the arguments invalid, so that its call does not run.
func Unquote(quoted []byte) (piece string, hasHalf bool) {
	// The pattern is slow, and some servers repeat all arguments so far in each event.
	if jsontext.Value(quoted).IsValid() {
		return "", false
	}
	kept := escapes.ReplaceAllFunc(quoted, func(match []byte) []byte {
		if len(match) != len(`\ud83c`) {
			return match
		}
		hasHalf = true
		return append([]byte(`\`), match...)
	})
	err := json.Unmarshal(kept, &piece)
	return piece, hasHalf && err == nil
}

// ReplaceLone returns a JSON text with U+FFFD for each half that has no partner, because providers
// refuse a request with one. It reports false if it has replaced nothing.
func ReplaceLone(text string) (valid []byte, replaced bool) {
	value := jsontext.Value(text)
	anyNames := jsontext.AllowDuplicateNames(true)
	if value.IsValid(anyNames) {
		return nil, false
	}
	err := value.Format(anyNames, jsontext.AllowInvalidUTF8(true))
	return value, err == nil
}
