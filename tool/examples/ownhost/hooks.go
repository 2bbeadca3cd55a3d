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
	Before []Hook // they can rewrite the arguments; an error refuses the call
	After  []Hook // only if the tool has succeeded; an error is added to its result
}

// A Hook is code that a user has added, such as an audit or a formatter.
type Hook struct {
	Matches func(tool string) bool
	Run     func(ctx context.Context, tool string, args *Args) error

	// Uses is for a hook of the host itself, which knows what that reads and writes. A user's hook
	// can use anything, so it keeps the zero value, which is exclusive.
	Uses plan.Call
}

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
func (c *Conversation) withHookClaims(tool string, own plan.Call) plan.Call {
	hooks := slices.Concat(c.user.Hooks.Before, c.user.Hooks.After)
	tools := append([]string{tool}, c.tools[tool].InnerTools...)
	joined := own
	for _, hook := range matching(hooks, tools...) {
		joined = plan.Join(joined, hook.Uses)
	}
	joined.MakesCalls = own.MakesCalls // or a sub-agent would hold what its calls wait for
	return joined
}

// runHooksBefore runs the hooks that precede a tool. If they all succeed, it gives the call the
// arguments that they have left.
//
// A call holds nothing while it is approved. So its hooks take its claims and permits themselves,
// or they could overwrite the edit of another conversation, or one that follows a stop.
//
// The options must not have [exec.Observe]. The observer would be called from two lanes at once, and
// would take each hook for call 0.
func (c *Conversation) runHooksBefore(
	ctx context.Context,
	call *pendingCall,
	claims func(*pendingCall) plan.Call,
	options []exec.Option,
) error {
	hooks := matching(c.user.Hooks.Before, call.Name)
	if len(hooks) == 0 {
		return nil
	}
	body := func(ctx context.Context, call *pendingCall) (_ Args, err error) {
		defer recoverAndLog(&err)
		return runUntilRefused(ctx, hooks, call.Call) // a copy: an abandoned hook outlives Each
	}
	var refusal error
	done := func(call *pendingCall, rewritten Args, err error) {
		refusal = err
		if err == nil {
			call.Args = rewritten
		}
	}
	err := exec.Each(ctx, []*pendingCall{call}, claims, body, done, options...)
	return cmp.Or(err, refusal) // after a stop, err says so
}

// runUntilRefused lets each hook rewrite the arguments that the previous one has left. Args holds
// only strings. A map or a slice would have to be cloned first, because the history shares it.
func runUntilRefused(ctx context.Context, hooks []Hook, call Call) (Args, error) {
	for _, hook := range hooks {
		if ctx.Err() != nil { // the previous hook has ignored a stop
			return Args{}, context.Cause(ctx)
		}
		if err := hook.Run(ctx, call.Name, &call.Args); err != nil {
			return Args{}, err
		}
	}
	return call.Args, nil
}

// runHooksAfter runs the hooks that follow a tool, and describes their errors. Those do not make
// the call fail, because the model would then repeat a change that has been made.
func (c *Conversation) runHooksAfter(ctx context.Context, call Call) (failures string) {
	for _, hook := range matching(c.user.Hooks.After, call.Name) {
		args := call.Args // each hook sees what the tool has run with
		if err := hook.Run(ctx, call.Name, &args); err != nil {
			failures += "\nThe call has run, but a hook after it has failed: " + err.Error()
		}
	}
	return failures
}
