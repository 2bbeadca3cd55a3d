package exec

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

var (
	// ErrOption: an option cannot be used.
	ErrOption = errors.New("invalid option")
	// ErrClosed: the lane takes no more jobs.
	ErrClosed = errors.New("lane is closed")
	// ErrAdmission: the [plan.Admission] of the lane starts none of the calls that wait, or one that may not start.
	ErrAdmission = errors.New("admission is broken")
	// ErrRefused: Prepare or Approve has refused the call.
	ErrRefused = errors.New("call was refused")
	// ErrChanged: while the call waited, its classification has changed to claims that it does not hold. Submit it again.
	ErrChanged = errors.New("classification has changed")
	// ErrUncovered: a body has made a call that needs more claims than the body holds.
	ErrUncovered = errors.New("claim is not covered")
	// ErrLeaseEnded: the lease was released, or the body that makes the call has returned.
	ErrLeaseEnded = errors.New("lease has ended")
	// ErrLeaseLost: the domain has given the claims of the call to another one.
	ErrLeaseLost = errors.New("lease was lost")
	// ErrPaused: an earlier call that this one conflicts with is paused. See [Place.Pause].
	ErrPaused = errors.New("an earlier call is paused")
	// ErrBusy: the call would have to wait for its claims or for a permit (see [Place.EnterYielding]),
	// or for the call that has made it (see [Gate]).
	ErrBusy = errors.New("other calls are in the way")
	// ErrAbsent: an earlier call that this one conflicts with has not come. See [Patience].
	ErrAbsent = errors.New("an earlier call has not started")
	// ErrOvertaken: a later call that conflicts with this one has passed it. See [Patience].
	ErrOvertaken = errors.New("later calls have passed this one")
)

// A PanicError says that code of the caller panicked or called runtime.Goexit.
type PanicError struct {
	Call  int    // the index of the call, or -1
	In    string // the method that panicked, such as "Run"
	Value any    // the value of the panic, or nil after runtime.Goexit
	Stack []byte
}

// Error does not include the stack.
func (e *PanicError) Error() string {
	what := "called runtime.Goexit"
	if e.Value != nil {
		what = "panicked: " + shorten(fmt.Sprint(e.Value))
	}
	if e.Call < 0 {
		return e.In + " " + what
	}
	return fmt.Sprintf("call %d: %s %s", e.Call+1, e.In, what)
}

// Unwrap returns the value of the panic if it is an error.
func (e *PanicError) Unwrap() error {
	err, _ := e.Value.(error)
	return err
}

// An AbandonedError is the outcome of a call whose body did not return within the [GracePeriod] after its cancel. The body
// may still run, and may still have an effect.
type AbandonedError struct {
	Call        int // the index of the call
	GracePeriod time.Duration
	Cause       error // of the cancel
}

func (e *AbandonedError) Error() string {
	return fmt.Sprintf("call %d: still running %v after its cancel: %v", e.Call+1, e.GracePeriod, e.Cause)
}

// Unwrap returns the cause of the cancel.
func (e *AbandonedError) Unwrap() error { return e.Cause }

// A NotRunError is the outcome of a call whose body never started.
type NotRunError struct {
	Call  int   // the index of the call
	Cause error // of the cancel, or why the call was refused
}

func (e *NotRunError) Error() string { return fmt.Sprintf("call %d: not run: %v", e.Call+1, e.Cause) }

// Unwrap returns the cause.
func (e *NotRunError) Unwrap() error { return e.Cause }

// shorten cuts long text.
func shorten(s string) string {
	const most = 400
	if len(s) > most {
		s = s[:most] + "..."
	}
	return strings.ToValidUTF8(s, "\uFFFD")
}
