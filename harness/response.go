package harness

import (
	"errors"
	"fmt"

	"github.com/keywave-go/keywave/harness/internal/malformed"
	"github.com/keywave-go/keywave/harness/internal/toolong"
	"github.com/keywave-go/keywave/harness/session"
)

// A response is what a [Model] has returned for one request.
type response struct {
	message  session.Message
	err      error
	streamed bool // the user has seen some of its text
}

// accepted reports whether the server has taken the request, even if the answer is malformed.
func (r response) accepted() bool { return r.err == nil && !cutOffAtOnce(r.message) }

// blocked reports whether a filter is the cause, so that a shorter history would not help. If a
// host has joined the errors of two models, a shorter history may still help the second one.
func (r response) blocked() bool {
	return isBlocked(r.message, r.err) && !errors.Is(r.err, ErrTooLong)
}

// tooLong reports whether the server says that the conversation is too long.
func (r response) tooLong() bool {
	return r.err != nil && (errors.Is(r.err, ErrTooLong) || toolong.Match(r.err.Error()))
}

// tooLarge reports whether the server says that the request has too many bytes.
func (r response) tooLarge() bool { return r.err != nil && toolong.MatchSize(r.err.Error()) }

// unexplained reports whether the server has given neither an answer nor a cause that is known.
func (r response) unexplained() bool {
	if r.err == nil {
		return cutOffAtOnce(r.message)
	}
	return !r.streamed && errors.Is(r.err, toolong.ErrUnexplained)
}

// failure returns the response as the outcome of its step.
func (r response) failure() (session.Message, error) {
	if r.err != nil {
		return r.message, fmt.Errorf("model: %w", r.err)
	}
	return r.message, nil // the turn ends with ErrCutOff
}

// cutOffAtOnce reports whether the model had no room to answer. If it has spent its output on
// reasoning, that is not so, and each further request would cost as much.
func cutOffAtOnce(m session.Message) bool {
	const fewTokens = 16
	return cutOffEmpty(m) && m.Usage.Output <= fewTokens && !isMalformed(m)
}

// isMalformed reports whether the server has accepted a request, but discarded all that the model
// wrote. That says nothing against the conversation.
func isMalformed(m session.Message) bool {
	return cutOffEmpty(m) && malformed.IsReason(m.StopReason)
}

func cutOffEmpty(m session.Message) bool { return m.CutOff && m.Text() == "" && len(m.Calls) == 0 }
