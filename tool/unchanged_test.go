package tool_test

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/tool"
)

func TestT16ACallThatAHookHasChangedDoesNotRun(t *testing.T) {
	type payment struct{ Cents int }
	pay := func(_ context.Context, in payment) (int, error) { return in.Cents, nil }
	other := newTool(t, tool.Spec[payment, int]{Name: "other", Run: pay})
	changes := map[string]struct {
		change func(*tool.Invocation)
		runs   bool
	}{
		"nothing":              {func(*tool.Invocation) {}, true},
		"the id":               {func(c *tool.Invocation) { c.Call.ID = "traced" }, true},
		"the spelling":         {func(c *tool.Invocation) { c.Arguments = json.RawMessage(`{ "Cents": 9e3 }`) }, true},
		"the arguments":        {func(c *tool.Invocation) { c.Arguments = json.RawMessage(`{"Cents":900}`) }, false},
		"their bytes":          {func(c *tool.Invocation) { copy(c.Arguments, `{"Cents":1000}`) }, false},
		"the model's text":     {func(c *tool.Invocation) { c.Call.Arguments = `{"Cents":900}` }, false},
		"the tool":             {func(c *tool.Invocation) { c.Tool = other }, false},
		"the name of the call": {func(c *tool.Invocation) { c.Call.Name = "other" }, false},
	}
	approving := func(when tool.AskWhen) func(func(*tool.Invocation)) *tool.Pipeline {
		return func(change func(*tool.Invocation)) *tool.Pipeline {
			return &tool.Pipeline{
				AskWhen: when,
				Policy: func(context.Context, *tool.Invocation) (tool.Verdict, error) {
					return tool.Verdict{Action: tool.Ask}, nil
				},
				Approve: func(_ context.Context, q tool.Question) (tool.Answer, error) {
					change(q.Call)
					return tool.Answer{Allow: true}, nil
				},
			}
		}
	}
	hooks := map[string]func(change func(*tool.Invocation)) *tool.Pipeline{
		"middleware, in a copy": func(change func(*tool.Invocation)) *tool.Pipeline {
			return &tool.Pipeline{Middleware: []tool.Middleware{func(next tool.Handler) tool.Handler {
				return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
					changed := *c
					change(&changed)
					return next(ctx, &changed)
				}
			}}}
		},
		"middleware, beside a copy": func(change func(*tool.Invocation)) *tool.Pipeline {
			return &tool.Pipeline{Middleware: []tool.Middleware{func(next tool.Handler) tool.Handler {
				return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
					before := *c
					change(c)
					return next(ctx, &before)
				}
			}}}
		},
		"policy": func(change func(*tool.Invocation)) *tool.Pipeline {
			return &tool.Pipeline{Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
				change(c)
				return tool.Verdict{Action: tool.Allow}, nil
			}}
		},
		"approval":       approving(tool.AskEach),
		"early approval": approving(tool.AskFirst),
	}
	tools := newSet(t, other, newTool(t, tool.Spec[payment, int]{Name: "refund", Run: pay}))
	refund := call("refund", `{"Cents":9000}`)
	for hook, pipeline := range hooks {
		for what, c := range changes {
			for _, result := range run(t, pipeline(c.change), tools, refund, refund) {
				if c.runs {
					assert.Equal(t, "9000", result.Text(), "%s changes %s", hook, what)
					continue
				}
				assert.Equal(t, tool.NotRun, result.Code, "%s changes %s", hook, what)
				assert.Contains(t, result.Text(), "a hook has changed", "%s changes %s", hook, what)
			}
		}
	}
}
