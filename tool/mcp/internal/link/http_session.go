package link

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"sync/atomic"
	"time"
)

const (
	pingTime = 5 * time.Second  // after that, the server counts as busy and the session as alive
	ownTime  = 30 * time.Second // for keywave's other requests
)

// A session is what the request initialize has agreed on. Newer protocols have none, and use an
// empty one.
type session struct {
	id, version string
	params      string          // of initialize
	endpoint    string          // of the transport HTTP+SSE: where messages are posted
	ctx         context.Context // of the stream that belongs to no request
	end         context.CancelFunc

	suspect     atomic.Bool // something has failed, so the server may have lost the session
	refusedWith int         // once it is replaced: the status that its last ping got
}

func (r *Remote) newSession() *session {
	s := new(session)
	s.ctx, s.end = context.WithCancel(r.ctx)
	return s
}

func (s *session) exists() bool { return s.id != "" || s.endpoint != "" }

// HasSession reports whether the server keeps a session for this client.
func (r *Remote) HasSession() bool { return r.currentSession().exists() }

// currentSession waits if a session is about to begin.
func (r *Remote) currentSession() *session {
	r.renewing.Lock()
	defer r.renewing.Unlock()
	return r.session.Load()
}

// beginSession delivers the client's initialize, with the transport that the server has.
func (r *Remote) beginSession(x *exchange) *postFailure {
	r.renewing.Lock()
	defer r.renewing.Unlock()
	s := r.newSession()
	if r.address.SSE {
		r.openEndpoint(s)
	}
	failure := x.initialize(s)
	if failure != nil && failure.WantsOtherProtocol() && !r.address.SSE {
		r.openEndpoint(s)
		if s.endpoint != "" {
			failure = x.initialize(s)
		}
	}
	r.session.Swap(s).end()
	return failure
}

func (x *exchange) initialize(s *session) *postFailure {
	s.params = cmp.Or(string(x.message.Params), "{}")
	failure := x.post(s)
	if failure == nil && x.isAnswered() {
		s.version = Member[string](x.response.Result, "protocolVersion")
	}
	return failure
}

// confirmSession posts the notification initialized. The stream opens first, because a server can
// ask for the roots at once, and drops what it cannot send.
func (r *Remote) confirmSession(x *exchange, s *session) *postFailure {
	if s.endpoint != "" {
		return x.post(s)
	}
	offered := r.listen(s)
	failure := x.post(s)
	if !offered && failure == nil { // a server can refuse the stream until now
		r.listen(s)
	}
	return failure
}

// checkedSession returns the session for a request, which is a new one if the server has lost the
// last. Servers say that with many statuses and words, so a ping decides: the session is lost if
// the server refuses a ping in it, but accepts one in a new session.
func (r *Remote) checkedSession() *session {
	r.renewing.Lock()
	defer r.renewing.Unlock()
	old := r.session.Load()
	if !old.exists() || !old.suspect.Load() {
		return old
	}
	status, refused := r.ping(old)
	if !refused {
		return old
	}
	renewed := r.newSession()
	if err := r.repeatStart(old, renewed, status); err != nil {
		r.deleteSession(renewed)
		return old
	}
	old.refusedWith = status
	r.session.Store(renewed)
	r.deleteSession(old) // another replica of the server can still have it
	r.address.Warn("the session has expired; a new one begins")
	if r.address.Renewed != nil {
		r.address.Renewed()
	}
	return renewed
}

// repeatStart begins a session as the client has begun the old one, whose ping got oldStatus.
func (r *Remote) repeatStart(old, s *session, oldStatus int) error {
	if old.endpoint != "" {
		r.openEndpoint(s)
	}
	initialize := r.ownRequest("initialize", old.params, ownTime)
	defer initialize.finish()
	if failure := initialize.initialize(s); failure != nil {
		return failure
	}
	initialized := r.newExchange(ownMessage([]byte(Initialized)))
	time.AfterFunc(ownTime, initialized.cancel)
	if failure := r.confirmSession(initialized, s); failure != nil {
		return failure
	}
	status, refused := r.ping(s)
	if refused && status == oldStatus {
		return errRefusesPings
	}
	return nil
}

var errRefusesPings = errors.New("the server refuses a ping in every session")

// ping reports whether the server refuses a ping in a session, and with which status. While the
// server cannot be reached, the session stays suspect.
func (r *Remote) ping(s *session) (status int, refused bool) {
	if s.ctx.Err() != nil {
		return 0, true
	}
	x := r.ownRequest("ping", "{}", pingTime)
	defer x.finish()
	failure := x.post(s)
	switch {
	case failure == nil:
		refused = mayMeanLostSession(x.response)
	case x.ctx.Err() != nil:
		refused = false
	case failure.Status == 0, failure.Status == http.StatusTooManyRequests, isFromProxy(failure.Status):
		return failure.Status, false
	default:
		status = failure.Status
		refused = failure.answer == nil || mayMeanLostSession(*failure.answer)
	}
	s.suspect.Store(refused)
	return status, refused
}

// mayMeanLostSession reports whether a response is an error that is not about its own request.
func mayMeanLostSession(response Message) bool {
	return response.Error != nil && Member[int](response.Error, "code") != codeNoMethod
}

func (r *Remote) deleteSession(s *session) {
	s.end()
	if s.id == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), shortWait)
	defer cancel()
	if response, err := r.do(ctx, http.MethodDelete, s, nil, nil); err == nil {
		response.Body.Close()
	}
}
