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

// A Pipeline holds the functions that a host puts around each call. All fields are optional, and
// the zero Pipeline adds nothing. If Policy panics, its call is denied, and if Review panics, the
// result is withheld. Other calls are not affected by that. A panic in Observe is treated like an
// error of Observe.
//
// All functions must be safe for concurrent use, except Approve if there is only one session.
// Policy and Review are called one at a time for the calls of a message, but nested calls can reach
// them concurrently. Do not change the fields after the first call, and do not copy a Pipeline.
//
// Review, Observe and [Budget.Spill] get a context that is never cancelled, because every result
// must be checked and recorded even after a cancel. The deadline of a request therefore does not
// stop them. If they can block, give them timeouts of their own.
//
// If a nested call is still running when a grace period ends, Review and Observe can be called for
// it after Run, or the Ask of an agent, has returned. So keep what they write to open after that return.
type Pipeline struct {
	// Policy decides whether a call may run. It can be asked several times about one call: right
	// before the call starts, and again if the call has had to wait since then. With [AskFirst], it
	// is also asked when the message arrives.
	Policy func(ctx context.Context, c *Invocation) (Verdict, error)

	// Approve asks a person about a call for which the Policy has returned [Ask]. It should return
	// when there is an answer, or when ctx is done. To answer later, return [ErrPending]. After any
	// other error, the call does not run, and the model reads the first 2,000 bytes of that error.
	// The questions of one session are asked one at a time.
	//
	// Approve also gets the calls of tools that are [Spec.External]. Those do not wait for other
	// questions, so with such tools Approve must be safe for concurrent use.
	Approve func(ctx context.Context, q Question) (Answer, error)

	// Session returns the session to which a message belongs. Set it if several people share the
	// Pipeline. Without it, the whole Pipeline is one session: each question waits for all earlier
	// questions, and one person's "always" applies to everybody in the same [exec.Tenant]. If
	// Session returns nil, the message forms a session by itself.
	Session func(ctx context.Context) *Session

	// AskWhen says when questions are asked. The default, [AskEach], delays the fewest calls.
	// Choose [AskFirst] if the person should decide about all calls of a message before any of them
	// runs.
	AskWhen AskWhen

	// SkipDependents keeps calls from building on a change that did not happen. If a call that
	// would change something fails or is refused, later calls of its message are skipped if they
	// conflict with it and would change something too. Changes that conflict with a skipped call
	// are skipped in turn. Their results have the code [NotRun], and name the call that failed.
	// Reads and unrelated calls still run.
	//
	// A call is taken to change something if it has a write claim, has MakesCalls, or is exclusive,
	// unless its tool is [Spec.ReadOnly]. A call with invalid arguments is exclusive. A call has
	// failed if its result is an error before the Review. In a program, a failure affects only the
	// calls that were made before the program received the error, so the program can handle the
	// error and continue.
	//
	// With SkipDependents, questions are asked in the model's order. After a rejection, the person
	// is asked about each later change of the message or program, even if an earlier
	// [Answer.Session] has allowed it. Such a change therefore waits until all earlier calls have
	// been allowed or refused. While an earlier message of the same [Lane] has an undecided call,
	// questions are asked as with [AskEach], even if you have chosen [AskFirst].
	//
	// All this depends on the model's order. With [plan.NewFirstFit], or between sub-agents that
	// overlap, a change can run before an earlier change has failed.
	SkipDependents bool

	// RepairArguments corrects values that the schema of a tool refuses, if they have only one
	// meaning. It also does so for tools that are [Spec.Unchecked].
	//
	//   - A string that holds JSON of a wanted type is that value: "2", or an object encoded twice.
	//   - An optional member that is null or "" is treated as absent.
	//   - If the arguments as a whole are null or "", they become {}.
	//
	// An integer such as 2.0 is written as 2. Classify, the body and [Invocation.Arguments] have
	// the repaired arguments, and [Invocation.Call] keeps the original.
	RepairArguments bool

	// Middleware runs around each body, the first one outermost.
	Middleware []Middleware

	// Review returns the result that the model gets instead of r. It sees every result of a body or
	// of Middleware, in the model's order. It does not see the results that keywave itself writes
	// for calls that did not run or were abandoned. If Review returns an error, the result is
	// withheld. If it changes the Content but not the Value, programs get the new Content instead
	// of the Value.
	//
	// If Review turns a success into a result with IsError, keywave does not add that the call may
	// have had an effect, as it does for Middleware. The model could then repeat the call. So say
	// in that result that the call has run, or return an error.
	Review func(ctx context.Context, c *Invocation, r Result) (Result, error)

	// Budget shortens results.
	Budget Budget

	// Observe is called at every stage of every call, including nested calls. The call waits until
	// Observe returns. An error stops all calls of the message, which is useful if a log cannot be
	// written. An agent of package harness may still continue its turn, and report no error. To
	// end the turn, also cancel the context of Ask, Answer or Continue, with the error as the cause.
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
	Index int // the place of the call in its message or [Async], or among the calls of its parent

	// Call is the call as the model wrote it. Its ID is empty if a program has made the call, and
	// a provider can omit or repeat IDs. So do not use the ID as an idempotency key, not even
	// together with Parent and Index: a service would drop different calls as copies.
	Call Call

	Parent    *Invocation     // the call whose body has made this one; nil: the model has
	Tool      *Tool           // nil if there is none with this name
	Arguments json.RawMessage // {} if the model wrote none; nil if they are not JSON
	Class     plan.Call       // how the call may overlap others
	Deadline  time.Time       // zero: none

	// Submission is a number, unique in the process, that the calls of one Run or [Lane.Submit]
	// share, as do those of [Lane.SubmitAfter] while no further result is seen. Whoever has made
	// these calls did not know the result of any of them. In an [Async], the number changes when
	// any result has been returned, so calls with an earlier number can still be open.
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
	Allow bool

	// Session also allows the other calls of the tool with the same scope, for the rest of the
	// session. That includes earlier calls of the message that nobody has been asked about yet,
	// because by default a question can pass that of a call which waits for a conflict. [AskFirst]
	// and [Pipeline.SkipDependents] ask in the model's order. [AskInOrder] does not.
	//
	// Earlier calls with postponed questions are allowed as well, even if those still appear open.
	// To reject such calls, answer them first, or in the same [Resumption].
	Session bool

	Text string // for the model, if the call is rejected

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
	AskEach    AskWhen = iota // when the call is due, by default with its wave; other calls continue
	AskInOrder                // the same, but no other call starts before the answer, as in the classic rolling pool
	AskFirst                  // about all calls of a message, before any of them starts
)

