// Package wire reads the order of MCP calls from the bytes of a stdio connection. Servers start
// their handlers in any order, so only the bytes show it. They are passed on unchanged.
package wire

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"sync"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/hint"
)

// maxLine bounds what is held back. The server decides what to do with a longer line.
const maxLine = 64 << 20

type orderKey struct{ guard *adapter.Guard }

// Tap returns the context, input and output with which to serve one client. The server must write
// each message with one Write.
func Tap(ctx context.Context, g *adapter.Guard, in io.Reader, out io.Writer) (context.Context, io.Reader, io.Writer) {
	c := &connection{order: g.NewOrder()}
	ctx = context.WithValue(ctx, orderKey{g}, c)
	return ctx, &reader{connection: c, in: bufio.NewReader(in)}, writer{c, out}
}

// Run runs a call in the order of its connection, if ctx comes from [Tap]. If the result
// asks for input, body returns [hint.ErrInputRequired], which is no error of Run.
func Run(ctx context.Context, g *adapter.Guard, c adapter.Call, body func(context.Context) error) error {
	conn, ok := ctx.Value(orderKey{g}).(*connection)
	if !ok {
		conn = &connection{order: g.NewOrder()}
	}
	ctx, facts := hint.Take(ctx)
	facts.FromClient = true
	ctx = hint.With(ctx, facts)
	// The calls that the body makes do not come from this client.
	err := conn.order.Run(context.WithValue(ctx, orderKey{g}, nil), c, body)
	if errors.Is(err, hint.ErrInputRequired) {
		conn.asking.Store(c.ID, nil)
		return nil
	}
	return err
}

// ID spells a request id in one way, whichever Go type it has. It returns "" if there is none.
func ID(id any) string {
	var value any
	if data, err := json.Marshal(id); err != nil || json.Unmarshal(data, &value) != nil || value == nil {
		return ""
	}
	data, _ := json.Marshal(value) // it comes from JSON
	return string(data)
}

type message struct {
	ID     json.RawMessage
	Method string
	Params struct {
		Name      string
		Arguments json.RawMessage
		RequestID json.RawMessage
	}
	Result struct{ ResultType string }
}

type connection struct {
	order  *adapter.Order
	open   sync.Map // the ids of calls that are neither answered nor cancelled
	asking sync.Map // those among them whose body has asked for input
}

// begin gives a call its place, unless its id is in use: a server may drop such a call silently.
func (c *connection) begin(call adapter.Call) {
	if _, inUse := c.open.LoadOrStore(call.ID, nil); !inUse {
		c.order.Expect(call)
	}
}

// end gives up the place of a call, if it has not reached the middleware or waits for input.
func (c *connection) end(id string) {
	c.order.Skip(adapter.Call{ID: id})
	c.open.Delete(id)
	c.asking.Delete(id)
}

// answer notes a response of the server.
func (c *connection) answer(m message) {
	id := ID(m.ID)
	_, asked := c.asking.LoadAndDelete(id)
	if asked && m.Result.ResultType == "input_required" {
		c.open.Delete(id) // the call keeps its place for its repeat
		return
	}
	c.end(id)
}

type reader struct {
	*connection
	in   *bufio.Reader
	line []byte // what the server has not read of the last line
	err  error
}

func (r *reader) Read(p []byte) (int, error) {
	if len(r.line) == 0 && r.err == nil {
		r.fill()
		r.inspect()
	}
	if len(r.line) == 0 {
		return 0, r.err
	}
	n := copy(p, r.line)
	r.line = r.line[n:]
	return n, nil
}

func (r *reader) fill() {
	for r.line = nil; len(r.line) < maxLine; {
		part, err := r.in.ReadSlice('\n')
		r.line = append(r.line, part...)
		if err != bufio.ErrBufferFull {
			r.err = err
			return
		}
	}
}

func (r *reader) inspect() {
	var m message
	if json.Unmarshal(r.line, &m) != nil {
		return
	}
	switch id := ID(m.ID); {
	case m.Method == "tools/call" && id != "":
		r.begin(adapter.Call{ID: id, Name: m.Params.Name, Arguments: string(m.Params.Arguments)})
	case m.Method == "notifications/cancelled": // the server may drop the call without a response
		r.end(ID(m.Params.RequestID))
	}
}

type writer struct {
	*connection
	out io.Writer
}

func (w writer) Write(p []byte) (int, error) {
	var m message
	if json.Unmarshal(p, &m) == nil && m.Method == "" {
		w.answer(m)
	}
	return w.out.Write(p)
}
