package kweino

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/cloudwego/eino/callbacks"
	"github.com/cloudwego/eino/compose"
	"github.com/cloudwego/eino/schema"
)

// eino waits for all calls of a message after an error, but not after adk.CancelImmediate or a panic.
// The queued calls must not start then: nobody gets their results, and the host may begin a retry.

var errGivenUp = errors.New("the run has ended")

// A graphKey finds the flag that says that the graph around a node has ended early.
type graphKey struct{}

func isGraph(info *callbacks.RunInfo) bool {
	if info == nil {
		return false
	}
	kind := info.Component
	return kind == compose.ComponentOfGraph || kind == compose.ComponentOfChain || kind == compose.ComponentOfWorkflow
}

func watchGraph(ctx context.Context, info *callbacks.RunInfo) context.Context {
	if !isGraph(info) {
		return ctx
	}
	return context.WithValue(ctx, graphKey{}, new(atomic.Bool))
}

func onStreamStart(ctx context.Context, info *callbacks.RunInfo, in *schema.StreamReader[callbacks.CallbackInput]) context.Context {
	in.Close() // it is a copy for this handler
	return watchGraph(ctx, info)
}

func onError(ctx context.Context, info *callbacks.RunInfo, _ error) context.Context {
	ended, watched := ctx.Value(graphKey{}).(*atomic.Bool)
	if watched && isGraph(info) {
		ended.Store(true)
	}
	return ctx
}

func (m *message) isGivenUp(ctx context.Context) bool {
	ended, watched := ctx.Value(graphKey{}).(*atomic.Bool)
	return m.panicked.Load() || watched && ended.Load()
}
