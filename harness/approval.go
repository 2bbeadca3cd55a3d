package harness

import (
	"context"
	"fmt"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

var errPaused = fmt.Errorf("the turn is paused: %w", tool.ErrPending)

// Answer answers one of the [session.View.Questions], and goes on with the paused turn. It returns
// like [Agent.Ask], so with [tool.ErrPending] if the turn has further questions. The agent needs
// only the log: it can be a new one, in another process.
//
// If the question is not open, for example because it has been answered, nothing happens and the
// error wraps [tool.ErrNoQuestion]. If a turn runs, Answer first waits until it pauses or ends.
//
// ctx must have the tenant that has asked, even if someone else answers. In another tenant, Answer
// fails and the question stays open. Cancelling ctx cancels the turn and closes its other questions,
// so use [context.WithoutCancel] if a client can hang up.
func (a *Agent) Answer(ctx context.Context, questionID string, answer tool.Answer) (string, error) {
	if a.stepOf(ctx) != nil {
		return "", errOwnCall
	}
	if err := a.turns.Acquire(ctx, 1); err != nil {
		return "", context.Cause(ctx)
	}
	defer a.turns.Release(1)
	t := a.newTurn(ctx)
	defer t.leave()
	s, question, err := t.pausedStep(questionID)
	if err != nil {
		return "", err
	}
	return t.run(func() (session.Message, []tool.Result, error) { return s.resume(question, answer) })
}

// pausedStep returns an open question and its step, and makes t the current turn.
func (t *turn) pausedStep(questionID string) (*step, session.Question, error) {
	t.mu.Lock() // so that Cancel finds either the open question or the turn
	defer t.mu.Unlock()
	at := ""
	var question session.Question
	t.log.View(func(v *session.View) {
		for _, q := range v.Questions() {
			if q.ID == questionID {
				at, question = lastStep(v).At, q
			}
		}
	})
	if at == "" {
		return nil, question, fmt.Errorf("answer %.100q: %w", questionID, tool.ErrNoQuestion)
	}
	t.turn = t
	return t.newStep(at), question, nil
}

// resume goes on with the postponed calls of a step, and returns the results of all its calls.
func (s *step) resume(question session.Question, answer tool.Answer) (session.Message, []tool.Result, error) {
	resumption := tool.Resumption{
		Answers: map[string]tool.Answer{question.ID: answer},
		Take:    func(context.Context, []tool.Result) error { return s.takeAnswer(question, answer) },
	}
	var message session.Message
	s.log.View(func(v *session.View) {
		paused := lastStep(v)
		message = *paused.Message
		for _, c := range paused.Calls {
			resumption.Calls = append(resumption.Calls, c.Call)
			resumption.Results = append(resumption.Results, *c.Result)
		}
	})
	s.answer = message.Text()
	results, err := s.inLane(len(message.Calls), func(lane *tool.Lane, done func(int, tool.Result)) error {
		return lane.Resume(resumption, done)
	})
	return message, results, err
}

// take saves that this process goes on with the postponed calls. A log has one writer, so of two
// replicas with the same answer only one gets past this.
func (s *step) take() error {
	if _, err := s.log.Append(session.Event{Type: session.Resumed, At: s.at}); err != nil {
		return err
	}
	return s.log.Sync()
}

// takeAnswer is take for an answer. It logs a refusal at once: the pipeline reports only answers
// that it uses, and the model must read the reason even if the call now fails for another cause.
func (s *step) takeAnswer(question session.Question, answer tool.Answer) error {
	err := s.take()
	if err != nil || answer.Allow || answer.Result != nil {
		return err
	}
	_, err = s.log.Append(session.Event{Type: session.Answered, At: question.At, Text: answer.Text})
	return err
}

// refusalIsLogged reports whether the log says that a person has refused the call at a place.
func (s *step) refusalIsLogged(at string) (logged bool) {
	s.log.View(func(v *session.View) {
		c := v.Call(at)
		logged = c != nil && c.Refusal != nil
	})
	return logged
}

// pause leaves the turn open for an answer, unless it is cancelled. It reports whether it did.
func (t *turn) pause(stopWatching func() bool) (bool, error) {
	t.mu.Lock() // so that Cancel finds either the turn or its open questions
	defer t.mu.Unlock()
	inTime := stopWatching()
	if !inTime || t.ctx.Err() != nil {
		return false, nil
	}
	t.turn = nil
	if t.paused() { // the answer was not taken
		return true, nil
	}
	e := session.Event{Type: session.Paused}
	t.log.View(func(v *session.View) { e.At = lastStep(v).At })
	_, err := t.log.Append(e)
	return true, err
}

// paused reports whether the last turn waits for an answer.
func (a *Agent) paused() (paused bool) {
	a.log.View(func(v *session.View) { paused = len(v.Questions()) > 0 })
	return paused
}

// cancelPaused closes the questions of a paused turn, and reports whether there were any. It is
// called with the lock of the agent held.
func (a *Agent) cancelPaused(cause string) bool {
	e := session.Event{Type: session.Cancelled, Text: cause}
	a.log.View(func(v *session.View) {
		if len(v.Questions()) > 0 {
			e.At = v.CurrentTurn().At
		}
	})
	if e.At == "" {
		return false
	}
	_, _ = a.log.Append(e) // if it fails, so does the next one
	return true
}

// lastStep returns the last step of the current turn, which must exist.
func lastStep(v *session.View) *session.Step {
	steps := v.CurrentTurn().Steps
	return steps[len(steps)-1]
}
