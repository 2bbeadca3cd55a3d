package tool

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/internal/canonical"
)

// An external call is a question whose answer is its result. The lane waits for it as for an
// approval, so it keeps its place and holds no claims. Its body then only returns the result.
//
// Once the call is out, the work may be done. Nothing that decides whether a call may run is asked
// again, and no result says that nothing was done.

// lacksResult reports whether the call is an external one whose body has nothing to return yet.
func (j *job) lacksResult() bool {
	isExternal := j.out.Load() || j.call.Tool != nil && j.call.Tool.external
	return isExternal && j.external == nil
}

// handOut gets the result of an external call. Without one, it notes why. An error comes from the
// observer.
func (j *job) handOut(ctx context.Context) (ok bool, err error) {
	stop := j.startAsking()
	defer stop()
	if !j.out.Load() {
		if err := j.askForResult(ctx); err != nil {
			return false, err
		}
	}
	if j.refused.Load() != nil || !j.asked.External || j.asked.Answer == nil {
		return false, nil
	}
	q, a := j.lastQuestion(), *j.asked.Answer
	if err := j.observe(ctx, Event{Stage: Answered, Ask: q, Answer: &a}); err != nil {
		return false, err
	}
	if a.Result == nil {
		j.out.Store(false)
		j.refuse(ApprovalRejected, a.Text)
		return false, nil
	}
	j.external = a.Result
	return true, nil
}

// askForResult passes the call to Approve. It does not wait for other questions, because it is not
// for the person who answers those.
func (j *job) askForResult(ctx context.Context) error {
	approve := j.lane.pipeline.Approve
	switch {
	case ctx.Err() != nil: // the lane does not run the call
		return nil
	case approve == nil:
		j.refuse(NotRun, "its tool is external, and the host has no Approve to hand the call out")
		return nil
	case !j.isUnchanged(j.call):
		j.refuse(NotRun, errChangedByHook)
		return nil
	}
	id := j.boundID(rand.Text(), "", canonical.Arguments(string(j.call.Arguments)))
	j.asked = askedQuestion{ID: id, External: true}
	q := j.lastQuestion()
	// An observer stores that the call is out before it is, so that no crash can hide it.
	if err := j.observe(ctx, Event{Stage: Asked, Ask: q}); err != nil {
		return err
	}
	j.out.Store(true)
	ctx, stop := j.withRunTimeout(ctx)
	defer stop()
	a, err := safely(func() (Answer, error) { return approve(ctx, *q) })
	switch {
	case ctx.Err() != nil:
		j.refuse(cancelCode(context.Cause(ctx)), context.Cause(ctx))
	case errors.Is(err, ErrPending):
		j.postpone()
	case err != nil:
		j.refuse(Interrupted, err)
	default:
		j.takeAnswer(a)
	}
	return nil
}

func cancelCode(cause error) Code {
	if errors.Is(cause, context.DeadlineExceeded) {
		return TimedOut
	}
	return Cancelled
}

// fit returns an answer as the question keeps it, or an error if it is for the other kind of question.
func (q askedQuestion) fit(a Answer) (Answer, error) {
	switch {
	case !q.External && a.Result != nil:
		return a, errors.New("the question is an approval, which a result does not give")
	case q.External && (a.Session || a.Allow && a.Result == nil):
		return a, errors.New("the question is an external call, which needs a Result and no approval")
	case a.Result == nil:
		return a, nil
	}
	_, err := a.Result.clean("")
	if err != nil {
		return a, fmt.Errorf("the result: %w", err)
	}
	return Answer{Allow: true, Result: new(*a.Result)}, nil
}

// refusalWhileOut is [job.decide] for a call that was handed out.
func (j *job) refusalWhileOut() *Result {
	switch {
	case j.asked.open():
		return new(ended(Pending, j.name, nil))
	case j.call.invalid():
		return new(ended(Withheld, j.name, "its tool is gone or has changed"))
	}
	return nil
}

// failureWhileOut returns what a call that was handed out gets in place of a failure.
func (j *job) failureWhileOut(r Result, err error) Result {
	if r.Code.MayHaveRun() {
		return r
	}
	if r.Code == Pending {
		r.Content = Text(j.name + " was handed out, and its result has not come. " + mayHaveEffect).Content
		return r
	}
	if notRun, ok := errors.AsType[*exec.NotRunError](err); ok {
		err = notRun.Cause
	}
	return ended(Interrupted, j.name, err)
}
