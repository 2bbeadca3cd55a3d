// Package kwfantasy runs the tool calls of a fantasy agent in parallel, and keeps them safe.
//
//	tools = kwfantasy.Tools(guard, tools...)
//	agent := kwfantasy.Agent(guard, fantasy.NewAgent(model, fantasy.WithTools(tools...)))
//
// # What holds
//
// In Stream, conflicting calls run in the model's order, and others overlap. fantasy runs five
// calls at once, and a call that waits is one of them. Generate runs calls one by one, as it does
// without keywave. Both keep their calls apart from those of other agents with the same guard.
//
// Pass all tools through [Tools], also those that PrepareStep adds. Any other tool, such as an
// executable provider tool, is not guarded: it can overlap earlier calls.
//
// Calls that are equal in id, name and arguments can get each other's results. fantasy 0.41 lists
// the results of a step as they finish, each with its id; 0.45 and later sort them by their calls.
package kwfantasy

import (
	"bytes"
	"context"
	"errors"

	"charm.land/fantasy"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/hint"
	"github.com/keywave-go/keywave/tool/adapter/internal/validate"
)

type runKey struct{ guard *adapter.Guard }

// A run is one Stream or Generate. Its order is replaced only while no tool runs.
type run struct{ order *adapter.Order }

// Agent returns an agent that tells the guard the order of its calls.
func Agent(guard *adapter.Guard, a fantasy.Agent) fantasy.Agent { return agent{a, guard} }

type agent struct {
	fantasy.Agent
	guard *adapter.Guard
}

func (a agent) Generate(ctx context.Context, call fantasy.AgentCall) (*fantasy.AgentResult, error) {
	return a.Agent.Generate(context.WithValue(ctx, runKey{a.guard}, &run{a.guard.NewOrder()}), call)
}

func (a agent) Stream(ctx context.Context, call fantasy.AgentStreamCall) (*fantasy.AgentResult, error) {
	r := new(run)
	call.OnStepStart = before(call.OnStepStart, func(int) { r.order = a.guard.NewOrder() })
	call.OnChunk = before(call.OnChunk, func(part fantasy.StreamPart) {
		if part.Type == fantasy.StreamPartTypeError { // a retry of the step drops the calls so far
			r.order = a.guard.NewOrder()
		}
	})
	call.OnToolCall = before(call.OnToolCall, func(c fantasy.ToolCallContent) {
		if !c.Invalid && !c.ProviderExecuted {
			r.order.Expect(adapter.Call{ID: c.ToolCallID, Name: c.ToolName, Arguments: c.Input})
		}
	})
	call.OnToolResult = before(call.OnToolResult, func(c fantasy.ToolResultContent) {
		r.order.Skip(adapter.Call{ID: c.ToolCallID}) // for a tool that is not guarded
	})
	return a.Agent.Stream(context.WithValue(ctx, runKey{a.guard}, r), call)
}

// before returns a callback that calls ours, and then the host's if there is one.
func before[T any](host func(T) error, ours func(T)) func(T) error {
	return func(v T) error {
		ours(v)
		if host == nil {
			return nil
		}
		return host(v)
	}
}

// Tools marks tools as parallel, and puts the guard before them. They need an [Agent] with the
// same guard. As with all parallel tools, OnToolResult must be safe for concurrent use.
func Tools(guard *adapter.Guard, tools ...fantasy.AgentTool) []fantasy.AgentTool {
	guarded := make([]fantasy.AgentTool, len(tools))
	for i, t := range tools {
		guarded[i] = tool{t, guard}
	}
	return guarded
}

type tool struct {
	fantasy.AgentTool
	guard *adapter.Guard
}

func (t tool) Info() fantasy.ToolInfo {
	info := t.AgentTool.Info()
	info.Parallel = true
	return info
}

func (t tool) Run(ctx context.Context, c fantasy.ToolCall) (response fantasy.ToolResponse, err error) {
	r, ok := ctx.Value(runKey{t.guard}).(*run)
	if !ok {
		return response, errors.New("the order of the calls is unknown: wrap the agent with kwfantasy.Agent")
	}
	ctx = context.WithValue(ctx, runKey{t.guard}, nil) // a sub-agent has an order of its own
	check := func() error { return validate.Lenient(schemaOf(t.Info())).Check(c.Input) }
	ctx = hint.With(ctx, hint.Facts{Validate: check})
	err = r.order.Run(ctx, adapter.Call{ID: c.ID, Name: c.Name, Arguments: c.Input}, func(ctx context.Context) error {
		response, err = t.AgentTool.Run(ctx, c)
		// fantasy encodes the bytes after the claims have ended, when a later call can change them.
		response.Data = bytes.Clone(response.Data)
		if err == nil && response.IsError {
			return adapter.ErrResult
		}
		return err
	})
	if hint.IsRefusal(err) {
		return fantasy.NewTextErrorResponse(err.Error()), nil
	}
	return response, err
}
