package main

import (
	"cmp"
	"context"
	"slices"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// Hooks run around the calls of a conversation and of its sub-agents.
type Hooks struct {
	Before []Hook // an error refuses the call
	After  []Hook // only if the tool has succeeded; an error is added to its result
}

// A Hook is code that a user has added, such as an audit or a formatter.
type Hook struct {
	Matches func(tool string) bool
	Run     func(context.Context, Call) error

	// Uses is for a hook of the host itself, which knows what that reads and writes. A user's hook
	// can use anything, so it keeps the zero value, which is exclusive.
	Uses plan.Call
}

// These are the functions that dispatch passes to [exec.EachApproved].
type (
	claimsFunc  = func(*pendingCall) plan.Call
	approveFunc = func(context.Context, *pendingCall) error
	runFunc     = func(context.Context, *pendingCall) (string, error)
)

// matching returns the hooks that match any of the tools.
func matching(hooks []Hook, tools ...string) []Hook {
	var matched []Hook
	for _, hook := range hooks {
		if slices.ContainsFunc(tools, hook.Matches) {
			matched = append(matched, hook)
		}
	}
	return matched
}

// withHookClaims adds what its hooks use to the claims of a call. A sub-agent also gets the claims
// of the hooks within it, or a later call of its message could overtake those.
func (c *Conversation) withHookClaims(claims claimsFunc) claimsFunc {
	hooks := slices.Concat(c.user.Hooks.Before, c.user.Hooks.After)
	return func(call *pendingCall) plan.Call {
		tools := append([]string{call.Name}, c.tools[call.Name].InnerTools...)
		own := claims(call)
		joined := own
		for _, hook := range matching(hooks, tools...) {
			joined = plan.Join(joined, hook.Uses)
		}
		joined.MakesCalls = own.MakesCalls // or a sub-agent would hold what its calls wait for
		return joined
	}
}

// withHooksBefore runs the hooks first, so that they see every call, and nobody is asked about one
// that they refuse.
//
// A call holds nothing while it is approved. So its hooks take its claims and permits themselves,
// or they could overwrite the edit of another conversation, or one that follows a stop.
//
// The options must not have [exec.Observe]. The observer would be called from two lanes at once, and
// would take each hook for call 0.
func (c *Conversation) withHooksBefore(approve approveFunc, claims claimsFunc, options []exec.Option) approveFunc {
	return func(ctx context.Context, call *pendingCall) error {
		hooks := matching(c.user.Hooks.Before, call.Name)
		if len(hooks) == 0 {
			return approve(ctx, call)
		}
		body := func(ctx context.Context, call *pendingCall) (struct{}, error) {
			return struct{}{}, runUntilRefused(ctx, hooks, call.Call)
		}
		var refusal error
		done := func(_ *pendingCall, _ struct{}, err error) { refusal = err }
		err := exec.Each(ctx, []*pendingCall{call}, claims, body, done, options...)
		if refusal != nil {
			return cmp.Or(err, refusal) // after a stop, err says so
		}
		return approve(ctx, call)
	}
}

func runUntilRefused(ctx context.Context, hooks []Hook, call Call) error {
	for _, hook := range hooks {
		if ctx.Err() != nil { // the previous hook has ignored a stop
			return context.Cause(ctx)
		}
		if err := hook.Run(ctx, call); err != nil {
			return err
		}
	}
	return nil
}

// withHooksAfter runs the hooks while the call still holds its claims. An error of theirs does not
// make the call fail, because the model would then repeat a change that has been made.
func (c *Conversation) withHooksAfter(run runFunc) runFunc {
	return func(ctx context.Context, call *pendingCall) (string, error) {
		text, err := run(ctx, call)
		if err != nil {
			return text, err
		}
		for _, hook := range matching(c.user.Hooks.After, call.Name) {
			if err := hook.Run(ctx, call.Call); err != nil {
				text += "\nThe call has run, but a hook after it has failed: " + err.Error()
			}
		}
		return text, nil
	}
}
