// Package hint carries what an adapter knows about a call to package adapter, and the answers back.
package hint

import (
	"context"
	"errors"
	"fmt"

	"github.com/keywave-go/keywave/exec"
)

// Facts are what a framework or server knows about a call. The zero value says nothing.
type Facts struct {
	// UnknownTool says that the tool is not among those that the model or client is shown.
	UnknownTool bool

	// Validate checks the arguments against the schema of the tool. It can be nil.
	Validate func() error

	// Enforced says that the framework makes the same check as Validate, after the guard.
	Enforced bool

	// FromClient says that an MCP server has received the call.
	FromClient bool

	// Repeat says that the call brings the input that an earlier one has asked for.
	Repeat bool
}

type factsKey struct{}

// With returns the context with which a call enters its order.
func With(ctx context.Context, facts Facts) context.Context {
	return context.WithValue(ctx, factsKey{}, facts)
}

// Take returns the facts in ctx, and a context without them: they do not hold for inner calls.
func Take(ctx context.Context) (context.Context, Facts) {
	facts, found := ctx.Value(factsKey{}).(Facts)
	if found {
		ctx = context.WithValue(ctx, factsKey{}, nil)
	}
	return ctx, facts
}

// ErrInputRequired is what a body returns if the client has to repeat the call with more input.
var ErrInputRequired = fmt.Errorf("the call needs input: %w", exec.ErrPaused)

// ErrUnknownTool is the Reason of a [Refusal] because of Facts.UnknownTool.
var ErrUnknownTool = errors.New("there is no such tool")

// A Refusal says that a call was not run, for a reason that the model may be able to correct.
// Adapters make it the result of the call, because in most frameworks an error ends the whole run.
type Refusal struct {
	Tool   string
	Reason error
}

func (r *Refusal) Error() string {
	return fmt.Sprintf("%.100q was not run: %.1000s", r.Tool, r.Reason)
}

func (r *Refusal) Unwrap() error { return r.Reason }

// IsRefusal reports whether err is or wraps a [Refusal].
func IsRefusal(err error) bool {
	var refusal *Refusal
	return errors.As(err, &refusal)
}
