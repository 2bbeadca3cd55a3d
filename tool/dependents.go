package tool

import (
	"fmt"
	"slices"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/internal/clip"
)

// obstacles are the settled calls that keep later, conflicting calls from running.
type obstacles struct {
	failures []failure // in the order of the calls
	paused   []failure // see openQuestions
}

// A failure is a change that did not happen. See [Pipeline.SkipDependents].
type failure struct {
	index int
	class plan.Call
	cause cause // the call itself, unless it was skipped
}

// A cause names a call that has failed. It is no job, which would keep arguments and result alive.
type cause struct {
	index int
	name  string
	id    string // if it is set, the model reads it instead of a number
}

// changes reports whether the call can change something.
func (j *job) changes() bool {
	if j.call.Tool != nil && j.call.Tool.readOnly {
		return false
	}
	return mayWrite(j.call.Class)
}

func mayWrite(c plan.Call) bool {
	writes := func(c plan.Claim) bool { return c.Access != plan.Read }
	return c.Exclusive() || c.MakesCalls || slices.ContainsFunc(c.Claims, writes)
}

// noteFailure is called when the call has settled. Its commit would be too late: that also waits
// for unrelated calls, so a dependent call would see it or not by their timing.
// It returns nil unless the call is a failed change.
func (j *job) noteFailure(in *obstacles) *failure {
	failed := j.ending.result.IsError || j.execution.failed.Load()
	if !j.lane.pipeline.SkipDependents || !failed || !j.changes() {
		return nil
	}
	f := failure{j.index, j.call.Class, cause{index: j.index, name: clip.Shorten(j.name, 100)}}
	if j.decision.behindFailure != nil {
		f.cause = *j.decision.behindFailure
	}
	in.failures = slices.Insert(in.failures, in.failuresBefore(j.index), f)
	return &f
}

func (o *obstacles) failuresBefore(index int) int {
	n, _ := slices.BinarySearchFunc(o.failures, index, func(f failure, i int) int { return f.index - i })
	return n
}

// dependsOn returns the failed call that keeps this one from running, or nil. A call is prepared
// when all earlier calls that it conflicts with have settled, so their failures are known.
func (j *job) dependsOn(known *obstacles) *cause {
	if len(known.failures) == 0 || !j.changes() {
		return nil
	}
	for _, f := range known.failures[known.failuresBefore(j.message.seen):known.failuresBefore(j.index)] {
		if plan.Conflict(f.class, j.call.Class) {
			return new(f.cause)
		}
	}
	return nil
}

// blame says why the call is skipped.
func (j *job) blame() string {
	return fmt.Sprintf("it may depend on %s, which did not succeed", j.describeCause(*j.decision.behindFailure))
}

// describeCause returns a text such as "call 2, refund".
func (j *job) describeCause(c cause) string {
	if c.id != "" {
		return fmt.Sprintf("call %s, %s", clip.Shorten(c.id, 100), c.name)
	}
	number := c.index + 1
	if j.lane.parent == nil && j.message.seen == j.message.first {
		number -= j.message.seen // a model counts the calls of each message from 1
	}
	return fmt.Sprintf("call %d, %s", number, c.name)
}
