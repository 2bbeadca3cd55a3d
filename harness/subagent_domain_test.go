package harness_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

func TestOnlyADomainKeepsAnAbandonedInnerCallBeforeALaterOne(t *testing.T) {
	for hasDomain, want := range map[bool]string{true: "inner later", false: "later inner"} {
		synctest.Test(t, func(t *testing.T) {
			written := make(chan string, 2)
			claims := func(none) (plan.Call, error) { return plan.Writes("a"), nil }
			writer := func(name string, takes, timeout time.Duration) *tool.Tool {
				return newTool(t, tool.Spec[none, string]{
					Name: name, Classify: claims, Timeout: timeout,
					Run: func(context.Context, none) (string, error) {
						time.Sleep(takes)
						written <- name
						return "done", nil
					},
				})
			}
			inner := harness.Config{Tools: newSet(t, writer("inner", time.Minute, time.Second))}
			subAgent, _, _ := newAgent(t, inner, calls("inner"), says("ok"))
			delegate := newTool(t, tool.Spec[none, string]{
				Name: "delegate", MakesCalls: true, Classify: claims,
				Run: func(ctx context.Context, _ none) (string, error) { return subAgent.Ask(ctx, "Write.") },
			})
			outer := harness.Config{Tools: newSet(t, delegate, writer("later", 0, 0))}
			if hasDomain {
				outer.Domain = exec.NewDomain()
			}
			agent, _, _ := newAgent(t, outer, calls("delegate", "later"), says("ok"))
			_, err := agent.Ask(t.Context(), "Work.")
			require.NoError(t, err)
			assert.Equal(t, want, <-written+" "+<-written)
		})
	}
}
