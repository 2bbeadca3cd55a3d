package tool

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"

	"github.com/keywave-go/keywave/exec"
)

// An ending holds the result of a call.
//
// Only the driver writes it, in Settled and Commit, except that the creator fills it in for a call
// that needs no Settled: one that had finished before a resumption, or one of [Pipeline.Finish]. The
// asker and the runner never use it. [Lane.complete] reads it after the driver has ended.
type ending struct {
	result     Result
	reviewable bool        // a review sees the result, because keywave has not made it itself
	precedents []precedent // that the result carries, if the call is pending
}

// Settled implements [exec.Job].
func (j *job) Settled(ctx context.Context, o exec.Outcome) error {
	return j.settle(ctx, o, &j.lane.obstacles)
}

// settle gives the call its result. If that makes it an obstacle, settle adds it to the known ones.
func (j *job) settle(ctx context.Context, o exec.Outcome, known *obstacles) error {
	j.execution.placeInStarts.Done() // if it was cancelled before Run
	j.handOver.prevent()
	if r := j.handOver.result.Load(); r != nil { // the work is done, although the lane has not run the call
		o = exec.Outcome{Value: *r}
		j.bindTool() // for the review: a cancelled lane settles a call without looking it up
	}
	j.deadline.stop()
	j.progress.end()
	if o.Err == nil {
		j.ending.result, j.ending.reviewable = o.Value.(Result), true
	} else {
		j.ending.result = j.failure(o.Err)
	}
	if o.Err != nil && j.handOver.isOut() {
		j.ending.result = j.failureWhileOut(j.ending.result, o.Err)
	}
	j.ending.result.FencingToken = j.execution.token.Load()
	if o.Err != nil && j.ending.result.Code == Pending {
		j.lane.pending = append(j.lane.pending, pendingClaim{j.index, j.call.Class})
		j.ending.result.Pending = j.describePending()
	} else {
		j.resumption.closeQuestion()
		j.noteOutsideWork()
		failed := j.noteFailure(known)
		paused := j.notePause(known)
		j.notePrecedent(failed, paused)
	}
	j.tellOuterCalls()
	defer j.turn.end() // a person must see why this call did not run before the next question
	return j.observe(ctx, Event{Stage: Settled, Result: j.ending.result})
}

// failure returns the result of a call that has none of its own.
func (j *job) failure(err error) Result {
	var (
		notRun   *exec.NotRunError
		panicked *exec.PanicError
	)
	if abandoned, ok := err.(*exec.AbandonedError); ok { // a call that has not run can have one as its cause
		j.lane.noteStop(abandoned)
		return ended(Abandoned, j.name, abandoned.Cause)
	}
	// A call that cannot run is exclusive, and the lane can refuse it for that.
	cannotRun := j.call.invalid() || j.call.lookupErr != nil
	switch {
	case j.endsAsRejected(err):
		return j.approval.asked().rejection(j.name)
	case j.decision.refusal.Load() != nil:
		return *j.decision.refusal.Load()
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
	r, p := j.ending.result, j.lane.pipeline
	if j.ending.reviewable && p.Review != nil {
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
	r.FencingToken = j.ending.result.FencingToken
	j.ending.result = r
	if err := j.observe(ctx, Event{Stage: Committed, Result: r}); err != nil {
		return err
	}
	j.tellEffect()
	j.deliver()
	return nil
}

// deliver passes the final result to the host.
func (j *job) deliver() {
	j.lane.mu.Lock()
	delete(j.lane.jobs, j.index)
	j.lane.mu.Unlock()
	if j.message.done != nil {
		j.message.done(j.index, j.ending.result)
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

// notePrecedent keeps what a pending call of the message would have to know of this finished one.
func (j *job) notePrecedent(failed, paused *failure) {
	m := j.message
	p := precedent{Call: j.index - m.first, Answers: j.turn.storedAnswers()}
	p.Failure, p.Pause = failed.stored(m), paused.stored(m)
	if p.Failure != nil || p.Pause != nil || p.Answers != nil {
		m.precedents = append(m.precedents, p)
	}
}

// describePending returns the description of a pending call. It takes over the precedents that no
// other call has taken. At the commit, those of all earlier calls are known.
func (j *job) describePending() *PendingCall {
	j.ending.precedents = append(j.ending.precedents, j.message.precedents...)
	j.message.precedents = nil

	p := &PendingCall{External: j.handOver.isOut()}
	state := pendingState{Origin: &j.lane.origin, Precedents: j.ending.precedents}
	if p.External {
		state.Class = j.call.Class
	}
	asked := j.approval.asked()
	if asked.Answer == nil {
		p.Question, p.Reason, p.Scope = asked.ID, asked.Reason, asked.Scope
	} else {
		state.Answered = &asked
	}
	p.State, _ = json.Marshal(state) // it has only texts, numbers and booleans
	return p
}
