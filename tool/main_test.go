package tool_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// file is the input of most tools here.
type file struct {
	Path string `json:"path"`
}

type none struct{}

func newTool[In, Out any](t require.TestingT, s tool.Spec[In, Out]) *tool.Tool {
	made, err := tool.New(s)
	require.NoError(t, err)
	return made
}

func newSet(t require.TestingT, tools ...*tool.Tool) *tool.Set {
	s, err := tool.NewSet(tools...)
	require.NoError(t, err)
	return s
}

// free returns a tool without arguments whose calls may overlap.
func free(t require.TestingT, name string, run func(context.Context) (string, error)) *tool.Tool {
	return newTool(t, tool.Spec[none, string]{
		Name:     name,
		Classify: func(none) (plan.Call, error) { return plan.Free(), nil },
		Run:      func(ctx context.Context, _ none) (string, error) { return run(ctx) },
	})
}

func done(context.Context) (string, error) { return "done", nil }

// takes returns a body that works for a while, unless it is cancelled.
func takes(d time.Duration) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		select {
		case <-time.After(d):
			return "done", nil
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
}

// calls returns calls without arguments.
func calls(names ...string) []tool.Call {
	all := make([]tool.Call, len(names))
	for i, name := range names {
		all[i].Name = name
	}
	return all
}

func call(name, arguments string) tool.Call { return tool.Call{Name: name, Arguments: arguments} }

// run runs calls that nothing stops.
func run(t require.TestingT, p *tool.Pipeline, tools tool.Tools, calls ...tool.Call) []tool.Result {
	results, err := p.Run(context.Background(), tools, calls)
	require.NoError(t, err)
	return results
}

func texts(results []tool.Result) []string {
	out := make([]string, len(results))
	for i, r := range results {
		out[i] = r.Text()
	}
	return out
}

func codes(results []tool.Result) []tool.Code {
	out := make([]tool.Code, len(results))
	for i, r := range results {
		out[i] = r.Code
	}
	return out
}

// busyDomain returns a domain in which another conversation writes a key for an hour.
func busyDomain(t *testing.T, key string) exec.Option {
	domain := exec.In(exec.NewDomain())
	hold := func(ctx context.Context, _ int) (string, error) { return takes(time.Hour)(ctx) }
	go exec.Run(t.Context(), []plan.Call{plan.Writes(key)}, hold, domain)
	synctest.Wait()
	return domain
}
