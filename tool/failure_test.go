package tool_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/tool"
)

func TestRunTimeoutCountsNoWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		edit := newTool(t, tool.Spec[act, string]{Name: "act", Classify: act.class, RunTimeout: 5 * time.Second,
			Run: func(ctx context.Context, a act) (string, error) { return takes(a.Takes)(ctx) }})
		message := acts(act{Writes: "a"}, act{Writes: "a", Takes: 4 * time.Second}, act{Writes: "a", Takes: 6 * time.Second})
		message = append(message, call("search", ""))
		results := run(t, new(tool.Pipeline), newSet(t, edit, free(t, "search", takes(time.Minute))), message...)
		assert.Equal(t, []tool.Code{"", "", tool.TimedOut, ""}, codes(results))
		assert.Contains(t, results[2].Text(), "after 5s")
	})
}

func TestT9AFailureInAnOrdinaryResultSkipsDependents(t *testing.T) {
	tools := newSet(t, newTool(t, tool.Spec[act, bool]{Name: "act", Classify: act.class,
		Run:    func(_ context.Context, a act) (bool, error) { return a.Fails, nil },
		Failed: func(killed bool) bool { return killed }}))
	results := run(t, careful(nil), tools, acts(act{Writes: "a"}, act{Writes: "a", Fails: true}, act{Writes: "a"})...)
	assert.Equal(t, []tool.Code{"", "", tool.NotRun}, codes(results))
	assert.False(t, results[1].IsError)
}

func TestAPolicyCanFailACallInPlainWords(t *testing.T) {
	p := &tool.Pipeline{Policy: func(context.Context, *tool.Invocation) (tool.Verdict, error) {
		return tool.Verdict{Action: tool.Fail, Reason: "there is no such file"}, nil
	}}
	r := run(t, p, newSet(t, free(t, "edit", done)), call("edit", ""))[0]
	assert.Equal(t, tool.NotRun, r.Code)
	assert.Equal(t, "there is no such file", r.Text())
}
