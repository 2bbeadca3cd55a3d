package kweino_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/cloudwego/eino/adk"
	"github.com/cloudwego/eino/components/model"
	"github.com/cloudwego/eino/components/tool"
	"github.com/cloudwego/eino/components/tool/utils"
	"github.com/cloudwego/eino/compose"
	"github.com/cloudwego/eino/schema"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/scenario"
	"github.com/keywave-go/keywave/tool/adapter/kweino"
)

func assistant(calls []adapter.Call) *schema.Message {
	m := schema.AssistantMessage("ok", nil)
	for _, c := range calls {
		m.ToolCalls = append(m.ToolCalls, schema.ToolCall{ID: c.ID, Function: schema.FunctionCall{Name: c.Name, Arguments: c.Arguments}})
	}
	return m
}

func results(messages []*schema.Message) (texts []string) {
	for _, m := range messages {
		if len(m.UserInputMultiContent) > 0 {
			texts = append(texts, m.UserInputMultiContent[0].Text)
		} else if m.Role == schema.Tool {
			texts = append(texts, m.Content)
		}
	}
	return texts
}

// A script is a model that makes its calls once.
type script struct {
	calls   []adapter.Call
	results []string
}

func (s *script) Generate(_ context.Context, in []*schema.Message, _ ...model.Option) (*schema.Message, error) {
	m := assistant(s.calls)
	s.calls, s.results = nil, results(in)
	return m, nil
}

func (s *script) Stream(ctx context.Context, in []*schema.Message, _ ...model.Option) (*schema.StreamReader[*schema.Message], error) {
	m, err := s.Generate(ctx, in)
	return schema.StreamReaderFromArray([]*schema.Message{m}), err
}

