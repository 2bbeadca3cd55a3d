package tool

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// A Pipeline is what a host puts around calls. The zero Pipeline adds nothing, and all functions are optional. None of them can
// make other calls fail: a policy that panics denies, a review that panics withholds the result.
//
// All functions must be safe for concurrent use, except Approve if there is only one session. For the calls of one
// message, Policy and Review are called one at a time too, but the calls that bodies make go through them meanwhile. The fields
// must not be changed after the first call, and a Pipeline must not be copied.
type Pipeline struct {
	// Policy decides whether a call may run. It is called right before the call starts, and again if the call has waited
	// since. With [AskFirst], it is also called when the message comes.
	Policy func(ctx context.Context, c *Invocation) (Verdict, error)

	// Approve asks a person about a call, if the Policy returns [Ask]. It returns when there is an answer or ctx is done.
	// The questions of a session are asked one at a time. To answer later, return [ErrPending].
	//
	// It also gets the calls of tools that are [Spec.External]. These wait for no other question,
	// so Approve must then be safe for concurrent use.
	Approve func(ctx context.Context, q Question) (Answer, error)

	// Session returns the session of a message. Set it if several people share the Pipeline.
	// Otherwise the Pipeline is one session: a question waits for those before it, and an answer for
	// the whole session counts for everybody in its [exec.Tenant]. If it returns nil, the message is a
	// session by itself.
	Session func(ctx context.Context) *Session

	// AskWhen says when questions are asked.
	AskWhen AskWhen

	// SkipDependents keeps calls from building on a change that did not happen. If a call that was
	// to change something fails or is refused, the later calls of its message that conflict with
	// it and change something do not run, nor do the changes that conflict with these. Their
	// results have the code [NotRun] and name the failed call. Reads and unrelated calls go on.
	//
	// A call changes something if it has a write claim, makes calls, or is exclusive, as are calls
	// with invalid arguments; but never if its tool is [Spec.ReadOnly]. It has failed if its result
	// is an error before the Review. In a program, a failure affects only the calls that were made
	// before the program got the error, so a program can handle it and go on.
	//
	// Questions come in the model's order. After a rejection, a later change of the message or
	// program is asked about even if an earlier [Answer.Session] has allowed it. Such a change
	// therefore waits until it is decided for all calls before it whether they may run. [AskFirst]
	// acts as [AskEach] while that is open for an earlier message of the same [Lane].
	//
	// All this needs the model's order. With [plan.NewFirstFit], or between sub-agents that
	// overlap, a change can run before an earlier one has failed.
	SkipDependents bool

	// RepairArguments corrects values that the schema of a tool refuses, if they have only one
	// meaning. It also does so for tools that are [Spec.Unchecked].
	//
	//   - A string that holds JSON of a wanted type is that value: "2", or an object encoded twice.
	//   - An optional member that is null or "" is absent. As the arguments, both are {}.
	//
	// An integer such as 2.0 is written as 2. Classify, the body and [Invocation.Arguments] have
	// the repaired arguments, and [Invocation.Call] keeps the original.
	RepairArguments bool

	// Middleware runs around each body, the first one outermost.
	Middleware []Middleware

	// Review returns the result that the model gets in place of r. It sees every result of a body or of Middleware, in the
	// model's order, but not what keywave says about a call that has not run or was abandoned. An error withholds the result. If
	// it changes the Content and keeps the Value, programs get the Content.
	Review func(ctx context.Context, c *Invocation, r Result) (Result, error)

	// Budget shortens results.
	Budget Budget

	// Observe is called at every stage of every call, also of the calls that a body makes. The call goes on when it returns. An
	// error stops all calls of the message, for example because a log cannot be written.
	Observe func(ctx context.Context, e Event) error

	once    sync.Once
	run     Handler // the Middleware around the body
	session Session // for all messages, if Session is nil
}

// handler returns the Middleware around the body.
func (p *Pipeline) handler() Handler {
	p.once.Do(func() {
		run := Handler(body)
		for _, m := range slices.Backward(p.Middleware) {
			run = m(run)
		}
		p.run = run
	})
	return p.run
}

