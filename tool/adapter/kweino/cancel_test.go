package kweino_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/cloudwego/eino/adk"
	"github.com/cloudwego/eino/callbacks"
	"github.com/cloudwego/eino/components/tool"
	"github.com/cloudwego/eino/components/tool/utils"
	"github.com/cloudwego/eino/compose"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/scenario"
	"github.com/keywave-go/keywave/tool/adapter/kweino"
)

func TestACancelWhileAToolWorks(t *testing.T) {
	inStream := func(f editFunc) tool.BaseTool { return must(utils.InferStreamTool("edit", "edit", later(f))) }
	inEnhancedStream := func(f editFunc) tool.BaseTool {
		return must(utils.InferEnhancedStreamTool("edit", "edit", later(withParts(f))))
	}
	for name, c := range map[string]cancelCase{
		"in a stream":           {inStream, adk.CancelImmediate, true},
		"in an enhanced stream": {inEnhancedStream, adk.CancelImmediate, true},
		"before its stream":     {toolKinds["stream"], adk.CancelImmediate, false},
		"without a stream":      {toolKinds["plain"], adk.CancelImmediate, false},
		"after the calls":       {inStream, adk.CancelAfterToolCalls, false},
	} {
		for _, streaming := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/streaming=%t", name, streaming), func(t *testing.T) { c.test(t, streaming) })
		}
	}
}

type cancelCase struct {
	newEdit func(editFunc) tool.BaseTool
	mode    adk.CancelMode
	isCut   bool // while the tool works
}

// test cancels a run in which X works and Y is queued. It runs in real time, because the copies of
// a stream wait on a mutex, which stops the clock of testing/synctest.
func (c cancelCase) test(t *testing.T, streaming bool) {
	ctx, started, mayEnd := t.Context(), make(chan string, 4), make(chan struct{})
	edit := c.newEdit(func(_ context.Context, in scenario.Args) (string, error) {
		started <- in.Text
		<-mayEnd
		return in.Text, nil
	})
	queued, settle := context.WithCancel(ctx)
	defer settle()
	observer := func(ctx context.Context, call adapter.Call, _ exec.Caller) (context.Context, func(adapter.Event)) {
		return ctx, func(e adapter.Event) {
			if call.ID == "Y" && e.Step == exec.Settled {
				settle()
			}
		}
	}
	// The cut of a stream races with the run's error. This lets the cut win.
	delay := func(ctx context.Context, _ *callbacks.RunInfo, _ error) context.Context {
		if c.isCut {
			<-queued.Done()
		}
		return ctx
	}
	slow := callbacks.NewHandlerBuilder().OnErrorFn(delay).Build()
	guard, model := must(adapter.New(adapter.Config{Observer: observer})), &script{calls: edits("XY")}
	conf := &compose.ToolsNodeConfig{Tools: []tool.BaseTool{edit}}
	handler := kweino.Install(guard, conf)
	agent := newAgent(t, "editor", model, conf)
	runner := adk.NewRunner(ctx, adk.RunnerConfig{Agent: agent, CheckPointStore: store{}, EnableStreaming: streaming})
	cancellable, cancel := adk.WithCancel()
	events := runner.Query(ctx, "go", adk.WithCallbacks(slow, handler), adk.WithCheckPointID("run"), cancellable)
	require.Equal(t, "X", <-started)
	cancel(adk.WithAgentCancelMode(c.mode))

	otherSession := func(patience time.Duration) error {
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		return guard.NewOrder().Run(ctx, edits("Z")[0], func(context.Context) error { return nil })
	}
	if c.isCut {
		assert.NoError(t, otherSession(time.Minute), "the limit that the package states")
	} else {
		assert.ErrorIs(t, otherSession(20*time.Millisecond), context.DeadlineExceeded)
	}

	if c.mode == adk.CancelAfterToolCalls {
		close(mayEnd)
		assert.Equal(t, "Y", <-started)
	}
	_, err := interruptsOf(events)
	assert.ErrorContains(t, err, "cancel")
	if c.mode == adk.CancelImmediate {
		close(mayEnd)
	}
	<-queued.Done()
	assert.Empty(t, started)

	drain(t, must(runner.Resume(ctx, "run", adk.WithCallbacks(handler))))
	require.Len(t, model.results, 2)
	assert.Equal(t, "X", model.results[0])
	assert.Regexp(t, "^Y$|the run has ended", model.results[1])
}
