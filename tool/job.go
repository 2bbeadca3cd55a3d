package tool

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/internal/starts"
)

// A job is a call on its way through a lane, which calls its methods as [exec.Job] describes.
type job struct {
	lane    *Lane
	message *message
	index   int       // in the lane
	made    time.Time // when the message came
	name    string    // for the model

	call     *Invocation // is replaced when something changes, because observers may keep it
	binding  binding
	started  bool        // the call keeps its tool
	late     error       // the cause of the cancel at the deadline; nil: the call has none
	deadline *time.Timer // cancels it

	start *starts.Call // nil before the body starts

	turn     *turn                  // in the sequence of questions; nil: there is none
	cause    *cause                 // the failed call because of which this one is skipped
	question question               // with Ask
	approved *Tool                  // a person has allowed the call of this tool
	refused  atomic.Pointer[Result] // why the body must not run

	asked      askedQuestion // zero: none
	precedents []precedent   // that the result carries, if the call is pending
	finished   bool          // before a resumption; the lane has a finishedJob for it
	resumed    bool          // it was pending before
	unanswered bool          // it was resumed with an open question, and has not started or ended

	resumedQuestion string // the ID of the question that was open before the resumption

	cleared  bool                   // an external call needs no approval, or has it
	out      outFlag                // it was handed out, also before a resumption, and not rejected
	received atomic.Pointer[Result] // what has come back
	wasOut   bool                   // before the resumption
	seenWork int                    // how much of [Lane.outsideWork] the look-up has seen

	innerQuestions openQuestions
	behindPause    *cause // the call because of whose sub-agent this one is skipped

	cancelled context.Context // is done after [Lane.Cancel]; see askFirst
	cancel    context.CancelCauseFunc

	reporting chan struct{} // is full during a report, and after the call has settled
	reported  time.Time     // when the last report came

	ran        atomic.Bool   // the body has started
	failed     atomic.Bool   // see [Spec.Failed]
	children   atomic.Int64  // how many calls the body has made
	firstLane  atomic.Uint64 // the number of the first lane for them
	token      atomic.Uint64
	result     Result
	reviewable bool // a review sees the result, because keywave has not made it itself
}

// Tool returns the name of the tool, for [exec.Group].
func (j *job) Tool() string { return j.name }

// Arguments returns the arguments of the call, for [exec.Request].
func (j *job) Arguments() []byte { return j.call.Arguments }

// Lookup implements the optional method of [exec.Job]. The lane calls it before it classifies a call
// that has not started, so this is where the call gets its tool.
func (j *job) Lookup(outdated bool) func(context.Context) {
	j.bindTool()
	if j.out.Load() {
		return nil
	}
	missesWork := j.missesOutsideWork()
	return j.call.dueLookup(outdated || missesWork)
}

// bindTool gives the call the tool that has its name now, unless the call has been prepared.
func (j *job) bindTool() {
	keepsTool := j.started || j.call.bound.run != nil && lookupTool(j.lane.tools, j.call.Call.Name) == j.call.Tool
	if keepsTool {
		return
	}
	c := *j.call
	c.bind(j.lane.tools, j.lane.pipeline.RepairArguments)
	if c.Tool != j.call.Tool {
		j.setDeadline(&c)
		j.binding = bindingOf(&c)
	}
	j.call = &c
}

// Classify implements [exec.Job].
func (j *job) Classify() plan.Call {
	if j.out.Load() { // it uses what it was handed out with
		return j.call.Class
	}
	class, err := j.call.classify()
	if j.call.bound.lookup == nil {
		err = nil
	}
	before := j.call.Class
	sameClass := class.ConcurrencySafe == before.ConcurrencySafe && class.MakesCalls == before.MakesCalls &&
		slices.Equal(class.Claims, before.Claims)
	if !sameClass || err != nil || j.call.lookupErr != nil { // most answers repeat the last one
		c := *j.call
		c.Class, c.lookupErr = class, err
		j.call = &c
	}
	return class
}

// Starting implements the optional method of [exec.Job].
func (j *job) Starting() {
	j.unanswered = false // the policy needs no answer any more
	j.start = j.lane.starts.Add(j.name)
}

// Run implements [exec.Job].
func (j *job) Run(ctx context.Context) (o exec.Outcome) {
	defer j.start.Done()
	defer func() {
		if v := recover(); v != nil {
			r := ended(Panicked, j.name, v)
			r.Meta, _ = json.Marshal(map[string]string{"stack": string(debug.Stack())})
			o = exec.Outcome{Value: r}
		}
	}()
	if j.late != nil { // from here on, the body can see its deadline in ctx
		j.deadline.Stop()
		limited, stop := j.withDeadline(ctx, j.call.Deadline, j.late)
		defer stop()
		ctx = limited
	}
	if err := j.observe(ctx, Event{Stage: Started}); err != nil {
		j.lane.lane.Cancel(err)
		return exec.Outcome{Err: &exec.NotRunError{Call: j.index, Cause: err}}
	}
	ctx, stop := j.withRunTimeout(ctx)
	defer stop()
	ctx = context.WithValue(ctx, jobKey{}, j)
	ctx = starts.With(ctx, j.start)
	r, err := j.lane.pipeline.handler()(ctx, j.call)
	return j.outcome(ctx, r, err)
}

