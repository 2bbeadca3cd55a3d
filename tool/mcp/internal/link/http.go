package link

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-json-experiment/json/jsontext"
)

// shortWait bounds the waits that only improve on the order of messages, or clean up.
const shortWait = 2 * time.Second

// An Address says how to reach a server over HTTP.
type Address struct {
	URL    string
	Header http.Header
	Limit  int // bytes of a message of the server

	// SSE says that the server is expected to have the transport HTTP+SSE of 2024, so that is tried
	// first. Only then can it name another host for messages, which does not get the Header.
	SSE bool

	CancelWait  time.Duration // how long the response to a cancelled request is still read
	LoginAdvice string        // tells the user how to pass a token
	Warn        func(problem string)
	Renewed     func() // if not nil, it is called when a new session has replaced a lost one
}

// A Remote is a [Server] over HTTP. It answers a request that fails on its way with a [Failure].
//
// The transports of the SDK cannot serve here: they encode each message again, and do not say
// whether a failed request has reached the server.
type Remote struct {
	*io.PipeReader
	out     *io.PipeWriter
	address Address
	url     *url.URL
	client  *http.Client
	ctx     context.Context
	stop    context.CancelFunc
	strays  Strays

	session  atomic.Pointer[session]
	renewing sync.Mutex // is held while the session is checked or replaced

	mu      sync.Mutex
	pending map[string]*exchange      // by the ids of the requests that have no response yet
	schemas map[string]jsontext.Value // of the arguments of each tool
}

// Dial returns the server at an address. The first message connects to it.
func Dial(address Address) (*Remote, error) {
	u, err := url.Parse(address.URL)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, errors.New("want a URL such as https://example.com/mcp")
	}
	r := &Remote{address: address, url: u, client: newClient()}
	r.pending, r.schemas = map[string]*exchange{}, map[string]jsontext.Value{}
	r.strays.redact = r.quotable
	r.PipeReader, r.out = io.Pipe()
	r.ctx, r.stop = context.WithCancel(context.Background())
	r.session.Store(r.newSession())
	return r, nil
}

// Write posts a line. So that the server gets lines in their order, it waits until a request is on
// its way, and until any other message is accepted.
func (r *Remote) Write(line []byte) (int, error) {
	packet, ok := parse(bytes.Clone(line))
	if !ok {
		return 0, errors.New("the line is no JSON-RPC message")
	}
	first := packet.Messages[0]
	if cancelled := r.exchangeOf(first.Cancels()); cancelled != nil {
		if protocolVersion(cancelled.message) != "" {
			cancelled.cancel() // without sessions, closing the stream is the cancellation
			return len(line), nil
		}
		time.AfterFunc(max(r.address.CancelWait, shortWait), cancelled.cancel)
	}
	x := r.newExchange(packet)
	if first.Method == "initialize" || first.Method == "notifications/initialized" {
		x.run() // later messages need the session
		return len(line), nil
	}
	go x.run()
	select {
	case <-x.underway:
	case <-time.After(shortWait):
	}
	return len(line), nil
}

// Close also ends the output, because HTTP cannot tell the server that no more will come.
func (r *Remote) Close() error { return r.out.Close() }

// End implements [Server]. The server itself goes on, and can still work on a request.
func (r *Remote) End() error {
	r.stop()
	r.out.Close()
	r.deleteSession(r.session.Load())
	r.client.CloseIdleConnections()
	return nil
}

func (r *Remote) exchangeOf(id string) *exchange {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.pending[id]
}

// receive passes on a body, or the data of an event. posted has the requests in whose HTTP response
// that came, and is nil for the stream of the session.
func (r *Remote) receive(data frame, posted []*Quotes) {
	reader := Reader{Peer: TheServer, Warn: r.address.Warn}
	reader.Reply = func(line []byte) { _, _ = r.Write(line) }
	packet, usable := reader.check(asLine(data))
	if !usable {
		return
	}
	r.strays.note(packet, posted)
	var completed []*exchange
	forClient := true
	for _, m := range packet.Messages {
		if !m.IsResponse() {
			continue
		}
		forClient = forClient && !isOwnID(m.ID)
		if x := r.noteResponse(m); x != nil {
			completed = append(completed, x)
		}
	}
	if forClient {
		_, _ = r.out.Write(packet.Line)
	}
	for _, x := range completed {
		close(x.answered)
	}
}

// noteResponse learns from a response before the client can act on it. It returns the exchange if
// that now has all its responses.
func (r *Remote) noteResponse(m Message) *exchange {
	r.mu.Lock()
	defer r.mu.Unlock()
	x := r.pending[m.ID]
	if x == nil {
		return nil
	}
	delete(r.pending, m.ID)
	x.response = m
	if x.message.Method == "tools/list" {
		for _, t := range Tools(m.Result) {
			r.schemas[t.Name] = t.InputSchema
		}
	}
	if mayMeanLostSession(m) && !isOwnID(m.ID) {
		r.session.Load().suspect.Store(true)
	}
	x.unanswered--
	if x.unanswered > 0 {
		return nil
	}
	return x
}

// asLine makes one line of JSON, in which a line break can only be white space.
func asLine(f frame) frame {
	f.data = bytes.TrimPrefix(f.data, []byte(byteOrderMark))
	f.data = slices.DeleteFunc(f.data, func(c byte) bool { return c == '\n' || c == '\r' })
	f.data = append(f.data, '\n')
	return f
}
