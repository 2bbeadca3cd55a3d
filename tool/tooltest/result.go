package tooltest

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/keywave-go/keywave/tool"
)

// A result is a [tool.Result] in the form that is compared. It leaves out Meta, which is for hosts
// and can contain times.
type result struct {
	failed  bool
	content string
	value   string
	rest    string
}

// differingPart returns the first part in which two results differ.
func (r result) differingPart(other result) (mine, others string) {
	switch {
	case r.content != other.content:
		return r.content, other.content
	case r.value != other.value:
		return r.value, other.value
	}
	return r.rest, other.rest
}

// A normalizer is [World.Normalize]. It can be nil.
type normalizer func(string) string

func (n normalizer) result(r tool.Result) result {
	rest := fmt.Sprintf("error: %t\ncode: %s\nends the turn: %t", r.IsError, r.Code, r.EndsTurn)
	for _, note := range r.Notes {
		rest += fmt.Sprintf("\nnote of %s: %s", note.Source, n.blocks(note.Content))
	}
	return result{failed: r.IsError, content: n.blocks(r.Content), value: n.value(r.Value), rest: rest}
}

func (n normalizer) text(text string) string {
	if n == nil {
		return text
	}
	return n(text)
}

func (n normalizer) blocks(content []tool.Block) string {
	texts := make([]string, len(content))
	for i, block := range content {
		texts[i] = n.text(tool.Result{Content: content[i : i+1]}.Text())
		if block.File != nil {
			texts[i] += fmt.Sprintf(" SHA-256 %x", sha256.Sum256(block.File.Data))
		}
	}
	return strings.Join(texts, "\n")
}

var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// value also normalizes each string by itself. A value often repeats the text of its result, with
// escapes that the user's function does not expect.
func (n normalizer) value(value json.RawMessage) string {
	if n == nil || len(value) == 0 {
		return string(value)
	}
	return jsonString.ReplaceAllStringFunc(n(string(value)), func(quoted string) string {
		var text string
		if err := json.Unmarshal([]byte(quoted), &text); err != nil {
			return quoted
		}
		return strconv.Quote(n(text))
	})
}
