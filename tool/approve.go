package tool

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/internal/canonical"
)

// An approval holds the questions about a call, and their answers.
type approval struct {
	// The driver writes question in Prepare. After that, whoever asks writes these two: the asker, or
	// the driver with [AskFirst] and [AskInOrder]. Settled and Commit read neither.
	question    question // that the policy wants asked, with its place in the session's line
	allowedTool *Tool    // a person has allowed the call of this tool; nil: nobody has

	// last is the last question that was asked, which can also be the one that hands the call out. The
	// creator restores it in a resumption, whoever asks replaces it, and whoever calls the policy clears
	// it if it is outdated. It is atomic, and its value is never changed, because Settled describes a
	// pending call while an abandoned asker goes on.
	last atomic.Pointer[askedQuestion]

	// The creator sets these, and they never change. They let [Lane.Cancel] end a question that is
	// asked before the lane has given the call a context: see [job.askFirst].
	cancelled context.Context
	cancel    context.CancelCauseFunc
}

// asked returns the last question about the call. It is zero if there was none.
func (a *approval) asked() askedQuestion {
	last := a.last.Load()
	if last == nil {
		return askedQuestion{}
	}
	return *last
}

func (a *approval) setAsked(q askedQuestion) { a.last.Store(&q) }

// A scope is what an answer has allowed for the session.
type scope struct {
	tool *Tool
	name string
}

// allowed reports whether an earlier answer allows the call with this scope.
func (j *job) allowed(name string) bool {
	s := scope{j.call.Tool, name}
	ok := j.lane.session.allows(j.lane.origin.Tenant, s)
	if !ok || j.turn == nil || !j.changes() {
		return ok
	}
	for ; j != nil; j = j.lane.parent {
		if allowed, known := j.turn.allows(s); known {
			return allowed
		}
	}
	return true
}

// queue puts a question in the line, unless it would be ahead of those about earlier calls.
func (j *job) queue(ctx context.Context, q Question) error {
	j.approval.question = question{Question: q}
	if j.turn.begun() {
		j.approval.question = j.lane.session.questions.join(ctx, q)
	}
	return j.observe(ctx, Event{Stage: Waiting, Wait: exec.Wait{For: exec.WaitApproval}})
}

// Approve implements [exec.Job].
func (j *job) Approve(ctx context.Context) bool {
	ok, err := j.awaitAnswers(ctx)
	if err != nil {
		j.lane.lane.Cancel(err)
	}
	return ok
}

// awaitAnswers gets the approval of the call and, if it is external, its result. It reports whether
// the lane must run a body.
func (j *job) awaitAnswers(ctx context.Context) (ok bool, err error) {
	if !j.decision.mayGoOut {
		ok, err = j.ask(ctx)
		if !ok || !j.isExternal() {
			return ok, err
		}
	}
	if j.approval.allowedTool == nil {
		return false, j.handOut(ctx)
	}
	// The answer can have taken long, and the lane would check again only after the work was done.
	var ask *Question
	refusal := j.outgrown(ctx)
	if refusal == nil {
		ask, refusal = j.judge(ctx)
	}
	switch {
	case refusal != nil:
		j.refuseWith(*refusal)
		return false, nil
	case ask != nil:
		j.refuse(Denied, needsApprovalNow)
		return false, nil
	}
	return false, j.handOut(ctx)
}

// startAsking runs the stopwatches of the lane and of those above it, until stop is called.
func (j *job) startAsking() (stop func()) {
	add := func(n int) {
		for outer := j; outer != nil; outer = jobOf(outer.lane.ctx) {
			outer.lane.asking.add(n)
		}
	}
	add(1)
	return func() { add(-1) }
}

// ask asks the question of the call and reports whether the call may run. If not, it notes why. An error comes from the
// observer.
func (j *job) ask(ctx context.Context) (ok bool, err error) {
	session, q := j.lane.session, j.approval.question.Question
	defer j.turn.end()
	if !j.approval.question.joined() {
		if !j.turn.wait(ctx) {
			return false, nil
		}
		j.approval.question = session.questions.join(ctx, q)
	}
	stop := j.startAsking()
	defer stop()
	if !j.approval.question.wait(ctx) {
		return false, nil
	}
	defer j.approval.question.leave()
	// A cancel reaches the calls one by one, so it can end the previous question before ctx is done.
	select {
	case <-j.lane.ctx.Done():
		<-ctx.Done() // otherwise the call would count as refused, not as cancelled
		return false, nil
	default:
	}
	if j.turn.followsPostponed() { // the questions must keep their order
		j.postpone()
		return false, nil
	}
	if j.approval.asked().Answer == nil && j.allowed(q.Scope) { // by the answer to a question before this one
		j.approval.allowedTool = j.call.Tool
		return true, nil
	}
	answer, err := j.answerTo(ctx, q)
	if answer == nil {
		return false, err
	}
	a := *answer
	if err := j.observe(ctx, Event{Stage: Answered, Ask: &q, Answer: &a}); err != nil {
		return false, err
	}
	for outer := j; outer != nil; outer = outer.lane.parent {
		outer.turn.record(scope{j.call.Tool, q.Scope}, a)
	}
	if !a.Allow {
		j.refuseWith(j.approval.asked().rejection(j.name))
		return false, nil
	}
	if a.Session {
		session.allowInTenant(j.lane.origin.Tenant, scope{j.call.Tool, q.Scope})
	}
	j.approval.allowedTool = j.call.Tool
	return true, nil
}

