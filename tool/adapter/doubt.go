package adapter

import (
	"context"
	"errors"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/adapter/internal/hint"
)

// doubt returns why a call will probably be refused by its framework or tool, or nil.
func (g *Guard) doubt(ctx context.Context, c Call, facts hint.Facts) error {
	_, hasOwnRule := g.config.Rules[c.Name]
	isDeclaredByName := hasOwnRule || g.config.hasFunc(c.Name)
	if facts.UnknownTool && !isDeclaredByName {
		return hint.ErrUnknownTool
	}
	if facts.Enforced {
		if err := facts.Validate(); err != nil {
			return err
		}
	}
	if g.config.ContextFuncs[c.Name] != nil {
		return nil // it refuses bad arguments itself, and to ask it here would cost a look-up
	}
	class, err := g.ClassifyContext(ctx, c)
	if errors.Is(err, errUndecodable) {
		return err
	}
	// The tool may accept more than its schema says, so a call with exact claims is left to it.
	hasExactClaims := err == nil && !class.Exclusive()
	if hasExactClaims || facts.Validate == nil {
		return nil
	}
	return facts.Validate()
}

// enterInDoubt lets a call run only if it need not wait for another session.
//
// The call cannot skip the guard, and is not simply refused, because it may work after all:
// middleware can serve a hidden tool or repair arguments. But it must not wait in the domain
// either, where all later calls that conflict with its claims would queue behind it.
func (p *place) enterInDoubt(ctx context.Context, doubt error) (context.Context, error) {
	body, err := p.TryEnter(ctx)
	if errors.Is(err, exec.ErrBusy) || errors.Is(err, exec.ErrUncovered) {
		return nil, &hint.Refusal{Tool: p.call.Load().Name, Reason: doubt}
	}
	return body, err
}
