package exec

import (
	"context"
	"fmt"

	"github.com/keywave-go/keywave/plan"
)

// A Domain keeps conflicting calls of several lanes apart: those of several agents, of their sub-agents, or of a message
// and the next one. [NewDomain] returns one for the lanes of a process. One domain for each workspace is a good choice.
//
// Calls conflict as package plan says, so an exclusive call runs alone in the domain. Conflicting calls run in the order
// in which they joined the queue, and a call keeps its claims until its body has returned, even if it was abandoned.
//
// Package line has a Domain that keeps calls on several machines apart. Package domaintest tests one of your own.
type Domain interface {
	// Enqueue adds a call to the queue and returns its lease, which may still have to wait. It does not block.
	Enqueue(r Request) (Lease, error)
}

// A Request is a call that needs its claims in a [Domain].
type Request struct {
	By   Caller
	Call plan.Call

	// Tool and Arguments let a domain show people what the call does. Either can be empty.
	// Arguments is JSON, can be large or secret, and must not be changed.
	Tool      string `json:"-"`
	Arguments []byte `json:"-"`
}

// A Caller says which call of which lane a [Request] comes from.
type Caller struct {
	Lane string // see [Name]
	Call int    // the index of the call in its lane
}

// String returns a text such as "call 3 of agent A".
func (c Caller) String() string {
	if c.Lane == "" {
		return fmt.Sprintf("call %d of another lane", c.Call+1)
	}
	return fmt.Sprintf("call %d of %s", c.Call+1, shorten(c.Lane))
}

// A Lease stands for a call in the queue of a [Domain]. When it is granted, the call holds its claims, until Release. The
// methods are safe for concurrent use.
//
// A Lease is the domain of the calls that the body makes. They wait for each other, but not for calls of other bodies. The
// claims of the lease must cover theirs, or Enqueue returns [ErrUncovered]: if they had to wait for claims that another
// body holds, the two bodies could wait for each other forever. The calls of a body that only makes calls
// ([plan.Call.MakesCalls]) are in the domain of that call instead.
type Lease interface {
	Domain

	// Wait returns nil when the lease is granted. If ctx is done before that, Wait releases the lease and returns the cause.
	// An implementation that cannot reach its server keeps waiting. After Release, the error is
	// [ErrLeaseEnded].
	Wait(ctx context.Context) error

	// Blocked returns the last call in the queue that the lease waits for. It returns false if the lease is granted. A domain
	// that does not know yet returns the zero Block and true. One for several processes may return the
	// running call at the head of the wait instead.
	Blocked() (Block, bool)

	// Release ends the lease, or takes the call out of the queue. Claims stay taken until the leases of all calls that the
	// body has made have ended as well. Only the first Release has an effect. It should not wait for a server.
	Release()

	// Token returns the fencing token. Of two conflicting calls, the later one has the higher token. Calls that a body makes
	// have the token of the body.
	Token() uint64

	// Lost returns a channel that is closed if the lease ends before its Release, because its holder could not be reached.
	// It is nil if that cannot happen.
	Lost() <-chan struct{}
}

// A Block says which call another call waits for in a [Domain].
type Block struct {
	By          Caller
	Mine, Other plan.Claim // the claims that conflict; zero if one of the calls is exclusive
	Problem     string     // why the domain cannot be reached at the moment, or empty

	Process int    // the id of the other call's process on this machine; 0: this one, or not known
	Detail  string // what the other call does and where, if the domain knows
}

// String returns a text such as "call 3 of agent A (write a.go)".
func (b Block) String() string {
	if b.Problem != "" {
		return "the domain, which cannot be reached: " + shorten(b.Problem)
	}
	if b == (Block{}) {
		return "the domain"
	}
	reason := "exclusive"
	if b.Other != (plan.Claim{}) {
		reason = b.Other.String()
	}
	if b.Detail == "" {
		return fmt.Sprintf("%v (%s)", b.By, reason)
	}
	return fmt.Sprintf("%v (%s): %s", b.By, reason, shorten(b.Detail))
}

// known returns a Block for a call that is known. That of the first call of an unnamed lane could
// otherwise be zero, which means that the domain does not know yet.
func (b Block) known() Block {
	if b == (Block{}) {
		b.By.Lane = "another lane"
	}
	return b
}

// FencingToken returns the [Lease.Token] of the call whose body was given ctx. A store that has seen a higher token can
// refuse the call.
func FencingToken(ctx context.Context) (token uint64, ok bool) {
	c := holderOf(ctx)
	if c == nil || c.lease == nil {
		return 0, false
	}
	return c.lease.Token(), true
}

// LeaseError returns [ErrLeaseLost] if the call whose body was given ctx has lost its lease. Another process may hold its claims
// then. The context of the body is cancelled too, but a moment later: call LeaseError right before a write that needs the claims.
func LeaseError(ctx context.Context) error {
	if c := holderOf(ctx); c != nil {
		return c.leaseError()
	}
	return nil
}
