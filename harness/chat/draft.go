package chat

import (
	"strings"

	"github.com/keywave-go/keywave/harness/session"
)

// A draft is what the model is writing. The log gets only whole messages.
type draft struct {
	step stepID
	text strings.Builder
}

// A stepID has the time too, so that the draft of a new session never appears in a removed one.
type stepID struct {
	at        string
	requested int64
}

func idOf(s *session.Step) stepID { return stepID{s.At, s.Requested.UnixNano()} }

// runningStep returns the last step, or false if its turn has ended or paused.
func runningStep(v *session.View) (stepID, bool) {
	t := v.CurrentTurn()
	if t == nil || !t.Paused.IsZero() {
		return stepID{}, false
	}
	return idOf(t.Steps[len(t.Steps)-1]), true
}

// drafting returns a Stream that keeps the text for watchers, and passes it to that of the host.
// Only the request's own agent gets it, so the text of a sub-agent stays out.
func (r *request) drafting(log *session.Log, hostStream func(string)) func(string) {
	return func(text string) {
		var step stepID
		log.View(func(v *session.View) { step, _ = runningStep(v) })
		r.sessions.mu.Lock()
		if r.draft.step != step {
			r.draft = draft{step: step}
		}
		r.draft.text.WriteString(text)
		r.sessions.mu.Unlock()
		if hostStream != nil {
			hostStream(text)
		}
	}
}

// draftOf returns what the model has written in a step, and whether this process has the log.
func (s *Sessions) draftOf(id string, step stepID) (text string, isLedHere bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.queues[id] {
		if r.draft.step == step {
			text = r.draft.text.String()
		}
		isLedHere = isLedHere || r.cancelTurn != nil
	}
	return text, isLedHere
}