// answerTo returns the answer that a resumption has brought, or else asks for one. Without an answer,
// it notes why the call must not run. An error comes from the observer.
func (j *job) answerTo(ctx context.Context, q Question) (*Answer, error) {
	approve, last := j.lane.pipeline.Approve, j.approval.asked()
	askedBefore := q.ID == last.ID
	switch {
	case askedBefore && last.Answer != nil:
		return last.Answer, nil
	case askedBefore:
		j.postpone()
		return nil, nil
	case approve == nil:
		j.refuse(ApprovalUnavailable, "nobody can be asked")
		return nil, nil
	}
	if err := j.observe(ctx, Event{Stage: Asked, Ask: &q}); err != nil {
		return nil, err
	}
	j.approval.setAsked(askedQuestion{ID: q.ID, Reason: q.Reason, Scope: q.Scope})
	a, err := safely(func() (Answer, error) { return approve(ctx, q) })
	switch cause := context.Cause(ctx); {
	case cause != nil && timedOut(ctx):
		j.refuse(ApprovalUnavailable, cause)
	case cause != nil: // the lane does not run the call
	case errors.Is(err, ErrPending):
		j.postpone()
	case err != nil:
		j.refuse(ApprovalUnavailable, err)
	default:
		j.takeAnswer(a)
	}
	return j.approval.asked().Answer, nil
}

// ask asks about all calls of the message that need it, before the first one starts.
func (m *message) ask() error {
	if m.asked || len(m.jobs) == 1 {
		return nil
	}
	m.asked = true
	if !m.jobs[0].turn.begun() { // it would stop the lane, which the earlier message needs
		return nil
	}
	for _, j := range m.jobs {
		if err := j.askFirst(); err != nil {
			return err
		}
	}
	return nil
}

// askFirst asks about a call that has no context of its own yet.
func (j *job) askFirst() error {
	defer j.turn.end()
	if j.resumption.wasFinished || j.approval.cancelled.Err() != nil {
		return nil
	}
	ctx, cancel := context.WithCancelCause(j.lane.ctx)
	defer cancel(nil)
	stop := context.AfterFunc(j.approval.cancelled, func() { cancel(context.Cause(j.approval.cancelled)) })
	defer stop()
	if j.deadline.cause != nil {
		limited, cancel := context.WithDeadlineCause(ctx, j.call.Deadline, j.deadline.cause)
		defer cancel()
		ctx = limited
	}
	question, _ := j.decide(ctx, &j.lane.obstacles) // a refusal is decided again when the call starts
	if question == nil {
		return nil
	}
	if err := j.queue(ctx, *question); err != nil {
		return err
	}
	_, err := j.ask(ctx)
	return err
}

// lastQuestion returns the last question about the call, as hooks see it.
func (j *job) lastQuestion() *Question {
	q := j.approval.asked()
	return &Question{Call: j.call, Reason: q.Reason, Scope: q.Scope, ID: q.ID, External: q.External}
}

// questionID returns the ID for a question about the call: that of the last question if this is the
// same one, and otherwise a new one.
func (j *job) questionID(scope string) string {
	written := string(j.call.Arguments)
	arguments := canonical.Arguments(written)
	lastID := j.approval.asked().ID
	nonce, _, _ := strings.Cut(lastID, "-")
	switch lastID {
	case j.boundID(nonce, scope, arguments):
		return lastID
	case j.boundID(nonce, scope, written): // as the first release with late approvals made it
		return lastID
	}
	return j.boundID(rand.Text(), scope, arguments)
}

// boundID returns an ID that fits only this call. The nonce tells equal messages apart.
func (j *job) boundID(nonce, scope, arguments string) string {
	h := sha256.New()
	fmt.Fprintf(h, "%s %d %q %q %s", nonce, j.index-j.message.first, j.name, scope, arguments)
	return fmt.Sprintf("%s-%x", nonce, h.Sum(nil)[:16])
}

// postpone makes the call pending.
func (j *job) postpone() {
	obstacle := j.lane.cannotPostpone
	switch {
	case obstacle != "" && j.handOver.isOut():
		j.refuse(Interrupted, obstacle)
	case obstacle != "":
		j.refuse(ApprovalUnavailable, obstacle)
	case j.handOver.isOut(): // it is decided that the call may run, so later questions need not wait
		j.refuse(Pending, nil)
	default:
		j.turn.postpone()
		j.refuse(Pending, nil)
	}
}

// takeAnswer keeps what Approve has returned. An answer of the wrong kind leaves the question open.
func (j *job) takeAnswer(a Answer) {
	asked := j.approval.asked()
	a, err := asked.fit(a, j.name)
	if err == nil {
		asked.Answer = &a
		j.approval.setAsked(asked)
		if asked.External {
			j.handOver.receive(a.Result)
		}
		return
	}
	err = fmt.Errorf("answer of Approve about %s: %w", j.name, err)
	switch {
	case j.lane.cannotPostpone == "":
		j.lane.misfit.CompareAndSwap(nil, &err)
		j.postpone()
	case j.handOver.isOut():
		j.refuse(Interrupted, err)
	default:
		j.refuse(ApprovalUnavailable, err)
	}
}

// isApproved reports whether a person has allowed the call. A late answer is bound to its scope.
func (j *job) isApproved(scope string) bool {
	return j.approval.allowedTool == j.call.Tool && (!j.resumption.wasPending || scope == j.approval.asked().Scope)
}

// forgetOutdatedApproval is called when the policy wants a question asked. If the call was approved
// before, that was for another tool or scope, and the new question must not find the old answer.
func (j *job) forgetOutdatedApproval() {
	if j.approval.allowedTool != nil {
		j.approval.setAsked(askedQuestion{})
	}
}
