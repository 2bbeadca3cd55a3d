package kwgenkit_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/firebase/genkit/go/ai"
	"github.com/firebase/genkit/go/genkit"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/scenario"
	"github.com/keywave-go/keywave/tool/adapter/kwgenkit"
)

// A generator has the signature of kwgenkit.Generate.
type generator func(context.Context, *adapter.Guard, *genkit.Genkit, ...ai.GenerateOption) (*ai.ModelResponse, error)

func generatePrepared(ctx context.Context, guard *adapter.Guard, g *genkit.Genkit, opts ...ai.GenerateOption) (*ai.ModelResponse, error) {
	registry, option := kwgenkit.Prepare(guard, g)
	return ai.Generate(ctx, registry, append(opts, option)...)
}

func newSession(t *testing.T, generate generator) scenario.Session {
	type scriptKey struct{}
	g := genkit.Init(t.Context()) // it listens for signals, which it cannot do in virtual time
	options := &ai.ModelOptions{Supports: &ai.ModelSupports{Tools: true, Multiturn: true}}
	model := genkit.DefineModel(g, "test/sessions", options,
		func(ctx context.Context, req *ai.ModelRequest, _ ai.ModelStreamCallback) (*ai.ModelResponse, error) {
			return ctx.Value(scriptKey{}).(*script).generate(ctx, req, nil)
		})
	return func(ctx context.Context, _ testing.TB, guard *adapter.Guard, body scenario.Body, calls []adapter.Call) string {
		var tools []ai.ToolRef
		for _, name := range scenario.ServiceTools {
			run := func(ctx *ai.ToolContext, in scenario.Args) (string, error) { return body(ctx, name, in) }
			tools = append(tools, ai.NewTool(name, name, run))
		}
		s := &script{calls: calls, results: make([]string, len(calls))}
		ctx = context.WithValue(ctx, scriptKey{}, s)
		_, err := generate(ctx, guard, g, ai.WithModel(model), ai.WithTools(tools...), ai.WithPrompt("go"))
		return fmt.Sprint(s.results, err)
	}
}

func TestSessions(t *testing.T) { scenario.TestSessions(t, newSession(t, kwgenkit.Generate)) }

func TestSubAgents(t *testing.T) { scenario.TestSubAgents(t, newSession(t, kwgenkit.Generate)) }

func TestQueuedCallsDoNotStartAfterAnError(t *testing.T) {
	causes := map[scenario.Hazard]string{
		scenario.Failure: scenario.ErrFailure.Error(),
		scenario.Unknown: `"missing" not found`,
		scenario.Invalid: "text: Invalid type",
	}
	for name, generate := range map[string]generator{"Generate": kwgenkit.Generate, "Prepare": generatePrepared} {
		t.Run(name, func(t *testing.T) { scenario.TestGiveUp(t, newSession(t, generate), causes) })
	}
}
