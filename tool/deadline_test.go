package tool_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
)

func TestATimeoutGivesTheSameCodeWithAndWithoutACause(t *testing.T) {
	killed := func(ctx context.Context) (string, error) {
		<-ctx.Done()
		return "", errors.New("signal: killed")
	}
	tools := newSet(t, free(t, "killed", killed), free(t, "obeys", takes(time.Hour)), free(t, "asks", done),
		newTool(t, tool.Spec[none, string]{Name: "external", External: true}))
	p := &tool.Pipeline{
		Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			if c.Call.Name == "asks" {
				return tool.Verdict{Action: tool.Ask}, nil
			}
			return tool.Verdict{Action: tool.Allow}, nil
		},
		Approve: func(ctx context.Context, _ tool.Question) (tool.Answer, error) {
			<-ctx.Done()
			return tool.Answer{}, ctx.Err()
		},
	}
	for name, want := range map[string]struct {
		timeout, cancel tool.Code
		effect          string
	}{
		"killed":   {tool.TimedOut, "", "may have had an effect"},
		"obeys":    {tool.TimedOut, tool.Cancelled, "may have had an effect"},
		"external": {tool.TimedOut, tool.Cancelled, "may have had an effect"},
		"asks":     {tool.ApprovalUnavailable, tool.NotRun, "Nothing was done"},
	} {
		for _, cause := range []error{nil, errors.New("the shop is closing")} {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeoutCause(t.Context(), time.Minute, cause)
				defer cancel()
				results, err := p.Run(ctx, tools, calls(name))
				require.ErrorIs(t, err, context.Cause(ctx))
				assert.Equal(t, want.timeout, results[0].Code, "%s, cause %v", name, cause)
				assert.Contains(t, results[0].Text(), want.effect)
				assert.Contains(t, results[0].Text(), context.Cause(ctx).Error())

				ctx, cancel = context.WithTimeoutCause(t.Context(), time.Minute, cause)
				time.AfterFunc(time.Second, cancel)
				results, _ = p.Run(ctx, tools, calls(name))
				assert.Equal(t, want.cancel, results[0].Code, "%s, cancelled before its deadline", name)
			})
		}
	}
}
