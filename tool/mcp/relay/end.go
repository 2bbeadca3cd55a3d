package relay

import (
	"context"
	"fmt"
	"time"
)

// closeInput passes on the end of the client's output after the calls that wait, as a pipe would.
func (r *relay) closeInput(ctx context.Context) {
	r.stopAccepting()
	r.awaitRequests(ctx, grace, r.needsInput)
	if ctx.Err() != nil {
		return
	}
	r.mu.Lock()
	for _, q := range r.requests {
		if !q.sent {
			r.refuse(q, fmt.Errorf("the client has closed the connection, and no call started for %v", grace))
		} else if q.call != nil {
			// Nobody is left to cancel a call that hangs. It only gives up its claims, so that it
			// still gets an error if the server ends without an answer.
			r.after(q, r.config.cancelWait(), q.call.cancel)
		}
	}
	r.mu.Unlock()
	r.toServer.flush()
	r.server.Close()
}

// stopAccepting says that no more requests will come, and so no repeats either.
func (r *relay) stopAccepting() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ended = true
	r.giveUpPlaces(func(*keptPlace) bool { return true })
}

// needsInput reports whether closing the server's input would lose a request or its response. A
// subscription has no response until it is closed.
func (r *relay) needsInput(q *request) bool {
	return !q.sent || r.config.URL != "" && q.method != "subscriptions/listen"
}

// awaitRemoteChanges waits for the changes of a server that cannot be ended from here.
func (r *relay) awaitRemoteChanges(ctx context.Context) {
	if r.config.URL != "" {
		r.awaitRequests(ctx, r.config.cancelWait(), (*request).mayBeChanging)
	}
}

// awaitRequests waits until no open request matches, or until nothing has happened for a time.
func (r *relay) awaitRequests(ctx context.Context, patience time.Duration, matches func(*request) bool) {
	for r.hasRequest(matches) {
		select {
		case <-r.progress:
		case <-time.After(patience):
			return
		case <-ctx.Done():
			return
		}
	}
}

func (r *relay) hasRequest(matches func(*request) bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, q := range r.requests {
		if matches(q) {
			return true
		}
	}
	return false
}

// answerAll answers the requests that are open when the server has ended.
func (r *relay) answerAll(cause error) {
	r.stopAccepting()
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, q := range r.requests {
		r.refuse(q, cause)
	}
}
