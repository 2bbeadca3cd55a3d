package adapter_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/rules"
)

// The README shows these rules.
var subAgents = rules.Rules{
	// The usual choice. Each keeps its place in its message, and other sessions do not wait for it.
	"review": {MakesCalls: true, Reads: []rules.Use{{Default: "."}}}, // reads all files
	"work":   {MakesCalls: true, Writes: []rules.Use{{Path: "dir"}}}, // writes one directory

	// These may write any file, so they run one by one.
	"task": {MakesCalls: true, Writes: []rules.Use{{Default: "."}}},

	// These always overlap, and give up the order: they can miss an earlier edit of their message.
	"explore": {MakesCalls: true},

	// Conflicting calls of all sessions wait for it, and its inner calls may use only this directory.
	// Set exec.StrictNesting, which refuses inner calls without a rule.
	"refactor": rules.WritesPath("dir"),

	// Its inner calls may use anything, and all other calls wait.
	"migrate": {},
}

func TestTheRulesForSubAgentsDoWhatTheREADMESays(t *testing.T) {
	const refused = "refused"
	for name, want := range map[string]struct{ inner, outer []string }{
		"review":   {inner: []string{"1s", "1s", "1s"}, outer: []string{"1s", "1s"}},
		"work":     {inner: []string{"1s", "1s", "1s"}, outer: []string{"1s", "0s"}},
		"task":     {inner: []string{"1s", "1s", "1s"}, outer: []string{"1s", "1s"}},
		"explore":  {inner: []string{"1s", "1s", "1s"}, outer: []string{"0s", "0s"}},
		"refactor": {inner: []string{"1s", refused, refused}, outer: []string{"1s", "0s"}},
		"migrate":  {inner: []string{"1s", "1s", "1s"}, outer: []string{"1s", "1s"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			guard, err := adapter.New(adapter.Config{
				Rules:   rules.Rules{name: subAgents[name], "edit": rules.WritesPath("file")},
				Root:    rules.Recorded("/"),
				Options: []exec.Option{exec.StrictNesting()},
			})
			require.NoError(t, err)
			inside := adapter.Call{ID: "1", Name: "edit", Arguments: `{"file":"src/a"}`}
			outside := adapter.Call{ID: "2", Name: "edit", Arguments: `{"file":"b"}`}
			undeclared := adapter.Call{ID: "3", Name: "shell"}

			start := time.Now()
			startsAt := func(context.Context, string) (string, error) { return time.Since(start).String(), nil }
			tools := map[string]myTool{"edit": startsAt, "shell": startsAt}
			var inner []string
			tools[name] = func(ctx context.Context, _ string) (string, error) {
				time.Sleep(time.Second)
				inner = runMessage(ctx, guard, tools, []adapter.Call{inside, outside, undeclared})
				return "", nil
			}
			subAgent := adapter.Call{ID: "0", Name: name, Arguments: `{"dir":"src"}`}
			outer := runMessage(t.Context(), guard, tools, []adapter.Call{subAgent, inside, outside})

			assert.Equal(t, want.outer, outer[1:], name)
			require.Len(t, inner, len(want.inner))
			for i, result := range want.inner {
				if result == refused {
					assert.Contains(t, inner[i], exec.ErrUncovered.Error(), name)
				} else {
					assert.Equal(t, result, inner[i], name)
				}
			}
		})
	}
}

// bucketPaths has keys that package rules does not know.
type bucketPaths struct{}

func (bucketPaths) Reads(...string) (plan.Call, error)  { return plan.Reads("bucket"), nil }
func (bucketPaths) Writes(...string) (plan.Call, error) { return plan.Writes("bucket"), nil }

func TestASubAgentThatDoesNotFitItsRuleStillHoldsNothing(t *testing.T) {
	for _, root := range []rules.Paths{rules.Recorded("/"), bucketPaths{}} {
		guard, err := adapter.New(adapter.Config{Rules: subAgents, Root: root})
		require.NoError(t, err)
		class, err := guard.Classify(adapter.Call{Name: "work"})
		assert.ErrorContains(t, err, "dir is missing")
		assert.True(t, class.MakesCalls)
		read, _ := root.Reads("a")
		assert.True(t, plan.Conflict(class, read))
	}
}
