package tool

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// A decision says whether a call may run, and why not.
type decision struct {
	// Only the driver writes these, in Prepare. With [AskFirst], that can be the Prepare of the first
	// call of the message. The asker reads mayGoOut, which is set before it starts.
	prepared      bool   // Prepare has been called, so the call keeps its tool
	mayGoOut      bool   // the call is external, and needs no further approval
	behindFailure *cause // the failed call because of which this one is skipped
	behindPause   *cause // the call because of whose paused sub-agent this one is skipped

	// refusal is the result of a call that must not run, or nil. The driver and the asker write it.
	// It is atomic because an abandoned asker can still refuse the call while Settled reads it.
	refusal atomic.Pointer[Result]
}

// Prepare implements [exec.Job].
func (j *job) Prepare(ctx context.Context) (exec.Decision, error) {
	return j.prepare(ctx, &j.lane.obstacles)
}

// prepare decides whether the call may run, in view of the known obstacles.
func (j *job) prepare(ctx context.Context, known *obstacles) (exec.Decision, error) {
	p, waited := j.lane.pipeline, j.decision.prepared
	j.decision.prepared = true
	if p.AskWhen == AskFirst {
		if err := j.message.ask(); err != nil {
			return exec.Refuse, err
		}
	}
	ask, refusal := j.decide(ctx, known)
	switch {
	case refusal != nil:
		j.refuseWith(*refusal)
		return exec.Refuse, nil
	case ask == nil:
		j.turn.end()
		return j.proceed(ctx)
	case waited: // the call may hold claims, and an answer can take long
		j.refuse(Denied, needsApprovalNow)
		return exec.Refuse, nil
	}
	if err := j.queue(ctx, *ask); err != nil {
		return exec.Refuse, err
	}
	if p.AskWhen != AskInOrder || !j.approval.question.joined() { // earlier calls must be able to start
		return exec.Ask, nil
	}
	if ok, err := j.ask(ctx); !ok || err != nil {
		return exec.Refuse, err
	}
	return j.proceed(ctx)
}

const needsApprovalNow = "it needs approval now; call it again"

// proceed is the decision for a call that may run. An external one first waits for its result.
func (j *job) proceed(ctx context.Context) (exec.Decision, error) {
	if !j.isExternal() {
		return exec.Proceed, nil
	}
	j.decision.mayGoOut = true
	return exec.Ask, j.observe(ctx, Event{Stage: Waiting, Wait: exec.Wait{For: exec.WaitApproval}})
}

// decide returns a question if a person must allow the call, or a result if the call must not run.
func (j *job) decide(ctx context.Context, known *obstacles) (ask *Question, refusal *Result) {
	if refusal := j.decision.refusal.Load(); refusal != nil {
		return nil, refusal
	}
	if j.handOver.isOut() {
		return nil, j.refusalWhileOut()
	}
	j.decision.behindPause = j.followsPause(known)
	if j.decision.behindPause != nil {
		return j.deny(NotRun, j.blamePause())
	}
	if j.followsPending() {
		// It may yet be asked about, and a rejection would apply to later calls. With AskFirst, that
		// was decided before the first call started.
		if !j.turn.hasEnded() {
			j.turn.postpone()
		}
		return j.deny(Pending, nil)
	}
	if j.call.invalid() { // its tool can be missing only for now
		return j.fail(j.call.refusal(j.lane.tools))
	}
	j.decision.behindFailure = j.dependsOn(known)
	if j.decision.behindFailure != nil {
		return j.deny(NotRun, j.blame())
	}
	if j.call.lookupErr != nil {
		return j.fail(j.call.refusal(j.lane.tools))
	}
	if j.deadline.cause != nil && !time.Now().Before(j.call.Deadline) {
		return j.fail(ended(NotRun, j.name, j.deadline.cause))
	}
	return j.judge(ctx)
}

func (j *job) deny(c Code, reason any) (*Question, *Result) {
	return nil, new(ended(c, j.name, reason))
}

// fail keeps an open question open: an outage during the answer to another one must not close it.
func (j *job) fail(r Result) (*Question, *Result) {
	if j.resumption.unanswered.Load() {
		return j.deny(Pending, nil)
	}
	return nil, &r
}

// judge is the part of decide that asks the policy. The asker calls it too, so it must not use the
// lane's lists of earlier calls, which belong to the driver.
func (j *job) judge(ctx context.Context) (ask *Question, refusal *Result) {
	v, err := j.lane.verdict(ctx, j.call)
	cancelled := ctx.Err() != nil // then the lane does not run the call
	switch {
	case cancelled && (errors.Is(err, ctx.Err()) || errors.Is(err, context.Cause(ctx))):
		return nil, nil
	case err != nil:
		return j.fail(ended(Denied, j.name, fmt.Errorf("the policy failed: %w", err)))
	case v.Action == Fail:
		return nil, new(certainFailure(j.name, v.Reason))
	case v.Action != Ask && v.Action != Allow:
		return j.deny(Denied, v.Reason)
	case cancelled:
		return nil, nil
	case j.approval.asked().rejected(): // that counts even if nobody would be asked now
		return j.lastQuestion(), nil
	case v.Action == Allow || j.isApproved(v.Scope) || j.allowed(v.Scope):
		return nil, nil
	}
	j.forgetOutdatedApproval()
	return &Question{Call: j.call, Reason: v.Reason, Scope: v.Scope, ID: j.questionID(v.Scope)}, nil
}

func (l *Lane) verdict(ctx context.Context, c *Invocation) (Verdict, error) {
	p := l.pipeline
	if p.Policy == nil {
		return Verdict{Action: Allow}, nil
	}
	l.judging <- struct{}{} // an approved external call comes here while the driver goes on
	defer func() { <-l.judging }()
	return safely(func() (Verdict, error) { return p.Policy(ctx, c) })
}

// refuse notes why the body must not run.
func (j *job) refuse(c Code, reason any) {
	j.refuseWith(ended(c, j.name, reason))
}

func (j *job) refuseWith(r Result) { j.decision.refusal.Store(&r) }

// followsPending reports whether the call must wait for a pending one. A call is prepared when all
// earlier calls that it conflicts with have settled, so these are known.
func (j *job) followsPending() bool {
	class := j.orderingClass()
	return slices.ContainsFunc(j.lane.pending, func(p pendingClaim) bool {
		return p.index < j.index && plan.Conflict(p.class, class)
	})
}

// orderingClass returns the classification that decides which unfinished calls this one follows.
func (j *job) orderingClass() plan.Call {
	if j.call.invalid() { // only a call that replaces tools can change that
		return plan.Free()
	}
	return j.call.Class
}
