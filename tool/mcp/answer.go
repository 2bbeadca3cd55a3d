package mcp

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/tool/mcp/internal/link"
	"github.com/keywave-go/keywave/tool/mcp/internal/order"
)

// An answer is the response to a call as the server has sent it. The SDK drops the members that it
// does not know, and the whole response if the call was cancelled.
type answer struct {
	awaited  context.Context // is done when it has come, or is no longer wanted
	end      context.CancelFunc
	response atomic.Pointer[jsonrpc.Response]
	quotes   atomic.Pointer[link.Quotes] // for the latest request of the call
}

type answerKey struct{}

// expectAnswer returns the context for a call, by which the transport finds its answer.
func expectAnswer(ctx context.Context) (context.Context, *answer) {
	a := new(answer)
	a.awaited, a.end = context.WithCancel(context.Background())
	return context.WithValue(ctx, answerKey{}, a), a
}

// answerOf returns the answer that the call of a context expects, or nil.
func answerOf(ctx context.Context) *answer {
	a, _ := ctx.Value(answerKey{}).(*answer)
	return a
}

// offer keeps a response if it ends the call.
func (a *answer) offer(r *jsonrpc.Response) {
	// Without a cancel, the SDK returns this error itself, and nobody waits for the answer.
	if r.Error != nil && link.OnlyConfirmsCancel(r.Error.Error()) {
		return // the next change must not overlap the rest of this one
	}
	if !link.NeedsInput(r.Result) && !isLost(r.Error) {
		a.response.Store(r)
		a.end()
	}
}

// A tap is a connection that sees messages before the SDK changes or reorders them.
type tap struct {
	sdk.Connection
	owner     *connection
	listeners sync.Map // a func(*jsonrpc.Response) by the id of a request
}

// canTap is false for the SDK's Streamable HTTP, whose unexported methods a wrapper would hide, and
// for transports that may use it.
func canTap(t sdk.Transport) bool {
	switch t.(type) {
	case *link.Transport, *sdk.SSEClientTransport, *sdk.IOTransport, *sdk.InMemoryTransport, *sdk.CommandTransport:
		return true
	}
	return false
}

func (t *tap) Write(ctx context.Context, m jsonrpc.Message) error {
	r, isRequest := m.(*jsonrpc.Request)
	if !isRequest {
		return t.Connection.Write(ctx, m)
	}
	quotes := t.track(r)
	switch a := answerOf(ctx); {
	case r.Method == "tools/list":
		t.listeners.Store(r.ID, t.keepSchemas)
	case r.Method == "tools/call" && a != nil:
		a.quotes.Store(quotes)
		t.listeners.Store(r.ID, a.offer)
		context.AfterFunc(a.awaited, func() { t.listeners.Delete(r.ID) })
		defer order.ReportSent(ctx)
	}
	return t.Connection.Write(ctx, m)
}

// track tells the strays of a request or a cancel that is about to be sent. It returns the quotes
// of a request, or nil.
func (t *tap) track(r *jsonrpc.Request) *link.Quotes {
	switch strays := t.owner.strays; {
	case strays == nil:
	case r.IsCall():
		return strays.Expect(fmt.Sprint(r.ID.Raw()), r.Method) // the SDK's ids are integers
	case r.Method == "notifications/cancelled":
		strays.GiveUp(link.IDKey(link.Raw(r.Params, "requestId")))
	}
	return nil
}

func (t *tap) keepSchemas(r *jsonrpc.Response) {
	t.listeners.Delete(r.ID)
	for _, listed := range link.Tools(r.Result) {
		_ = listed.InputSchema.Compact()
		t.owner.schemas.LoadOrStore(listed.Name, json.RawMessage(listed.InputSchema))
	}
}

func (t *tap) Read(ctx context.Context) (jsonrpc.Message, error) {
	for {
		m, err := t.Connection.Read(ctx)
		switch m := m.(type) {
		case *jsonrpc.Response:
			if listener, found := t.listeners.Load(m.ID); found {
				listener.(func(*jsonrpc.Response))(m)
			}
		case *jsonrpc.Request:
			switch m.Method { // the SDK would let the result overtake these
			case "notifications/progress":
				progress := link.Member[sdk.ProgressNotificationParams](m.Params)
				t.owner.server.report(&progress)
				continue
			case "notifications/tools/list_changed":
				t.owner.server.toolsChanged()
				continue
			}
		}
		return m, err
	}
}
