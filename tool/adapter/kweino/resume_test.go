package kweino_test

import (
	"context"
	"errors"
	"testing"

	"github.com/cloudwego/eino/adk"
	"github.com/cloudwego/eino/components/tool"
	"github.com/cloudwego/eino/components/tool/utils"
	"github.com/cloudwego/eino/compose"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/scenario"
	"github.com/keywave-go/keywave/tool/adapter/kweino"
)

func TestResume(t *testing.T) {
	scenario.TestResume(t, func(t testing.TB, guard *adapter.Guard, body scenario.Body, calls []adapter.Call) []string {
		edit := must(utils.InferTool("edit", "edit", func(ctx context.Context, in scenario.Args) (string, error) {
			text, err := body(ctx, "edit", in)
			if errors.Is(err, scenario.ErrAgain) {
				return "", tool.Interrupt(ctx, "approve?")
			}
			return text, err
		}))
		ctx, s := t.Context(), &script{calls: calls}
		conf := &compose.ToolsNodeConfig{Tools: []tool.BaseTool{edit}}
		opts := []adk.AgentRunOption{adk.WithCheckPointID("run"), adk.WithCallbacks(kweino.Install(guard, conf))}
		runner := adk.NewRunner(ctx, adk.RunnerConfig{Agent: newAgent(t, "editor", s, conf), CheckPointStore: store{}})
		answers := drain(t, runner.Query(ctx, "go", opts...))
		drain(t, must(runner.ResumeWithParams(ctx, "run", answers, opts...)))
		return s.results
	})
}
