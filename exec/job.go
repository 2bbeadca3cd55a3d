package exec

import (
	"context"

	"github.com/keywave-go/keywave/plan"
)

// A Job is one call in a [Lane]. The lane calls its methods in this order:
//
//	Classify   when the call is submitted, before a later call passes it, and before it starts
//	Prepare    when the call may start
//	Approve    if Prepare returned Ask
//	Run        the body, which may overlap other bodies
//	Settled    when the outcome is known
//	Commit     when all calls before it are committed
//
// Every job gets one Settled and one Commit, also if its body never ran, unless the lane fails. Only Approve and Run
// overlap other methods of the lane's jobs. The others are called one at a time, so they should be quick and must not
// wait for another call.
//
// If a method other than Approve and Run panics or returns an error, the lane fails: no other body starts, the bodies
// that run are cancelled, and no result is committed any more.
//
// A Job can also have these methods, as the calls of package tool do:
//
//	Tool() string         names its tool, for Group, a Request and errors
//	Arguments() []byte    returns its arguments, for a Request
//	Starting()            is called right before Run, in the order in which the bodies start
//	Lookup(outdated bool) func(context.Context)
//
// Lookup is for a classification with a slow part, such as a query. It returns a function that does
// this work and keeps the answer for Classify. It returns nil if there is no such work, or if it has
// an answer that is not outdated. The functions of several jobs can run at the same time, and must
// return when their context is done. The lane waits for the first look-ups of all jobs that are
// submitted together before it starts any of them, so a slow one delays the calls before it too.
type Job interface {
	// Classify returns how the call may overlap others. The lane keeps the claims: if they change, return a new slice.
	// If the answer depends on what other calls change, see "Claims that depend on earlier calls"
	// in the package documentation. In a [Domain], it is called once more when the call holds its
	// claims.
	Classify() plan.Call

	// Prepare decides whether the call may run. If the call then has to wait for an approval, for claims or for a
	// permit, or if a body returns meanwhile, the lane calls Classify and Prepare again before it starts the body. Ask then
	// refuses the call, unless Approve has allowed it.
	Prepare(ctx context.Context) (Decision, error)

	// Approve waits for the answer of a person or a service. The call is refused if it returns false. It must return when ctx
	// is done.
	Approve(ctx context.Context) bool

	// Run runs the body. It must return when ctx is done. See [GracePeriod] for bodies that do not.
	Run(ctx context.Context) Outcome

	// Settled records the outcome. The ctx of Settled and Commit is never cancelled.
	Settled(ctx context.Context, o Outcome) error

	// Commit publishes the result, in the order of the calls.
	Commit(ctx context.Context) error
}

// A Decision is the answer of [Job.Prepare].
type Decision uint8

const (
	Refuse  Decision = iota // the body does not run
	Proceed                 // the body runs when the call has its claims and a permit
	Ask                     // the body runs if Approve returns true
)

// An Outcome is how a call ended.
type Outcome struct {
	Value any   // the result of the body; the lane does not look at it
	Err   error // the error of the body, or a *PanicError, *AbandonedError or *NotRunError
}
