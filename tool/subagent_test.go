package tool_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// pausingClerk returns a tool whose sub-agent is left with an open question.
func pausingClerk(t *testing.T) *tool.Tool {
	ask := func(context.Context, *tool.Invocation) (tool.Verdict, error) {
		return tool.Verdict{Action: tool.Ask}, nil
	}
	subAgent := &tool.Pipeline{Policy: ask, Approve: later}
	tools := newSet(t, free(t, "refund", done))
	return newTool(t, tool.Spec[none, string]{
		Name: "clerk", MakesCalls: true,
		Run: func(ctx context.Context, _ none) (string, error) {
			_, err := subAgent.Run(ctx, tools, calls("refund"))
			assert.ErrorIs(t, err, tool.ErrPending)
			return "the refund waits for an approval", nil
		},
	})
}

// runInTurn makes each call in one lane when the result of the one before is known.
func runInTurn(ctx context.Context, tools tool.Tools, names ...string) ([]tool.Result, error) {
	lane, err := new(tool.Pipeline).Open(ctx, tools)
	if err != nil {
		return nil, err
	}
	defer lane.Close()
	var results []tool.Result
	committed := make(chan tool.Result, 1)
	for _, name := range names {
		_, err := lane.Submit(calls(name), func(_ int, r tool.Result) { committed <- r })
		if err != nil {
			return nil, err
		}
		results = append(results, <-committed)
	}
	return results, nil
}

func TestAProgramDoesNotGoOnAfterAPausedSubAgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ship := newTool(t, tool.Spec[none, string]{
			Name: "ship",
			Run:  func(context.Context, none) (string, error) { return "shipped", nil },
		})
		tools := newSet(t, pausingClerk(t), ship)

		ofModel, err := runInTurn(t.Context(), tools, "clerk", "ship")
		require.NoError(t, err)
		assert.Equal(t, "shipped", ofModel[1].Text(), "a model has read the result, and decides")

		var ofProgram []tool.Result
		program := newTool(t, tool.Spec[none, string]{
			Name: "program", MakesCalls: true,
			Run: func(ctx context.Context, _ none) (_ string, err error) {
				ofProgram, err = runInTurn(ctx, tools, "clerk", "ship")
				return "", err
			},
		})
		run(t, new(tool.Pipeline), newSet(t, program), calls("program")...)
		require.Equal(t, []tool.Code{"", tool.NotRun}, codes(ofProgram))
		assert.Contains(t, ofProgram[1].Text(), "its sub-agent waits for an approval")
	})
}

func TestT15APausedSubAgentStopsOnlyLaterCallsThatConflict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		manager := newTool(t, tool.Spec[none, []tool.Result]{
			Name: "manager", MakesCalls: true,
			Classify: func(none) (plan.Call, error) { return plan.Writes("b"), nil },
			Run: func(ctx context.Context, _ none) ([]tool.Result, error) {
				return tool.Run(ctx, newSet(t, pausingClerk(t)), calls("clerk"))
			},
		})
		before, after := acts(act{Writes: "a", Takes: 1}, act{Writes: "a", Later: "b"}), acts(act{Reads: "a"}, act{Reads: "b"})
		results := run(t, new(tool.Pipeline), newSet(t, actTool(t), manager), slices.Concat(before, calls("manager"), after)...)
		assert.Equal(t, []tool.Code{"", "", "", "", tool.NotRun}, codes(results))
	})
}

// A wait for a mutex would hang a bubble, so this test runs in real time.
func TestAnAbandonedSubAgentCanStillEnd(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	wake, inner := make(chan struct{}), make(chan []tool.Result)
	deaf := free(t, "deaf", func(ctx context.Context) (string, error) {
		cancel()
		<-wake
		results, err := tool.Run(ctx, newSet(t, free(t, "t", done)), calls("t"))
		inner <- results
		return "", err
	})
	results, _ := tool.Run(ctx, newSet(t, deaf), calls("deaf"), exec.GracePeriod(time.Millisecond))
	assert.Equal(t, tool.Abandoned, results[0].Code)
	close(wake)
	select {
	case results := <-inner:
		assert.Equal(t, []tool.Code{tool.NotRun}, codes(results))
	case <-time.After(time.Minute):
		t.Error("its message does not end")
	}
}
