package bench

import (
	"errors"
	"fmt"
	"time"

	"github.com/keywave-go/keywave/plan"
)

// A TimedCall is a call for [Compare].
type TimedCall struct {
	Class plan.Call
	Takes time.Duration
}

// A Comparison says how an admission has done on some messages. The times are sums over all of
// them, each from its start to its last result.
type Comparison struct {
	Time    time.Duration
	Rolling time.Duration // of the rolling pool, with the same limit
	Chain   time.Duration // of the longest chains of conflicts: the least that keeps their order

	Slower int     // how many messages took longer than with the rolling pool
	Worst  float64 // how many times as long the worst of these took; 0 if there is none

	// OutOfOrder counts the messages in which a call started before an earlier call that it
	// conflicts with had ended. Their results can differ from those of a run one by one.
	OutOfOrder int
}

// Compare runs messages under an admission and under the rolling pool, at most limit calls at once.
// All calls of a message are there from its start. Time is virtual, so the result is exact, comes
// at once, and is the same on every machine. As in package exec, a limit of 1 is serial, whatever
// the admission.
//
// The result is a first estimate. Compare leaves out the cost of planning, and of the look-ups that
// tools make to find their claims, which can turn a gain into a loss. Giving all calls of a tool
// equal times overstates the gain. Do not take the times from a parallel run, because they include
// its waits for the store. To measure the gain, run your tools twice, as the package's example
// TwoRealRuns does: see
// https://github.com/keywave-go/keywave/blob/main/bench/README.md#your-own-go-tools.
func Compare(admission func() plan.Admission, limit int, messages ...[]TimedCall) (Comparison, error) {
	if admission == nil || limit < 1 {
		return Comparison{}, errors.New("compare: want an admission, and a limit of at least 1")
	}
	if limit == 1 {
		admission = plan.NewSerial
	}
	var c Comparison
	for i, m := range messages {
		if err := c.add(admission(), limit, m); err != nil {
			return Comparison{}, fmt.Errorf("compare: message %d: %w", i+1, err)
		}
	}
	return c, nil
}

func (c *Comparison) add(a plan.Admission, limit int, message []TimedCall) error {
	if a == nil {
		return errors.New("the admission is nil")
	}
	calls := make([]Call, len(message))
	for i, call := range message {
		if call.Takes < 0 {
			return fmt.Errorf("call %d takes %v", i+1, call.Takes)
		}
		calls[i] = Call{class: call.Class, takes: call.Takes}
	}
	spans, ideal, inOrder := simulate(a, calls, limit), make([]Span, len(calls)), true
	for i, call := range calls {
		if spans[i] == never {
			return fmt.Errorf("the admission never starts call %d: check it with package plantest", i+1)
		}
		for j, earlier := range calls[:i] {
			if plan.Conflict(earlier.class, call.class) {
				ideal[i].Start = max(ideal[i].Start, ideal[j].End)
				inOrder = inOrder && spans[j].End <= spans[i].Start
			}
		}
		ideal[i].End = ideal[i].Start + call.takes
	}
	took, rolling := lastEnd(spans), lastEnd(simulate(plan.NewRolling(), calls, limit))
	c.Time += took
	c.Rolling += rolling
	c.Chain += lastEnd(ideal)
	if took > rolling {
		c.Slower++
		c.Worst = max(c.Worst, float64(took)/float64(rolling))
	}
	if !inOrder {
		c.OutOfOrder++
	}
	return nil
}

func lastEnd(spans []Span) (end time.Duration) {
	for _, s := range spans {
		end = max(end, s.End)
	}
	return end
}
