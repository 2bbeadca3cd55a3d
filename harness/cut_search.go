package harness

import (
	"reflect"
	"sync"

	"github.com/keywave-go/keywave/harness/session"
)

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

// A cutSearch goes through the cuts that one [step.ask] tries, and stores the one that works.
type cutSearch struct {
	step    *step
	base    baseCut
	cut     session.Cut // of the current request
	refused *response   // the first one that may be about the length, or nil

	// deferred is the guess that waits while the cut of [cutter.sparingCalls] is tried, or nil.
	deferred        *session.Cut
	hasTriedSparing bool // a second try would be the same request

	mu       sync.Mutex // or two goroutines of a model could stream at once, and both store the cut
	isStored bool       // the log has the current cut
}

func (s *step) newCutSearch(base baseCut) *cutSearch {
	return &cutSearch{step: s, base: base, cut: base.cut, isStored: !base.isTrial}
}

// messages returns the conversation with the current cut.
func (s *cutSearch) messages() (messages []session.Message) {
	s.step.log.View(func(v *session.View) { messages = newCutter(v, s.cut).messages(s.cut) })
	return messages
}

// minSuspectTokens is the size from which a conversation may be too long for some model.
const minSuspectTokens = 1000

// mayHelp reports whether a shorter request is worth trying after a failed one.
func (s *cutSearch) mayHelp(failed response, sent []session.Message) bool {
	isSuspect := s.refused != nil || sizeOf(Request{Messages: sent}).tokens() >= minSuspectTokens
	return failed.tooLong() || (failed.unexplained() && isSuspect)
}

// isGuessing reports whether the server has refused a request without naming its length.
func (s *cutSearch) isGuessing() bool { return s.refused != nil && !s.refused.tooLong() }

func (s *cutSearch) isSparingCalls() bool { return s.deferred != nil }

// advance moves on to the next cut, or returns false if there is none. It also does so if that cut
// needs a recovery and the turn has none left, because the cut after it would drop the calls.
func (s *cutSearch) advance() (found bool) {
	s.isStored = false
	if s.isSparingCalls() {
		s.cut = *s.deferred
		s.deferred = nil
		return true
	}
	s.step.log.View(func(v *session.View) { s.cut, found = s.cutter(v).next() })
	if !found {
		return false
	}
	s.deferGuess()
	if s.isSparingCalls() {
		return s.step.recoveries < maxRecoveries
	}
	return true
}

// deferGuess lets a cut that spares the newest calls go before a guess that drops them.
func (s *cutSearch) deferGuess() {
	if !s.isGuessing() || s.hasTriedSparing {
		return
	}
	s.step.log.View(func(v *session.View) {
		guess := s.cut
		sparing, found := s.cutter(v).sparingCalls(guess)
		if found {
			s.cut, s.deferred = sparing, &guess
			s.hasTriedSparing = true
		}
	})
}

func (s *cutSearch) cutter(v *session.View) cutter {
	c := newCutter(v, s.cut)
	c.logged = s.base.cut
	c.guessing = s.isGuessing()
	c.tooLarge = s.refused != nil && s.refused.tooLarge()
	c.signedShare, c.forgets = s.step.signedShare, s.step.config.ForgetTurns
	return c
}

// storeBeforeText stores the cut while the answer is still streaming, because people should see it
// before the text. But a block can follow some text, so a trial waits for the whole answer.
func (s *cutSearch) storeBeforeText() {
	if !s.base.isTrial {
		_ = s.store() // if the log has failed, so does its next event
	}
}

// store adds the current cut to the log, unless it is there already.
func (s *cutSearch) store() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isStored {
		return nil
	}
	var described string
	s.step.log.View(func(v *session.View) { described = newCutter(v, s.cut).describe() })
	if err := s.record(s.cut, s.cause()+described); err != nil {
		return err
	}
	s.isStored = true
	s.step.last = count{}
	if s.isSparingCalls() {
		s.step.recoveries++
	}
	return nil
}

// cause tells the user why the current cut was made.
func (s *cutSearch) cause() string {
	switch {
	case s.isSparingCalls():
		return "The server has answered only a request without the newest results. "
	case s.base.isTrial:
		return "The provider has blocked a request. "
	case s.isGuessing():
		return "The context seems to be full: the server has answered only a shorter request. "
	}
	return "The context is full. "
}

// takeBack undoes storeBeforeText after a block. The cut may have made room only for the blocked
// text.
func (s *cutSearch) takeBack() {
	if s.base.isTrial || reflect.DeepEqual(s.step.loggedCut(), s.base) { // nothing was stored
		return
	}
	const text = "The provider has blocked the shorter request, so the last cut is taken back."
	_ = s.record(s.base.cut, text) // if it fails, so does the next event
}

func (s *cutSearch) record(cut session.Cut, text string) error {
	shortened := session.Event{Type: session.Shortened, At: s.step.at, Cut: &cut, Text: text}
	_, err := s.step.log.Append(shortened)
	return err
}
