package kwfantasy_test

import (
	"context"
	"fmt"
	"testing"

	"charm.land/fantasy"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/scenario"
	"github.com/keywave-go/keywave/tool/adapter/kwfantasy"
)

func session(ctx context.Context, _ testing.TB, guard *adapter.Guard, body scenario.Body, calls []adapter.Call) string {
	var tools []fantasy.AgentTool
	for _, name := range scenario.ServiceTools {
		run := func(ctx context.Context, in scenario.Args, _ fantasy.ToolCall) (fantasy.ToolResponse, error) {
			text, err := body(ctx, name, in)
			return fantasy.NewTextResponse(text), err
		}
		tools = append(tools, fantasy.NewAgentTool(name, name, run))
	}
	agent := fantasy.NewAgent(&script{calls: calls}, fantasy.WithTools(kwfantasy.Tools(guard, tools...)...))
	response, err := kwfantasy.Agent(guard, agent).Stream(ctx, fantasy.AgentStreamCall{Prompt: "go"})
	if err != nil {
		return err.Error()
	}
	var results []fantasy.ToolResultOutputContent
	for _, result := range response.Steps[0].Content.ToolResults() {
		results = append(results, result.Result)
	}
	return fmt.Sprint(results)
}

func TestSessions(t *testing.T) { scenario.TestSessions(t, session) }

func TestSubAgents(t *testing.T) { scenario.TestSubAgents(t, session) }
