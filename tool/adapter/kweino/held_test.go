package kweino_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"testing"

	"github.com/cloudwego/eino/adk"
	"github.com/cloudwego/eino/callbacks"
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

type editFunc = func(context.Context, scenario.Args) (string, error)

// edits returns a call for each letter, which is its ID and its text.
func edits(letters string) (calls []adapter.Call) {
	for _, letter := range letters {
		arguments := fmt.Sprintf(`{"text": "%c", "file": "a"}`, letter)
		calls = append(calls, adapter.Call{ID: string(letter), Name: "edit", Arguments: arguments})
	}
	return calls
}

func withParts(edit editFunc) func(context.Context, scenario.Args) (*schema.ToolResult, error) {
	return func(ctx context.Context, in scenario.Args) (*schema.ToolResult, error) {
		text, err := edit(ctx, in)
		return &schema.ToolResult{Parts: []schema.ToolOutputPart{{Type: schema.ToolPartTypeText, Text: text}}}, err
	}
}

// beforehand returns a tool that does its work before it returns its stream.
func beforehand[T any](run func(context.Context, scenario.Args) (T, error)) func(context.Context, scenario.Args) (*schema.StreamReader[T], error) {
	return func(ctx context.Context, in scenario.Args) (*schema.StreamReader[T], error) {
		result, err := run(ctx, in)
		return schema.StreamReaderFromArray([]T{result}), err
	}
}

var toolKinds = map[string]func(editFunc) tool.BaseTool{
	"plain":    func(f editFunc) tool.BaseTool { return must(utils.InferTool("edit", "edit", f)) },
	"stream":   func(f editFunc) tool.BaseTool { return must(utils.InferStreamTool("edit", "edit", beforehand(f))) },
	"enhanced": func(f editFunc) tool.BaseTool { return must(utils.InferEnhancedTool("edit", "edit", withParts(f))) },
	"enhanced stream": func(f editFunc) tool.BaseTool {
		return must(utils.InferEnhancedStreamTool("edit", "edit", beforehand(withParts(f))))
	},
}

// guarded returns a configuration in which all calls conflict.
func guarded(edit tool.BaseTool) (*compose.ToolsNodeConfig, callbacks.Handler) {
	conf := &compose.ToolsNodeConfig{Tools: []tool.BaseTool{edit}}
	return conf, kweino.Install(must(adapter.New(adapter.Config{})), conf)
}

// A round starts a run if there are no answers, and otherwise resumes it.
type round func(answers map[string]any) []*adk.InterruptCtx

func agentRounds(t *testing.T, agent adk.Agent, handler callbacks.Handler, checkpoints store) round {
	ctx := t.Context()
	runner := adk.NewRunner(ctx, adk.RunnerConfig{Agent: agent, CheckPointStore: checkpoints})
	return func(answers map[string]any) []*adk.InterruptCtx {
		if answers == nil {
			return must(interruptsOf(runner.Query(ctx, "go", adk.WithCallbacks(handler), adk.WithCheckPointID("run"))))
		}
		events := must(runner.ResumeWithParams(ctx, "run", &adk.ResumeParams{Targets: answers}, adk.WithCallbacks(handler)))
		return must(interruptsOf(events))
	}
}

var hosts = map[string]func(*testing.T, tool.BaseTool, []adapter.Call) round{
	"agent": func(t *testing.T, edit tool.BaseTool, calls []adapter.Call) round {
		conf, handler := guarded(edit)
		return agentRounds(t, newAgent(t, "editor", &script{calls: calls}, conf), handler, store{})
	},
	"sub-agent": func(t *testing.T, edit tool.BaseTool, calls []adapter.Call) round {
		inner, _ := guarded(edit)
		outer, handler := guarded(adk.NewAgentTool(t.Context(), newAgent(t, "editor", &script{calls: calls}, inner)))
		delegate := &script{calls: []adapter.Call{{ID: "1", Name: "editor", Arguments: `{"request":"go"}`}}}
		return agentRounds(t, newAgent(t, "parent", delegate, outer), handler, store{})
	},
	"graph": func(t *testing.T, edit tool.BaseTool, calls []adapter.Call) round {
		conf, handler := guarded(edit)
		chain := compose.NewChain[*schema.Message, []*schema.Message]().AppendToolsNode(must(compose.NewToolNode(t.Context(), conf)))
		graph := must(chain.Compile(t.Context(), compose.WithCheckPointStore(store{})))
		return func(answers map[string]any) []*adk.InterruptCtx {
			ctx := compose.BatchResumeWithData(t.Context(), answers)
			_, err := graph.Invoke(ctx, assistant(calls), compose.WithCallbacks(handler), compose.WithCheckPointID("run"))
			if info, ok := compose.ExtractInterruptInfo(err); ok {
				return info.InterruptContexts
			}
			require.NoError(t, err)
			return nil
		}
	},
}

