package command

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
)

// ErrInterrupted is the cause of an [Interruptible] context after Ctrl+C. Package stopnote looks
// for its text in logs, and for that of a signalError, so keep both.
var ErrInterrupted = errors.New("the user pressed Ctrl+C")

// An interruptKey finds the cancel function that the next Ctrl+C calls.
type interruptKey struct{}

type interrupt = atomic.Pointer[context.CancelCauseFunc]

// UntilSignal returns a context that the first signal cancels. A second signal ends the process.
// Without this context, the first one does.
func UntilSignal(ctx context.Context) context.Context {
	var inner interrupt
	ctx, cancel := context.WithCancelCause(context.WithValue(ctx, interruptKey{}, &inner))
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		defer signal.Stop(signals)
		for ctx.Err() == nil {
			select {
			case <-ctx.Done():
			case s := <-signals:
				if stop := inner.Swap(nil); stop != nil && s == os.Interrupt {
					(*stop)(ErrInterrupted)
				} else {
					cancel(signalError{s})
				}
			}
		}
	}()
	return ctx
}

type signalError struct{ os.Signal }

func (e signalError) Error() string { return fmt.Sprint(e.Signal, " signal received") }
func (signalError) Unwrap() error   { return context.Canceled }

// Interruptible returns a context that the next Ctrl+C cancels in place of that of [UntilSignal],
// until stop is called.
func Interruptible(ctx context.Context) (_ context.Context, stop func()) {
	inner, ok := ctx.Value(interruptKey{}).(*interrupt)
	if !ok {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	inner.Store(&cancel)
	return ctx, func() { inner.Store(nil); cancel(nil) }
}
