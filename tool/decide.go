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
		return exec.Proceed, nil
	case waited: // the call may hold claims, and an answer can take long
		j.refuse(Denied, "it needs approval now; call it again")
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
	return exec.Proceed, nil
}

// decide returns a question if a person must allow the call, or a result if the call must not run.
func (j *job) decide(ctx context.Context) (ask *Question, refusal *Result) {
	deny := func(c Code, reason any) (*Question, *Result) {
		r := ended(c, j.name, reason)
		return nil, &r
	}
	// An outage during the answer to one question must not close the others.
	fail := func(r Result) (*Question, *Result) {
		if j.unanswered {
			return deny(Pending, nil)
		}
		return nil, &r
	}
	if refusal := j.refused.Load(); refusal != nil {
		return nil, refusal
	}
	j.behindPause = j.followsPause()
	if j.behindPause != nil {
		return deny(NotRun, j.blamePause())
	}
	if j.followsPending() {
		return deny(Pending, nil)
	}
	if j.call.invalid() { // its tool can be missing only for now
		return fail(j.call.refusal(j.lane.tools))
	}
	j.cause = j.dependsOn()
	if j.cause != nil {
		return deny(NotRun, j.blame())
	}
	if j.call.lookupErr != nil {
		return fail(j.call.refusal(j.lane.tools))
	}
	if j.late != nil && !time.Now().Before(j.call.Deadline) {
		return fail(ended(NotRun, j.name, j.late))
	}
	v, err := j.lane.pipeline.verdict(ctx, j.call)
	cancelled := ctx.Err() != nil // then the lane does not run the call
	switch {
	case cancelled && (errors.Is(err, ctx.Err()) || errors.Is(err, context.Cause(ctx))):
		return nil, nil
	case err != nil:
		return fail(ended(Denied, j.name, fmt.Errorf("the policy failed: %w", err)))
	case v.Action == Fail:
		return nil, new(certainFailure(j.name, v.Reason))
	case v.Action != Ask && v.Action != Allow:
		return deny(Denied, v.Reason)
	case cancelled:
		return nil, nil
	case j.asked.rejected(): // that counts even if nobody would be asked now
		return &Question{Call: j.call, Reason: j.asked.Reason, Scope: j.asked.Scope, ID: j.asked.ID}, nil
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

func (p *Pipeline) verdict(ctx context.Context, c *Invocation) (Verdict, error) {
	if p.Policy == nil {
		return Verdict{Action: Allow}, nil
	}
	return safely(func() (Verdict, error) { return p.Policy(ctx, c) })
}

// refuse notes why the body must not run.
func (j *job) refuse(c Code, reason any) {
	r := ended(c, j.name, reason)
	j.refused.Store(&r)
}