func TestAHeldCallAsksItsOwnQuestion(t *testing.T) {
	const letters = "XYZ"
	for hostName, host := range hosts {
		for kind, newEdit := range toolKinds {
			for _, answersHeld := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s/%s/answersHeld=%t", hostName, kind, answersHeld), func(t *testing.T) {
					file := ""
					next := host(t, newEdit(func(ctx context.Context, in scenario.Args) (string, error) {
						hasAsked, _, _ := tool.GetInterruptState[any](ctx)
						isTarget, _, _ := tool.GetResumeContext[any](ctx)
						if !hasAsked && !isTarget {
							return "", tool.Interrupt(ctx, in.Text)
						}
						file += in.Text
						return file, nil
					}), edits(letters))

					interrupts := next(nil)
					for i, letter := range letters {
						require.Equal(t, letters[:i], file)
						require.Len(t, interrupts, len(letters)-i)
						require.Equal(t, string(letter), interrupts[0].Info)
						answers := map[string]any{interrupts[0].ID: true}
						for j, held := range interrupts[1:] {
							assert.Equal(t, kweino.Held, held.Info)
							assert.Regexp(t, fmt.Sprintf(";tool:edit:%c;tool:keywave$", letters[i+1+j]), held.Address.String())
							if answersHeld {
								answers[held.ID] = true
							}
						}
						interrupts = next(answers)
					}
					assert.Empty(t, interrupts)
					assert.Equal(t, letters, file)
				})
			}
		}
	}
}

// confirmedEdit returns a tool that asks as the example does.
func confirmedEdit(file *string) tool.BaseTool {
	return toolKinds["plain"](func(ctx context.Context, in scenario.Args) (string, error) {
		approved, err := confirm(ctx, in.Text)
		if approved {
			*file += in.Text
		}
		return *file, err
	})
}

func TestAStoredCheckpointResumes(t *testing.T) {
	for _, name := range []string{"held-below-tool.json", "held-beside-tool.json"} {
		var stored struct {
			Question   string
			Checkpoint []byte
		}
		require.NoError(t, json.Unmarshal(must(os.ReadFile("testdata/"+name)), &stored))
		file, model := "", new(script)
		conf, handler := guarded(confirmedEdit(&file))
		next := agentRounds(t, newAgent(t, "editor", model, conf), handler, store{"run": stored.Checkpoint})

		interrupts := next(map[string]any{stored.Question: true})
		require.Len(t, interrupts, 1, name)
		assert.Equal(t, "Y", interrupts[0].Info, name)
		assert.Empty(t, next(map[string]any{interrupts[0].ID: true}), name)
		assert.Equal(t, []string{"X", "XY"}, model.results, name)
	}
}

func TestTheExampleOfAnApprovalStopsAtACancel(t *testing.T) {
	for _, askerNotices := range []bool{true, false} {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		file := ""
		conf, handler := guarded(confirmedEdit(&file))
		agent := newAgent(t, "editor", &script{calls: edits("XYZ")}, conf)
		runner := adk.NewRunner(ctx, adk.RunnerConfig{Agent: agent, CheckPointStore: store{}})
		err := converse(ctx, runner, handler, "run", "go", func(ctx context.Context, question any) (bool, error) {
			if question == "Y" {
				cancel()
			}
			if askerNotices {
				return true, ctx.Err()
			}
			return true, nil
		})
		assert.ErrorIs(t, err, context.Canceled)
		assert.Equal(t, "X", file)
	}
}
