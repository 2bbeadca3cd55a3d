package exec

import (
	"context"
	"fmt"

	"github.com/keywave-go/keywave/plan"
)

// CheckClaims returns an [*UnclaimedError] unless the call whose body was given ctx has claimed all
// that need names. Call it in a storage layer, before each read and write:
//
//	if err := exec.CheckClaims(ctx, plan.Writes("customers/"+id)); err != nil {
//		return err
//	}
//
// A wrong declaration then fails at the first call, whether or not another call overlaps it. This
// works in lanes and at gates, with or without a domain. An exclusive call has every claim, and one
// that only makes calls has none. A call that a body makes has no more than that body.
//
// If the body has returned, the error is [ErrLeaseEnded], and if its lease is lost, [ErrLeaseLost].
// Outside of a body CheckClaims returns nil: in other code of the host, in a look-up, a policy, an
// observer or a review, and after [Detach]. Middleware counts as part of the body.
func CheckClaims(ctx context.Context, need plan.Call) error {
	h, _ := ctx.Value(checkedKey{}).(*holder)
	if h == nil {
		return nil
	}
	if err := h.checkRunning(); err != nil {
		return err
	}
	unclaimed := h.unclaimed(need)
	if unclaimed == nil {
		return h.leaseError()
	}
	if report := h.scope.onUnclaimed; report != nil {
		report(unclaimed)
	}
	return unclaimed
}

// OnUnclaimed sets a function that sees each [*UnclaimedError] of [CheckClaims], even if the tool
// ignores the error. It must be safe for concurrent use. Calls that a body makes inherit it.
func OnUnclaimed(report func(*UnclaimedError)) Option {
	return func(o *options) error {
		if report == nil {
			return fmt.Errorf("%w: OnUnclaimed needs a function", ErrOption)
		}
		before := o.onUnclaimed
		o.onUnclaimed = func(err *UnclaimedError) {
			if before != nil {
				before(err)
			}
			report(err)
		}
		return nil
	}
}

// StrictNesting refuses an exclusive call, such as one of an undeclared tool, with [ErrUncovered]
// if it is made in the body of a call that has only some claims. Without it, that call runs alone
// among the calls of this body only, and can lose the update of a call in another body.
//
// It also refuses claims that the outer call lacks, which otherwise only a domain does.
//
// Use it if tools run sub-agents. Calls that a body makes inherit it.
func StrictNesting() Option {
	return func(o *options) error {
		o.strict = true
		return nil
	}
}

// An UnclaimedError says that a call was about to use something that it has not claimed.
type UnclaimedError struct {
	Tool  string     // whose declaration lacks the claim; empty if the call names no tool
	Claim plan.Claim // the one to add; zero if the call must be exclusive

	makesCalls bool
}

func (e *UnclaimedError) Error() string {
	call := callOf(e.Tool)
	if e.Claim == (plan.Claim{}) {
		return call + " uses something without a key, and does not run alone: name the key, or make the call exclusive"
	}
	constructor := "plan.Writes"
	if e.Claim.Access == plan.Read {
		constructor = "plan.Reads"
	}
	if e.Claim.Tree {
		constructor += "Tree"
	}
	advice := fmt.Sprintf("add %s(%q) to its classification", constructor, shorten(e.Claim.Key))
	if e.makesCalls {
		advice += " in place of MakesCalls, with which it holds no claims"
	}
	return fmt.Sprintf("%s has no claim to %v: %s", call, e.Claim, advice)
}

func callOf(tool string) string {
	if tool == "" {
		return "the call"
	}
	return "the call of " + shorten(tool)
}

func (h *holder) checkRunning() error {
	if h.returned.Load() {
		return fmt.Errorf("%w: %s has returned; %s", ErrLeaseEnded, callOf(h.request.Tool), useDetach)
	}
	return nil
}

// unclaimed returns what this call, or one whose claims it uses, lacks of need. h can be nil.
func (h *holder) unclaimed(need plan.Call) *UnclaimedError {
	for ; h != nil; h = h.scope.owner {
		held := h.request.Call
		makesCalls := held.MakesCalls
		if makesCalls {
			held = plan.Free()
		}
		if claim, lacks := missingClaim(held, need); lacks {
			return &UnclaimedError{Tool: h.request.Tool, Claim: claim, makesCalls: makesCalls}
		}
	}
	return nil
}

// missingClaim returns the first claim of need that held does not cover. It is zero if need is
// exclusive.
func missingClaim(held, need plan.Call) (_ plan.Claim, lacks bool) {
	if need.Exclusive() {
		return plan.Claim{}, !held.Exclusive()
	}
	for _, claim := range need.Claims {
		if !held.Covers(claim) {
			return claim, true
		}
	}
	return plan.Claim{}, false
}

// checkNesting returns an error if [StrictNesting] refuses the call.
func (h *holder) checkNesting() error {
	class := h.request.Call
	if !h.scope.strict || class.MakesCalls {
		return nil
	}
	parent := h.scope.owner.unclaimed(class)
	if parent == nil {
		return nil
	}
	if err := h.scope.owner.checkRunning(); err != nil {
		return err
	}
	if !class.Exclusive() {
		return fmt.Errorf("%w: %s needs to %v, but its parent, %s, has no such claim: add it, or "+
			"declare the parent with MakesCalls", ErrUncovered, callOf(h.request.Tool), parent.Claim, callOf(parent.Tool))
	}
	return fmt.Errorf("%w: %s must run alone, but its parent, %s, does not: declare what it uses, "+
		"or declare the parent with MakesCalls", ErrUncovered, callOf(h.request.Tool), callOf(parent.Tool))
}

// A checkedKey finds the holder for CheckClaims.
type checkedKey struct{}

func (checkedKey) CallScoped() {}

// WithoutChecks returns a context in which [CheckClaims] accepts everything. It is for what a body
// or its middleware may use without a claim, such as an audit log.
func WithoutChecks(ctx context.Context) context.Context {
	return context.WithValue(ctx, checkedKey{}, nil)
}
