package harness

import (
	"context"
	"fmt"
	"slices"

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
	s, err := t.pausedStep(questionID)
	if err != nil {
		return "", err
	}
	return t.run(func() (session.Message, []tool.Result, error) { return s.resume(questionID, answer) })
}

// pausedStep returns the step that has an open question, and makes t the current turn.
func (t *turn) pausedStep(questionID string) (*step, error) {
	t.mu.Lock() // so that Cancel finds either the open question or the turn
	defer t.mu.Unlock()
	at := ""
	t.log.View(func(v *session.View) {
		if slices.ContainsFunc(v.Questions(), func(q session.Question) bool { return q.ID == questionID }) {
			at = lastStep(v).At
		}
	})
	if at == "" {
		return nil, fmt.Errorf("answer %.100q: %w", questionID, tool.ErrNoQuestion)
	}
	t.turn = t
	return t.newStep(at), nil
}

// resume goes on with the postponed calls of a step, and returns the results of all its calls.
func (s *step) resume(questionID string, answer tool.Answer) (session.Message, []tool.Result, error) {
	resumption := tool.Resumption{
		Answers: map[string]tool.Answer{questionID: answer},
		Take:    func(context.Context, []tool.Result) error { return s.take() },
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
