package harness

import (
	"errors"
	"fmt"
	"reflect"
	"sync"
	"sync/atomic"

	"github.com/keywave-go/keywave/harness/internal/filtered"
	"github.com/keywave-go/keywave/harness/session"
)

// ErrTooLong is wrapped by the error of a [Model] that cannot take the conversation. The agent then
// shortens it and asks again. It also recognizes the wordings of common providers in other errors,
// up to the point where such an error begins to quote a call or the request in a known form.
// [Agent.Ask] returns ErrTooLong only if there is nothing more to leave out.
var ErrTooLong = errors.New("the conversation is too long for the model")

// minSuspectTokens is the size from which a conversation may be too long for some model.
const minSuspectTokens = 1000

// A baseCut is what the first request of [step.ask] leaves out. Cuts for room add to it.
type baseCut struct {
	cut session.Cut

	// isTrial says that the log does not have this cut yet: it is a guess at what a filter blocks.
	isTrial bool
}

func (s *step) loggedCut() (base baseCut) {
	s.log.View(func(v *session.View) { base.cut = v.Cut })
	return base
}

// ask sends the conversation to the model, and shortens it as often as it takes. A cut enters the
// log only when the model accepts the request, so cuts that do not help lose nothing.
func (s *step) ask(r Request, base baseCut) (session.Message, error) {
	cut := base.cut
	if !s.hasRecalled {
		s.recallCount(r.Tools)
		s.hasRecalled = true
	}
	var refused *response      // the first one
	var postponed *session.Cut // not nil while a request without the newest results is tried
	hasBlamedResults := false
	record := func() error {
		if postponed != nil {
			s.recoveries++
			return s.recordCut(cut, "The server has answered only a request without the newest results. ")
		}
		return s.recordCut(cut, causeOfCut(base, refused))
	}
	accept := func() error { return nil }
	if base.isTrial {
		accept = record
	}
	for s.ctx.Err() == nil {
		s.log.View(func(v *session.View) { r.Messages = newCutter(v, cut).messages(cut) })
		size := sizeOf(r)
		if !s.overWindow(size, r.Tools, base.cut) {
			got := s.send(r, func() {
				// People should see a cut before the text. But a block can still follow some text,
				// so a trial counts only when its answer is whole.
				if !base.isTrial {
					_ = accept() // if the log has failed, so does its next event
				}
			})
			if got.blocked() {
				s.restoreCut(base)
				return got.failure()
			}
			if got.succeeded() {
				if err := accept(); err != nil {
					return got.message, err
				}
				return got.message, s.checkCount(size, got.message.Usage.Input, r.Tools)
			}
			worthTrying := refused != nil || sizeOf(Request{Messages: r.Messages}).tokens() >= minSuspectTokens
			mayBeTooLong := got.tooLong() || got.unexplained() && worthTrying
			if !mayBeTooLong || s.ctx.Err() != nil {
				return got.failure()
			}
			if refused == nil {
				refused = &got
				if !got.tooLong() {
					continue // a cut is permanent, so first see whether the same request fails again
				}
			}
		}
		accept = sync.OnceValue(record)
		if postponed != nil {
			cut, postponed = *postponed, nil
			continue
		}
		found := false
		s.log.View(func(v *session.View) {
			c := newCutter(v, cut)
			c.logged = base.cut
			c.guessing = refused != nil && !refused.tooLong()
			c.tooLarge = refused != nil && refused.tooLarge()
			c.signedShare, c.forgets = s.signedShare, s.config.ForgetTurns
			cut, found = c.next()
			if !found || !c.guessing || hasBlamedResults {
				return
			}
			withoutResults, sparesCalls := c.sparingCalls(cut)
			if sparesCalls {
				cut, postponed, hasBlamedResults = withoutResults, new(cut), true
				found = s.recoveries < maxRecoveries
			}
		})
		if !found {
			return s.giveUp(refused)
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

// causeOfCut tells the user why a cut was made. Refused is nil unless the server may have objected
// to the length.
func causeOfCut(base baseCut, refused *response) string {
	switch {
	case base.isTrial:
		return "The provider has blocked a request. "
	case refused != nil && !refused.tooLong():
		return "The context seems to be full: the server has answered only a shorter request. "
	}
	return "The context is full. "
}

// recordCut adds a cut to the log.
func (s *step) recordCut(cut session.Cut, cause string) error {
	s.last = count{}
	var described string
	s.log.View(func(v *session.View) { described = newCutter(v, cut).describe() })
	_, err := s.log.Append(session.Event{Type: session.Shortened, At: s.at, Cut: &cut, Text: cause + described})
	return err
}

// restoreCut takes back a cut that the log has got with the first words of an answer which was then
// blocked. That cut may have made room only for the blocked text.
func (s *step) restoreCut(base baseCut) {
	if base.isTrial || reflect.DeepEqual(s.loggedCut(), base) { // nothing was recorded
		return
	}
	const text = "The provider has blocked the shorter request, so the last cut is taken back."
	restored := session.Event{Type: session.Shortened, At: s.at, Cut: &base.cut, Text: text}
	_, _ = s.log.Append(restored) // if it fails, so does the next event
}

// giveUp returns the outcome of a request that no cut has helped.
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
