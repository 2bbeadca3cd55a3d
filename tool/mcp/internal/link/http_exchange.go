package link

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// An exchange is one line for the server, and the responses to its requests.
type exchange struct {
	remote  *Remote
	ctx     context.Context
	cancel  context.CancelFunc
	line    []byte
	message Message   // the first one in the line
	ids     []string  // of the requests
	quotes  []*Quotes // for each of them

	underway     chan struct{} // is closed when the next line may follow
	markUnderway func()
	answered     chan struct{} // is closed when each request has its response

	// Remote.mu guards these.
	unanswered int
	response   Message // the last one
}

func (r *Remote) newExchange(packet Packet) *exchange {
	x := &exchange{
		remote: r, line: packet.Line, message: packet.Messages[0],
		underway: make(chan struct{}), answered: make(chan struct{}),
	}
	x.ctx, x.cancel = context.WithCancel(r.ctx)
	x.markUnderway = sync.OnceFunc(func() { close(x.underway) })
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, m := range packet.Messages {
		if m.IsRequest() {
			x.ids = append(x.ids, m.ID)
			x.quotes = append(x.quotes, r.strays.Expect(m.ID, m.Method))
			r.pending[m.ID] = x
		}
	}
	x.unanswered = len(x.ids)
	return x
}

// ownIDs begins the ids of keywave's own requests, whose responses the client does not get.
var ownIDs = `"keywave-` + rand.Text()

func isOwnID(id string) bool { return strings.HasPrefix(id, ownIDs) }

// ownRequest returns an exchange that the client knows nothing of. The caller finishes it.
func (r *Remote) ownRequest(method, params string, timeout time.Duration) *exchange {
	id := ownIDs + rand.Text() + `"`
	x := r.newExchange(ownMessage(Request(id, method, params)))
	time.AfterFunc(timeout, x.cancel)
	return x
}

// finish returns the ids of the requests that have no response.
func (x *exchange) finish() (open []string) {
	x.markUnderway()
	time.AfterFunc(shortWait, x.cancel) // a stream that ends by itself keeps its connection
	for _, quotes := range x.quotes {
		quotes.Close()
	}
	r := x.remote
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, id := range x.ids {
		if r.pending[id] == x {
			delete(r.pending, id)
			open = append(open, id)
		}
	}
	return open
}

func (x *exchange) isAnswered() bool {
	select {
	case <-x.answered:
		return true
	default:
		return false
	}
}

// run delivers a line of the client, and sees that each request gets a response.
func (x *exchange) run() {
	failure := x.deliver()
	if failure != nil && failure.answer != nil {
		x.remote.receive(frame{data: failure.answer.Line}, x.quotes)
	}
	open := x.finish()
	// End can cancel the session before the exchange, which then looks like a failure of the server.
	cancelled := x.ctx.Err() != nil || x.remote.ctx.Err() != nil
	if failure == nil || x.isAnswered() || cancelled {
		return
	}
	for _, quotes := range x.quotes {
		failure.Cause = quotes.Mention(errors.New(failure.Cause)).Error()
	}
	x.remote.address.Warn(failure.Error())
	for _, id := range open {
		if failure.Outcome == NotRun {
			x.remote.strays.forget(id)
		}
		_, _ = x.remote.out.Write(failure.Line(id))
	}
}

// deliver posts the line. It posts it again only if the server has refused it without running it.
func (x *exchange) deliver() *postFailure {
	r := x.remote
	switch {
	case x.message.Method == "initialize":
		return r.beginSession(x)
	case x.message.Method == "notifications/initialized":
		return r.confirmSession(x, r.currentSession())
	case len(x.ids) == 0:
		return x.post(r.currentSession())
	}
	s := r.checkedSession()
	failure := x.post(s)
	if failure == nil || x.ctx.Err() != nil || failure.Status == http.StatusTooManyRequests {
		return failure
	}
	if failure.lacksHeader() && x.message.IsCall() {
		r.learnHeaders(x.message, s)
		return x.post(s)
	}
	s.suspect.Store(true)
	if failure.Outcome != NotRun || failure.Status == 0 {
		return failure
	}
	// If a ping is refused in the same way, the refusal was about the session and not the call.
	if renewed := r.checkedSession(); renewed != s && s.refusedWith == failure.Status {
		return x.post(renewed)
	}
	return failure
}

