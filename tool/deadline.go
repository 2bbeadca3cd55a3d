package tool

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// A deadline is the end of a call's [Spec.Timeout]. It is zero if the tool has none.
//
// Only the driver writes it, when the call gets its tool, so not after the call is prepared. The
// runner and the driver both stop the timer, which is safe.
type deadline struct {
	cause error       // with which the call is cancelled
	timer *time.Timer // cancels it
}

func (d deadline) stop() {
	if d.timer != nil {
		d.timer.Stop()
	}
}

// setDeadline makes the lane cancel the call at the deadline of its tool, wherever it waits.
func (j *job) setDeadline(c *Invocation) {
	j.deadline.stop()
	c.Deadline, j.deadline = time.Time{}, deadline{}
	if c.Tool != nil && c.Tool.timeout > 0 {
		late := deadlineError{c.Tool.timeout}
		c.Deadline, j.deadline.cause = j.made.Add(late.timeout), late
		j.deadline.timer = time.AfterFunc(time.Until(c.Deadline), func() { j.lane.lane.CancelCall(j.index, late) })
	}
}

type deadlineError struct{ timeout time.Duration }

func (e deadlineError) Error() string { return fmt.Sprintf("it timed out after %v", e.timeout) }
func (deadlineError) Unwrap() error   { return context.DeadlineExceeded }

// timedOut reports whether a deadline has ended ctx. Only Err shows that if the host has given its
// timeout a cause, and only the cause does if a timer has cancelled the call.
func timedOut(ctx context.Context) bool {
	return ctx.Err() == context.DeadlineExceeded || errors.Is(context.Cause(ctx), context.DeadlineExceeded)
}

// withRunTimeout returns a context that ends after [Spec.RunTimeout].
func (j *job) withRunTimeout(ctx context.Context) (_ context.Context, stop func()) {
	timeout := j.call.Tool.runTimeout
	if timeout == 0 {
		return ctx, func() {}
	}
	return j.withDeadline(ctx, time.Now().Add(timeout), deadlineError{timeout})
}

// withDeadline returns a context for the body that ends at a deadline. The lane is told as well,
// so that its grace period begins.
func (j *job) withDeadline(ctx context.Context, at time.Time, cause error) (context.Context, func()) {
	ctx, cancel := context.WithDeadlineCause(ctx, at, cause)
	stop := context.AfterFunc(ctx, func() { j.lane.lane.CancelCall(j.index, context.Cause(ctx)) })
	return ctx, func() {
		stop()
		cancel()
	}
}
