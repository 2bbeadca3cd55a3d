package kweino_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/cloudwego/eino/adk"
	"github.com/cloudwego/eino/components/tool"
	"github.com/cloudwego/eino/components/tool/utils"
	"github.com/cloudwego/eino/compose"
	"github.com/cloudwego/eino/schema"
	"github.com/stretchr/testify/require"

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

func TestEqualCallsKeepTheirResultsAfterAResumeWithChangedArguments(t *testing.T) {
	for range 20 { // eino starts calls in any order
		file, s := "", new(script)
		edit := must(utils.InferTool("edit", "edit", func(ctx context.Context, in scenario.Args) (string, error) {
			wasInterrupted, _, _ := tool.GetInterruptState[any](ctx)
			if in.Text == "?" && !wasInterrupted {
				return "", tool.Interrupt(ctx, "approve?")
			}
			file += in.Text
			return file, nil
		}))
		for i, text := range "0?121" {
			arguments := fmt.Sprintf(`{"words": "%c", "file": "a"}`, text)
			s.calls = append(s.calls, adapter.Call{ID: fmt.Sprint(i), Name: "edit", Arguments: arguments})
		}
		conf := &compose.ToolsNodeConfig{Tools: []tool.BaseTool{edit}}
		conf.ToolArgumentsHandler = func(_ context.Context, _, arguments string) (string, error) {
			return strings.Replace(arguments, "words", "text", 1), nil
		}
		ctx, handler := t.Context(), kweino.Install(must(adapter.New(adapter.Config{})), conf)
		opts := []adk.AgentRunOption{adk.WithCheckPointID("run"), adk.WithCallbacks(handler)}
		runner := adk.NewRunner(ctx, adk.RunnerConfig{Agent: newAgent(t, "editor", s, conf), CheckPointStore: store{}})
		answers := drain(t, runner.Query(ctx, "go", opts...))
		drain(t, must(runner.ResumeWithParams(ctx, "run", answers, opts...)))
		require.Equal(t, []string{"0", "0?", "0?1", "0?12", "0?121"}, s.results)
	}
}

type graphState struct{ Message *schema.Message }

func init() { schema.Register[graphState]() }

// restoreMessage is the handler that the package's documentation advises.
func restoreMessage(_ context.Context, in *schema.Message, state *graphState) (*schema.Message, error) {
	if in != nil {
		state.Message = in
	}
	return state.Message, nil
}

func TestEqualCallsKeepTheirOrderInAGraphThatRestoresItsMessage(t *testing.T) {
	var calls []adapter.Call
	for i, text := range "X1Y1" {
		arguments := fmt.Sprintf(`{"text": "%c", "file": "a"}`, text)
		calls = append(calls, adapter.Call{ID: fmt.Sprint(i), Name: "edit", Arguments: arguments})
	}
	for range 20 { // eino starts calls in any order
		ctx, file := t.Context(), ""
		edit := must(utils.InferTool("edit", "edit", func(ctx context.Context, in scenario.Args) (string, error) {
			hasAsked, _, _ := tool.GetInterruptState[any](ctx)
			if in.Text != "1" && !hasAsked {
				return "", tool.Interrupt(ctx, "approve?")
			}
			file += in.Text
			return file, nil
		}))
		conf := &compose.ToolsNodeConfig{Tools: []tool.BaseTool{edit}}
		handler := kweino.Install(must(adapter.New(adapter.Config{})), conf)
		withState := compose.WithGenLocalState(func(context.Context) *graphState { return new(graphState) })
		chain := compose.NewChain[[]*schema.Message, []*schema.Message](withState).
			AppendChatModel(&script{calls: calls}).
			AppendToolsNode(must(compose.NewToolNode(ctx, conf)), compose.WithStatePreHandler(restoreMessage))
		graph := must(chain.Compile(ctx, compose.WithCheckPointStore(store{})))
		opts := []compose.Option{compose.WithCheckPointID("run"), compose.WithCallbacks(handler)}
		for range 2 { // X and Y ask
			_, err := graph.Invoke(ctx, nil, opts...)
			_, isInterrupt := compose.ExtractInterruptInfo(err)
			require.True(t, isInterrupt, err)
		}
		require.Equal(t, []string{"X", "X1", "X1Y", "X1Y1"}, results(must(graph.Invoke(ctx, nil, opts...))))
	}
}