// body is the innermost [Handler].
func body(ctx context.Context, c *Invocation) (Result, error) {
	j := jobOf(ctx)
	if j == nil {
		return Result{}, notRunError{errors.New("middleware must derive the context that it passes on from its own")}
	}
	if ctx.Err() != nil {
		return Result{}, notRunError{context.Cause(ctx)}
	}
	if !j.isUnchanged(c) || !j.isUnchanged(j.call) {
		return Result{}, notRunError{errChangedByHook}
	}
	token, _ := exec.FencingToken(ctx)
	j.token.Store(token)
	j.ran.Store(true)
	r, err := j.call.bound.run(ctx)
	if r.Code == ProgramFailed && j.call.Tool.MakesCalls {
		return r, err
	}
	return withoutCode(r), err
}

// withoutCode turns the code in a tool's own result into an error, because codes are for hosts.
func withoutCode(r Result) Result {
	if r.Code == "" {
		return r
	}
	if len(r.Content) == 0 {
		r.Content = Text("failed with " + string(r.Code)).Content
	}
	r.Code, r.IsError = "", true
	return r
}

// A notRunError says why the body was not run, although middleware has called it.
type notRunError struct{ cause error }

func (e notRunError) Error() string { return e.cause.Error() }
func (e notRunError) Unwrap() error { return e.cause }

// outcome returns the outcome of a call whose outermost [Handler] has returned r and err.
func (j *job) outcome(ctx context.Context, r Result, err error) exec.Outcome {
	code, cause := j.code(ctx, r, err), context.Cause(ctx)
	switch {
	case err != nil && code == InvalidOutput:
		return exec.Outcome{Value: ended(code, j.name, err)}
	case err != nil && code == NotRun:
		return exec.Outcome{Err: &exec.NotRunError{Call: j.index, Cause: cmp.Or(cause, err)}}
	case err != nil:
		r = Text(fmt.Sprint(err))
		r.IsError = true
	}
	stopped := code != r.Code && (code == Cancelled || code == TimedOut)
	if !stopped {
		r.Code = code
	}
	r, invalid := r.clean(j.name)
	if invalid != nil {
		return exec.Outcome{Value: ended(InvalidOutput, j.name, invalid)}
	}
	if !stopped {
		return exec.Outcome{Value: r}
	}
	notice := ended(code, j.name, cause)
	if said := r.Text(); said != "" && (err == nil || said != ctx.Err().Error() && said != cause.Error()) {
		notice.Content[0].Text += " It returned:"
		notice.Content = append(notice.Content, r.Content...)
	}
	r.Code, r.IsError, r.Content = code, true, notice.Content
	return exec.Outcome{Value: r}
}

// code returns how a call has ended. It is empty for a result of the tool's own.
func (j *job) code(ctx context.Context, r Result, err error) Code {
	var invalid *outputError
	var notRun notRunError
	cause, ran := context.Cause(ctx), j.ran.Load()
	switch {
	case errors.As(err, &invalid):
		return InvalidOutput
	case !ran && errors.As(err, &notRun):
		return NotRun
	case err == nil && ran && !r.Code.MayHaveRun(): // middleware has replaced the result of the body
		return Withheld
	case err == nil && (cause == nil || r.Code != "" || !ran):
		return r.Code
	case cause == nil:
		return ""
	case ran && errors.Is(cause, context.DeadlineExceeded): // whatever err is: a killed program returns an error of its own
		return TimedOut
	case err != nil && !errors.Is(err, cause) && !errors.Is(err, ctx.Err()): // it has failed, whether it was cancelled or not
		return ""
	case !ran:
		return NotRun
	}
	return Cancelled
}

