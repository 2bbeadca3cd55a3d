package kwgenkit_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/firebase/genkit/go/ai"
	"github.com/firebase/genkit/go/genkit"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/scenario"
	"github.com/keywave-go/keywave/tool/adapter/kwgenkit"
)

// A script is a model that makes its calls until each has run.
type script struct {
	calls   []adapter.Call
	results []string
	byRef   bool // or by position
	streams bool
}

func (s *script) generate(ctx context.Context, req *ai.ModelRequest, stream ai.ModelStreamCallback) (*ai.ModelResponse, error) {
	if s.streams {
		if err := stream(ctx, &ai.ModelResponseChunk{Content: []*ai.Part{ai.NewTextPart("ok")}}); err != nil {
			return nil, err
		}
	}
	for i, p := range req.Messages[len(req.Messages)-1].Content {
		if r := p.ToolResponse; r != nil && !strings.HasPrefix(r.Output.(string), "Not run") {
			if s.byRef {
				i = slices.IndexFunc(s.calls, func(c adapter.Call) bool { return c.ID == r.Ref })
			}
			s.results[i] = r.Output.(string)
		}
	}
	m := ai.NewModelTextMessage("ok")
	for i, c := range s.calls {
		if s.results[i] == "" {
			m.Content = append(m.Content, ai.NewToolRequestPart(&ai.ToolRequest{Ref: c.ID, Name: c.Name, Input: json.RawMessage(c.Arguments)}))
		}
	}
	return &ai.ModelResponse{Request: req, Message: m}, nil
}

func (s *script) define(g *genkit.Genkit) ai.GenerateOption {
	options := &ai.ModelOptions{Supports: &ai.ModelSupports{Tools: true, Multiturn: true}}
	return ai.WithModel(genkit.DefineModel(g, "test/script", options, s.generate))
}

func newTools(w *scenario.World, h scenario.Hazard) (tools []ai.Tool) {
	for _, name := range scenario.Tools {
		tools = append(tools, ai.NewTool(name, name, func(ctx *ai.ToolContext, in scenario.Args) (string, error) {
			text, err := w.Call(name, in)
			switch {
			case !errors.Is(err, scenario.ErrAgain):
				return text, err
			case h == scenario.Interrupt:
				return "", ctx.Interrupt(nil)
			}
			return w.Call(name, in)
		}))
	}
	return tools
}

func host(t testing.TB, w *scenario.World, guard *adapter.Guard, h scenario.Hazard) scenario.Send {
	g, tools := genkit.Init(t.Context()), newTools(w, h)
	genkit.RegisterAction(g, tools[1]) // the other one stays unregistered
	s := &script{byRef: guard == nil || h == scenario.Interrupt}
	model := s.define(g)
	generate := func(opts ...ai.GenerateOption) (*ai.ModelResponse, error) {
		if opts = append(opts, model, ai.WithTools(tools[0], tools[1])); guard == nil {
			return genkit.Generate(t.Context(), g, opts...)
		}
		return kwgenkit.Generate(t.Context(), guard, g, opts...)
	}
	return func(calls []adapter.Call) []string {
		s.calls, s.results = slices.Clone(calls), make([]string, len(calls))
		if h == scenario.Interrupt { // the results of equal calls cannot be corrected then
			s.calls[0].Arguments = `{"file":"./a"}`
		}
		r, err := generate(ai.WithPrompt("go"))
		require.NoError(t, err)
		if h == scenario.Interrupt {
			require.Len(t, r.Interrupts(), 1)
			_, err = generate(ai.WithMessages(r.History()...), ai.WithToolRestarts(tools[1].Restart(r.Interrupts()[0], nil)))
			require.NoError(t, err)
		}
		return s.results
	}
}

func TestScenarios(t *testing.T) {
	scenario.Test(t, host, map[scenario.Hazard]string{
		scenario.Serial:       "Genkit has no such setting",
		scenario.Unknown:      "it ends the run, see TestBadCallEndsTheRun",
		scenario.Invalid:      "it ends the run, see TestBadCallEndsTheRun",
		scenario.RetryOutside: "Genkit 1.4 has no middleware for tools",
	})
}

func TestBadCallEndsTheRun(t *testing.T) {
	guard, err := adapter.New(adapter.Config{})
	require.NoError(t, err)
	for name, want := range map[string]string{"missing": `"missing" not found`, "edit": "file is required"} {
		g := genkit.Init(t.Context())
		edit := ai.NewTool("edit", "", func(*ai.ToolContext, scenario.Args) (string, error) { return "", nil })
		s := &script{calls: []adapter.Call{{Name: name, Arguments: `{}`}, {Name: "edit", Arguments: `{"file":"a"}`}}, results: make([]string, 2)}
		_, err := kwgenkit.Generate(t.Context(), guard, g, s.define(g), ai.WithTools(edit), ai.WithPrompt("go"))
		require.ErrorContains(t, err, want)
	}
}

func TestDescribe(t *testing.T) {
	scenario.Check(t, func(w *scenario.World) ([]adapter.Tool, error) {
		return kwgenkit.Describe(newTools(w, scenario.Plain)...)
	})
}

func BenchmarkIndependent(b *testing.B) { scenario.Benchmark(b, host) }
