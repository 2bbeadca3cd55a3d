// Package kweino keeps the tool calls of an eino agent or graph safe.
//
//	handler := kweino.Install(guard, &toolsNodeConfig)
//	…
//	events := runner.Query(ctx, task, adk.WithCallbacks(handler))
//
// # What holds
//
// Conflicting calls run in the model's order, in a ToolsNode and an AgenticToolsNode. Declarations
// see the arguments after ToolAliases and ToolArgumentsHandler, but before any middleware. A
// streaming tool runs until its stream ends; the adapter reads all of it, even if the host does
// not.
//
// UnknownToolsHandler is guarded too, but does not run in the model's order, and lets other sessions
// go first. With RefuseBadCalls in [adapter.Config], it does not wait for them: the model is told
// that there is no such tool. So if the handler runs real tools, declare them by their exact names.
//
// The adapter knows the schemas of the tools in the ToolsNodeConfig. It cannot recognize invalid
// arguments for a tool that middleware adds, so such a call waits with the widest claims of its rule.
//
// For the deep agent, install the guard in its ToolsConfig, and declare "task" with MakesCalls and
// with what its sub-agents may use. See "Sub-agents" in the README of package adapter.
//
// # Interrupts
//
// When a tool interrupts, later calls that conflict with it interrupt too, with [Held] as their
// info. Skip those interrupts, and answer the others by their IDs, as the example of an approval
// does. The held calls then run in order. To GetInterruptState and GetResumeContext they are first
// calls, so they can interrupt in their turn, and need another resume.
//
// Calls with equal names and arguments can get each other's results if their ids are equal too.
// After a resume, equal calls can be mixed up even with different ids, and then also take effect out
// of order or ask again. If your tools interrupt, prevent that as follows:
//
//   - Rename arguments in ToolArgumentsHandler, and not with ArgumentsAliases.
//   - In a graph of your own, a resumed tools node gets no message. Give the node a
//     [compose.WithStatePreHandler] that saves each message in the graph's state, and returns the
//     saved one if its input is nil. The state must survive a checkpoint, so export its field, and
//     register its type with [schema.Register]. eino's agents restore their messages themselves.
//
// # Panics and cancels
//
// If you want to resume a run later, cancel it with adk.CancelAfterToolCalls, or for a graph with
// [compose.WithGraphInterrupt], and set no timeout. Both let the calls finish first. After
// adk.CancelImmediate or a timeout, a resume can repeat calls that had finished. With streaming, it
// can do so even where eino without the guard would not. It can also tell the model that a queued
// call was not run, instead of running it. A plain cancel() means adk.CancelImmediate, so call the
// function from adk.WithCancel like this:
//
//	cancel(adk.WithAgentCancelMode(adk.CancelAfterToolCalls))
//
// After a panic of a tool, the calls that have not started never start. The same holds after
// adk.CancelImmediate, from the moment at which it cuts the stream of a call in their message, or
// the run reports its error. That requires ToolCallMiddlewares to pass on adk.ErrStreamCanceled,
// and for the calls of a sub-agent, a cancel with adk.WithRecursive.
//
// A tool without a stream keeps its claims until it returns, even after such a cancel. A streaming
// tool loses them when eino cuts its stream, because the adapter can no longer see its end. If it
// keeps working, it can overlap conflicting calls of other messages: those of other sessions, of
// parallel agents, and of a resume. If that would do harm, finish the work before you return the
// stream, or cancel with adk.CancelAfterToolCalls and without a timeout.
package kweino

import (
	"cmp"
	"context"
	"errors"
	"io"

	"github.com/cloudwego/eino/callbacks"
	"github.com/cloudwego/eino/components/tool"
	"github.com/cloudwego/eino/compose"
	"github.com/cloudwego/eino/schema"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/hint"
)

var errNoHandler = errors.New("the order of the calls is unknown: pass the result of kweino.Install to WithCallbacks")

// Install puts the guard before the tools and middleware of conf. Call it once, when conf is
// complete, and before making the agent or node: these copy conf, and would stay unguarded.
//
// Pass the result to adk.WithCallbacks or [compose.WithCallbacks] for each run and resume, or once
// to [callbacks.AppendGlobalHandlers]. One handler serves all nodes. Without it, calls fail.
func Install(guard *adapter.Guard, conf *compose.ToolsNodeConfig) callbacks.Handler {
	n := &node{guard: guard, tools: conf.Tools, serial: conf.ExecuteSequentially, names: map[string]string{}}
	for name, aliases := range conf.ToolAliases {
		for _, alias := range aliases.NameAliases {
			n.names[alias] = name
		}
	}
	conf.ToolArgumentsHandler = collect(conf.ToolArgumentsHandler)
	conf.ToolCallMiddlewares = append([]compose.ToolMiddleware{n.middleware()}, conf.ToolCallMiddlewares...)
	if unknown := conf.UnknownToolsHandler; unknown != nil { // eino calls it without middleware
		conf.UnknownToolsHandler = n.guardUnknown(unknown)
	}
	return callbacks.NewHandlerBuilder().OnStartFn(onStart).OnStartWithStreamInputFn(onStreamStart).OnErrorFn(onError).Build()
}

