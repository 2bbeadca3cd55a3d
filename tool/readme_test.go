package tool_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// This file runs the recipes of README.md.

type Search struct {
	Text   string `json:"text" jsonschema:"words to look for"`
	Status string `json:"status" jsonschema:"description=which orders,enum=open,enum=paid"`
	Limit  int    `json:"limit,omitempty" jsonschema:"default=20,minimum=1,maximum=100"`
}

func runOne(t *testing.T, p *tool.Pipeline, made *tool.Tool, arguments string) tool.Result {
	results, err := p.Run(t.Context(), newSet(t, made), []tool.Call{{Name: made.Name, Arguments: arguments}})
	require.NoError(t, err)
	return results[0]
}

func TestRecipeForArguments(t *testing.T) {
	find := func(_ context.Context, text, status string, limit int) ([]string, error) {
		return []string{text, status, fmt.Sprint(limit)}, nil
	}
	search, err := tool.New(tool.Spec[Search, []string]{
		Name:        "search",
		Description: "Find orders.",
		Classify:    func(Search) (plan.Call, error) { return plan.ReadsTree("orders"), nil },
		Run: func(ctx context.Context, in Search) ([]string, error) {
			limit := cmp.Or(in.Limit, 20)
			return find(ctx, in.Text, in.Status, limit)
		},
	})
	require.NoError(t, err)
	assert.JSONEq(t, `["tea","open","20"]`, runOne(t, new(tool.Pipeline), search, `{"text":"tea","status":"open"}`).Text())
	for _, wrong := range []string{`{"text":"a"}`, `{"text":"a","status":"lost"}`, `{"text":"a","status":"open","limit":101}`} {
		assert.Equal(t, tool.InvalidArguments, runOne(t, new(tool.Pipeline), search, wrong).Code)
	}
}

func TestRecipeForAnImageNeedsABudgetForFiles(t *testing.T) {
	png := make([]byte, 40_000)
	draw := newTool(t, tool.Spec[none, tool.Result]{Name: "draw", Run: func(context.Context, none) (tool.Result, error) {
		image := &tool.File{MediaType: "image/png", Data: png}
		return tool.Result{Content: []tool.Block{{File: image}}}, nil
	}})
	for _, files := range []int{0, 5 << 20} {
		r := runOne(t, &tool.Pipeline{Budget: tool.Budget{Result: 50_000, Files: files}}, draw, "{}")
		assert.Equal(t, files > 0, slices.ContainsFunc(r.Content, func(b tool.Block) bool { return b.File != nil }))
	}
}

var errBusy = errors.New("busy")

func retry(next tool.Handler) tool.Handler {
	return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
		r, err := next(ctx, c)
		if errors.Is(err, errBusy) && ctx.Err() == nil {
			return next(ctx, c)
		}
		return r, err
	}
}

func TestRecipeForARetryObeysAStop(t *testing.T) {
	for _, tt := range []struct {
		err      error
		stop     bool
		attempts int
	}{{errBusy, false, 2}, {errBusy, true, 1}, {io.EOF, false, 1}} {
		ctx, stop := context.WithCancel(t.Context())
		attempts := 0
		pay := newTool(t, tool.Spec[none, string]{Name: "pay", Run: func(ctx context.Context, _ none) (string, error) {
			attempts++
			if tt.stop {
				stop()
				<-ctx.Done()
			}
			return "", tt.err
		}})
		_, _ = (&tool.Pipeline{Middleware: []tool.Middleware{retry}}).Run(ctx, newSet(t, pay), []tool.Call{{Name: "pay"}})
		assert.Equal(t, tt.attempts, attempts)
		stop()
	}
}

func TestRecipeForTheSignedInUser(t *testing.T) {
	type user struct{ id string }
	userOf := func(ctx context.Context) user { return ctx.Value(userKey{}).(user) }
	emptyCart := func(ctx context.Context, id string) (string, error) {
		return "emptied " + id, exec.CheckClaims(ctx, plan.Writes("carts/"+id))
	}
	tools := newSet(t, newTool(t, tool.Spec[struct{}, string]{
		Name: "empty",
		ClassifyContext: func(ctx context.Context, _ struct{}) (plan.Call, error) {
			return plan.Writes("carts/" + userOf(ctx).id), nil
		},
		Run: func(ctx context.Context, _ struct{}) (string, error) { return emptyCart(ctx, userOf(ctx).id) },
	}))
	for _, id := range []string{"a", "b"} {
		results, err := tool.Run(context.WithValue(t.Context(), userKey{}, user{id}), tools, []tool.Call{{Name: "empty"}})
		require.NoError(t, err)
		assert.Equal(t, "emptied "+id, results[0].Text())
	}
}

