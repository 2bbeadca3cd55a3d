package tool

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/keywave-go/keywave/exec"
)

// Prepare implements [exec.Job].
func (j *job) Prepare(ctx context.Context) (exec.Decision, error) {
	p, waited := j.lane.pipeline, j.started
	j.started = true
	if p.AskWhen == AskFirst {
		if err := j.message.ask(); err != nil {
			return exec.Refuse, err
		}
	}
	ask, refusal := j.decide(ctx)
	switch {
	case refusal != nil:
		j.refused.Store(refusal)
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
	if p.AskWhen != AskInOrder || !j.question.joined() { // earlier calls must be able to start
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
	j.cleared = true
	return exec.Ask, j.observe(ctx, Event{Stage: Waiting, Wait: exec.Wait{For: exec.WaitApproval}})
}

// decide returns a question if a person must allow the call, or a result if the call must not run.
func (j *job) decide(ctx context.Context) (ask *Question, refusal *Result) {
	if refusal := j.refused.Load(); refusal != nil {
		return nil, refusal
	}
	if j.out.Load() {
		return nil, j.refusalWhileOut()
	}
	j.behindPause = j.followsPause()
	if j.behindPause != nil {
		return j.deny(NotRun, j.blamePause())
	}
	if j.followsPending() {
		j.turn.postpone() // it may yet be asked about, and a rejection would apply to later calls
		return j.deny(Pending, nil)
	}
	if j.call.invalid() { // its tool can be missing only for now
		return j.fail(j.call.refusal(j.lane.tools))
	}
	j.cause = j.dependsOn()
	if j.cause != nil {
		return j.deny(NotRun, j.blame())
	}
	if j.call.lookupErr != nil {
		return j.fail(j.call.refusal(j.lane.tools))
	}
	if j.late != nil && !time.Now().Before(j.call.Deadline) {
		return j.fail(ended(NotRun, j.name, j.late))
	}
	return j.judge(ctx)
}

func (j *job) deny(c Code, reason any) (*Question, *Result) {
	return nil, new(ended(c, j.name, reason))
}

// fail keeps an open question open: an outage during the answer to another one must not close it.
func (j *job) fail(r Result) (*Question, *Result) {
	if j.unanswered {
		return j.deny(Pending, nil)
	}
	return nil, &r
}

// judge is the part of decide that asks the policy. It uses nothing that belongs to the lane's driver.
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
	case j.asked.rejected(): // that counts even if nobody would be asked now
		return j.lastQuestion(), nil
	case v.Action == Allow || j.isApproved(v.Scope) || j.allowed(v.Scope):
		return nil, nil
	}
	if j.approved != nil { // the approval was for another tool or scope
		j.asked = askedQuestion{}
	}
	return &Question{Call: j.call, Reason: v.Reason, Scope: v.Scope, ID: j.questionID(v.Scope)}, nil
}

// isApproved reports whether a person has allowed the call. A late answer is bound to its scope.
func (j *job) isApproved(scope string) bool {
	return j.approved == j.call.Tool && (!j.resumed || scope == j.asked.Scope)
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
	r := ended(c, j.name, reason)
	j.refused.Store(&r)
}
