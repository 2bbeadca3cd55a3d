package codemode_test

import (
	"cmp"
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/codemode"
	"github.com/keywave-go/keywave/tool"
)

const effectsWarning = "The calls that it had made may have had an effect"

// failingAt returns a pipeline whose observer fails at a stage of the tool edit.
func failingAt(stage tool.Stage) *tool.Pipeline {
	return &tool.Pipeline{Observe: func(_ context.Context, e tool.Event) error {
		if e.Call.Call.Name == "edit" && e.Stage == stage {
			return errors.New("disk full")
		}
		return nil
	}}
}

func TestAFailedObserverIsReportedWithAWarning(t *testing.T) {
	const (
		catches = `await tools.shell({}); await tools.edit({path: "a"}).catch(() => {}); return "fine"`
		races   = `await Promise.race([tools.read({path: "a", ms: 1}), tools.edit({path: "b", ms: 9000})]); `
		waits   = `await tools.edit({path: "a", ms: 9000})`
	)
	for name, c := range map[string]struct {
		stage           tool.Stage
		source          string
		total, deadline time.Duration
		want            string
	}{
		"at a start":        {stage: tool.Started, source: catches, want: "fine"},
		"at a result":       {stage: tool.Settled, source: catches, want: "was stopped"},
		"at a commit":       {stage: tool.Committed, source: catches, want: "was stopped"},
		"after the end":     {stage: tool.Settled, source: races + `return "fine"`, want: "fine"},
		"after a throw":     {stage: tool.Settled, source: races + `throw 1`, want: "not known how many"},
		"after its timeout": {stage: tool.Settled, source: waits, total: time.Second, want: "took longer"},
		"after a cancel":    {stage: tool.Settled, source: waits, deadline: time.Second, want: "did not finish in time"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				resultWith := func(p *tool.Pipeline) tool.Result {
					ctx, cancel := context.WithTimeout(t.Context(), cmp.Or(c.deadline, time.Hour))
					defer cancel()
					view := newView(t, newJournal().tools(t), codemode.Options{Limits: codemode.Limits{Total: c.total}})
					results, _ := p.Run(ctx, view, []tool.Call{program(t, c.source)})
					return results[0]
				}
				r := resultWith(failingAt(c.stage))
				assert.True(t, r.IsError)
				assert.Contains(t, r.Text(), "disk full. "+effectsWarning)
				assert.Contains(t, r.Text(), c.want)
				assert.NotContains(t, r.Text(), "None of its calls ran")
				assert.NotContains(t, resultWith(new(tool.Pipeline)).Text(), effectsWarning)
			})
		})
	}
}

func TestAnObserverThatFailsBeforeAnyCallCausesNoWarning(t *testing.T) {
	r := run(t, failingAt(tool.Started), newJournal().tools(t), codemode.Options{}, `await tools.edit({path: "a"})`)
	assert.Contains(t, r.Text(), "None of its calls ran")
	assert.NotContains(t, r.Text(), effectsWarning)
}

func TestAnAbandonedCallIsNoFailureOfTheHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hang := newTool(t, tool.Spec[file, string]{Name: "hang", Timeout: time.Second, Run: func(context.Context, file) (string, error) {
			<-t.Context().Done()
			return "", nil
		}})
		r := run(t, new(tool.Pipeline), newSet(t, hang), codemode.Options{}, `return tools.hang({}).catch(e => e.message)`)
		assert.Contains(t, r.Text(), "may still be running")
		assert.False(t, r.IsError)
	})
}

// An observer and middleware that write to the same store fail together.
func TestMiddlewareThatFailsTooKeepsTheWarning(t *testing.T) {
	p := failingAt(tool.Started)
	p.Middleware = []tool.Middleware{func(next tool.Handler) tool.Handler {
		return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
			r, err := next(ctx, c)
			if err != nil || c.Parent != nil {
				return r, err
			}
			return r, errors.New("disk full")
		}
	}}
	r := run(t, p, newJournal().tools(t), codemode.Options{}, `await tools.shell({}); await tools.edit({}).catch(() => {})`)
	assert.Contains(t, r.Text(), "may have had an effect")
}