func TestRecipeForALogLeavesOutPendingCalls(t *testing.T) {
	var out strings.Builder
	logger := slog.New(slog.NewTextHandler(&out, nil))
	p := &tool.Pipeline{
		Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			if c.Tool.Name == "refund" {
				return tool.Verdict{Action: tool.Ask}, nil
			}
			return tool.Verdict{Action: tool.Allow}, nil
		},
		Approve: func(context.Context, tool.Question) (tool.Answer, error) { return tool.Answer{}, tool.ErrPending },
		Observe: func(_ context.Context, e tool.Event) error {
			call := logger.With("call", e.Call.Index+1, "tool", e.Call.Call.Name, "arguments", e.Call.Call.Arguments)
			switch {
			case e.Stage == tool.Waiting:
				call.Info("waits", "for", e.Wait.String())
			case e.Stage == tool.Committed && e.Result.Code != tool.Pending:
				call.Info("ended", "failed", e.Result.IsError, "code", e.Result.Code, "result", e.Result.Text())
			}
			return nil // an error would stop the calls
		},
	}
	p.Middleware = append(p.Middleware, tool.Log(logger))
	writing := func(name, key string) *tool.Tool {
		return newTool(t, tool.Spec[none, string]{
			Name:     name,
			Classify: func(none) (plan.Call, error) { return plan.Writes(key), nil },
			Run:      func(context.Context, none) (string, error) { time.Sleep(time.Second); return "done", nil },
		})
	}
	tools := newSet(t, writing("ship", "orders/1"), writing("refund", "orders/2"))
	synctest.Test(t, func(t *testing.T) {
		results, _ := p.Run(t.Context(), tools, []tool.Call{{Name: "ship"}, {Name: "ship", Arguments: "{}"}, {Name: "refund"}})
		require.Equal(t, tool.Pending, results[2].Code)
	})
	assert.Contains(t, out.String(), `waits call=2 tool=ship arguments={} for="call 1 (write orders/1)"`)
	assert.Contains(t, out.String(), `ended call=2 tool=ship arguments={} failed=false code="" result=done`)
	assert.Equal(t, 2, strings.Count(out.String(), "tool=ship duration=1s"))
	assert.NotContains(t, out.String(), "ended call=3")
}

func TestRecipeForACancel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		work := newTool(t, tool.Spec[Search, string]{
			Name:     "work",
			Classify: func(in Search) (plan.Call, error) { return plan.Writes(in.Text), nil },
			Run: func(ctx context.Context, in Search) (string, error) {
				<-ctx.Done()
				switch in.Text {
				case "obeys":
					return "", fmt.Errorf("killed: %w", ctx.Err())
				case "fails":
					return "", io.ErrClosedPipe
				case "ignores":
					time.Sleep(time.Minute)
				}
				return "done", nil
			},
		})
		var calls []tool.Call
		for _, text := range []string{"obeys", "fails", "succeeds", "ignores", "obeys"} {
			calls = append(calls, tool.Call{Name: "work", Arguments: `{"status":"open","text":"` + text + `"}`})
		}
		ctx, cancel := context.WithCancelCause(t.Context())
		time.AfterFunc(time.Second, func() { cancel(errBusy) })
		results, err := tool.Run(ctx, newSet(t, work), calls, exec.GracePeriod(time.Second))
		assert.ErrorIs(t, err, errBusy)
		var got []tool.Code
		for _, r := range results {
			got = append(got, r.Code)
		}
		assert.Equal(t, []tool.Code{tool.Cancelled, "", tool.Cancelled, tool.Abandoned, tool.NotRun}, got)
		assert.Regexp(t, `(?s)may have had an effect.*killed`, results[0].Text())
		assert.Equal(t, io.ErrClosedPipe.Error(), results[1].Text())
		time.Sleep(time.Minute)
	})
}
