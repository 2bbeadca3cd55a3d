// Package malformed has what the agent and its commands share about answers that a provider has
// discarded, because it could not use what the model wrote.
package malformed

import (
	"errors"
	"regexp"
)

// Reasons such as OTHER are missing on purpose. The conversation can cause those, and then only a
// cut helps. "Malformed" must be part of a longer name, because the reason of a broken stream can
// be the text of an error, such as "malformed chunked encoding".
var reasons = regexp.MustCompile(`(?i)malformed\w|unexpected_tool_call`)

// IsReason reports whether a stop reason blames the model's output, as Gemini's
// "function_call_filter: MALFORMED_FUNCTION_CALL" does.
func IsReason(stopReason string) bool { return reasons.MatchString(stopReason) }

// Mark returns an error with the same text, for a turn that ends with such an answer.
func Mark(err error) error { return &markedError{err} }

// IsMarked reports whether an error wraps a result of [Mark].
func IsMarked(err error) bool {
	_, ok := errors.AsType[*markedError](err)
	return ok
}

type markedError struct{ error }

func (m *markedError) Unwrap() error { return m.error }
