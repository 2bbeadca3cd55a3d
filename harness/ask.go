package harness

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/keywave-go/keywave/harness/internal/filtered"
	"github.com/keywave-go/keywave/harness/session"
)

// ErrTooLong is wrapped by the error of a [Model] that cannot take the conversation. The agent then
// shortens it and asks again. It also recognizes the wordings of common providers in other errors,
// up to the point where such an error begins to quote a call or the request in a known form.
// [Agent.Ask] returns ErrTooLong only if there is nothing more to leave out.
var ErrTooLong = errors.New("the conversation is too long for the model")

// ask sends the conversation to the model, and shortens it as often as it takes. A cut enters the
// log only when the model accepts the request, so cuts that do not help lose nothing.
func (s *step) ask(r Request, base baseCut) (session.Message, error) {
	if !s.hasRecalled {
		s.recallCount(r.Tools)
		s.hasRecalled = true
	}
	search := s.newCutSearch(base)
	for s.ctx.Err() == nil {
		r.Messages = search.messages()
		size := sizeOf(r)
		if !s.overWindow(size, r.Tools, base.cut) {
			got := s.send(r, search.storeBeforeText)
			switch {
			case got.blocked():
				search.takeBack()
				return got.failure()
			case got.accepted():
				if err := search.store(); err != nil {
					return got.message, err
				}
				return got.message, s.checkCount(size, got.message.Usage.Input, r.Tools)
			case !search.mayHelp(got, r.Messages) || s.ctx.Err() != nil:
				return got.failure()
			case search.refused == nil:
				search.refused = &got
				if search.isGuessing() {
					continue // a cut is permanent, so first see whether the same request fails again
				}
			}
		}
		found := search.advance()
		if !found {
			return s.giveUp(search.refused)
		}
	}
	return session.Message{}, s.ctx.Err()
}

// maxMalformed is how many answers to one request can be malformed before the turn ends. A long
// task meets two or three in a row by chance.
const maxMalformed = 5

// send asks the model, and repeats the request after a malformed answer. It calls beforeText for
// each piece that the model streams.
func (s *step) send(r Request, beforeText func()) (got response) {
	for range maxMalformed {
		got = s.sendOnce(r, beforeText)
		worthRepeating := got.err == nil && isMalformed(got.message) && !got.streamed
		if !worthRepeating || s.ctx.Err() != nil {
			break
		}
	}
	return got
}

func (s *step) sendOnce(r Request, beforeText func()) response {
	var streamed atomic.Bool
	stream := r.Stream
	r.Stream = func(text string) {
		if text != "" {
			streamed.Store(true)
			beforeText()
		}
		stream(text)
	}
	message, err := s.config.Model(s.ctx, r)
	if streamed.Load() && errors.Is(err, ErrFiltered) { // a repeat would show the text twice
		err = filtered.Final(err)
	}
	return response{message: message, err: err, streamed: streamed.Load()}
}

// giveUp returns the outcome of a request that no cut has helped. The server has refused at least
// one by then, so refused is not nil: see [cutter.last].
func (s *step) giveUp(refused *response) (session.Message, error) {
	if refused.err == nil {
		return refused.failure()
	}
	const goOn = "go on, and the middle of your long message is left out"
	hasLongMessage := false
	s.log.View(func(v *session.View) { hasLongMessage = len(newCutter(v, v.Cut).longMessages().current) > 0 })
	if !refused.tooLong() {
		advice := "set the agent's window to the model's context length"
		if hasLongMessage {
			advice = goOn
		}
		return session.Message{}, fmt.Errorf("model: %w; if the length is the cause, %s", refused.err, advice)
	}
	err := refused.err
	if !errors.Is(err, ErrTooLong) {
		err = fmt.Errorf("%w: %w", ErrTooLong, err)
	}
	advice := "use a model with a larger context, fewer tools or a new session"
	if hasLongMessage {
		advice = "use a model with a larger context, or " + goOn
	}
	return session.Message{}, fmt.Errorf(
		"model: %w; the instructions, tools and messages of the user alone do not fit: %s", err, advice)
}
