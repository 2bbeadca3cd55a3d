package kwgenkit_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/firebase/genkit/go/ai"
	"github.com/firebase/genkit/go/genkit"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/scenario"
	"github.com/keywave-go/keywave/tool/adapter/kwgenkit"
)

func TestResume(t *testing.T) {
	t.Run("restart", func(t *testing.T) { scenario.TestResume(t, resumer(false)) })
	t.Run("respond", func(t *testing.T) { scenario.TestResume(t, resumer(true)) })
}

// resumer restarts the interrupted tools, or responds in their place.
func resumer(responds bool) scenario.Resumer {
	return func(t testing.TB, guard *adapter.Guard, body scenario.Body, calls []adapter.Call) (results []string) {
		for i := range calls {
			calls[i].ID = "" // as from Gemini
		}
		g, s := genkit.Init(t.Context()), &script{calls: calls, results: make([]string, len(calls))}
		options := &ai.ModelOptions{Supports: &ai.ModelSupports{Tools: true, Multiturn: true}}
		model := genkit.DefineModel(g, "test/resume", options,
			func(ctx context.Context, req *ai.ModelRequest, _ ai.ModelStreamCallback) (*ai.ModelResponse, error) {
				if len(req.Messages) == 1 {
					return s.generate(ctx, req, nil)
				}
				return &ai.ModelResponse{Request: req, Message: ai.NewModelTextMessage("Done.")}, nil
			})
		var edit ai.Tool = genkit.DefineTool(g, "edit", "", func(ctx *ai.ToolContext, in scenario.Args) (string, error) {
			text, err := body(ctx, "edit", in)
			if errors.Is(err, scenario.ErrAgain) {
				return "", ctx.Interrupt(nil)
			}
			return text, err
		})
		generate := func(opts ...ai.GenerateOption) *ai.ModelResponse {
			response, err := kwgenkit.Generate(t.Context(), guard, g, append(opts, ai.WithModel(model), ai.WithTools(edit))...)
			require.NoError(t, err)
			return response
		}

		paused := generate(ai.WithPrompt("go"))
		var restarts, responses []*ai.Part
		for _, p := range paused.Interrupts() {
			file := p.ToolRequest.Input.(map[string]any)["file"].(string)
			restarts = append(restarts, edit.Restart(p, nil))
			responses = append(responses, edit.Respond(p, file+"?", nil))
		}
		resumption := ai.WithToolRestarts(restarts...)
		if responds {
			resumption = ai.WithToolResponses(responses...)
		}
		request := generate(ai.WithMessages(paused.History()...), resumption).Request
		for _, p := range request.Messages[2].Content {
			text := p.ToolResponse.Output.(string)
			if strings.HasPrefix(text, "Not run") {
				text = ""
			}
			results = append(results, text)
		}
		return results
	}
}
