package adapter

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/adapter/internal/hint"
	"github.com/keywave-go/keywave/tool/rules"
)

// A Func says what a call uses. It is called more than once for a call, and must be quick and safe
// for concurrent use. If it returns an error or panics, the call runs alone, and without
// MakesCalls. So for a sub-agent, return plan.Call{MakesCalls: true} instead of an error.
type Func func(arguments json.RawMessage) (plan.Call, error)

// A ContextFunc is a [Func] that gets the context of the call and may be slow, for example because
// it asks a database who owns an order. It must be safe for concurrent use. If it returns an error
// or panics when it is the call's turn, the call is not run, and the model reads the error.
//
// It is called when the framework starts the call, after an earlier call of the message has written
// something that this one claims or has run a sub-agent, and once more when the call has its claims.
// So it must also claim what it has looked at. Later calls of the message wait for its first answer.
// Other sessions wait only for its last one, and only if their calls conflict.
type ContextFunc func(ctx context.Context, arguments json.RawMessage) (plan.Call, error)

// Typed returns a [Func] that decodes the arguments for f. A call whose arguments cannot be decoded
// runs alone, and counts as a bad call: see RefuseBadCalls in [Config].
func Typed[In any](f func(In) (plan.Call, error)) Func {
	typed := TypedContext(func(_ context.Context, in In) (plan.Call, error) { return f(in) })
	return func(arguments json.RawMessage) (plan.Call, error) {
		return typed(context.Background(), arguments)
	}
}

// TypedContext returns a [ContextFunc] that decodes the arguments for f.
func TypedContext[In any](f func(context.Context, In) (plan.Call, error)) ContextFunc {
	return func(ctx context.Context, arguments json.RawMessage) (plan.Call, error) {
		var in In
		if err := json.Unmarshal(arguments, &in); err != nil {
			return plan.Call{}, fmt.Errorf("%w: %w", errUndecodable, err)
		}
		return f(ctx, in)
	}
}

var (
	errUndecodable = errors.New("invalid arguments")
	errNoRoot      = errors.New("the directory of the call is unknown")
)

// Classify is [Guard.ClassifyContext] with [context.Background].
func (g *Guard) Classify(c Call) (class plan.Call, err error) {
	return g.ClassifyContext(context.Background(), c)
}

// ClassifyContext returns what a call uses. An error says why that is not known exactly. The result
// is then what the guard claims instead: [rules.Rules.Widest] for arguments that do not fit a rule,
// and otherwise everything. After an error of a ContextFunc or of RootContext, the call is not run.
func (g *Guard) ClassifyContext(ctx context.Context, c Call) (class plan.Call, err error) {
	defer func() {
		if v := recover(); v != nil {
			class, err = plan.Call{}, fmt.Errorf("the declaration of %q panicked: %v", c.Name, v)
		}
	}()
	arguments := json.RawMessage(cmp.Or(c.Arguments, "{}"))
	switch {
	case g.config.ContextFuncs[c.Name] != nil:
		class, err = g.config.ContextFuncs[c.Name](ctx, arguments)
	case g.config.Funcs[c.Name] != nil:
		class, err = g.config.Funcs[c.Name](arguments)
	default:
		return g.classifyByRule(ctx, c.Name, arguments)
	}
	if err != nil {
		return plan.Call{}, err
	}
	return class, nil
}

func (g *Guard) classifyByRule(ctx context.Context, tool string, arguments json.RawMessage) (plan.Call, error) {
	root, err := g.root(ctx, tool)
	if err != nil {
		return plan.Call{}, fmt.Errorf("%w: %w", errNoRoot, err)
	}
	class, err := g.config.Rules.Classify(tool, root)(arguments)
	if err == nil {
		return class, nil
	}
	widest := g.config.Rules.Widest(tool)
	if root != nil && !coversRoot(widest, root) {
		return plan.Call{MakesCalls: widest.MakesCalls}, err
	}
	return widest, err
}

// root returns the directory of a call, or nil if the rule for its tool has no paths.
func (g *Guard) root(ctx context.Context, tool string) (root rules.Paths, err error) {
	if !usesPaths(g.config.rule(tool)) {
		return nil, nil
	}
	if g.config.RootContext == nil {
		return g.config.Root, nil
	}
	defer func() {
		if v := recover(); v != nil { // typically a type assertion on a missing context value
			err = fmt.Errorf("RootContext panicked: %v", v)
		}
	}()
	root, err = g.config.RootContext(ctx)
	if root == nil && err == nil {
		return nil, errors.New("RootContext returned nil")
	}
	return root, err
}

// coversRoot reports whether class includes the files of root. A host's own implementation of
// Paths can have keys that package rules does not know.
func coversRoot(class plan.Call, root rules.Paths) bool {
	whole, err := root.Reads(".")
	if err != nil || len(whole.Claims) == 0 {
		return false
	}
	isUncovered := func(claim plan.Claim) bool { return !class.Covers(claim) }
	return !slices.ContainsFunc(whole.Claims, isUncovered)
}

// classifyForGate is ClassifyContext with only those errors that keep a call from running.
func (g *Guard) classifyForGate(ctx context.Context, c Call) (plan.Call, error) {
	class, err := g.ClassifyContext(ctx, c)
	switch {
	case err == nil:
		return class, nil
	case ctx.Err() != nil:
		return class, context.Cause(ctx)
	case errors.Is(err, errNoRoot):
		return class, err
	case g.config.ContextFuncs[c.Name] != nil:
		return class, &hint.Refusal{Tool: c.Name, Reason: err}
	}
	return class, nil
}

// A classification is the result of [Guard.ClassifyContext] for a call.
type classification struct {
	call  Call
	class plan.Call
	err   error
}

// classify classifies the call anew, and remembers the result.
func (p *place) classify(ctx context.Context) *classification {
	result := &classification{call: *p.call.Load()}
	result.class, result.err = p.order.guard.ClassifyContext(ctx, result.call)
	p.classified.Store(result)
	return result
}

// lastClassification classifies the call only if that has not been done with its present arguments.
func (p *place) lastClassification(ctx context.Context) *classification {
	last := p.classified.Load()
	if last != nil && last.call == *p.call.Load() {
		return last
	}
	return p.classify(ctx)
}
