package tool

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/internal/canonical"
)

// An external call is a question whose answer is its result. The lane waits for it as for an
// approval, so it keeps its place and holds no claims. It has no body.
//
// Once the call is out, the work may be done. Nothing that decides whether a call may run is asked
// again, and no result says that nothing was done.

// lacksResult reports whether the call is an external one whose result is still to be taken.
func (j *job) lacksResult() bool {
	isExternal := j.out.Load() || j.call.Tool != nil && j.call.Tool.external
	return isExternal && !j.hasResult
}

// handOut gets the result of an external call. Without one, it notes why. An error comes from the
// observer.
func (j *job) handOut(ctx context.Context) (ok bool, err error) {
	stop := j.startAsking()
	defer stop()
	wasOut := j.out.Load()
	if !wasOut {
		if err := j.askForResult(ctx); err != nil {
			return false, err
		}
	}
	if !j.asked.External || j.asked.Answer == nil {
		return false, nil
	}
	q, a := j.lastQuestion(), *j.asked.Answer
	if err := j.observe(ctx, Event{Stage: Answered, Ask: q, Answer: &a}); err != nil {
		return false, err
	}
	if a.Result == nil {
		j.out.Store(false)
		j.refused.Store(new(j.asked.rejection(j.name)))
		return false, nil
	}
	j.hasResult = true
	// The lane must run the call, so that it repeats the look-ups that the work has outdated. But in a
	// resumption they came after the work, and the result need not wait for any claims.
	return !wasOut, nil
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
	case ctx.Err() != nil && (err != nil || a.Result == nil):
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

// resumeExternal restores a call that was out when its message paused.
func (j *job) resumeExternal() {
	if !j.asked.External || j.asked.rejected() {
		return
	}
	j.out.Store(true)
	j.call.Class = j.asked.class
	if j.asked.Answer != nil {
		j.received.Store(j.asked.Answer.Result)
	}
}

func cancelCode(cause error) Code {
	if errors.Is(cause, context.DeadlineExceeded) {
		return TimedOut
	}
	return Cancelled
}

// fit returns an answer as the question keeps it, or an error if it is for the other kind of question.
func (q askedQuestion) fit(a Answer, tool string) (Answer, error) {
	switch {
	case !q.External && a.Result != nil:
		return a, errors.New("the question is an approval, which a result does not give")
	case q.External && (a.Session || a.Allow && a.Result == nil):
		return a, errors.New("the question is an external call, which needs a Result and no approval")
	case a.Result == nil:
		return a, nil
	}
	r, err := withoutCode(*a.Result).clean(tool)
	if err != nil {
		return a, fmt.Errorf("the result: %w", err)
	}
	return Answer{Allow: true, Result: &r}, nil
}

// rejection returns the result of a call whose answer was no.
func (q askedQuestion) rejection(name string) Result {
	if !q.External {
		return ended(ApprovalRejected, name, q.Answer.Text)
	}
	r := ended(NotRun, name, cmp.Or(q.Answer.Text, "it was rejected"))
	r.Code = ApprovalRejected
	return r
}

// outgrown returns a result if the call needs other claims than those that have decided its order.
func (j *job) outgrown(ctx context.Context) *Result {
	if lookup := j.call.dueLookup(true); lookup != nil {
		lookup(ctx)
	}
	planned := j.call.Class
	now, err := j.call.classify()
	isNew := func(c plan.Claim) bool { return !planned.Covers(c) }
	switch {
	case err != nil && j.call.bound.lookup != nil:
		return new(ended(NotRun, j.name, err))
	case !planned.Exclusive() && (now.Exclusive() || slices.ContainsFunc(now.Claims, isNew)):
		return new(ended(Denied, j.name, fmt.Errorf("%w; call it again", exec.ErrChanged)))
	}
	return nil
}

// refusalWhileOut is [job.decide] for a call that was handed out.
func (j *job) refusalWhileOut() *Result {
	if j.asked.open() {
		return new(ended(Pending, j.name, nil))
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
