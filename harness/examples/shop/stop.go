package main

import (
	"context"
	"net/http"
	"sync"

	"github.com/keywave-go/keywave/harness"
)

// stop cancels all requests of a session in this process, and then ends its turn if that is paused.
func (s *service) stop(ctx context.Context, id string) error {
	s.requests.cancel(id)
	// This step is not registered, so a second click on stop cannot cancel it.
	_, err := s.withAgent(context.WithoutCancel(ctx), id, func(_ context.Context, agent *harness.Agent) (string, error) {
		agent.Cancel(harness.ErrStopped) // the turn may have paused just before the cancel
		return "", nil
	})
	return err
}

// requests are those that work on a session, or wait for its log. The zero value is ready to use.
type requests struct {
	mu        sync.Mutex
	sessionOf map[*context.CancelCauseFunc]string
}

// add registers a request until remove is called.
func (r *requests) add(id string, cancel context.CancelCauseFunc) (remove func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sessionOf == nil {
		r.sessionOf = map[*context.CancelCauseFunc]string{}
	}
	r.sessionOf[&cancel] = id
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.sessionOf, &cancel)
	}
}

// cancel cancels the requests of a session.
func (r *requests) cancel(id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for cancel, session := range r.sessionOf {
		if session == id {
			(*cancel)(harness.ErrStopped)
		}
	}
}

func (s *service) serveStop(w http.ResponseWriter, r *http.Request) {
	respond(w, reply{}, s.stop(r.Context(), sessionOf(r)))
}
