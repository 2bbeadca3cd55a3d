package hub

//lint:file-ignore SA1019 Roots are deprecated in the protocol, but they limit what servers may do.

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/tool/mcp"
)

func hasRoots(c *sdk.ClientCapabilities) bool { return c != nil && c.RootsV2 != nil }

// checkDiscover decides whether a client with roots can go on without initialize. Only after
// initialize can it be asked for them at any time, as the servers of older revisions expect. Those
// would work without the limits that roots set, so the client gets their answer to server/discover,
// after which it falls back to initialize.
func (s *session) checkDiscover() error {
	for _, server := range s.Servers {
		info := s.upstream.Info(server.Name)
		if info == nil || info.ProtocolVersion < sessionless {
			return s.needsInitialize(server.Name)
		}
	}
	s.roots.allow() // a call in which a server asks for them now fails at once
	return nil
}

// needsInitialize also informs the user, because clients do not show why server/discover has failed.
func (s *session) needsInitialize(server string) error {
	const format = "server %q gets the client's roots only after initialize: " +
		"if the client cannot fall back to that, %s"
	message := fmt.Sprintf(format, server, useRelay)
	if s.Inform != nil {
		s.Inform(message)
	}
	return &jsonrpc.Error{Code: jsonrpc.CodeMethodNotFound, Message: message}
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
		return nil, fmt.Errorf("ask the client for its roots: %w", err)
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
