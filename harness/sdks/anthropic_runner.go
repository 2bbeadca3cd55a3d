package sdks

import (
	"context"
	"encoding/json"

	"github.com/anthropics/anthropic-sdk-go"

	"github.com/keywave-go/keywave/tool/adapter"
)

// runAnthropicTools is RunToCompletion of the SDK's tool runner, which starts all calls of a message
// at once. With the guard, calls that conflict run in the model's order. The tools stay as they are.
//
// The runner shows a tool no id, so calls with equal names and arguments can get each other's
// results. It continues a paused turn by itself.
//
// The runner keeps the history, so it leaves more to you than the other loops do. It waits forever for
// a tool that ignores its context, does not shorten huge results, and keeps empty or repeated IDs. After
// a refusal it runs no call, but leaves the message in its history: remove it before you ask again.
// Calls before a fallback block do not run either, and only the SDK's fallback middleware removes them.
// To continue after an error, such as a cancel, keep a [guardedRunner] and use its Messages.
func runAnthropicTools(ctx context.Context, client anthropic.Client, guard *adapter.Guard, tools []anthropic.BetaTool, params anthropic.BetaToolRunnerParams) (*anthropic.BetaMessage, error) {
	return newGuardedRunner(client, guard, tools, params).run(ctx)
}

// A guardedRunner is a tool runner whose calls wait for their turns.
type guardedRunner struct {
	*anthropic.BetaToolRunner
	guard *adapter.Guard
	known map[string]bool // the names of the tools
}

func newGuardedRunner(client anthropic.Client, guard *adapter.Guard, tools []anthropic.BetaTool, params anthropic.BetaToolRunnerParams) guardedRunner {
	var guarded []anthropic.BetaTool
	known := map[string]bool{}
	for _, t := range tools {
		guarded = append(guarded, guardedTool{t})
		known[t.Name()] = true
	}
	return guardedRunner{client.Beta.Messages.NewToolRunner(guarded, params), guard, known}
}

func (runner guardedRunner) run(ctx context.Context) (*anthropic.BetaMessage, error) {
	order := runner.guard.NewOrder()
	for {
		// NextMessage runs the calls of the last message before it asks for the next one.
		message, err := runner.NextMessage(context.WithValue(ctx, orderKey{}, order))
		if err != nil {
			return nil, err
		}
		if message == nil {
			return runner.LastMessage(), nil
		}
		order = runner.guard.NewOrder()
		for _, block := range message.Content {
			if block.Type == "fallback" { // another model took over: the runner drops the calls so far
				order = runner.guard.NewOrder()
			}
			if block.Type == "tool_use" && runner.known[block.Name] {
				// The tool will get this, and not block.Input: the runner rounds long numbers.
				arguments, _ := json.Marshal(block.AsToolUse().Input) // it was JSON before
				order.Expect(adapter.Call{Name: block.Name, Arguments: string(arguments)})
			}
		}
	}
}

type orderKey struct{}

// A guardedTool waits for the turn of each call.
type guardedTool struct{ anthropic.BetaTool }

func (t guardedTool) Execute(ctx context.Context, input json.RawMessage) (content []anthropic.BetaToolResultBlockParamContentUnion, err error) {
	order := ctx.Value(orderKey{}).(*adapter.Order)
	call := adapter.Call{Name: t.Name(), Arguments: string(input)}
	err = order.Run(ctx, call, func(ctx context.Context) (err error) {
		content, err = t.BetaTool.Execute(ctx, input)
		return err
	})
	return content, err
}
