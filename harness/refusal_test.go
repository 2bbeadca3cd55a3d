package harness_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func TestNoCallOfARefusedMessageRuns(t *testing.T) {
	for reason, want := range map[string]int{"refusal": 0, "content_filter": 0, "length": 1, "retry policy exhausted": 1} {
		ran := 0
		pay := newTool(t, tool.Spec[struct{}, int]{Name: "pay", Run: func(context.Context, struct{}) (int, error) {
			ran++
			return ran, nil
		}})
		model := func(context.Context, harness.Request) (session.Message, error) {
			call := tool.Call{Name: "pay", Arguments: "{}"}
			return session.Message{Calls: []tool.Call{call, call}, CutOff: true, StopReason: reason}, nil
		}
		log := session.OpenMemory()
		agent, err := harness.New(t.Context(), log, harness.Config{Model: model, Tools: newSet(t, pay), MaxSteps: 1})
		require.NoError(t, err)
		_, err = agent.Ask(t.Context(), "Pay.")
		require.ErrorIs(t, err, harness.ErrLimit)
		require.NoError(t, log.Close())
		assert.Equal(t, want, ran, reason)
	}
}
