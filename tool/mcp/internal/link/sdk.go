package link

import (
	"cmp"
	"context"
	"io"
	"sync"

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
	Close  func()
	Reader Reader // without Reply
}

// Connect implements [sdk.Transport].
func (t *Transport) Connect(context.Context) (sdk.Connection, error) {
	c := &sdkConnection{
		out: t.Out, close: sync.OnceFunc(t.Close), reader: t.Reader,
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
	close    func()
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

// decode treats a message that the SDK cannot read as a bad line.
func (c *sdkConnection) decode(m Message) jsonrpc.Message {
	decoded, err := jsonrpc.DecodeMessage(m.Line)
	if err != nil && m.IsResponse() { // the rest of a result is still worth having
		decoded, err = jsonrpc.DecodeMessage(withoutNaN(m.Line))
	}
	if err != nil && m.IsCall() { // null in place of NaN would make it another call
		decoded, err = jsonrpc.DecodeMessage(protectNaN(m.Line))
	}
	if request, ok := decoded.(*jsonrpc.Request); ok {
		protectIDs(request, m)
	}
	if err == nil {
		return decoded
	}
	line := frame{data: m.Line}
	replacement, replaced := c.reader.reject(line, examine(line))
	if !replaced {
		return nil
	}
	decoded, _ = jsonrpc.DecodeMessage(replacement.Line)
	return decoded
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
	return WriteLine(c.out, line, c.end)
}

func (c *sdkConnection) Close() error {
	c.end(io.EOF)
	c.close()
	return nil
}

func (c *sdkConnection) SessionID() string { return "" }