// A Handler runs a call.
type Handler func(ctx context.Context, c *Invocation) (Result, error)

// A Middleware returns a [Handler] that calls next once, several times, or not at all. It is called once for a [Pipeline].
//
// The Handler must derive the context that it passes on from its own. Instead of a result of the tool, it can return one with a
// [Code], which needs no content.
//
// If the Handler returns an error, or an error result without a code, after the body has started,
// the model also reads that the call may have had an effect. That warning is left out if every run
// of the body has itself returned an error or an error result. A command's exit code and the code
// [ProgramFailed] do not count as such errors, because the effects stay. The warning is also left
// out for a tool with [Spec.ReadOnly], and for a call that has claims and only reads them. To avoid
// it after a rollback, return a nil error and a result with your text and the code [Withheld].
//
// For a call that a program has made, these texts go to the program. If it catches an error that has
// the warning, package codemode tells the model in a notice.
type Middleware func(next Handler) Handler

// An Event is a stage of a call, for [Pipeline.Observe].
//
// If a cancel or a deadline stops the resumption that brings a refusal, the call may have no event
// with the stage [Answered]. Its last [Committed] event still has the result [ApprovalRejected].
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
	Waiting    Stage = "waiting"    // the call waits for another call, an approval or a permit
	Asked      Stage = "asked"      // a person, or an external call is about to be handed out
	Answered   Stage = "answered"   // the question
	Started    Stage = "started"    // the body is about to run
	Progressed Stage = "progressed" // the body has called [Report]
	Settled    Stage = "settled"    // the result is there, but no review has seen it
	Committed  Stage = "committed"  // the result is final, unless its code is [Pending]
)
