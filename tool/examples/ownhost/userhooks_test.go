package main

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
)

// These tests check the guide's advice on hooks whose effects the host does not know.

// A hookRule gives the claims of a call that such a hook matches.
type hookRule func(claims plan.Call) plan.Call

func asAdvised(claims plan.Call) plan.Call { return plan.Call{MakesCalls: claims.MakesCalls} }
func unchanged(claims plan.Call) plan.Call { return claims }
func exclusive(plan.Call) plan.Call        { return plan.Call{} }

func (c *Conversation) apply(rule hookRule, name string) {
	tool := c.tools[name]
	claims := tool.Claims
	tool.Claims = func(in Args) plan.Call { return rule(claims(in)) }
	c.tools[name] = tool
}

// joinWithHook returns a conversation in which every read has a hook. That takes a minute to
// rewrite the file "notes", which the read does not claim.
func joinWithHook(t *testing.T, w Workspace, rule hookRule) *Conversation {
	require.NoError(t, w.root.WriteFile("notes", []byte("old"), 0o666))
	c := join(w, time.Second)
	tool := c.tools["read"]
	tool.Run = func(ctx context.Context, in Args) (string, error) {
		formatted := strings.ToUpper(notes(t, w))
		time.Sleep(time.Minute)
		assert.NoError(t, w.root.WriteFile("notes", []byte(formatted), 0o666))
		return w.read(ctx, in)
	}
	c.tools["read"] = tool
	c.apply(rule, "read")
	return c
}

func notes(t *testing.T, w Workspace) string {
	text, err := w.root.ReadFile("notes")
	assert.NoError(t, err)
	return string(text)
}

var editNotes = Call{"edit", Args{Path: "notes", Text: ", new"}}

func TestAnUnknownHookLosesNoEditOfItsMessage(t *testing.T) {
	for want, rule := range map[string]hookRule{"OLD, new": asAdvised, "OLD": unchanged} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorkspace(t)
			results, _ := joinWithHook(t, w, rule).send(t, read, editNotes)
			assert.Equal(t, []string{"bread", "edited"}, results)
			assert.Equal(t, want, notes(t, w))
		})
	}
}

func TestAnUnknownHookLosesNoEditOfAnotherConversationEvenAfterACancel(t *testing.T) {
	for want, rule := range map[string]hookRule{"OLD, new": asAdvised, "OLD": unchanged} {
		for _, cancelAfter := range []time.Duration{time.Hour, 2 * time.Second} {
			synctest.Test(t, func(t *testing.T) {
				w := newWorkspace(t)
				hooked, other := joinWithHook(t, w, rule), join(w, 0)
				ctx, cancel := context.WithTimeout(t.Context(), cancelAfter)
				defer cancel()
				var running sync.WaitGroup
				running.Go(func() { _, _ = hooked.dispatch(ctx, []Call{read}) })
				synctest.Wait()

				results, _ := other.send(t, editNotes)
				if strings.Contains(results[0], "changed since the user saw the preview") {
					results, _ = other.send(t, editNotes)
				}
				running.Wait()
				time.Sleep(time.Minute) // for an abandoned hook
				assert.Equal(t, []string{"edited"}, results)
				assert.Equal(t, want, notes(t, w), "cancel after %v", cancelAfter)
			})
		}
	}
}

// The hook matches only the reviewer's inner read.
func TestASubAgentWithAnUnknownHookKeepsItsPlace(t *testing.T) {
	for _, tt := range []struct {
		rule hookRule
		want string
		err  error
	}{
		{asAdvised, "OLD, new", nil},
		{unchanged, "OLD, NEW", nil},                 // the edit overtakes the hook
		{exclusive, "old", context.DeadlineExceeded}, // the read waits for its parent
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorkspace(t)
			c := joinWithHook(t, w, asAdvised)
			onlyList := orAlone(w.root.Reads("list"))
			onlyList.MakesCalls = true
			c.declare("review", tt.rule(onlyList))
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			review := c.tools["review"]
			review.Run = func(context.Context, Args) (string, error) {
				time.Sleep(time.Minute)
				return c.subAgent("read").work(ctx, "check") // not with the context of its call
			}
			c.tools["review"] = review

			_, err := c.dispatch(ctx, []Call{{Name: "review"}, editNotes})
			assert.ErrorIs(t, err, tt.err)
			assert.Equal(t, tt.want, notes(t, w))
		})
	}
}

func TestAQuestionWithAnUnknownHookDelaysNoOtherConversation(t *testing.T) {
	for want, rule := range map[time.Duration]hookRule{0: asAdvised, time.Hour: exclusive} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorkspace(t)
			asking := join(w, time.Hour)
			asking.apply(rule, "ask_user")
			var running sync.WaitGroup
			running.Go(func() { asking.send(t, question) })
			synctest.Wait()
			_, took := join(w, 0).send(t, read)
			assert.Equal(t, want, took)
			running.Wait()
		})
	}
}
