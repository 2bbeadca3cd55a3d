package sdks

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"sync"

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
// When it reaches MaxIterations, it leaves the last calls unanswered. To continue after an error, such
// as a cancel, use a [guardedRunner] and pass its Messages to a new one.
func runAnthropicTools(ctx context.Context, client anthropic.Client, guard *adapter.Guard, tools []anthropic.BetaTool, params anthropic.BetaToolRunnerParams) (*anthropic.BetaMessage, error) {
	return newGuardedRunner(client, guard, tools, params).run(ctx)
}

// A guardedRunner is a tool runner whose calls wait for their turns.
//
// To change its tools, pass its Messages to a new one. The methods that it inherits from the SDK
// bypass the guard: a tool from AddTools can lose edits, and after RemoveTools, a call of the removed
// tool makes the conflicting calls after it wait 10 seconds and fail.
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
	if err := runner.Err(); err != nil { // it would run the calls of its last message again
		return nil, fmt.Errorf("this runner has failed, so pass its Messages to a new one: %w", err)
	}
	calls := &runnerCalls{order: runner.guard.NewOrder()}
	for {
		// NextMessage runs the calls of the last message before it asks for the next one.
		message, err := runner.NextMessage(context.WithValue(ctx, callsKey{}, calls))
		if err != nil {
			runner.answerDropped(calls)
			return nil, err
		}
		if message == nil {
			return runner.LastMessage(), nil
		}
		calls = runner.expect(message)
	}
}

// expect tells the guard the order of the calls in a message.
func (runner guardedRunner) expect(message *anthropic.BetaMessage) *runnerCalls {
	calls := &runnerCalls{order: runner.guard.NewOrder()}
	if message.StopReason != anthropic.BetaStopReasonToolUse { // the runner runs and answers no call
		return calls
	}
	for _, block := range message.Content {
		switch block.Type {
		case "fallback": // another model took over: the runner drops the calls so far
			calls = &runnerCalls{order: runner.guard.NewOrder()}
		case "tool_use":
			// The tool will get this, and not block.Input: the runner rounds long numbers.
			arguments, _ := json.Marshal(block.AsToolUse().Input) // it was JSON before
			call := adapter.Call{Name: block.Name, Arguments: string(arguments)}
			calls.all = append(calls.all, &runnerCall{id: block.ID, call: call})
			if runner.known[block.Name] {
				calls.order.Expect(call)
			}
		}
	}
	return calls
}

// answerDropped adds the results of the last message to the history, unless the runner has. If its
// context ends before it has started every call, it drops all results, even those of finished work.
func (runner guardedRunner) answerDropped(calls *runnerCalls) {
	history := runner.Messages()
	if len(calls.all) == 0 || history[len(history)-1].Role != anthropic.BetaMessageParamRoleAssistant {
		return
	}
	var results []anthropic.BetaContentBlockParamUnion
	for _, c := range calls.all { // the runner has waited for its tools, so none still writes here
		result := cmp.Or(c.result, errorResult("The call did not run."))
		result.ToolUseID = c.id
		results = append(results, anthropic.BetaContentBlockParamUnion{OfToolResult: result})
	}
	runner.AppendMessages(anthropic.NewBetaUserMessage(results...))
}

func errorResult(text string) *anthropic.BetaToolResultBlockParam {
	return anthropic.NewBetaToolResultBlock("", text, true).OfToolResult
}

// runnerCalls are the calls of one message. The tools find them in their context, under callsKey.
type runnerCalls struct {
	order *adapter.Order
	all   []*runnerCall
	mu    sync.Mutex // keeps two equal calls from recording their results in the same place
}

type callsKey struct{}

type runnerCall struct {
	id     string
	call   adapter.Call
	result *anthropic.BetaToolResultBlockParam // nil until the call has ended
}

// record gives a result to the first such call that has none.
func (calls *runnerCalls) record(call adapter.Call, result *anthropic.BetaToolResultBlockParam) {
	calls.mu.Lock()
	defer calls.mu.Unlock()
	for _, c := range calls.all {
		if c.call == call && c.result == nil {
			c.result = result
			return
		}
	}
}

// A guardedTool waits for the turn of each call.
type guardedTool struct{ anthropic.BetaTool }

func (t guardedTool) Execute(ctx context.Context, input json.RawMessage) (content []anthropic.BetaToolResultBlockParamContentUnion, err error) {
	calls := ctx.Value(callsKey{}).(*runnerCalls)
	call := adapter.Call{Name: t.Name(), Arguments: string(input)}
	err = calls.order.Run(ctx, call, func(ctx context.Context) (err error) {
		content, err = t.BetaTool.Execute(ctx, input)
		return err
	})
	result := &anthropic.BetaToolResultBlockParam{Content: content}
	if err != nil {
		result = errorResult("Error: " + err.Error())
	}
	calls.record(call, result)
	return content, err
}
