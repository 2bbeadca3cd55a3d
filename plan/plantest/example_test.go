package plantest_test

import (
	"fmt"

	"github.com/keywave-go/keywave/plan"
)

type state int

const (
	waiting state = iota
	running
	settled
	committed
)

// A scheduler starts each call as soon as the contracts allow it. To try an idea of your own, give
// Blocked another reason to hold a call back.
type scheduler struct {
	calls  []plan.Call
	states []state
}

func newScheduler() plan.Admission { return new(scheduler) }

func (s *scheduler) Submit(calls ...plan.Call) {
	for _, c := range calls {
		s.calls = append(s.calls, c)
		s.states = append(s.states, waiting)
	}
}

func (s *scheduler) Blocked(i int) (plan.Blocker, bool) {
	if !s.is(i, waiting) {
		return plan.Blocker{}, false
	}
	for j := range s.calls {
		if s.mustWait(i, j) {
			return plan.Blocker{Call: j, Reason: plan.ByOrder}, true // the reason is only shown
		}
	}
	return plan.Blocker{}, false
}

// mustWait reports whether call i has to wait for call j.
func (s *scheduler) mustWait(i, j int) bool {
	if !plan.Conflict(s.calls[i], s.calls[j]) {
		return false
	}
	switch s.states[j] {
	case waiting:
		return j < i
	case running: // even a later call, because call i may have changed its claims
		return true
	case settled: // around an exclusive call, the commit must come first too
		oneIsExclusive := s.calls[i].Exclusive() || s.calls[j].Exclusive()
		return j < i && oneIsExclusive
	}
	return false
}

func (s *scheduler) Next() (int, bool) {
	for i := range s.calls {
		_, blocked := s.Blocked(i)
		if s.is(i, waiting) && !blocked {
			return i, true
		}
	}
	return -1, false
}

func (s *scheduler) Start(i int, c plan.Call) bool {
	if !s.is(i, waiting) {
		return false
	}
	s.calls[i] = c
	if _, blocked := s.Blocked(i); blocked {
		return false
	}
	s.states[i] = running
	return true
}

// Wait does nothing, because only conflicting calls wait for a running one anyway.
func (s *scheduler) Wait(int) {}

func (s *scheduler) Settle(i int) {
	if s.is(i, waiting) || s.is(i, running) {
		s.states[i] = settled
	}
}

func (s *scheduler) Commit(i int) {
	if s.is(i, settled) {
		s.states[i] = committed
	}
}

func (s *scheduler) is(i int, want state) bool {
	return 0 <= i && i < len(s.states) && s.states[i] == want
}

// This scheduler is a start for your own. Check it with plantest.Test(t, newScheduler), measure it
// with bench.Compare, and run calls with exec.Admit(newScheduler).
func Example_scheduler() {
	fmt.Println(plan.Waves(newScheduler(), plan.Writes("a"), plan.Reads("a"), plan.Writes("b")))
	// Output: [[0 2] [1]]
}
