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

const (
	escapeLength = len(`\ud83c`)
	replacement  = "\uFFFD"
)

var (
	firstHalf  = regexp.MustCompile(`^\\u[dD][89abAB]`)
	secondHalf = regexp.MustCompile(`^\\u[dD][c-fC-F]`)
)

// Unquote decodes a JSON string that begins or ends with half a character, and keeps that half as
// an escape. For any other value it reports false, and the caller decodes it as usual.
//
// The pieces of arguments add up to JSON again, in which two adjacent escapes are one character. A
// half without a partner makes the arguments invalid, so that its call does not run.
func Unquote(quoted []byte) (piece string, isCut bool) {
	if len(quoted) < len(`""`)+escapeLength {
		return "", false
	}
	// Only the ends are looked at, because some servers repeat all arguments so far in each event.
	inner := quoted[1 : len(quoted)-1]
	start, end := inner[:escapeLength], inner[len(inner)-escapeLength:]
	beginsCut, mayEndCut := secondHalf.Match(start), firstHalf.Match(end)
	if !beginsCut && !mayEndCut {
		return "", false
	}
	if err := json.Unmarshal(quoted, &piece); err != nil {
		return "", false
	}
	endsCut := mayEndCut && strings.HasSuffix(piece, replacement) // `\\ud83c` is no escape
	if endsCut {
		piece = strings.TrimSuffix(piece, replacement) + string(end)
	}
	if beginsCut {
		piece = string(start) + strings.TrimPrefix(piece, replacement)
	}
	return piece, beginsCut || endsCut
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
