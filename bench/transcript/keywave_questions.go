package transcript

import (
	"slices"
	"time"

	"github.com/keywave-go/keywave/harness/session"
)

// questionEnds returns when each question about a step's calls ended, with or without an answer.
func questionEnds(s *session.Step) (ends []time.Time) {
	hasAlways := slices.ContainsFunc(s.Calls, func(c *session.Call) bool { return c.Always })
	for _, c := range s.Calls {
		switch {
		case c.Asked.IsZero():
		case !c.Answered.IsZero():
			ends = append(ends, c.Answered)
		case c.Started.IsZero():
			ends = append(ends, c.Settled)
		case hasAlways: // the answer about another call has ended this question too
		default: // the policy has allowed the call after a pause, and only its start shows when
			ends = append(ends, c.Started)
		}
	}
	return ends
}

// arrival returns when a call that has run no longer waited for a person. Any question of its step
// can have held it up, and no scheduler would have saved that time.
func arrival(s *session.Step, c *session.Call, questionEnds []time.Time) time.Time {
	arrived := s.Responded
	for _, end := range questionEnds {
		if end.After(arrived) && !end.After(c.Started) {
			arrived = end
		}
	}
	return arrived
}