const (
	streamed scenario.Hazard = "streaming tools"
	enhanced scenario.Hazard = "enhanced tools"
	aliased  scenario.Hazard = "aliases"
	subAgent scenario.Hazard = "sub-agent"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// later returns a tool that does its work after it has returned its stream.
func later[T any](run func(context.Context, scenario.Args) (T, error)) func(context.Context, scenario.Args) (*schema.StreamReader[T], error) {
	return func(ctx context.Context, in scenario.Args) (*schema.StreamReader[T], error) {
		r, w := schema.Pipe[T](0)
		go func() { defer w.Close(); w.Send(run(ctx, in)) }()
		return r, nil
	}
}

func newTool(t testing.TB, w *scenario.World, h scenario.Hazard, name string) tool.BaseTool {
	run := func(ctx context.Context, in scenario.Args) (string, error) {
		if resumed, _, _ := tool.GetInterruptState[string](ctx); resumed {
			assert.Equal(t, "1", in.Text, "a call that was only held back must not look approved")
		}
		text, err := w.Call(name, in)
		if errors.Is(err, scenario.ErrAgain) && h == scenario.Interrupt {
			return "", tool.Interrupt(ctx, "approve?")
		} else if h == scenario.Invalid { // an error would end the run
			return text, nil
		}
		return text, err
	}
	rich := func(ctx context.Context, in scenario.Args) (*schema.ToolResult, error) {
		text, err := run(ctx, in)
		return &schema.ToolResult{Parts: []schema.ToolOutputPart{{Type: schema.ToolPartTypeText, Text: text}}}, err
	}
	switch {
	case h == streamed:
		return must(utils.InferStreamTool(name, name, later(run)))
	case h == enhanced && name == "edit":
		return must(utils.InferEnhancedStreamTool(name, name, later(rich)))
	case h == enhanced:
		return must(utils.InferEnhancedTool(name, name, rich))
	}
	return must(utils.InferTool(name, name, run))
}

func newConfig(t testing.TB, w *scenario.World, h scenario.Hazard) *compose.ToolsNodeConfig {
	return &compose.ToolsNodeConfig{
		Tools:               []tool.BaseTool{newTool(t, w, h, "read"), newTool(t, w, h, "edit")},
		ExecuteSequentially: h == scenario.Serial,
		UnknownToolsHandler: func(context.Context, string, string) (string, error) { return "", nil },
		ToolAliases: map[string]compose.ToolAliasConfig{
			"edit": {NameAliases: []string{"append"}, ArgumentsAliases: map[string][]string{"file": {"path"}}},
		},
	}
}

func retry(next compose.InvokableToolEndpoint) compose.InvokableToolEndpoint {
	return func(ctx context.Context, in *compose.ToolInput) (*compose.ToolOutput, error) {
		if out, err := next(ctx, in); err == nil {
			return out, nil
		}
		return next(ctx, in)
	}
}

func newAgent(t testing.TB, name string, s *script, conf *compose.ToolsNodeConfig) adk.Agent {
	return must(adk.NewChatModelAgent(t.Context(), &adk.ChatModelAgentConfig{
		Name: name, Description: name, Model: s, ToolsConfig: adk.ToolsConfig{ToolsNodeConfig: *conf},
	}))
}

// drain returns an answer for each interrupt that needs one.
func drain(t testing.TB, events *adk.AsyncIterator[*adk.AgentEvent]) *adk.ResumeParams {
	answers := &adk.ResumeParams{Targets: map[string]any{}}
	for e, ok := events.Next(); ok; e, ok = events.Next() {
		require.NoError(t, e.Err)
		if e.Action != nil && e.Action.Interrupted != nil {
			for _, i := range e.Action.Interrupted.InterruptContexts {
				if i.Info != kweino.Held {
					answers.Targets[i.ID] = "yes"
				}
			}
		}
	}
	return answers
}

func host(t testing.TB, w *scenario.World, guard *adapter.Guard, h scenario.Hazard) scenario.Send {
	ctx, conf, s, parent := t.Context(), newConfig(t, w, h), new(script), new(script)
	opts := []adk.AgentRunOption{adk.WithCheckPointID("run")}
	if guard != nil {
		opts = append(opts, adk.WithCallbacks(kweino.Install(guard, conf)))
	}
	if at, ok := map[scenario.Hazard]int{scenario.RetryOutside: 0, scenario.RetryInside: 1}[h]; ok {
		conf.ToolCallMiddlewares = slices.Insert(conf.ToolCallMiddlewares, at, compose.ToolMiddleware{Invokable: retry})
	}
	agent := newAgent(t, "editor", s, conf)
	if h == subAgent {
		outer := &compose.ToolsNodeConfig{Tools: []tool.BaseTool{adk.NewAgentTool(ctx, agent)}}
		kweino.Install(guard, outer)
		agent = newAgent(t, "parent", parent, outer)
	}
	runner := adk.NewRunner(ctx, adk.RunnerConfig{Agent: agent, CheckPointStore: store{}, EnableStreaming: h == streamed})
	return func(calls []adapter.Call) []string {
		s.calls, parent.calls = slices.Clone(calls), []adapter.Call{{ID: "1", Name: "editor", Arguments: `{"request":"go"}`}}
		if h == aliased {
			s.calls[1] = adapter.Call{Name: "append", Arguments: strings.Replace(calls[1].Arguments, "file", "path", 1)}
		}
		if answers := drain(t, runner.Query(ctx, "go", opts...)); h == scenario.Interrupt {
			require.Len(t, answers.Targets, 1)
			drain(t, must(runner.ResumeWithParams(ctx, "run", answers, opts...)))
		}
		return s.results
	}
}

func TestScenarios(t *testing.T) {
	scenario.Test(t, host, nil)
	for _, h := range []scenario.Hazard{streamed, enhanced, aliased, subAgent} {
		t.Run(string(h), func(t *testing.T) { scenario.Repeat(t, host, h) })
	}
}

func TestEqualCallsAfterAResume(t *testing.T) {
	scenario.Repeat(t, func(t testing.TB, w *scenario.World, guard *adapter.Guard, h scenario.Hazard) scenario.Send {
		send := host(t, w, guard, h)
		return func(calls []adapter.Call) []string {
			between := adapter.Call{ID: "between", Name: "read", Arguments: calls[0].Arguments}
			got := send(slices.Insert(slices.Clone(calls), 2, between))
			require.Equal(t, "a1", got[2])
			return slices.Delete(got, 2, 3)
		}
	}, scenario.Interrupt)
}

func TestNodeWithoutAGraph(t *testing.T) {
	scenario.Repeat(t, func(t testing.TB, w *scenario.World, guard *adapter.Guard, h scenario.Hazard) scenario.Send {
		conf := newConfig(t, w, h)
		kweino.Install(guard, conf)
		node := must(compose.NewToolNode(t.Context(), conf))
		return func(calls []adapter.Call) []string {
			m := assistant(calls)
			_, err := node.Invoke(t.Context(), m)
			require.ErrorContains(t, err, "pass the result of kweino.Install to WithCallbacks")
			return results(must(node.Invoke(kweino.WithMessage(t.Context(), m), m)))
		}
	}, scenario.Plain)
}

func TestInstallTwice(t *testing.T) {
	guard, conf := must(adapter.New(adapter.Config{})), newConfig(t, nil, scenario.Plain)
	kweino.Install(guard, conf)
	kweino.Install(guard, conf)
	m := assistant([]adapter.Call{{ID: "1", Name: "read", Arguments: "{}"}})
	_, err := must(compose.NewToolNode(t.Context(), conf)).Invoke(kweino.WithMessage(t.Context(), m), m)
	require.ErrorContains(t, err, "called twice")
}

func TestAgenticNodeInAGraph(t *testing.T) {
	scenario.Repeat(t, func(t testing.TB, w *scenario.World, guard *adapter.Guard, h scenario.Hazard) scenario.Send {
		ctx, conf := t.Context(), newConfig(t, w, h)
		handler := kweino.Install(guard, conf)
		graph := must(compose.NewChain[*schema.AgenticMessage, []*schema.AgenticMessage]().
			AppendAgenticToolsNode(must(compose.NewAgenticToolsNode(ctx, conf))).Compile(ctx))
		return func(calls []adapter.Call) (texts []string) {
			m := &schema.AgenticMessage{Role: schema.AgenticRoleTypeAssistant}
			for _, c := range calls {
				m.ContentBlocks = append(m.ContentBlocks, schema.NewContentBlock(&schema.FunctionToolCall{CallID: c.ID, Name: c.Name, Arguments: c.Arguments}))
			}
			for _, r := range must(graph.Invoke(ctx, m, compose.WithCallbacks(handler))) {
				texts = append(texts, r.ContentBlocks[0].FunctionToolResult.Content[0].Text.Text)
			}
			return texts
		}
	}, scenario.Plain)
}

func TestResumeOfAGraph(t *testing.T) {
	scenario.Repeat(t, func(t testing.TB, w *scenario.World, guard *adapter.Guard, h scenario.Hazard) scenario.Send {
		ctx, conf, checkpoints := t.Context(), newConfig(t, w, h), store{}
		opts := []compose.Option{compose.WithCallbacks(kweino.Install(guard, conf)), compose.WithCheckPointID("run")}
		graph := must(compose.NewChain[*schema.Message, []*schema.Message]().
			AppendToolsNode(must(compose.NewToolNode(ctx, conf))).Compile(ctx, compose.WithCheckPointStore(checkpoints)))
		return func(calls []adapter.Call) []string {
			clear(checkpoints)
			_, err := graph.Invoke(ctx, assistant(calls), opts...)
			require.ErrorContains(t, err, "interrupt")
			return results(must(graph.Invoke(ctx, nil, opts...)))
		}
	}, scenario.Interrupt)
}

func TestDescribe(t *testing.T) {
	scenario.Check(t, func(w *scenario.World) ([]adapter.Tool, error) {
		return kweino.Describe(t.Context(), newTool(t, w, enhanced, "read"), newTool(t, w, streamed, "edit"))
	})
}

func BenchmarkIndependent(b *testing.B) { scenario.Benchmark(b, host) }
