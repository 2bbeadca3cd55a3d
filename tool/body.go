package tool

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"runtime/debug"
	"sync/atomic"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/internal/starts"
)

// An execution is the run of a call's middleware and body.
type execution struct {
	// placeInStarts is the call's place in the order in which the bodies of the lane start. It is nil
	// if the lane has not started the call. The driver sets it right before the runner starts.
	placeInStarts *starts.Call

	// Only the runner writes these. Settled reads failed and token, and [Lane.complete] reads bodyStarted.
	// They are atomic because the runner can be abandoned by then, and because middleware can run a body
	// several times at once.
	bodyStarted atomic.Bool   // middleware has called the body, so the call may have had an effect
	goodRuns    atomic.Int64  // runs of the body that have started, less those that returned an error
	failed      atomic.Bool   // see [Spec.Failed]
	token       atomic.Uint64 // see [Result.FencingToken]
	children    atomic.Int64  // how many calls the body has made
	firstLane   atomic.Uint64 // the number of the first lane for those calls

	// effectReported says that the call may have had an effect in spite of its error. Commit cannot
	// rely on goodRuns alone, which drops if a body fails after middleware has stopped waiting for it.
	effectReported atomic.Bool
}

// noteFailed keeps the answer of [Spec.Failed].
func (e *execution) noteFailed(failed bool) { e.failed.Store(failed) }

// nextChild returns the index of the next call that the body makes.
func (e *execution) nextChild() int { return int(e.children.Add(1)) - 1 }

// laneNumber returns the number that all lanes of the body share, which is that of the first one.
func (e *execution) laneNumber(own uint64) uint64 {
	e.firstLane.CompareAndSwap(0, own)
	return e.firstLane.Load()
}

// Starting implements the optional method of [exec.Job].
func (j *job) Starting() {
	j.resumption.closeQuestion() // the policy needs no answer any more
	j.execution.placeInStarts = j.lane.starts.Add(j.name)
}

// Run implements [exec.Job].
func (j *job) Run(ctx context.Context) (o exec.Outcome) {
	defer j.execution.placeInStarts.Done()
	defer func() {
		if v := recover(); v != nil {
			r := ended(Panicked, j.name, v)
			r.Meta, _ = json.Marshal(map[string]string{"stack": string(debug.Stack())})
			o = exec.Outcome{Value: r}
		}
	}()
	if j.deadline.cause != nil { // from here on, the body can see its deadline in ctx
		j.deadline.stop()
		limited, stop := j.withDeadline(ctx, j.call.Deadline, j.deadline.cause)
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
	ctx = starts.With(ctx, j.execution.placeInStarts)
	ctx = j.watchEffects(ctx)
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
	j.execution.token.Store(token)
	j.execution.bodyStarted.Store(true)
	j.execution.goodRuns.Add(1) // before the run, because middleware may not wait for its end
	r, err := j.call.bound.run(ctx)
	if r.Code == ProgramFailed && j.call.Tool.MakesCalls {
		return r, err // it counts as a good run, because the effects of its calls stay
	}
	r = withoutCode(r)
	if err != nil || r.IsError {
		j.execution.goodRuns.Add(-1)
	}
	return r, err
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
		return exec.Outcome{Value: j.withEffectWarning(r)}
	}
	notice := ended(code, j.name, cause)
	if said := r.Text(); said != "" && (err == nil || said != ctx.Err().Error() && said != cause.Error()) {
		notice.Content[0].Text += " It returned:"
		notice.Content = append(notice.Content, r.Content...)
	}
	r.Code, r.IsError, r.Content = code, true, notice.Content
	return exec.Outcome{Value: r}
}

// withEffectWarning adds to an error of middleware that the body has run. The model would otherwise
// take the error for the tool's, and repeat the change. The text does not speak of success, because
// middleware may have undone the change, or may want to hide its result.
func (j *job) withEffectWarning(r Result) Result {
	isPlainError := r.IsError && r.Code == ""
	if !isPlainError || j.execution.goodRuns.Load() == 0 || j.onlyReads() {
		return r
	}
	j.execution.effectReported.Store(true)
	r = r.withErrorText(j.name)
	warning := j.name + " was run before this error. " + mayHaveEffect
	// A Budget keeps both ends of the first block, but can drop all later ones.
	first := &r.Content[0]
	if first.File == nil && len(first.JSON) == 0 {
		first.Text += "\n" + warning
	} else {
		r.Content = append([]Block{{Text: warning}}, r.Content...)
	}
	return r
}

// onlyReads reports whether the call is known to have no effect. A lack of claims does not show
// that: a tool that sends mail needs none.
func (j *job) onlyReads() bool {
	class := j.call.Class
	return j.call.Tool.readOnly || (len(class.Claims) > 0 && !mayWrite(class))
}

// code returns how a call has ended. It is empty for a result of the tool's own.
func (j *job) code(ctx context.Context, r Result, err error) Code {
	var invalid *outputError
	var notRun notRunError
	cause, ran := context.Cause(ctx), j.execution.bodyStarted.Load()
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
	case ran && timedOut(ctx): // whatever err is: a killed program returns an error of its own
		return TimedOut
	case err != nil && !errors.Is(err, cause) && !errors.Is(err, ctx.Err()): // it has failed, whether it was cancelled or not
		return ""
	case !ran:
		return NotRun
	}
	return Cancelled
}
