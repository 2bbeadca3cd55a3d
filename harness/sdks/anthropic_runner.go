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
func runAnthropicTools(ctx context.Context, client anthropic.Client, guard *adapter.Guard, tools []anthropic.BetaTool, params anthropic.BetaToolRunnerParams) (*anthropic.BetaMessage, error) {
	var guarded []anthropic.BetaTool
	known := map[string]bool{}
	for _, t := range tools {
		guarded = append(guarded, guardedTool{t})
		known[t.Name()] = true
	}
	runner := client.Beta.Messages.NewToolRunner(guarded, params)
	order := guard.NewOrder()
	for {
		// NextMessage runs the calls of the last message before it asks for the next one.
		message, err := runner.NextMessage(context.WithValue(ctx, orderKey{}, order))
		if err != nil {
			return nil, err
		}
		if message == nil {
			return runner.LastMessage(), nil
		}
		order = guard.NewOrder()
		for _, block := range message.Content {
			if block.Type == "fallback" { // another model took over: the runner drops the calls so far
				order = guard.NewOrder()
			}
			if block.Type == "tool_use" && known[block.Name] {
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
