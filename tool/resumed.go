package tool

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// A resumption says what a call was when its message paused. It is zero in a message's first run.
type resumption struct {
	// The creator sets these, and they never change.
	wasFinished  bool   // the call has its result, and the lane gets a finishedJob in its place
	wasPending   bool   // the call goes through the lane again
	openQuestion string // the ID of the question that it waited for, if any

	// unanswered says that the call's question is still open, so that a fault must not end the call.
	// The creator sets it, and the driver clears it when the call starts or ends after all. It is
	// atomic because an abandoned asker can still read it.
	unanswered atomic.Bool
}

// resumePending restores a call that was pending. asked has the answer that has come, if any.
func (j *job) resumePending(p *PendingCall, asked askedQuestion) {
	j.resumption.wasPending, j.resumption.openQuestion = true, p.Question
	j.resumption.unanswered.Store(asked.open())
	j.approval.setAsked(asked)
	j.resumeExternal(asked)
}

// resumeFinished restores a call that has its result, and returns what stands for it in the lane.
func (j *job) resumeFinished(r Result) exec.Job {
	j.resumption.wasFinished = true
	j.ending.result = r
	j.turn.end()
	j.message.spend(&j.lane.pipeline.Budget, r)
	return finishedJob{j}
}

// closeQuestion notes that the call needs no answer any more.
func (r *resumption) closeQuestion() { r.unanswered.Store(false) }

// survivesCancel reports whether a call that has not run stays pending, although its resumption was
// cancelled. A request that answers one question must not close the others.
func (j *job) survivesCancel() bool {
	if !j.resumption.wasPending || j.lane.ctx.Err() == nil {
		return false
	}
	return slices.ContainsFunc(j.message.jobs[:j.index+1], (*job).keepsQuestionOpen)
}

// endsAsRejected reports whether a call gets its rejection as its result, although the lane has
// stopped it with err before it could find that answer. The reason would otherwise be lost.
func (j *job) endsAsRejected(err error) bool {
	wasStopped := !errors.Is(err, exec.ErrRefused)
	// With SkipDependents, a rejection decides over later calls. If those stay pending, this one does
	// too, and the next resumption finds its answer.
	staysPending := j.lane.pipeline.SkipDependents && j.survivesCancel()
	return j.approval.asked().rejected() && wasStopped && !staysPending
}

// survivesTimeout reports whether a call stays pending, although its [Spec.Timeout] has passed
// during the answer to another question, for example in a look-up that hangs.
func (j *job) survivesTimeout(notRun *exec.NotRunError) bool {
	return j.resumption.unanswered.Load() && j.deadline.cause != nil && errors.Is(notRun, j.deadline.cause)
}

// keepsQuestionOpen reports whether the call still needs its answer. The policy can have denied
// it meanwhile.
func (j *job) keepsQuestionOpen() bool {
	refusal := j.decision.refusal.Load()
	denied := refusal != nil && refusal.Code != Pending
	return j.resumption.unanswered.Load() && !denied
}

// restore tells the lane what a finished call means for later ones.
func (j *job) restore(p precedent) {
	l, known := j.lane, &j.lane.obstacles
	if f := p.Failure; f != nil {
		known.failures = append(known.failures, failure{p.Call, f.Class, cause{index: f.Cause, name: f.CauseTool}})
	}
	if f := p.Pause; f != nil {
		known.paused = append(known.paused, failure{p.Call, f.Class, cause{index: f.Cause, name: f.CauseTool}})
	}
	for _, a := range p.Answers {
		j.turn.record(scope{lookupTool(l.tools, a.Tool), a.Scope}, Answer{Allow: a.Allow, Session: true})
	}
}

// A finishedJob stands in for a call that has its result, so that the others keep their indexes.
type finishedJob struct{ job *job }

func (finishedJob) Classify() plan.Call                            { return plan.Free() }
func (finishedJob) Prepare(context.Context) (exec.Decision, error) { return exec.Refuse, nil }
func (finishedJob) Approve(context.Context) bool                   { return false }
func (finishedJob) Run(context.Context) exec.Outcome               { return exec.Outcome{} }
func (finishedJob) Settled(context.Context, exec.Outcome) error    { return nil }

func (f finishedJob) Commit(context.Context) error {
	f.job.deliver()
	return nil
}
