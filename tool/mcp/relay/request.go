package relay

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/keywave-go/keywave/tool/mcp/internal/link"
	"github.com/keywave-go/keywave/tool/mcp/internal/order"
)

// A request of the client is open until it is answered. If it is a call, it has its place in the
// order for that long. relay.mu guards the fields.
type request struct {
	id, method string
	call       *call // nil for other methods
	sent       bool
	quotes     *link.Quotes // nil until it is sent
	unwanted   bool         // the client expects no response any more
	size       int          // of a call, while it waits
	timer      *time.Timer
}

// mayBeChanging reports whether the server can be changing what the request has claimed.
func (q *request) mayBeChanging() bool {
	c := q.call
	return q.sent && c != nil && !c.tool.Rule.Immediate && !c.tool.Classify(c.arguments).OnlyReads
}

// open registers a request, or returns why it is refused.
func (r *relay) open(m link.Message) *link.Failure {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.ended:
		return &link.Failure{Outcome: link.NotRun, Cause: errEnded.Error()}
	case r.requests[m.ID] != nil:
		return link.RepeatedID()
	case len(r.requests)+len(r.kept) >= maxRequests:
		return link.TooManyRequests(maxRequests)
	case m.IsCall() && r.waiting+len(m.Line) > link.MaxWaiting:
		return link.TooMuchWaiting()
	}
	q := &request{id: m.ID, method: m.Method}
	r.requests[m.ID] = q
	if m.IsCall() {
		r.startCall(q, m)
	} else {
		r.markSent(q)
	}
	return nil
}

// The callers of the following methods hold r.mu.

func (r *relay) isOpen(q *request) bool { return r.requests[q.id] == q }

// markSent is called just before a request is written to the server.
func (r *relay) markSent(q *request) {
	q.sent = true
	q.quotes = r.strays.Expect(q.id, q.method)
}

// watchQuestions breaks a circle: the server asks the client something during a call, and the
// client makes a conflicting call to find the answer. Nothing in the protocol tells such a call
// from the next one of the model, so it must not pass, but it can fail.
func (r *relay) watchQuestions(q *request) {
	if len(r.questions) == 0 {
		return
	}
	open := slices.Collect(maps.Keys(r.questions))
	r.after(q, grace, func() {
		for _, id := range open {
			if method := r.questions[id]; method != "" && !q.sent {
				r.refuse(q, fmt.Errorf("it has waited %v for an earlier call, while the server "+
					"waits for the client's answer to %s; call again after that answer", grace, method))
			}
		}
	})
}

// abandon closes a request whose response may never come. A change keeps its claims for a while.
func (r *relay) abandon(q *request) {
	if q.unwanted {
		return
	}
	q.unwanted = true
	r.strays.GiveUp(q.id)
	if !q.mayBeChanging() {
		r.close(q)
		return
	}
	subject := fmt.Sprintf("call %d", q.call.ticket.Index()+1)
	r.tasks.Go(func() {
		order.AwaitEnd(q.call.open, r.config.cancelWait(), subject, r.config.warn)
		r.mu.Lock()
		defer r.mu.Unlock()
		r.close(q)
	})
}

// after calls f later, unless the request is sent or closed first, or already has a timer.
func (r *relay) after(q *request, delay time.Duration, f func()) {
	if q.timer == nil {
		q.timer = time.AfterFunc(delay, func() {
			r.mu.Lock()
			defer r.mu.Unlock()
			f()
		})
	}
}

// refuse answers an open request with an error.
func (r *relay) refuse(q *request, cause error) {
	if r.isOpen(q) && !q.unwanted {
		failure := link.Failure{Outcome: link.NotRun, Cause: cause.Error()}
		if q.sent {
			failure.Outcome = link.Unknown
			failure.Cause = q.quotes.Mention(cause).Error()
		}
		r.tasks.Go(func() { r.toClient.put(failure.Line(q.id), nil) })
	}
	r.close(q)
}

func (r *relay) close(q *request) {
	if !r.isOpen(q) {
		return
	}
	delete(r.requests, q.id)
	q.quotes.Close()
	r.stopWaiting(q)
	if q.call != nil {
		delete(r.noticed, q.call.progressToken)
		q.call.cancel()
	}
}

func (r *relay) stopWaiting(q *request) {
	if q.timer != nil {
		q.timer.Stop()
	}
	r.waiting -= q.size
	q.size, q.timer = 0, nil
	select {
	case r.progress <- struct{}{}:
	default:
	}
}
