package harness

import (
	"context"
	"errors"

	"github.com/keywave-go/keywave/harness/session"
)

// ErrStopped is the cause with which to cancel a turn that a person has stopped. Pass it, or an error
// that wraps it, to [Agent.Cancel] or to the cancel function of [context.WithCancelCause].
//
// The stopped task stays in the conversation, so a model could finish it together with the next one.
// The log therefore marks this cancel, and before the next message the model reads that the task was
// stopped: see [session.View.Messages]. If no message is waiting, [Agent.Continue] resumes the task
// instead. A sub-agent that is cancelled through its context marks its own log in the same way.
//
// Use another cause for a shutdown or a timeout, which say nothing about the person's wishes. A model
// can still return to a stopped task, so require approval for changes that must not follow a stop.
var ErrStopped = errors.New("the user has stopped the task")

// cancelEvent returns the event for the cancel of a turn.
func cancelEvent(at string, cause error) session.Event {
	stopped := errors.Is(cause, ErrStopped)
	return session.Event{Type: session.Cancelled, At: at, Text: cause.Error(), Stopped: stopped}
}

// recordCancel adds the cancel of the turn to the log, unless it is there already or the turn is
// not open.
func (t *turn) recordCancel() {
	isOpen := false
	t.log.View(func(v *session.View) {
		current := v.CurrentTurn()
		isOpen = current != nil && current.At == t.at
	})
	// A cancel can come just before the request that opens the turn. That must not use up the once,
	// because [turn.run] records the cancel after that request.
	if !isOpen {
		return
	}
	t.once.Do(func() {
		_, _ = t.log.Append(cancelEvent(t.at, context.Cause(t.ctx))) // if it fails, so does the next one
	})
}

// recordEarlierCancel is called with the lock of the agent held, before a message enters the log.
// Another goroutine records a cancel, so the message could overtake it and count as stopped too.
func (a *Agent) recordEarlierCancel() {
	isCancelled := a.turn != nil && a.turn.ctx.Err() != nil
	if isCancelled && !a.paused() { // until its answers are taken, a turn keeps its questions
		a.turn.recordCancel()
	}
}