// An Invocation is a call with its tool. It must not be changed: if a hook changes the tool or the
// arguments, also in a copy that middleware passes on, the call is [NotRun]. A call has another
// Invocation when it starts than while it waited, because its tool and its class can have changed.
type Invocation struct {
	Index     int             // the place of the call in its message, or among the calls of its parent
	Call      Call            // as the model wrote it
	Parent    *Invocation     // the call whose body has made this one; nil: the model has
	Tool      *Tool           // nil if there is none with this name
	Arguments json.RawMessage // {} if the model wrote none; nil if they are not JSON
	Class     plan.Call       // how the call may overlap others
	Deadline  time.Time       // zero: none

	// Submission is a number, unique in the process, that the calls of one Run or [Lane.Submit]
	// share, as do those of [Lane.SubmitAfter] while no further result is seen. Whoever has made
	// these calls did not know the result of any of them.
	Submission uint64

	problems  []string  // with the arguments
	bound     boundTool // empty if there is no tool, or if there are problems
	lookupErr error     // of its last look-up
}

// InvocationOf returns the call whose body was given ctx, or nil.
func InvocationOf(ctx context.Context) *Invocation {
	if j := jobOf(ctx); j != nil {
		return j.call
	}
	return nil
}

type jobKey struct{}

// CallScoped makes [exec.Detach] hide the job.
func (jobKey) CallScoped() {}

func jobOf(ctx context.Context) *job {
	j, _ := ctx.Value(jobKey{}).(*job)
	return j
}

// A Verdict is the answer of a policy. The zero Verdict denies.
type Verdict struct {
	Action Action
	Reason string // for the model, or for the person who is asked

	// Scope names what an answer for the whole session allows, besides the tool. Calls of the tool with the same Scope are
	// not asked about again. To withdraw earlier answers, put a version into the Scope.
	Scope string
}

// An Action is what happens with a call.
type Action uint8

const (
	Deny Action = iota
	Ask
	Allow

	// Fail is for a call that is certain to fail, so that nobody need be asked. The call is not
	// run, and the model reads the Reason as an ordinary error. The code is [NotRun].
	Fail
)

// A Question asks whether a call may run, or for the result of an external call.
type Question struct {
	Call   *Invocation
	Reason string
	Scope  string
	ID     string // unique; names the question in [Resumption.Answers]

	// External says that the call is handed out (see [Spec.External]), and the answer needs a Result.
	External bool
}

// An Answer is the answer to a [Question]. The zero Answer rejects the call. For an external call,
// that says that nothing was done.
//
// An approval is never a result, nor the reverse. Either mistake is an error that leaves the question
// open. If Approve makes it, the question is postponed, and the error also wraps [ErrPending].
type Answer struct {
	Allow   bool
	Session bool   // also allows later calls of the tool with the same scope
	Text    string // for the model, if the call is rejected

	// Result answers a question that is External. It counts as one that the tool has returned: a Code
	// only makes it an error, and review and budget see it. If it has a Value and no Content, the
	// model reads the Value.
	Result *Result `json:",omitempty"`
}

// AskWhen says when a [Pipeline] asks questions.
//
// With AskInOrder, an approved call that must wait for its claims or repeat its look-up can start
// as late as after the last question of its message. It holds no claims meanwhile.
type AskWhen uint8

const (
	AskEach    AskWhen = iota // when the earlier calls that it conflicts with have settled; others go on
	AskInOrder                // the same, but no other call starts before the answer, as in the classic rolling pool
	AskFirst                  // about all calls of a message, before any of them starts
)

// A Handler runs a call.
type Handler func(ctx context.Context, c *Invocation) (Result, error)

// A Middleware returns a [Handler] that calls next once, several times, or not at all. It is called once for a [Pipeline].
//
// The Handler must derive the context that it passes on from its own. Instead of a result of the tool, it can return one with a
// [Code], which needs no content.
type Middleware func(next Handler) Handler

// An Event is a stage of a call, for [Pipeline.Observe].
type Event struct {
	Call   *Invocation
	Stage  Stage
	Time   time.Time
	Wait   exec.Wait // with Waiting
	Ask    *Question // with Asked
	Answer *Answer   // with Answered
	Text   string    // with Progressed
	Result Result    // with Settled and Committed

	// Message is a number that the calls of one [Lane] share, or all calls with one parent. With
	// the Index of the call, it identifies the call within the process.
	Message   uint64
	Submitted time.Time // when the message came
}

// A Stage is how far a call has got.
type Stage string

const (
	Waiting    Stage = "waiting"    // for another call or an approval; calls also wait for a permit, before it and after it
	Asked      Stage = "asked"      // a person, or an external call is about to be handed out
	Answered   Stage = "answered"   // the question
	Started    Stage = "started"    // the body is about to run
	Progressed Stage = "progressed" // the body has called [Report]
	Settled    Stage = "settled"    // the result is there, but no review has seen it
	Committed  Stage = "committed"  // the result is final
)
