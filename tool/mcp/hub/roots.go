package hub

//lint:file-ignore SA1019 Roots are deprecated in the protocol, but they limit what servers may do.

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/tool/mcp"
)

func hasRoots(c *sdk.ClientCapabilities) bool { return c != nil && c.RootsV2 != nil }

// errNeedsInitialize makes a client with roots begin with initialize. In later versions of the
// protocol, it cannot be asked for them when a server starts.
var errNeedsInitialize = &jsonrpc.Error{
	Code: sdk.CodeUnsupportedProtocolVersion, Message: "roots are passed on only after initialize",
	Data: []byte(`{"supported":["2025-11-25"],"requested":"2026-07-28"}`),
}

// A rootSource asks the client for its roots whenever a server asks.
type rootSource struct {
	client      *sdk.ServerSession
	initialized context.Context // is done when the client may be asked
	allow       context.CancelFunc
	unsettled   atomic.Int64              // how many servers may not have applied their answer yet
	due         atomic.Pointer[time.Time] // until when servers are expected to ask; nil: they are not
}

const (
	answerTime = 10 * time.Second       // for the client to name its roots
	settleTime = 200 * time.Millisecond // for a server to apply them, which it does not confirm
)

// list implements [mcp.Server.Roots].
func (r *rootSource) list(ctx context.Context) (roots []mcp.Root, err error) {
	r.unsettled.Add(1)
	defer time.AfterFunc(settleTime, func() { r.unsettled.Add(-1) })
	ctx, cancel := context.WithTimeout(ctx, readyTime+answerTime)
	defer cancel()
	select {
	case <-r.initialized.Done():
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	result, err := r.client.ListRoots(ctx, nil)
	if err != nil {
		return nil, err
	}
	for _, root := range result.Roots {
		if root != nil {
			roots = append(roots, mcp.Root{URI: root.URI, Name: root.Name})
		}
	}
	return roots, nil
}

// expect says that servers are about to ask.
func (r *rootSource) expect() { r.due.Store(new(time.Now().Add(settleTime))) }

// wait keeps a call from overtaking roots that are on their way to a server.
func (r *rootSource) wait(ctx context.Context) {
	for due := r.due.Load(); due != nil && ctx.Err() == nil; time.Sleep(settleTime / 20) {
		if r.unsettled.Load() == 0 && time.Now().After(*due) {
			r.due.CompareAndSwap(due, nil) // or a server that asks during each call would delay all
			return
		}
	}
}
