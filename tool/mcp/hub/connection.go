package hub

import (
	"cmp"
	"context"
	"io"
	"math"
	"os"
	"sync"
	"sync/atomic"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/tool/mcp/internal/link"
	"github.com/keywave-go/keywave/tool/mcp/internal/order"
)

// These bound the memory that a client takes if it sends without end, or reads nothing.
const (
	maxPending = 500 // requests without a response
	maxRunning = 64  // calls that run, or whose result the client has not read
)

// A connection to a client gives each call its place when it is read, because the SDK starts the
// handlers of several calls in any order.
type connection struct {
	sdk.Connection
	session *session
	open    sync.Map     // the *openRequest for each id
	pending atomic.Int64 // requests whose response has not been written
	waiting atomic.Int64 // bytes of the calls that wait
}

// An openRequest is a request that has no response yet.
type openRequest struct {
	call          *openCall // nil if it is no call
	isSessionless bool
	isCancelled   atomic.Bool // by the client
}

// An openCall is a call that has no response yet.
type openCall struct {
	ticket      *order.Ticket
	stopWaiting func() // takes it out of connection.waiting; it can be called more than once
}

// connect connects to the client. If it speaks in lines, package link reads them.
func (s *session) connect(client sdk.Transport) (err error) {
	switch t := client.(type) {
	case *sdk.StdioTransport:
		client = s.lines(os.Stdin, os.Stdout, t.MaxLineLength, func() { os.Stdin.Close() })
	case *sdk.IOTransport:
		client = s.lines(t.Reader, t.Writer, t.MaxLineLength, func() {
			t.Reader.Close()
			t.Writer.Close()
		})
	}
	s.conn = &connection{session: s}
	s.conn.Connection, err = client.Connect(s.ctx)
	return err
}

func (s *session) lines(in io.Reader, out io.Writer, limit int, closeBoth func()) sdk.Transport {
	if limit < 0 {
		limit = math.MaxInt
	}
	reader := link.Reader{Peer: link.TheClient, Limit: cmp.Or(limit, link.MaxDecoded), Warn: s.warn}
	end := func(cause error) {
		s.end(cause) // Read does not notice it while it writes a refusal
		closeBoth()
	}
	return &link.Transport{In: in, Out: out, Close: end, Reader: reader}
}

// Connect implements [sdk.Transport].
func (c *connection) Connect(context.Context) (sdk.Connection, error) { return c, nil }

// Read implements [sdk.Connection].
func (c *connection) Read(ctx context.Context) (jsonrpc.Message, error) {
	for {
		m, err := c.Connection.Read(ctx)
		if err != nil {
			c.session.end(err)
			return nil, err
		}
		if r, ok := m.(*jsonrpc.Request); !ok || !r.IsCall() || c.accept(ctx, r) {
			return m, nil
		}
	}
}

// accept reports whether the SDK is to handle a request. If not, it has answered the request.
func (c *connection) accept(ctx context.Context, r *jsonrpc.Request) bool {
	if _, repeated := c.open.Load(r.ID); repeated {
		c.refuse(ctx, r, link.RepeatedID())
		return false
	}
	if c.pending.Load() >= maxPending {
		c.refuse(ctx, r, link.TooManyRequests(maxPending))
		return false
	}
	isCall := r.Method == "tools/call"
	if isCall && !c.hasRoomFor(r) {
		c.refuse(ctx, r, link.TooMuchWaiting())
		return false
	}
	revision := link.Member[string](r.Params, "_meta", sdk.MetaKeyProtocolVersion)
	request := &openRequest{isSessionless: revision >= sessionless}
	if r.Method == "logging/setLevel" && !request.isSessionless {
		// go-sdk's client names no revision in this request, so the SDK would refuse it after
		// [keepRevisionOpen]. The level has no effect, because the hub sends no log messages.
		_ = c.Connection.Write(ctx, &jsonrpc.Response{ID: r.ID, Result: []byte("{}")})
		return false
	}
	if isCall {
		request.call = c.openCall(r)
	}
	c.pending.Add(1)
	c.open.Store(r.ID, request)
	return true
}

// hasRoomFor accepts any call that would wait alone, because a transport can allow larger messages.
func (c *connection) hasRoomFor(r *jsonrpc.Request) bool {
	waiting := c.waiting.Load()
	return waiting == 0 || waiting+int64(len(r.Params)) <= link.MaxWaiting
}

func (c *connection) openCall(r *jsonrpc.Request) *openCall {
	size := int64(len(r.Params))
	c.waiting.Add(size)
	return &openCall{
		ticket:      c.session.reserve(r.Params),
		stopWaiting: sync.OnceFunc(func() { c.waiting.Add(-size) }),
	}
}

// refuse does not use c.Write, which would end an open request with the same id.
func (c *connection) refuse(ctx context.Context, r *jsonrpc.Request, why *link.Failure) {
	_ = c.Connection.Write(ctx, &jsonrpc.Response{ID: r.ID, Error: why.Wire()})
}

// find returns the call that a handler has been given.
func (c *connection) find(r *sdk.CallToolRequest) *openCall {
	found, _ := c.open.Load(r.ID)
	return found.(*openRequest).call
}

// DropResponse is called by the SDK when the client cancels a request, before its response can be
// written. The SDK holds a lock meanwhile, so it must not wait.
func (c *connection) DropResponse(id jsonrpc.ID) {
	if found, open := c.open.Load(id); open {
		found.(*openRequest).isCancelled.Store(true)
	}
}

// Write implements [sdk.Connection].
func (c *connection) Write(_ context.Context, m jsonrpc.Message) error {
	if r, ok := m.(*jsonrpc.Response); ok {
		if found, open := c.open.LoadAndDelete(r.ID); open {
			defer c.pending.Add(-1)
			request := found.(*openRequest)
			if call := request.call; call != nil {
				call.stopWaiting()
				call.ticket.Sent() // if the SDK has refused the call
				defer call.ticket.Leave()
			}
			if request.isSessionless && request.isCancelled.Load() {
				return nil // those revisions forbid an answer
			}
		}
	}
	err := c.Connection.Write(c.session.ctx, m) // so that unread results are dropped at the end
	if err != nil {
		c.session.end(io.EOF) // the client has gone
	}
	return err
}
