package link

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"sync"

	"github.com/go-json-experiment/json"
	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
)

// MaxDecoded is the size of the largest message that is given to the SDK, which needs several
// times as much memory for it.
const MaxDecoded = 16 << 20

// A Transport lets the SDK read and write lines. Its own transports end at the first bad one.
type Transport struct {
	In     io.Reader
	Out    io.Writer
	Close  func(cause error) // is called once: with io.EOF, or with [ErrStalled]
	Reader Reader            // without Reply
}

// Connect implements [sdk.Transport].
func (t *Transport) Connect(context.Context) (sdk.Connection, error) {
	c := &sdkConnection{
		out: t.Out, close: t.Close, reader: t.Reader,
		incoming: make(chan jsonrpc.Message), writing: make(chan struct{}, 1),
	}
	c.open, c.end = context.WithCancelCause(context.Background())
	c.reader.Reply = func(line []byte) { _ = c.writeLine(c.open, line) }
	go func() {
		err := c.reader.Each(t.In, c.deliver)
		c.end(cmp.Or(err, io.EOF))
	}()
	return c, nil
}

type sdkConnection struct {
	out      io.Writer
	close    func(cause error)
	closed   sync.Once
	reader   Reader
	incoming chan jsonrpc.Message
	writing  chan struct{} // a lock for which a cancelled writer does not wait
	open     context.Context
	end      context.CancelCauseFunc
}

// deliver goes on after Close, because a server cannot end while nobody reads its output.
func (c *sdkConnection) deliver(packet Packet) bool {
	for _, m := range packet.Messages {
		if decoded := c.decode(m); decoded != nil {
			select {
			case c.incoming <- decoded:
			case <-c.open.Done():
			}
		}
	}
	return true
}

// decode treats a message that the SDK cannot use as a bad line. It returns nil to leave one out.
func (c *sdkConnection) decode(m Message) jsonrpc.Message {
	if m.Method == "" && m.ID == "" { // an answer to it could be answered in turn, without end
		const format = "a response of the %s has no id: %.200q"
		c.reader.Warn(fmt.Sprintf(format, c.reader.Peer, bytes.TrimSpace(m.Line)))
		return nil
	}
	decoded, usable := forSDK(m)
	if usable {
		return decoded
	}
	line := frame{data: m.Line}
	bad := examine(line)
	bad.Message = m // examine reads only the ends of the line
	replacement, replaced := c.reader.reject(line, bad)
	if !replaced {
		return nil
	}
	decoded, _ = forSDK(replacement.Messages[0])
	return decoded
}

// forSDK converts a message. The SDK's own decoder would disagree with the relay on what some lines
// are: it takes a response with "method": null for a request, and rounds ids.
func forSDK(m Message) (_ jsonrpc.Message, usable bool) {
	if tooManyValues(m.Params) || tooManyValues(m.Result) {
		return nil, false
	}
	if m.Method != "" {
		params, usable := protectParams(m)
		return &jsonrpc.Request{ID: protectID(m.ID), Method: m.Method, Params: params}, usable
	}
	response := &jsonrpc.Response{ID: protectID(m.ID), Result: []byte(m.Result)}
	if m.Error == nil {
		return response, true
	}
	wire := new(jsonrpc.Error)
	err := json.Unmarshal(m.Error, wire, lenient)
	response.Error = wire
	return response, err == nil
}

func (c *sdkConnection) Read(ctx context.Context) (jsonrpc.Message, error) {
	select {
	case m := <-c.incoming:
		return m, nil
	case <-c.open.Done():
		return nil, context.Cause(c.open)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (c *sdkConnection) Write(ctx context.Context, m jsonrpc.Message) error {
	line, err := jsonrpc.EncodeMessage(m)
	if err != nil {
		return err
	}
	line = restoreNumbers(line)
	return c.writeLine(ctx, append(line, '\n'))
}

func (c *sdkConnection) writeLine(ctx context.Context, line []byte) error {
	select {
	case c.writing <- struct{}{}:
		defer func() { <-c.writing }()
	case <-ctx.Done():
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	// The SDK would not close the connection until this write has returned.
	return WriteLine(c.out, line, c.closeWith)
}

func (c *sdkConnection) Close() error {
	c.closeWith(io.EOF)
	return nil
}

func (c *sdkConnection) closeWith(cause error) {
	c.end(cause)
	c.closed.Do(func() { c.close(cause) })
}

func (c *sdkConnection) SessionID() string { return "" }
