// Package deadline keeps the failure of a request beside the deadline that has ended its retries.
// The deadline alone would hide a cause that waiting cannot cure, such as a wrong address.
package deadline

import (
	"context"
	"fmt"
)

// An Error says that a model has run out of time after a failure.
type Error struct {
	cause   error  // of the context
	failure string // only its text, so that callers still classify the error as a deadline
}

func (e *Error) Error() string {
	return fmt.Sprintf("%v; the last failure was: %s", e.cause, e.failure)
}
func (e *Error) Unwrap() error { return e.cause }

// Cause returns the cause of ctx, which must be done. After a deadline, the error also names the
// last failure, unless that is nil.
func Cause(ctx context.Context, lastFailure error) error {
	if lastFailure == nil || ctx.Err() != context.DeadlineExceeded {
		return context.Cause(ctx)
	}
	return &Error{cause: context.Cause(ctx), failure: lastFailure.Error()}
}
