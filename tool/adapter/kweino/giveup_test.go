package kweino_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/cloudwego/eino/adk"
	"github.com/cloudwego/eino/callbacks"
	"github.com/cloudwego/eino/components/tool/utils"
	"github.com/cloudwego/eino/compose"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/scenario"
	"github.com/keywave-go/keywave/tool/adapter/kweino"
)

// eino waits for all calls after an error, but not after a panic of the first one, which it runs in
// the goroutine of the node.
func TestQueuedCallsDoNotStartAfterAPanic(t *testing.T) {
	panics := func(ctx context.Context, t testing.TB, guard *adapter.Guard, body scenario.Body, calls []adapter.Call) string {
		return session(ctx, t, guard, func(ctx context.Context, name string, in scenario.Args) (string, error) {
			return must(body(ctx, name, in)), nil
		}, calls)
	}
	scenario.TestGiveUp(t, panics, map[scenario.Hazard]string{scenario.Failure: scenario.ErrFailure.Error()})
}

// adk.CancelImmediate ends the run without waiting for the tools.
func TestQueuedCallsDoNotStartAfterACancel(t *testing.T) {
	cancels := func(ctx context.Context, t testing.TB, guard *adapter.Guard, body scenario.Body, calls []adapter.Call) string {
		cancellable, cancel := adk.WithCancel()
		ended := make(chan struct{})
		defer close(ended)
		edit := must(utils.InferTool("edit", "edit", func(ctx context.Context, in scenario.Args) (string, error) {
			text, err := body(ctx, "edit", in)
			if err != nil {
				cancel(adk.WithAgentCancelMode(adk.CancelImmediate))
				<-ended
			}
			return text, nil
		}))
		conf := new(compose.ToolsNodeConfig)
		conf.Tools = append(conf.Tools, edit)
		handler := kweino.Install(guard, conf)
		runner := adk.NewRunner(ctx, adk.RunnerConfig{Agent: newAgent(t, "agent", &script{calls: calls}, conf)})
		// eino does not wait for the error callback of the agent's inner graph, which can come late.
		delay := func(ctx context.Context, info *callbacks.RunInfo, _ error) context.Context {
			if info.Component == compose.ComponentOfGraph {
				<-t.Context().Done()
			}
			return ctx
		}
		slow := callbacks.NewHandlerBuilder().OnErrorFn(delay).Build()
		events := runner.Query(ctx, "go", adk.WithCallbacks(slow, handler), cancellable)
		var err error
		for e, ok := events.Next(); ok; e, ok = events.Next() {
			err = errors.Join(err, e.Err)
		}
		return fmt.Sprint(err)
	}
	scenario.TestGiveUp(t, cancels, map[scenario.Hazard]string{scenario.Failure: "cancel"})
}
