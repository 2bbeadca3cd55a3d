package kweino

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/cloudwego/eino/adk"
	"github.com/cloudwego/eino/callbacks"
	"github.com/cloudwego/eino/compose"
	"github.com/cloudwego/eino/schema"
)

// eino waits for all calls of a message after an error, but not after adk.CancelImmediate or a panic.
// The queued calls must not start then: nobody gets their results, and the host may begin a retry.

var errGivenUp = errors.New("the run has ended")

// A graphKey finds the innermost graphRun around a node.
type graphKey struct{}

// A graphRun is one run of a graph. After a cancel, the outer graph of an agent can end, and tell
// the host, before the graph with the tools has called its error callback.
type graphRun struct {
	outer *graphRun
	ended atomic.Bool // early
}

// graphRunIn returns the innermost run, or nil.
func graphRunIn(ctx context.Context) *graphRun {
	run, _ := ctx.Value(graphKey{}).(*graphRun)
	return run
}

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
	return context.WithValue(ctx, graphKey{}, &graphRun{outer: graphRunIn(ctx)})
}

func onStreamStart(ctx context.Context, info *callbacks.RunInfo, in *schema.StreamReader[callbacks.CallbackInput]) context.Context {
	in.Close() // it is a copy for this handler
	return watchGraph(ctx, info)
}

func onError(ctx context.Context, info *callbacks.RunInfo, _ error) context.Context {
	run := graphRunIn(ctx)
	if run != nil && isGraph(info) {
		run.ended.Store(true)
	}
	return ctx
}

// givingUpIfCut wraps a call's leave. If a cancel has cut the call's stream, its tool may still be
// working, and the run may not have reported its error yet.
func (m *message) givingUpIfCut(leave func(error)) func(error) {
	return func(err error) {
		if errors.Is(err, adk.ErrStreamCanceled) {
			m.givenUp.Store(true) // before the call leaves, or the next one could start beside it
		}
		leave(err)
	}
}

func (m *message) isGivenUp(ctx context.Context) bool {
	for run := graphRunIn(ctx); run != nil; run = run.outer {
		if run.ended.Load() {
			return true
		}
	}
	return m.givenUp.Load()
}
