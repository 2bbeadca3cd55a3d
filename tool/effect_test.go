package tool_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

func TestTheModelLearnsThatACallHasRunBeforeMiddlewareFailed(t *testing.T) {
	const warning = "\npay was run before this error. It may have had an effect: check before you try again."
	type step = func() (tool.Result, error)
	succeeds := func() (tool.Result, error) { return tool.Text("paid"), nil }
	fails := func() (tool.Result, error) { return tool.Result{}, errors.New("down") }
	declines := func() (tool.Result, error) { return tool.Result{IsError: true}, nil }
	denies := func() (tool.Result, error) { return tool.Result{Code: tool.Denied}, errors.New("down") }
	rollsBack := func() (tool.Result, error) {
		return tool.Result{Code: tool.Withheld, Content: tool.Text("The payment was rolled back.").Content}, nil
	}
	once := []step{succeeds}
	for name, c := range map[string]struct {
		class      plan.Call
		readOnly   bool
		cancels    bool
		runs       []step // of the body
		middleware step
		want       string
	}{
		"exclusive":        {runs: once, middleware: fails, want: "down" + warning},
		"a write":          {class: plan.Writes("k"), runs: once, middleware: fails, want: "down" + warning},
		"no claims":        {class: plan.Free(), runs: once, middleware: fails, want: "down" + warning},
		"an error result":  {runs: once, middleware: declines, want: "it failed, and did not say why" + warning},
		"a code beside it": {runs: once, middleware: denies, want: "down" + warning},
		"one good run":     {runs: []step{fails, succeeds, fails}, middleware: fails, want: "down" + warning},
		"a cancel":         {cancels: true, runs: once, middleware: fails, want: "down" + warning},
		"a read":           {class: plan.Reads("k"), runs: once, middleware: fails, want: "down"},
		"ReadOnly":         {readOnly: true, runs: once, middleware: fails, want: "down"},
		"no run":           {middleware: fails, want: "down"},
		"the tool's error": {runs: []step{fails, declines}, middleware: fails, want: "down"},
		"no error":         {runs: once, middleware: succeeds, want: "paid"},
		"a rollback":       {runs: once, middleware: rollsBack, want: "The payment was rolled back."},
		"a late rollback":  {cancels: true, runs: once, middleware: rollsBack, want: "The payment was rolled back."},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var body step
			pay := newTool(t, tool.Spec[none, tool.Result]{
				Name: "pay", ReadOnly: c.readOnly,
				Classify: func(none) (plan.Call, error) { return c.class, nil },
				Run:      func(context.Context, none) (tool.Result, error) { return body() },
			})
			middleware := func(next tool.Handler) tool.Handler {
				return func(ctx context.Context, in *tool.Invocation) (tool.Result, error) {
					for _, body = range c.runs {
						_, _ = next(ctx, in)
					}
					if c.cancels {
						cancel()
					}
					return c.middleware()
				}
			}
			p := &tool.Pipeline{Middleware: []tool.Middleware{middleware}}
			results, _ := p.Run(ctx, newSet(t, pay), calls("pay"))
			assert.Equal(t, c.want, results[0].Text())
		})
	}
}

func TestABudgetKeepsTheWarningOfAnEffect(t *testing.T) {
	long := `"` + strings.Repeat("down ", 1000) + `"`
	for _, block := range []tool.Block{{Text: long}, {JSON: []byte(long)}, {File: &tool.File{Data: []byte(long)}}} {
		audit := func(next tool.Handler) tool.Handler {
			return func(ctx context.Context, in *tool.Invocation) (tool.Result, error) {
				_, err := next(ctx, in)
				return tool.Result{IsError: true, Content: []tool.Block{block, block}}, err
			}
		}
		p := &tool.Pipeline{Middleware: []tool.Middleware{audit}, Budget: tool.Budget{Result: 512}}
		results := run(t, p, newSet(t, free(t, "pay", done)), calls("pay")...)
		assert.Contains(t, results[0].Text(), "pay was run before this error. It may have had an effect")
	}
}