// Settled implements [exec.Job].
func (j *job) Settled(ctx context.Context, o exec.Outcome) error {
	j.start.Done() // if it was cancelled before Run
	j.out.prevent()
	if r := j.received.Load(); r != nil { // the work is done, although the lane has not run the call
		o = exec.Outcome{Value: *r}
		j.bindTool() // for the review: a cancelled lane settles a call without looking it up
	}
	if j.deadline != nil {
		j.deadline.Stop()
	}
	j.reporting <- struct{}{}
	if o.Err == nil {
		j.result, j.reviewable = o.Value.(Result), true
	} else {
		j.result = j.failure(o.Err)
	}
	if o.Err != nil && j.out.Load() {
		j.result = j.failureWhileOut(j.result, o.Err)
	}
	j.result.FencingToken = j.token.Load()
	if o.Err != nil && j.result.Code == Pending {
		j.lane.pending = append(j.lane.pending, pendingClaim{j.index, j.call.Class})
		j.result.Pending = j.describePending()
	} else {
		j.unanswered = false
		j.noteOutsideWork()
		failed := j.noteFailure()
		paused := j.notePause()
		j.notePrecedent(failed, paused)
	}
	j.tellOuterCalls()
	defer j.turn.end() // a person must see why this call did not run before the next question
	return j.observe(ctx, Event{Stage: Settled, Result: j.result})
}

// failure returns the result of a call that has none of its own.
func (j *job) failure(err error) Result {
	var (
		notRun   *exec.NotRunError
		panicked *exec.PanicError
	)
	if abandoned, ok := err.(*exec.AbandonedError); ok { // a call that has not run can have one as its cause
		return ended(Abandoned, j.name, abandoned.Cause)
	}
	// A call that cannot run is exclusive, and the lane can refuse it for that.
	cannotRun := j.call.invalid() || j.call.lookupErr != nil
	switch {
	case j.refused.Load() != nil:
		return *j.refused.Load()
	case errors.As(err, &panicked) && panicked.In == "Approve":
		return ended(ApprovalUnavailable, j.name, panicked)
	case !errors.As(err, &notRun):
		return ended(Panicked, j.name, err)
	case j.survivesCancel(), j.survivesTimeout(notRun):
		return ended(Pending, j.name, nil)
	case cannotRun && (errors.Is(notRun, exec.ErrChanged) || errors.Is(notRun, exec.ErrUncovered)):
		return j.call.refusal(j.lane.tools)
	case errors.Is(notRun, exec.ErrChanged):
		return ended(Denied, j.name, fmt.Errorf("%w; call it again", notRun.Cause))
	case errors.Is(notRun, exec.ErrUncovered), errors.Is(notRun, exec.ErrLeaseEnded):
		return ended(Denied, j.name, notRun.Cause)
	}
	return ended(NotRun, j.name, notRun.Cause)
}

// Commit implements [exec.Job].
func (j *job) Commit(ctx context.Context) error {
	r, p := j.result, j.lane.pipeline
	if j.reviewable && p.Review != nil {
		r = j.review(ctx, r)
	}
	r = r.withErrorText(j.name)
	r.EndsTurn = !r.IsError && (r.EndsTurn || j.call.Tool != nil && j.call.Tool.EndsTurn)
	if j.lane.parent == nil && p.Budget.bounded() { // a program reads values
		r = j.message.shorten(ctx, j, r)
	}
	if r.Pending != nil && len(j.message.precedents) > 0 {
		r.Pending = j.describePending()
	}
	r.FencingToken = j.result.FencingToken
	j.result = r
	if err := j.observe(ctx, Event{Stage: Committed, Result: r}); err != nil {
		return err
	}
	j.deliver()
	return nil
}

// deliver passes the final result to the host.
func (j *job) deliver() {
	j.lane.mu.Lock()
	delete(j.lane.jobs, j.index)
	j.lane.mu.Unlock()
	if j.message.done != nil {
		j.message.done(j.index, j.result)
	}
}

func (j *job) review(ctx context.Context, r Result) Result {
	reviewed, err := safely(func() (Result, error) { return j.lane.pipeline.Review(ctx, j.call, r) })
	if err == nil {
		if r.Code.MayHaveRun() && !reviewed.Code.MayHaveRun() {
			reviewed.Code = Withheld
		}
		reviewed, err = reviewed.clean(j.name)
	}
	if err != nil {
		return ended(Withheld, j.name, err)
	}
	if bytes.Equal(reviewed.Value, r.Value) && !reflect.DeepEqual(reviewed.Content, r.Content) {
		reviewed.Value = nil // it can contain what the review has removed
	}
	return reviewed
}

// observe passes an event to the observer of the pipeline. A cancel of the call must not keep it from writing a log.
func (j *job) observe(ctx context.Context, e Event) error {
	observe := j.lane.pipeline.Observe
	if observe == nil {
		return nil
	}
	e.Call, e.Time, e.Message, e.Submitted = j.call, time.Now(), j.lane.number, j.made
	ctx = exec.WithoutChecks(context.WithoutCancel(ctx))
	_, err := safely(func() (struct{}, error) { return struct{}{}, observe(ctx, e) })
	return err
}

// safely returns a panic of f as an error.
func safely[T any](f func() (T, error)) (v T, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("panic: %v", r)
		}
	}()
	return f()
}
