package codemode_test

import (
	"context"
	"encoding/json"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/codemode"
	"github.com/keywave-go/keywave/tool"
)

// What the model reads after a program is true.

func TestRefusedCallsHaveNoEffects(t *testing.T) {
	deny := &tool.Pipeline{Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
		if c.Call.Name == "shell" {
			return tool.Verdict{}, nil
		}
		return tool.Verdict{Action: tool.Allow}, nil
	}}
	r := run(t, deny, newJournal().tools(t), codemode.Options{}, `await Promise.all([tools.shell(), tools.read({wrong: 1})])`)
	assert.Equal(t, tool.ProgramFailed, r.Code)
	assert.Contains(t, r.Text(), "The program failed (exception): ToolCallError: shell was not run: it is not allowed.")
	assert.Contains(t, r.Text(), "None of its calls ran.")
	assert.NotContains(t, r.Text(), "await")
}

func TestEffectsOfAFailedProgram(t *testing.T) {
	r := run(t, new(tool.Pipeline), newJournal().tools(t), codemode.Options{}, `await tools.edit({path: "a"}); await tools.edit({path: "b"}); await tools.none()`)
	assert.Contains(t, r.Text(), "2 of its calls ran. The effects stay.")
}

func TestCallThatDoesNotStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stuck := newTool(t, tool.Spec[struct{}, string]{Name: "stuck", Run: func(context.Context, struct{}) (string, error) {
			time.Sleep(time.Hour)
			return "late", nil
		}})
		r := run(t, new(tool.Pipeline), newSet(t, stuck), codemode.Options{}, `tools.stuck(); await new Promise(f => setTimeout(f, 10)); return "done"`)
		assert.Equal(t, `done
Errors that the program has not handled:
- tools.stuck: stuck was cancelled, but did not stop and may still be running (the program has ended). It may have had an effect: check before you try again.`, r.Text())
		time.Sleep(time.Hour)
	})
}

// A failure can come so late that the program does not see it any more.
func TestUnseenFailure(t *testing.T) {
	r := runGo(t, newJournal().tools(t), func(call func(name, arguments string) *promise) (codemode.Outcome, error) {
		call("read", `{"path":"a"}`).await()
		call("fail", `{}`).await()
		call("fail", `{}`).await()
		return codemode.Outcome{Value: json.RawMessage(`"done"`), Unsettled: []int{0, 1}}, nil
	})
	assert.Regexp(t, "^done\n.*\n- tools.read: call 1\n.*\nErrors that the program has not handled:\n- tools.fail: boom$", r.Text())
}

func TestCancelledProgram(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancelCause(t.Context())
		time.AfterFunc(10*time.Millisecond, func() { cancel(errors.New("the user pressed stop")) })
		results, err := tool.Run(ctx, newView(t, newJournal().tools(t), codemode.Options{}), []tool.Call{program(t, `
			console.log("so far"); await tools.edit({path: "a"}); await tools.read({path: "b", ms: 1000})`)})
		require.Error(t, err)
		assert.Equal(t, tool.Cancelled, results[0].Code)
		for _, want := range []string{"run_code was cancelled while it ran (the user pressed stop).", "so far", "2 of its calls ran.", "tools.read: read was cancelled"} {
			assert.Contains(t, results[0].Text(), want)
		}
	})
}

// What the declarations allow works.
func TestDeclaredArguments(t *testing.T) {
	r := run(t, new(tool.Pipeline), newJournal().tools(t), codemode.Options{}, `return (await Promise.all([{path: "a"}, {path: "b", ms: undefined}].map(tools.read))).join()`)
	assert.Equal(t, "a,b", r.Text())
}

// A review that changes what the model reads changes what programs read, too.
func TestRedactedResult(t *testing.T) {
	p := &tool.Pipeline{Review: func(_ context.Context, c *tool.Invocation, r tool.Result) (tool.Result, error) {
		if c.Parent != nil {
			r.Content = tool.Text("redacted").Content
		}
		return r, nil
	}}
	assert.Equal(t, "redacted", run(t, p, newJournal().tools(t), codemode.Options{}, `return await tools.read({path: "secret"})`).Text())
}
