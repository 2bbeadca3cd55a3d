package tool

import (
	"sync"
	"time"
)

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
