package kweino_test

import (
	"context"
	"fmt"
	"maps"
	"testing"

	"github.com/cloudwego/eino/adk"
	"github.com/cloudwego/eino/components/tool"
	"github.com/cloudwego/eino/components/tool/utils"
	"github.com/cloudwego/eino/compose"
	"github.com/cloudwego/eino/schema"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter/internal/scenario"
)

// The manual advises these cancels. They come when X has finished, Y works and Z is queued.
func TestAResumeAfterTheAdvisedCancelRunsEachCallOnce(t *testing.T) {
	kinds := maps.Clone(toolKinds)
	kinds["in a stream"] = func(f editFunc) tool.BaseTool { return must(utils.InferStreamTool("edit", "edit", later(f))) }
	for hostName, host := range map[string]resumingHost{"agent": cancelAndResumeAgent, "graph": cancelAndResumeGraph} {
		for kind, newEdit := range kinds {
			for _, streaming := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s/%s/streaming=%t", hostName, kind, streaming), func(t *testing.T) {
					file, model := "", &script{calls: edits("XYZ")}
					host(t, model, streaming, func(cancel func()) tool.BaseTool {
						return newEdit(func(_ context.Context, in scenario.Args) (string, error) {
							if file == "X" {
								cancel()
							}
							file += in.Text
							return file, nil
						})
					})
					assert.Equal(t, "XYZ", file)
					assert.Equal(t, []string{"X", "XY", "XYZ"}, model.results)
				})
			}
		}
	}
}

type resumingHost func(t *testing.T, model *script, streaming bool, newEdit func(cancel func()) tool.BaseTool)

func cancelAndResumeAgent(t *testing.T, model *script, streaming bool, newEdit func(func()) tool.BaseTool) {
	ctx := t.Context()
	cancellable, cancel := adk.WithCancel()
	conf, handler := guarded(newEdit(func() {
		cancel(adk.WithAgentCancelMode(adk.CancelAfterToolCalls))
	}))
	agent := newAgent(t, "editor", model, conf)
	runner := adk.NewRunner(ctx, adk.RunnerConfig{Agent: agent, CheckPointStore: store{}, EnableStreaming: streaming})
	_, err := interruptsOf(runner.Query(ctx, "go", adk.WithCallbacks(handler), adk.WithCheckPointID("run"), cancellable))
	require.ErrorContains(t, err, "cancel")
	require.Empty(t, model.results)
	drain(t, must(runner.Resume(ctx, "run", adk.WithCallbacks(handler))))
}

func cancelAndResumeGraph(t *testing.T, model *script, streaming bool, newEdit func(func()) tool.BaseTool) {
	ctx, interrupt := compose.WithGraphInterrupt(t.Context())
	conf, handler := guarded(newEdit(func() { interrupt() }))
	chain := compose.NewChain[[]*schema.Message, *schema.Message]().
		AppendChatModel(model).AppendToolsNode(must(compose.NewToolNode(ctx, conf))).AppendChatModel(model)
	graph := must(chain.Compile(ctx, compose.WithCheckPointStore(store{})))
	opts := []compose.Option{compose.WithCheckPointID("run"), compose.WithCallbacks(handler)}
	run := func(ctx context.Context) error {
		if !streaming {
			_, err := graph.Invoke(ctx, nil, opts...)
			return err
		}
		stream, err := graph.Stream(ctx, nil, opts...)
		if err == nil {
			_, err = schema.ConcatMessageStream(stream)
		}
		return err
	}
	err := run(ctx)
	_, isInterrupt := compose.ExtractInterruptInfo(err)
	require.True(t, isInterrupt, err)
	require.NoError(t, run(t.Context()))
}
