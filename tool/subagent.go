package tool

import (
	"fmt"
	"slices"
	"sync"

	"github.com/keywave-go/keywave/plan"
)

// openQuestions are the postponed questions of messages that a body has run, such as those of a
// sub-agent. If one is open when the body returns, its answer can run a call at any later time.
// So the calls that must follow the body cannot run in the right order, and do not run.
//
// The drivers of the body's lanes write them, and the call's own driver reads them, all with mu held.
type openQuestions struct {
	mu  sync.Mutex // a body can run several messages at once
	ids []string
}

func (q *openQuestions) add(id string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.ids = append(q.ids, id)
}

func (q *openQuestions) remove(id string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.ids = slices.DeleteFunc(q.ids, func(open string) bool { return open == id })
}

func (q *openQuestions) empty() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.ids) == 0
}

// tellOuterCalls tells the calls in whose bodies this one is made whether its question is open.
// It is called when the call has settled, and so before any of those bodies can return.
func (j *job) tellOuterCalls() {
	for outer := jobOf(j.lane.ctx); outer != nil; outer = jobOf(outer.lane.ctx) {
		outer.innerQuestions.remove(j.resumption.openQuestion)
		if p := j.ending.result.Pending; p != nil && p.Question != "" {
			outer.innerQuestions.add(p.Question)
		}
	}
}

// notePause records a settled call whose sub-agent is paused, or that was skipped because of one.
// It returns nil for any other call.
func (j *job) notePause(in *obstacles) *failure {
	paused := j.decision.behindPause
	if !j.innerQuestions.empty() {
		paused = &cause{index: j.index, name: j.name}
	}
	if paused == nil {
		return nil
	}
	f := failure{j.index, j.orderingClass(), *paused}
	in.paused = append(in.paused, f)
	return &f
}

// followsPause returns the call whose paused sub-agent this one must follow, or nil. A call is
// prepared when all earlier calls that it conflicts with have settled, so these are known.
func (j *job) followsPause(known *obstacles) *cause {
	since := j.message.seen // the model has read earlier results, and has decided to go on
	if j.lane.parent != nil {
		since = 0 // a program was written before any result
	}
	for _, p := range known.paused {
		if since <= p.index && p.index < j.index && plan.Conflict(p.class, j.orderingClass()) {
			return new(p.cause)
		}
	}
	return nil
}

// blamePause says why the call is skipped.
func (j *job) blamePause() string {
	const format = "it must follow %s, which has not finished: its sub-agent waits for an approval"
	return fmt.Sprintf(format, j.describeCause(*j.decision.behindPause))
}