type node struct {
	guard  *adapter.Guard
	tools  []tool.BaseTool
	serial bool
	names  map[string]string // of tools, by their aliases
}

func (n *node) middleware() compose.ToolMiddleware {
	return compose.ToolMiddleware{
		Invokable:         wrap[compose.InvokableToolEndpoint](n, nil),
		EnhancedInvokable: wrap[compose.EnhancedInvokableToolEndpoint](n, nil),
		Streamable: wrap[compose.StreamableToolEndpoint](n, func(out *compose.StreamToolOutput, leave func(error)) {
			out.Result = leaveAtEnd(out.Result, leave)
		}),
		EnhancedStreamable: wrap[compose.EnhancedStreamableToolEndpoint](n, func(out *compose.EnhancedStreamableToolOutput, leave func(error)) {
			out.Result = leaveAtEnd(out.Result, leave)
		}),
	}
}

// wrap returns middleware for one kind of tool. If its output is a stream, follow ends the call.
func wrap[F ~func(context.Context, *compose.ToolInput) (*Out, error), Out any](n *node, follow func(*Out, func(error))) func(F) F {
	return func(next F) F {
		return func(ctx context.Context, in *compose.ToolInput) (out *Out, err error) {
			m, _ := ctx.Value(messageKey{}).(*message)
			ctx, leave, err := n.enter(ctx, in)
			if hint.IsRefusal(err) {
				return textOutput[Out](err.Error()), nil
			}
			if err != nil {
				return nil, err
			}
			leave = m.givingUpIfCut(leave)
			returned := false
			defer func() {
				if !returned { // before the call leaves, or the next one could start first
					m.givenUp.Store(true)
				}
				if _, interrupted := compose.IsInterruptRerunError(err); interrupted {
					leave(exec.ErrPaused)
				} else if err == nil && out != nil && follow != nil {
					follow(out, leave)
				} else {
					leave(err)
				}
			}()
			err = adapter.ErrResult // stays if the tool panics
			out, err = next(ctx, in)
			returned = true
			return out, err
		}
	}
}

func (n *node) enter(ctx context.Context, in *compose.ToolInput) (context.Context, func(error), error) {
	m, ok := ctx.Value(messageKey{}).(*message)
	if !ok {
		return nil, nil, errNoHandler
	}
	ctx = context.WithValue(ctx, messageKey{}, nil) // a sub-agent has messages of its own
	call := adapter.Call{ID: in.CallID, Name: n.name(in.Name), Arguments: in.Arguments}
	facts := hint.Facts{Validate: func() error { return n.checkArguments(ctx, call) }}
	// A call that has started continues when the run ends, and so do the graphs that it runs.
	detached := context.WithValue(ctx, graphKey{}, nil)
	inner, leave, err := m.enter(hint.With(detached, facts), n, call)
	if err == nil && m.isGivenUp(ctx) {
		leave(errGivenUp)
		// It becomes a result, because an error could hide the one that has ended the run.
		return nil, nil, &hint.Refusal{Tool: call.Name, Reason: errGivenUp}
	}
	if errors.Is(err, exec.ErrPaused) {
		err = heldInterrupt(ctx)
	}
	return inner, leave, err
}

func (n *node) name(alias string) string { return cmp.Or(n.names[alias], alias) }

// leaveAtEnd reads a copy of a stream. The host cannot be waited for: it gets the streams of a
// message only when all calls have returned theirs.
func leaveAtEnd[T any](s *schema.StreamReader[T], leave func(error)) *schema.StreamReader[T] {
	if s == nil {
		leave(nil)
		return nil
	}
	copies := s.Copy(2)
	go func() {
		defer copies[0].Close()
		var err error
		for err == nil {
			_, err = copies[0].Recv()
		}
		if _, interrupted := compose.IsInterruptRerunError(err); interrupted {
			err = exec.ErrPaused
		} else if err == io.EOF {
			err = nil
		}
		leave(err)
	}()
	return copies[1]
}
