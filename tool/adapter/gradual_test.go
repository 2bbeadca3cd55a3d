package adapter_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/rules"
)

// The README recommends these rules as a first step.
var gradual = rules.Rules{
	"edit": rules.WritesPath("file"),
	"*":    {MakesCalls: true}, // all other tools claim nothing
}

func TestGradualRulesOrderOnlyTheDeclaredTools(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		guard, err := adapter.New(adapter.Config{Rules: gradual, Root: rules.Recorded("/")})
		require.NoError(t, err)
		start := time.Now()
		endsAt := func(context.Context, string) (string, error) {
			time.Sleep(time.Second)
			return time.Since(start).String(), nil
		}
		results := runMessage(t.Context(), guard, map[string]myTool{"edit": endsAt, "other": endsAt}, []adapter.Call{
			{ID: "1", Name: "edit", Arguments: `{"file":"a"}`},
			{ID: "2", Name: "other", Arguments: `{"file":"a"}`},
			{ID: "3", Name: "edit", Arguments: `{"file":"a"}`},
			{ID: "4", Name: "other", Arguments: `{"file":"a"}`},
		})
		assert.Equal(t, []string{"1s", "1s", "2s", "1s"}, results)
	})
}

func TestGradualRulesLetASubAgentStartFromANewContext(t *testing.T) {
	for want, declared := range map[string]rules.Rules{
		"edited":                    gradual,
		"context deadline exceeded": {"edit": gradual["edit"]}, // it waits for its own parent
	} {
		synctest.Test(t, func(t *testing.T) {
			guard, err := adapter.New(adapter.Config{Rules: declared, Root: rules.Recorded("/")})
			require.NoError(t, err)
			tools := map[string]myTool{"edit": func(context.Context, string) (string, error) { return "edited", nil }}
			tools["task"] = func(context.Context, string) (string, error) {
				ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
				defer cancel()
				return runMessage(ctx, guard, tools, []adapter.Call{{Name: "edit", Arguments: `{"file":"a"}`}})[0], nil
			}
			assert.Contains(t, runMessage(t.Context(), guard, tools, []adapter.Call{{Name: "task"}})[0], want)
		})
	}
}
