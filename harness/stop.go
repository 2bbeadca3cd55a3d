package harness

import (
	"context"
	"errors"

	"github.com/keywave-go/keywave/harness/session"
)

// ErrStopped is the cause with which to cancel a turn that a person has stopped. Pass it, or an
// error that wraps it, to [Agent.Cancel] or to the cancel function of [context.WithCancelCause].
//
// The stopped task stays in the conversation, so a model could finish it together with the next
// one. The log therefore marks this cancel, and before the next message the model reads that the
// task was stopped: see [session.View.Messages]. If no message is waiting, [Agent.Continue] resumes
// the task instead. A sub-agent that is cancelled through its context marks its own log in the same
// way.
//
// Only the context reaches an Ask before its first request, and only Cancel reaches a paused turn,
// so a stop button should use both, as the package's example StopButton does.
//
// A turn keeps the first cause with which it is cancelled. A browser may hang up just before it sends
// the stop, which is then not marked. So derive the context of Ask, Answer and Continue from
// [context.WithoutCancel] of the request's, and add your own timeout if you need one. Package chat
// does both for you.
//
// A stop that comes after the end of a turn is not marked. If your host retries failed turns, let
// the button call off the retry too.
//
// Text that the model was still streaming is not stored, so the model does not know what the person
// has read of it. The example KeepTextBeforeAStop keeps that text, and says what this costs.
//
// A second Ask that is waiting with a context of its own is not cancelled, and its message becomes
// the next task. But if Steer or Note was called after that Ask, the model is told that its message
// was stopped too.
//
// Your host may have stored its own notes about stops, and wrapped its model to answer them. Keep
// that wrapper while such sessions are in use, and keep the words of its answer, by which
// harness/openai recognizes it. The wrapper must not answer a note that ends its message, or the
// model reads the answer twice.
//
// Use another cause for a shutdown or a timeout, which say nothing about the person's wishes. A
// model can still return to a stopped task, so require approval for changes that must not follow a
// stop.
var ErrStopped = errors.New("the user has stopped the task")

// turnContext returns the context for a turn. A stop of package chat cancels it even if the host
// has shielded ctx from cancels.
func (a *Agent) turnContext(ctx context.Context) (context.Context, context.CancelCauseFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	if a.stop == nil {
		return ctx, cancel
	}
	unwatch := context.AfterFunc(a.stop, func() { cancel(ErrStopped) })
	if a.stop.Err() != nil { // the goroutine of AfterFunc could come after the first request
		cancel(ErrStopped)
	}
	return ctx, func(cause error) {
		unwatch() // or a.stop would keep the values of ctx in memory, among them the log
		cancel(cause)
	}
}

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
		cancelled := cancelEvent(t.at, context.Cause(t.ctx))
		_, _ = t.log.Append(cancelled) // if it fails, so does the next one
	})
}

// recordEarlierCancel keeps a new message from overtaking a cancel, which another goroutine
// records. The message would then count as stopped too. It is called with the lock of the agent
// held.
func (a *Agent) recordEarlierCancel() {
	isCancelled := a.turn != nil && a.turn.ctx.Err() != nil
	if isCancelled && !a.paused() { // until its answers are taken, a turn keeps its questions
		a.turn.recordCancel()
	}
}

// saveStop saves the mark of a stop at once. The end of the turn would save it only after the calls
// have returned, and a crash before that would lose it.
func (a *Agent) saveStop(cause error) {
	if errors.Is(cause, ErrStopped) {
		_ = a.log.Sync() // if it fails, so does the next event
	}
}

// lastStop returns the place of the last turn if a person has stopped it, and otherwise "".
func (a *Agent) lastStop() (at string) {
	a.log.View(func(v *session.View) {
		if n := len(v.Turns); n > 0 && v.Turns[n-1].Stopped {
			at = v.Turns[n-1].At
		}
	})
	return at
}

// undoesStop reports whether a turn without a message of its own would resume a task that was
// stopped since earlierStop. Whoever has asked for that turn cannot have known of the stop.
func (a *Agent) undoesStop(earlierStop string) bool {
	stop := a.lastStop()
	if stop == "" || stop == earlierStop {
		return false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	hasMessage := false
	a.log.View(func(v *session.View) { hasMessage = a.hasUndelivered(v) })
	return !hasMessage
}
