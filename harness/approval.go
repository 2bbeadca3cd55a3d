package harness

import (
	"context"
	"fmt"
	"slices"

	"github.com/keywave-go/keywave/harness/internal/hooks"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

var errPaused = hooks.ErrPaused

// Answer answers one of the [session.View.Questions], and goes on with the paused turn. It returns
// like [Agent.Ask], so with [tool.ErrPending] if the turn has further questions. The agent needs
// only the log: it can be a new one, in another process.
//
// If the question is not open, for example because it has been answered, nothing happens and the
// error wraps [tool.ErrNoQuestion]. If a turn runs, Answer first waits until it pauses or ends.
//
// ctx must stand for the user whose turn this is, even if someone else answers, because the policy
// judges all waiting calls again with it. Under a manager's login, a policy that trusts managers would
// run them unasked. In another tenant, Answer fails and the question stays open.
//
// Once the answer is taken, cancelling ctx cancels the turn and closes its other questions, so use
// [context.WithoutCancel] if a client can hang up. Before that, it leaves all questions open.
//
// Answer waits for the call that it allows. To let several calls overlap, use [Agent.AnswerAll].
func (a *Agent) Answer(ctx context.Context, questionID string, answer tool.Answer) (string, error) {
	return a.AnswerAll(ctx, map[string]tool.Answer{questionID: answer})
}

// AnswerAll is [Agent.Answer] for several questions, by their IDs. Their calls overlap where their
// claims allow it. The map can hold any kinds of answers, and need not cover all questions. The others
// stay open, unless an "always" allows their calls, but "always" never overrides a refusal. As for
// Answer, ctx must stand for the user whose turn this is.
//
// It takes all answers or none. If the map is empty, or one of the questions is not open, the error
// wraps [tool.ErrNoQuestion]. It also fails if an approval gets a result, or the reverse.
//
// [tool.Pipeline.SkipDependents] asks for the next approval only when the previous one has its answer.
// With that setting, the calls that need one therefore still run one by one.
//
// If ctx is cancelled or reaches its deadline, no external result and no reason for a refusal is
// lost: either the answers were taken, or their questions are still open. [Agent.Cancel] closes the
// questions at any moment, so answers that were not taken by then do not reach the model.
//
// If the process dies before an answered call has had its turn, as when [Config.Limit] holds it
// back, the call's result says only that it was interrupted, or did not run. An external result is
// then lost. A reason reaches the model in a separate note, if the log has saved it.
func (a *Agent) AnswerAll(ctx context.Context, answers map[string]tool.Answer) (string, error) {
	if len(answers) == 0 {
		return "", fmt.Errorf("no answer was given: %w", tool.ErrNoQuestion)
	}
	if a.stepOf(ctx) != nil {
		return "", errOwnCall
	}
	if err := a.turns.Acquire(ctx, 1); err != nil {
		return "", context.Cause(ctx)
	}
	defer a.turns.Release(1)
	t := a.newTurn(ctx)
	defer t.leave()
	s, open, err := t.pausedStep(answers)
	if err != nil {
		return "", err
	}
	return t.run(func() (session.Message, []tool.Result, error) { return s.resume(open, answers) })
}

// pausedStep returns the step that waits for the answers, with all its open questions, and makes t
// the current turn.
func (t *turn) pausedStep(answers map[string]tool.Answer) (*step, []session.Question, error) {
	t.mu.Lock() // so that Cancel finds either the open question or the turn
	defer t.mu.Unlock()
	at := ""
	var open []session.Question
	t.log.View(func(v *session.View) {
		open = v.Questions()
		if len(open) > 0 {
			at = lastStep(v).At
		}
	})
	for id := range answers {
		isOpen := slices.ContainsFunc(open, func(q session.Question) bool { return q.ID == id })
		if !isOpen {
			return nil, nil, fmt.Errorf("answer %.100q: %w", id, tool.ErrNoQuestion)
		}
	}
	t.turn = t
	return t.newStep(at), open, nil
}

// resume goes on with the postponed calls of a step, and returns the results of all its calls.
func (s *step) resume(open []session.Question, answers map[string]tool.Answer) (session.Message, []tool.Result, error) {
	resumption := tool.Resumption{
		Answers: answers,
		Take:    func(context.Context, []tool.Result) error { return s.takeAnswers(open, answers) },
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

// takeAnswers is take for answers. It logs refusals at once: the pipeline reports only answers
// that it uses, and the model must read the reason even if the call now fails for another cause.
func (s *step) takeAnswers(open []session.Question, answers map[string]tool.Answer) error {
	s.watchForCancel() // any earlier, a cancel would close the questions and lose their answers
	if err := s.take(); err != nil {
		return err
	}
	for _, q := range open {
		answer, isAnswered := answers[q.ID]
		isRefused := isAnswered && !answer.Allow && answer.Result == nil
		if !isRefused {
			continue
		}
		_, err := s.log.Append(session.Event{Type: session.Answered, At: q.At, Text: answer.Text})
		if err != nil {
			return err
		}
	}
	return nil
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
func (t *turn) pause() (bool, error) {
	t.mu.Lock() // so that Cancel finds either the turn or its open questions
	defer t.mu.Unlock()
	if t.paused() && !t.stopped { // the answers were not taken, so they can come again
		t.turn = nil
		return true, nil
	}
	inTime := t.stopWatching()
	if !inTime || t.ctx.Err() != nil {
		return false, nil
	}
	t.turn = nil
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
func (a *Agent) cancelPaused(cause error) bool {
	at := ""
	a.log.View(func(v *session.View) {
		if len(v.Questions()) > 0 {
			at = v.CurrentTurn().At
		}
	})
	if at == "" {
		return false
	}
	_, _ = a.log.Append(cancelEvent(at, cause)) // if it fails, so does the next one
	return true
}

// lastStep returns the last step of the current turn, which must exist.
func lastStep(v *session.View) *session.Step {
	steps := v.CurrentTurn().Steps
	return steps[len(steps)-1]
}
