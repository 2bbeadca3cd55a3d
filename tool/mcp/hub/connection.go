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
	open    sync.Map     // the *sdk.RequestExtra of each open request, by its id
	tickets sync.Map     // the *order.Ticket of each call by its Extra: before v1.9, the SDK hides the id
	pending atomic.Int64 // requests whose response has not been written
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
	return &link.Transport{In: in, Out: out, Close: closeBoth, Reader: reader}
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

// accept reports whether a request is to be handled.
func (c *connection) accept(ctx context.Context, r *jsonrpc.Request) bool {
	if _, repeated := c.open.Load(r.ID); repeated {
		c.refuse(ctx, r, link.RepeatedID())
		return false
	}
	if c.pending.Load() >= maxPending {
		c.refuse(ctx, r, link.TooManyRequests(maxPending))
		return false
	}
	r.Extra = new(sdk.RequestExtra)
	if r.Method == "tools/call" {
		c.tickets.Store(r.Extra, c.session.reserve(r.Params))
	}
	c.pending.Add(1)
	c.open.Store(r.ID, r.Extra)
	return true
}

// refuse does not use c.Write, which would end an open request with the same id.
func (c *connection) refuse(ctx context.Context, r *jsonrpc.Request, why *link.Failure) {
	_ = c.Connection.Write(ctx, &jsonrpc.Response{ID: r.ID, Error: why.Wire()})
}

// ticket returns the ticket of a call that has no response yet.
func (c *connection) ticket(r *sdk.CallToolRequest) *order.Ticket {
	ticket, _ := c.tickets.Load(r.Extra)
	return ticket.(*order.Ticket)
}

// Write implements [sdk.Connection].
func (c *connection) Write(_ context.Context, m jsonrpc.Message) error {
	if r, ok := m.(*jsonrpc.Response); ok {
		if extra, open := c.open.LoadAndDelete(r.ID); open {
			defer c.pending.Add(-1)
			if found, isCall := c.tickets.LoadAndDelete(extra); isCall {
				ticket := found.(*order.Ticket)
				ticket.Sent() // if the SDK has refused the call
				defer ticket.Leave()
			}
		}
	}
	err := c.Connection.Write(c.session.ctx, m) // so that unread results are dropped at the end
	if err != nil {
		c.session.end(io.EOF) // the client has gone
	}
	return err
}
