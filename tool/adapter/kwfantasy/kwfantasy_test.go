package kwfantasy_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"charm.land/fantasy"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/scenario"
	"github.com/keywave-go/keywave/tool/adapter/kwfantasy"
)

// A script is a model that makes its calls once.
type script struct {
	fantasy.LanguageModel
	calls  []adapter.Call
	breaks bool // its first stream, after the calls
}

func (*script) Provider() string { return "script" }
func (*script) Model() string    { return "script" }

func (s *script) Generate(context.Context, fantasy.Call) (*fantasy.Response, error) {
	r := &fantasy.Response{FinishReason: fantasy.FinishReasonStop}
	for _, c := range s.calls {
		r.Content = append(r.Content, fantasy.ToolCallContent{ToolCallID: c.ID, ToolName: c.Name, Input: c.Arguments})
		r.FinishReason = fantasy.FinishReasonToolCalls
	}
	s.calls = nil
	return r, nil
}

func (s *script) Stream(context.Context, fantasy.Call) (fantasy.StreamResponse, error) {
	var parts []fantasy.StreamPart
	end := fantasy.StreamPart{Type: fantasy.StreamPartTypeFinish, FinishReason: fantasy.FinishReasonStop}
	for _, c := range s.calls {
		if s.breaks {
			c.ID += "-lost"
		}
		parts = append(parts, fantasy.StreamPart{Type: fantasy.StreamPartTypeToolCall, ID: c.ID, ToolCallName: c.Name, ToolCallInput: c.Arguments})
		end.FinishReason = fantasy.FinishReasonToolCalls
	}
	if s.breaks {
		busy := &fantasy.ProviderError{StatusCode: 429, ResponseHeaders: map[string]string{"retry-after-ms": "1"}}
		s.breaks, end = false, fantasy.StreamPart{Type: fantasy.StreamPartTypeError, Error: busy}
	} else {
		s.calls = nil
	}
	return slices.Values(append(parts, end)), nil
}

func newTools(w *scenario.World) (tools []fantasy.AgentTool) {
	for _, name := range scenario.Tools {
		tools = append(tools, fantasy.NewParallelAgentTool(name, name, func(_ context.Context, in scenario.Args, c fantasy.ToolCall) (fantasy.ToolResponse, error) {
			text, err := w.Call(name, in)
			return fantasy.NewTextResponse(c.ID + c.Input + text), err // without ids, results have no order
		}))
	}
	return tools
}

type retry struct{ fantasy.AgentTool }

func (r retry) Run(ctx context.Context, c fantasy.ToolCall) (fantasy.ToolResponse, error) {
	if response, err := r.AgentTool.Run(ctx, c); !errors.Is(err, scenario.ErrAgain) {
		return response, err
	}
	return r.AgentTool.Run(ctx, c)
}

const brokenStream scenario.Hazard = "broken stream"

func host(t testing.TB, w *scenario.World, guard *adapter.Guard, h scenario.Hazard) scenario.Send {
	model, tools := new(script), newTools(w)
	if h == scenario.RetryInside {
		tools[1] = retry{tools[1]}
	}
	if guard != nil {
		tools = kwfantasy.Tools(guard, tools...)
	}
	if h == scenario.RetryOutside {
		tools[1] = retry{tools[1]}
	}
	agent := fantasy.NewAgent(model, fantasy.WithTools(tools...))
	if guard != nil {
		agent = kwfantasy.Agent(guard, agent)
	}
	return func(calls []adapter.Call) []string {
		model.calls, model.breaks = calls, h == brokenStream
		var r *fantasy.AgentResult
		var err error
		if h == scenario.Serial {
			r, err = agent.Generate(t.Context(), fantasy.AgentCall{Prompt: "go"})
		} else {
			r, err = agent.Stream(t.Context(), fantasy.AgentStreamCall{Prompt: "go"})
		}
		require.NoError(t, err)
		results := make([]string, len(calls))
		for _, result := range r.Steps[0].Content.ToolResults() {
			out, _ := result.Result.(fantasy.ToolResultOutputContentText)
			for i, c := range calls {
				if text, ok := strings.CutPrefix(out.Text, c.ID+c.Arguments); ok {
					results[i] = text
				}
			}
		}
		return results
	}
}

func TestScenarios(t *testing.T) {
	scenario.Test(t, host, map[scenario.Hazard]string{scenario.Interrupt: "fantasy has no interrupts"})
}

func TestStepIsRetried(t *testing.T) { scenario.Repeat(t, host, brokenStream) }

func TestAgentIsNotWrapped(t *testing.T) {
	guard, err := adapter.New(adapter.Config{})
	require.NoError(t, err)
	_, err = kwfantasy.Tools(guard, newTools(nil)...)[0].Run(t.Context(), fantasy.ToolCall{})
	require.ErrorContains(t, err, "wrap the agent with kwfantasy.Agent")
}

// A recorder keeps the responses of a guarded tool, as fantasy does until it encodes them.
type recorder struct {
	fantasy.AgentTool
	responses chan fantasy.ToolResponse
}

func (r recorder) Run(ctx context.Context, c fantasy.ToolCall) (fantasy.ToolResponse, error) {
	response, err := r.AgentTool.Run(ctx, c)
	r.responses <- response
	return response, err
}

func TestALaterCallDoesNotChangeAnEarlierImage(t *testing.T) {
	canvas := []byte{0}
	draw := func(context.Context, struct{}, fantasy.ToolCall) (fantasy.ToolResponse, error) {
		canvas[0]++
		return fantasy.NewImageResponse(canvas, "image/bmp"), nil
	}
	guard, err := adapter.New(adapter.Config{})
	require.NoError(t, err)
	guarded := kwfantasy.Tools(guard, fantasy.NewAgentTool("draw", "Draws.", draw))[0]
	r := recorder{guarded, make(chan fantasy.ToolResponse, 2)}
	model := &script{calls: []adapter.Call{
		{ID: "a", Name: "draw", Arguments: "{}"},
		{ID: "b", Name: "draw", Arguments: "{}"},
	}}
	agent := kwfantasy.Agent(guard, fantasy.NewAgent(model, fantasy.WithTools(r)))
	_, err = agent.Stream(t.Context(), fantasy.AgentStreamCall{Prompt: "go"})
	require.NoError(t, err)
	require.Len(t, r.responses, 2)
	one, other := <-r.responses, <-r.responses
	require.ElementsMatch(t, [][]byte{{1}, {2}}, [][]byte{one.Data, other.Data})
}

func TestDescribe(t *testing.T) {
	scenario.Check(t, func(w *scenario.World) ([]adapter.Tool, error) { return kwfantasy.Describe(newTools(w)...) })
}

func BenchmarkIndependent(b *testing.B) { scenario.Benchmark(b, host) }
