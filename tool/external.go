package tool

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/internal/canonical"
)

// An external call is a question whose answer is its result. The lane waits for it as for an
// approval, so it keeps its place and holds no claims. It has no body, and the lane never runs it:
// that would make a result that has already arrived wait for claims and for a permit.
//
// Once the call is out, the work may be done. Nothing that decides whether a call may run is asked
// again, and no result says that nothing was done.

// A handOver follows an external call from the moment it is handed out until its result is back.
type handOver struct {
	// state says whether the call is out. The asker hands the call out, and the driver can abandon the
	// asker and settle the call at the same moment. Each swaps the state, so only one of them wins.
	// The asker also takes the call back after a rejection. If it is abandoned by then, Settled may
	// still say that the call may have run, which is the safe side. In a resumption, the creator
	// restores the state.
	state atomic.Int32

	// result is what has come back, or nil. The asker writes it, or the creator in a resumption. It is
	// atomic because an abandoned asker can still write it while Settled reads it.
	result atomic.Pointer[Result]

	wasOut bool // the call was handed out before the resumption; the creator sets it
}

// The states of a handOver.
const (
	notYetOut int32 = iota
	handedOut
	neverOut
)

// isOut reports whether the call is out, so that its work may be done.
func (h *handOver) isOut() bool { return h.state.Load() == handedOut }

// begin marks the call as out, unless it has been settled.
func (h *handOver) begin() bool { return h.state.CompareAndSwap(notYetOut, handedOut) }

// prevent makes sure that a call that is not out yet never will be.
func (h *handOver) prevent() { h.state.CompareAndSwap(notYetOut, neverOut) }

// takeBack is for an answer that says that nothing was done.
func (h *handOver) takeBack() { h.state.Store(neverOut) }

func (h *handOver) receive(r *Result) { h.result.Store(r) }

// isExternal also holds for a call that is out and whose tool has been removed or replaced since.
func (j *job) isExternal() bool {
	return j.handOver.isOut() || j.call.Tool != nil && j.call.Tool.External
}

// handOut gets the result of an external call. Without one, it notes why. An error comes from the
// observer.
func (j *job) handOut(ctx context.Context) error {
	stop := j.startAsking()
	defer stop()
	if !j.handOver.isOut() {
		if err := j.askForResult(ctx); err != nil {
			return err
		}
	}
	asked := j.approval.asked()
	if !asked.External || asked.Answer == nil {
		return nil
	}
	q, a := j.lastQuestion(), *asked.Answer
	if err := j.observe(ctx, Event{Stage: Answered, Ask: q, Answer: &a}); err != nil {
		return err
	}
	if a.Result == nil {
		j.handOver.takeBack()
		j.refuseWith(asked.rejection(j.name))
	}
	return nil
}

// noteOutsideWork records what a settled call may have changed elsewhere. The lane repeats look-ups
// only after calls that it has run, so [job.missesOutsideWork] does that for external ones.
func (j *job) noteOutsideWork() {
	// In a resumption, the work was done before the first look-up.
	if j.handOver.isOut() && !j.handOver.wasOut && mayWrite(j.call.Class) {
		j.lane.outsideWork = append(j.lane.outsideWork, j.call.Class)
	}
}

// missesOutsideWork reports whether an external call may have changed the answer of the look-up
// since this method was last called.
func (j *job) missesOutsideWork() bool {
	work := j.lane.outsideWork[j.seenWork:]
	j.seenWork += len(work)
	if j.call.bound.lookup == nil {
		return false
	}
	return slices.ContainsFunc(work, func(done plan.Call) bool {
		return done.MakesCalls || plan.Conflict(done, j.call.Class)
	})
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
	j.approval.setAsked(askedQuestion{ID: id, External: true})
	q := j.lastQuestion()
	// An observer stores that the call is out before it is, so that no crash can hide it.
	if err := j.observe(ctx, Event{Stage: Asked, Ask: q}); err != nil {
		return err
	}
	// A slow observer can outlast the grace period. The driver has then said that nothing was done.
	goesOut := j.handOver.begin()
	if !goesOut {
		return nil
	}
	ctx, stop := j.withRunTimeout(ctx)
	defer stop()
	a, err := safely(func() (Answer, error) { return approve(ctx, *q) })
	switch {
	case ctx.Err() != nil && (err != nil || a.Result == nil):
		j.refuse(cancelCode(ctx), context.Cause(ctx))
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
func (j *job) resumeExternal(asked askedQuestion) {
	if !asked.External || asked.rejected() {
		return
	}
	j.handOver.wasOut = true
	j.handOver.begin()
	j.call.Class = asked.class
	if asked.Answer != nil {
		j.handOver.receive(asked.Answer.Result)
	}
}

func cancelCode(ctx context.Context) Code {
	if timedOut(ctx) {
		return TimedOut
	}
	return Cancelled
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
	if j.approval.asked().open() {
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
