package owntype

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// This file checks what exec/OWNTYPE.md says about undo and caches.

// A slowCall waits before it runs.
type slowCall struct {
	tool  Tool
	name  string
	delay time.Duration
}

func (c slowCall) args() json.RawMessage {
	return fmt.Appendf(nil, `{"name":%q,"text":"new"}`, c.name)
}

func newEditor(t *testing.T, claimsStack bool) (e *editor, read, edit, undo Tool) {
	world := tooltest.Directory(project)
	root, err := world.New()
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, world.Close(root)) })
	e = &editor{root: root, claimsStack: claimsStack}
	tools := e.tools()
	return e, tools[0], tools[1], tools[2]
}

func (e *editor) dispatch(ctx context.Context, domain exec.Domain, answer func(slowCall, string, error), calls ...slowCall) error {
	claims := func(c slowCall) plan.Call { return c.tool.Claims(c.args()) }
	approve := func(context.Context, slowCall) error { return nil }
	run := func(ctx context.Context, c slowCall) (string, error) {
		time.Sleep(c.delay)
		return e.run(ctx, c.tool, c.args())
	}
	return exec.EachApproved(ctx, calls, claims, approve, run, answer, exec.In(domain), exec.GracePeriod(time.Second))
}

func TestUndoTakesBackTheLastEditOnlyWithTheKey(t *testing.T) {
	for claimsStack, want := range map[bool]string{true: "restored b", false: "restored a"} {
		for _, agents := range []int{1, 2} {
			e, _, edit, undo := newEditor(t, claimsStack)
			synctest.Test(t, func(t *testing.T) {
				domain, last := exec.NewDomain(), ""
				calls := []slowCall{{edit, "a", time.Minute}, {edit, "b", 0}, {tool: undo}}
				if agents == 2 { // the other agent is stopped, but its edit does not notice
					ctx, cancel := context.WithTimeout(t.Context(), time.Second)
					defer cancel()
					isAbandoned := func(_ slowCall, _ string, err error) { assert.IsType(t, new(exec.AbandonedError), err) }
					require.Error(t, e.dispatch(ctx, domain, isAbandoned, calls[0]))
					calls = calls[1:]
				}
				require.NoError(t, e.dispatch(t.Context(), domain, func(_ slowCall, text string, _ error) { last = text }, calls...))
				assert.Equal(t, want, last, "%d agents", agents)
			})
		}
	}
}

func TestAnswerCanSeeALaterEdit(t *testing.T) {
	e, read, edit, _ := newEditor(t, true)
	synctest.Test(t, func(t *testing.T) {
		var seen []string
		answer := func(c slowCall, inRun string, _ error) {
			inAnswer, _ := e.read(t.Context(), c.args())
			seen = append(seen, inRun+" "+inAnswer)
		}
		calls := []slowCall{{read, "b", time.Second}, {read, "a", 0}, {edit, "a", 0}}
		require.NoError(t, e.dispatch(t.Context(), exec.NewDomain(), answer, calls...))
		assert.Equal(t, []string{"two two", "one new", "edited new"}, seen)
	})
}
