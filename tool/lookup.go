package tool

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/keywave-go/keywave/plan"
)

// A lookup keeps the last answer of [Spec.ClassifyContext] for a call.
type lookup struct {
	classify func(context.Context) (plan.Call, error)
	last     atomic.Pointer[lookupResult] // nil: it has not run
}

type lookupResult struct {
	class plan.Call
	err   error
}

func (l *lookup) run(ctx context.Context) {
	class, err := safely(func() (plan.Call, error) { return l.classify(ctx) })
	l.last.Store(&lookupResult{class, err})
}

func (l *lookup) result() (plan.Call, error) {
	last := l.last.Load()
	if last == nil {
		return plan.Call{}, errors.New("the call was not looked up")
	}
	return last.class, last.err
}

// dueLookup returns the look-up that must run before the call is classified, or nil.
func (c *Invocation) dueLookup(outdated bool) func(context.Context) {
	l := c.bound.lookup
	if l == nil || c.Call.CutOff {
		return nil
	}
	if l.last.Load() != nil && !outdated {
		return nil
	}
	return l.run
}
