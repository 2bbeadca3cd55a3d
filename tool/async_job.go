package tool

import (
	"context"
	"slices"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/internal/asynccall"
	"github.com/keywave-go/keywave/tool/internal/clip"
)

// An asyncJob stands in for a job in the lane of an [Async]. This file has all the ways in which
// such a call differs from an ordinary one. They follow from one change: the result is delivered
// when the call settles, and not when all earlier calls have.
type asyncJob struct {
	*job

	// The creator sets these, and they never change.
	async   *Async
	written Call            // as the model wrote it; the driver replaces the Invocation of the job
	timing  *asynccall.Call // it ends only while the lock of the Async is held
}

// submit passes the calls of a message to the lane. It is called with the lock of the Async held.
func (a *Async) submit(calls []Call) ([]*asyncJob, error) {
	l := a.lane
	l.mu.Lock()
	defer l.mu.Unlock()
	m, submitted := l.addMessage(a.returned, calls, nil)

	// An ordinary job ignores the failures of the calls before m.seen, which the model has read.
	// Here the model reads results in any order, so Prepare selects the unread failures instead.
	m.seen = 0

	// In one sequence for the conversation, a question would wait for each earlier call that is
	// queued, and the answers would pile up. So each message has its own, whose turns never wait.
	var answers *sequence
	if l.sequence != nil {
		answers = new(sequence)
	}
	jobs := make([]*asyncJob, len(calls))
	for i, j := range m.jobs {
		j.turn.end() // the one that addMessage has put into the lane's sequence
		j.turn = answers.add(0)
		j.turn.end()
		timing := &asynccall.Call{Conversation: a.id, Message: m.first, ResultsRead: a.returned, Outer: a.outer}
		jobs[i] = &asyncJob{job: j, async: a, written: calls[i], timing: timing}
		submitted[i] = jobs[i]
	}
	_, err := l.lane.Submit(submitted...)
	if err != nil {
		for _, j := range jobs {
			delete(l.jobs, j.index) // the lane has refused the job, so it is never committed
		}
	}
	return jobs, err
}

// Classify implements [exec.Job]. An invalid call is not exclusive here, or one wrong argument would
// hold up the conversation until the slowest call has ended.
func (j *asyncJob) Classify() plan.Call {
	j.job.Classify()
	return j.orderingClass()
}

// Prepare implements [exec.Job].
func (j *asyncJob) Prepare(ctx context.Context) (exec.Decision, error) {
	if j.isExternal() { // the tool was added after OpenAsync
		j.refuse(NotRun, errExternalInAsync)
	}
	return j.prepare(j.withTiming(ctx), j.unreadObstacles())
}

// Approve implements [exec.Job].
func (j *asyncJob) Approve(ctx context.Context) bool { return j.job.Approve(j.withTiming(ctx)) }

// Run implements [exec.Job].
func (j *asyncJob) Run(ctx context.Context) exec.Outcome { return j.job.Run(j.withTiming(ctx)) }

// withTiming lets package files tell whether the model knew the result of a read, both in a body
// and in a preview.
func (j *asyncJob) withTiming(ctx context.Context) context.Context {
	return asynccall.With(ctx, j.timing)
}

// Settled implements [exec.Job]. It also does the work of Commit. The lane admits no conflicting
// call before Settled has returned, so a review still comes before every call that it can affect.
func (j *asyncJob) Settled(ctx context.Context, o exec.Outcome) error {
	var added obstacles
	if err := j.settle(ctx, o, &added); err != nil {
		return err
	}
	if err := j.job.Commit(ctx); err != nil {
		return err
	}

	a := j.async
	a.mu.Lock()
	defer a.mu.Unlock()
	a.finish(j, j.ending.result)
	if len(added.failures)+len(added.paused) > 0 {
		a.forgetReadSetbacks()
		a.setbacks = append(a.setbacks, j.setback(added))
	}
	return nil
}

// Commit implements [exec.Job].
func (j *asyncJob) Commit(context.Context) error { return nil }

// A setback is a result that keeps dependent calls from running, unless the model has made them
// after it has read that result.
type setback struct {
	of *asynccall.Call
	obstacles
}

// setback returns the obstacles that the job has added. It names calls by their IDs, because
// a number would not tell the model which message is meant.
func (j *asyncJob) setback(added obstacles) setback {
	s := setback{j.timing, added}
	self := cause{index: j.index, name: clip.Shorten(j.name, 100), id: j.written.ID}
	for i := range s.failures {
		// A skipped call names itself too, because the model may have mended the first failure.
		s.failures[i].cause = self
	}
	for i, p := range s.paused {
		if p.cause.index == j.index {
			s.paused[i].cause = self
		}
	}
	return s
}

// unreadObstacles returns what had gone wrong without the model's knowledge when it made the call,
// or has gone wrong since.
func (j *asyncJob) unreadObstacles() *obstacles {
	unread := new(obstacles)
	for _, s := range j.async.setbacks {
		if s.of.UnreadBy(j.timing) {
			unread.failures = append(unread.failures, s.failures...)
			unread.paused = append(unread.paused, s.paused...)
		}
	}
	slices.SortFunc(unread.failures, func(a, b failure) int { return a.index - b.index })
	return unread
}

// forgetReadSetbacks drops those that no call can depend on any more. It is called with the lock
// held, so that no message can be started in between with an older count of results.
func (a *Async) forgetReadSetbacks() {
	readByAll := a.returned
	for _, j := range a.open {
		if !j.timing.HasResult() {
			readByAll = min(readByAll, j.timing.ResultsRead)
		}
	}
	a.setbacks = slices.DeleteFunc(a.setbacks, func(s setback) bool { return s.of.IsAmongFirst(readByAll) })
}
