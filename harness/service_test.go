package harness_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

func TestAlwaysBelongsToTheSessionInTheLog(t *testing.T) {
	refund := free(t, "refund", takes(0))
	for _, called := range []*tool.Tool{refund, silentProgram(t, refund)} {
		questions, scope := 0, "small"
		shared := &tool.Pipeline{
			Policy: func(ctx context.Context, c *tool.Invocation) (tool.Verdict, error) {
				verdict, err := askAbout("refund")(ctx, c)
				verdict.Scope = scope
				return verdict, err
			},
			Approve: func(context.Context, tool.Question) (tool.Answer, error) {
				questions++
				return tool.Answer{Allow: true, Session: true}, nil
			},
		}
		asks := func(store *records) bool {
			before := questions
			model := &script{messages: []session.Message{calls(called.Name)}}
			config := harness.Config{Model: model.model, Tools: newSet(t, called), Pipeline: shared}
			agent, err := harness.New(t.Context(), openLog(t, store), config)
			require.NoError(t, err)
			_, err = agent.Ask(t.Context(), "go")
			require.NoError(t, err)
			return questions > before
		}
		first := new(records)
		assert.True(t, asks(first))
		assert.False(t, asks(first), "the next request of the session")
		assert.True(t, asks(new(records)), "another session")
		scope = "large"
		assert.True(t, asks(first), "another scope")
		own := new(tool.Session)
		shared.Session = func(context.Context) *tool.Session { return own }
		assert.True(t, asks(first), "the host keeps the answers itself")
		assert.False(t, asks(first))
	}
}

func TestUndeclaredToolRunsAloneInItsTenantOnly(t *testing.T) {
	type tenantKey struct{}
	synctest.Test(t, func(t *testing.T) {
		undeclared := newTool(t, tool.Spec[none, string]{
			Name: "undeclared",
			Run:  func(ctx context.Context, _ none) (string, error) { return takes(time.Minute)(ctx) },
		})
		tenant := exec.Tenant(func(ctx context.Context) (string, error) { return ctx.Value(tenantKey{}).(string), nil })
		config := harness.Config{Tools: newSet(t, undeclared), Domain: exec.NewDomain(), Options: []exec.Option{tenant}}
		start := time.Now()
		var sessions sync.WaitGroup
		for _, name := range []string{"a", "a", "b", "c"} {
			agent, _, _ := newAgent(t, config, calls("undeclared"))
			sessions.Go(func() {
				_, err := agent.Ask(context.WithValue(t.Context(), tenantKey{}, name), "go")
				assert.NoError(t, err)
			})
		}
		sessions.Wait()
		assert.Equal(t, 2*time.Minute, time.Since(start))
	})
}

func TestGroupBoundsSubAgents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		inner := harness.Config{Tools: newSet(t, free(t, "work", takes(time.Minute)))}
		delegate := newTool(t, tool.Spec[none, string]{
			Name: "delegate", MakesCalls: true,
			Classify: func(none) (plan.Call, error) { return plan.Free(), nil },
			Run: func(ctx context.Context, _ none) (string, error) {
				agent, _, _ := newAgent(t, inner, calls("work"))
				return agent.Ask(ctx, "go")
			},
		})
		group := exec.Group(semaphore.NewWeighted(2), "delegate")
		config := harness.Config{Tools: newSet(t, delegate), Domain: exec.NewDomain(), Options: []exec.Option{group}}
		agent, _, _ := newAgent(t, config, calls(slices.Repeat([]string{"delegate"}, 6)...))
		start := time.Now()
		_, err := agent.Ask(t.Context(), "go")
		require.NoError(t, err)
		assert.Equal(t, 3*time.Minute, time.Since(start))
	})
}

func TestDetachedWorkCanAskItsOwnAgent(t *testing.T) {
	var agent *harness.Agent
	reported := make(chan error)
	background := free(t, "background", func(ctx context.Context) (string, error) {
		detached := exec.Detach(ctx)
		go func() {
			_, err := agent.Ask(detached, "the export has finished")
			reported <- err
		}()
		return "started", nil
	})
	config := harness.Config{Tools: newSet(t, background, free(t, "work", takes(0))), Domain: exec.NewDomain()}
	agent, log, _ := newAgent(t, config, calls("background"), says("it runs"), calls("work"))
	_, err := agent.Ask(t.Context(), "go")
	require.NoError(t, err)
	require.NoError(t, <-reported)
	assert.Equal(t, []string{"1.1.1", "2.1.1"}, codes(log))
}
