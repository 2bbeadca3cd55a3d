package adapter

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/adapter/internal/hint"
)

// enter waits for the turn of the call, and returns the context for its body.
//
// A call that looks bad cannot skip the guard, because it may work after all: middleware can serve
// a hidden tool or repair arguments. But it should not wait in the domain either, where all later
// calls that conflict with its claims would queue behind it.
func (p *place) enter(ctx context.Context, facts hint.Facts) (context.Context, error) {
	doubt := p.doubt(ctx, facts)
	if doubt == nil {
		return p.Enter(ctx)
	}
	limit := time.Duration(math.MaxInt64)
	if p.order.guard.config.RefuseBadCalls {
		limit = 0
	}
	body, err := p.EnterYielding(ctx, limit)
	if errors.Is(err, exec.ErrBusy) || errors.Is(err, exec.ErrUncovered) {
		return nil, &hint.Refusal{Tool: p.call.Load().Name, Reason: doubt}
	}
	return body, err
}

// doubt returns why the call will probably be refused by its framework or tool, or nil.
func (p *place) doubt(ctx context.Context, facts hint.Facts) error {
	config, tool := &p.order.guard.config, p.call.Load().Name
	_, hasOwnRule := config.Rules[tool]
	isDeclaredByName := hasOwnRule || config.hasFunc(tool)
	if facts.UnknownTool && !isDeclaredByName {
		return hint.ErrUnknownTool
	}
	if facts.Enforced {
		if err := facts.Validate(); err != nil {
			return err
		}
	}
	if config.ContextFuncs[tool] != nil {
		return nil // it refuses bad arguments itself, and to ask it here would cost a look-up
	}
	latest := p.lastClassification(exec.WithoutChecks(ctx))
	if errors.Is(latest.err, errUndecodable) {
		return latest.err
	}
	// The tool may accept more than its schema says, so a call with exact claims is left to it.
	hasExactClaims := latest.err == nil && !latest.class.Exclusive()
	if hasExactClaims || facts.Validate == nil {
		return nil
	}
	return facts.Validate()
}