// post posts the line once, and waits for the responses.
func (x *exchange) post(s *session) *postFailure {
	if s.endpoint != "" && s.ctx.Err() != nil {
		return &postFailure{Failure: failed(NotRun, errClosed)}
	}
	response, failure := x.send(s)
	if failure != nil {
		return &postFailure{Failure: failure}
	}
	switch {
	case response.StatusCode >= 300:
		return x.rejected(response)
	case len(x.ids) == 0:
		go drain(response.Body)
	case s.endpoint != "":
		go drain(response.Body)
		failure = x.awaitOnSessionStream(s)
	case isStream(response):
		failure = x.readStream(response.Body, s)
	default:
		failure = x.readBody(response.Body)
	}
	if failure != nil {
		return &postFailure{Failure: failure}
	}
	return nil
}

func (x *exchange) send(s *session) (*http.Response, *Failure) {
	var connecting atomic.Bool
	trace := &httptrace.ClientTrace{
		GetConn: func(string) { connecting.Store(true) },
		GotConn: func(httptrace.GotConnInfo) { connecting.Store(false) },
	}
	if len(x.ids) > 0 {
		trace.WroteRequest = func(httptrace.WroteRequestInfo) { x.markUnderway() }
	}
	ctx := httptrace.WithClientTrace(x.ctx, trace)
	response, err := x.remote.do(ctx, http.MethodPost, s, x.remote.headers(x.message), x.line)
	switch {
	case err != nil && connecting.Load():
		return nil, failed(NotRun, err)
	case err != nil:
		return nil, failed(Unknown, err)
	}
	x.markUnderway()
	if x.message.Method == "initialize" {
		s.id = response.Header.Get("Mcp-Session-Id")
	}
	return response, nil
}

// drain lets the connection of a body be used again.
func drain(body io.ReadCloser) {
	_, _ = io.Copy(io.Discard, body)
	body.Close()
}

var errClosed = errors.New("the server has closed the connection")

func (x *exchange) awaitOnSessionStream(s *session) *Failure {
	select {
	case <-x.answered:
	case <-s.ctx.Done():
	case <-x.ctx.Done():
	}
	if x.isAnswered() {
		return nil
	}
	return failed(Unknown, errClosed)
}

// readStream reads events until all requests are answered. After a break, it asks for the rest.
func (x *exchange) readStream(body io.ReadCloser, s *session) *Failure {
	r := x.remote
	events := stream{limit: r.address.Limit}
	for {
		err := events.read(body, func(e event) bool {
			if e.isMessage() {
				r.receive(e.data, x.quotes)
			}
			return !x.isAnswered()
		})
		if x.isAnswered() {
			go drain(body)
			return nil
		}
		body.Close()
		if events.lastID == "" {
			return failed(Unknown, cmp.Or(err, errClosed))
		}
		events.pause(x.ctx)
		body, err = r.openStream(x.ctx, s, events.lastID)
		if err != nil {
			return failed(Unknown, err)
		}
	}
}

func (x *exchange) readBody(body io.ReadCloser) *Failure {
	defer body.Close()
	data := frame{limit: x.remote.address.Limit}
	if _, err := io.Copy(&data, body); err != nil {
		return failed(Unknown, err)
	}
	beginning := bytes.Clone(data.data[:min(len(data.data), 200)]) // receive changes the data
	x.remote.receive(data, x.quotes)
	if x.isAnswered() {
		return nil
	}
	cause := fmt.Sprintf("the server responds with %q", x.remote.quotable(beginning))
	return &Failure{Outcome: Unknown, Cause: cause, Status: http.StatusOK}
}
