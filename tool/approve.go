package tool

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/keywave-go/keywave/exec"
)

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
	j.question = question{Question: q}
	if j.turn.begun() {
		j.question = j.lane.session.questions.join(ctx, q)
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
	if !j.cleared {
		ok, err = j.ask(ctx)
		if !ok || !j.isExternal() {
			return ok, err
		}
	}
	if j.approved == nil {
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
		j.refused.Store(refusal)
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
	session, q := j.lane.session, j.question.Question
	defer j.turn.end()
	if !j.question.joined() {
		if !j.turn.wait(ctx) {
			return false, nil
		}
		j.question = session.questions.join(ctx, q)
	}
	stop := j.startAsking()
	defer stop()
	if !j.question.wait(ctx) {
		return false, nil
	}
	defer j.question.leave()
	if j.turn.followsPostponed() { // the questions must keep their order
		j.postpone()
		return false, nil
	}
	if j.asked.Answer == nil && j.allowed(q.Scope) { // by the answer to a question before this one
		j.approved = j.call.Tool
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
		j.refused.Store(new(j.asked.rejection(j.name)))
		return false, nil
	}
	if a.Session {
		session.allowInTenant(j.lane.origin.Tenant, scope{j.call.Tool, q.Scope})
	}
	j.approved = j.call.Tool
	return true, nil
}

// answerTo returns the answer that a resumption has brought, or else asks for one. Without an answer,
// it notes why the call must not run. An error comes from the observer.
func (j *job) answerTo(ctx context.Context, q Question) (*Answer, error) {
	approve := j.lane.pipeline.Approve
	askedBefore := q.ID == j.asked.ID
	switch {
	case askedBefore && j.asked.Answer != nil:
		return j.asked.Answer, nil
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
	j.asked = askedQuestion{ID: q.ID, Reason: q.Reason, Scope: q.Scope}
	a, err := safely(func() (Answer, error) { return approve(ctx, q) })
	switch cause := context.Cause(ctx); {
	case errors.Is(cause, context.DeadlineExceeded):
		j.refuse(ApprovalUnavailable, cause)
	case cause != nil: // the lane does not run the call
	case errors.Is(err, ErrPending):
		j.postpone()
	case err != nil:
		j.refuse(ApprovalUnavailable, err)
	default:
		j.takeAnswer(a)
	}
	return j.asked.Answer, nil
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
	if j.finished || j.cancelled.Err() != nil {
		return nil
	}
	ctx, cancel := context.WithCancelCause(j.lane.ctx)
	defer cancel(nil)
	stop := context.AfterFunc(j.cancelled, func() { cancel(context.Cause(j.cancelled)) })
	defer stop()
	if j.late != nil {
		limited, cancel := context.WithDeadlineCause(ctx, j.call.Deadline, j.late)
		defer cancel()
		ctx = limited
	}
	question, _ := j.decide(ctx) // a refusal is decided again when the call starts
	if question == nil {
		return nil
	}
	if err := j.queue(ctx, *question); err != nil {
		return err
	}
	_, err := j.ask(ctx)
	return err
}

// A line lets questions be asked one at a time, in the order in which they have joined.
type line struct {
	mu   sync.Mutex
	last chan struct{} // closed when the last question in the line is over
}

// A question is a [Question] in a [line].
type question struct {
	Question
	turn  <-chan struct{} // closed when it can be asked
	leave func()          // lets the next question be asked
	keep  func() bool     // prevents that it leaves when the call is cancelled
}

// join adds a question to the line. It leaves the line when ctx is done, unless wait is called before.
func (l *line) join(ctx context.Context, q Question) question {
	l.mu.Lock()
	defer l.mu.Unlock()
	before, over := l.last, make(chan struct{})
	l.last = over
	if before == nil {
		before = make(chan struct{})
		close(before)
	}
	leave := sync.OnceFunc(func() {
		<-before
		l.mu.Lock()
		defer l.mu.Unlock()
		close(over)
		if l.last == over {
			l.last = nil
		}
	})
	return question{Question: q, turn: before, leave: leave, keep: context.AfterFunc(ctx, leave)}
}

func (q *question) joined() bool { return q.turn != nil }

// wait returns when the question can be asked, or false if ctx is done before that.
func (q *question) wait(ctx context.Context) bool {
	if !q.keep() {
		return false
	}
	select {
	case <-q.turn:
		return true
	case <-ctx.Done():
		go q.leave() // when the questions before it are over
		return false
	}
}

// A stopwatch measures for how long a count is above zero.
type stopwatch struct {
	mu    sync.Mutex
	count int
	since time.Time
	total time.Duration
}

// add changes the count, and returns the time so far.
func (s *stopwatch) add(n int) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	if s.count > 0 {
		s.total += now.Sub(s.since)
	}
	s.count, s.since = s.count+n, now
	return s.total
}

func (s *stopwatch) elapsed() time.Duration { return s.add(0) }
