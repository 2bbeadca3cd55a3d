package transcript

import (
	"slices"
	"time"

	"github.com/keywave-go/keywave/harness/session"
)

// questionEnds returns when each question about a step's calls ended, with or without an answer.
func questionEnds(s *session.Step) (ends []time.Time) {
	for _, c := range s.Calls {
		switch {
		case c.Asked.IsZero():
		case !c.Answered.IsZero():
			ends = append(ends, c.Answered)
		case c.Started.IsZero():
			ends = append(ends, c.Settled)
		case isAllowedByAnother(s, c): // that answer is among the ends
		default: // the policy has allowed the call after a pause, and only its start shows when
			ends = append(ends, c.Started)
		}
	}
	return ends
}

// isAllowedByAnother reports whether an "always" for the call's tool came while its question was open.
func isAllowedByAnother(s *session.Step, c *session.Call) bool {
	return slices.ContainsFunc(s.Calls, func(other *session.Call) bool {
		cameMeanwhile := other.Answered.After(c.Asked) && !other.Answered.After(c.Started)
		return other.Always && other.Name == c.Name && cameMeanwhile
	})
}

// arrival returns the latest of the ends up to the call's start, or else the time of the response.
// Any question of its step can have held the call up, and no scheduler would have saved that time.
func arrival(s *session.Step, c *session.Call, ends []time.Time) time.Time {
	arrived := s.Responded
	for _, end := range ends {
		if end.After(arrived) && !end.After(c.Started) {
			arrived = end
		}
	}
	return arrived
}
