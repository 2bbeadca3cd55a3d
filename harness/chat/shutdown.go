package chat

import (
	"context"
	"time"

	"github.com/keywave-go/keywave/harness"
)

// A phase says how far a shutdown has got.
type phase int

const (
	phaseOpen     phase = iota
	phaseDraining       // new requests are refused
	phaseOverdue        // the remaining ones are cancelled
)

// lastWait is enough for a cancelled turn to give up on its calls, and pass the log on.
const lastWait = 2 * harness.DefaultGracePeriod

// Shutdown refuses new requests with [ErrShutdown], and waits for the running and waiting ones, and
// for the work of [Sessions.Go]. Stop and Watch keep working, so close your server afterwards.
//
// When ctx is done, Shutdown cancels what is left, waits for that to return, and then returns the
// cause of ctx. Notes and stops get ten more seconds to reach their logs. Work that ignores its
// cancel is waited for without a limit. Paused turns stay as they are.
func (s *Sessions) Shutdown(ctx context.Context) error {
	var err error
	deadline := ctx.Done()
	// The second round is for stops that arrive during the first. More rounds might never end.
	for range 2 {
		for _, r := range s.enter(phaseDraining) {
			select {
			case <-r.done:
			case <-deadline:
				err, deadline = context.Cause(ctx), nil
				s.enter(phaseOverdue)
				<-r.done
			}
		}
	}
	return err
}

// enter begins a phase, unless a later one has begun, and returns the requests of all sessions.
func (s *Sessions) enter(p phase) (requests []*request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.phase = max(s.phase, p)
	for _, queue := range s.queues {
		requests = append(requests, queue...)
	}
	if p == phaseOverdue {
		for _, r := range requests {
			r.hurry()
		}
	}
	return requests
}

// hurry halts a request, and bounds its wait if it has something to store. The caller holds the lock.
func (r *request) hurry() {
	r.halt(ErrShutdown)
	time.AfterFunc(lastWait, func() { r.cancel(ErrShutdown) })
}
