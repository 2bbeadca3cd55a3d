package main

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

func hookOn(run func(context.Context, string, *Args) error, tools ...string) Hook {
	return Hook{Matches: func(tool string) bool { return slices.Contains(tools, tool) }, Run: run}
}

// sleeping returns a hook's Run that ignores a cancel.
func sleeping(d time.Duration) func(context.Context, string, *Args) error {
	return func(context.Context, string, *Args) error {
		time.Sleep(d)
		return nil
	}
}

func failingWith(text string) func(context.Context, string, *Args) error {
	return func(context.Context, string, *Args) error { return errors.New(text) }
}

func notes(t *testing.T, w Workspace) string {
	text, err := w.root.ReadFile("notes")
	assert.NoError(t, err)
	return string(text)
}

var editNotes = Call{"edit", Args{Path: "notes", Text: ", new"}}

// joinWithFormatter returns a conversation in which every read has a hook. That takes a minute to
// rewrite the file "notes", which the read does not claim, and it ignores a cancel.
func joinWithFormatter(t *testing.T, w Workspace, isBefore bool, uses plan.Call) *Conversation {
	require.NoError(t, w.root.WriteFile("notes", []byte("old"), 0o666))
	formatter := hookOn(func(context.Context, string, *Args) error {
		formatted := strings.ToUpper(notes(t, w))
		time.Sleep(time.Minute)
		return w.root.WriteFile("notes", []byte(formatted), 0o666)
	}, "read")
	formatter.Uses = uses
	c := join(w, 0)
	if isBefore {
		c.user.Hooks.Before = []Hook{formatter}
	} else {
		c.user.Hooks.After = []Hook{formatter}
	}
	return c
}

// editAgainIfStale does what a model does if the file has changed since its preview.
func editAgainIfStale(ctx context.Context, t *testing.T, c *Conversation, edit Call) {
	results, err := c.dispatch(ctx, []Call{edit})
	if strings.Contains(results[0].Text, "changed since the user saw the preview") {
		results, err = c.dispatch(ctx, []Call{edit})
	}
	assert.NoError(t, err)
	assert.Equal(t, []string{"edited"}, texts(results))
}

func TestAFormatterLosesNoEditThatBeginsWhileItRuns(t *testing.T) {
	for name, scene := range map[string]func(*testing.T, *Conversation){
		"another conversation": func(t *testing.T, c *Conversation) {
			time.AfterFunc(time.Second, func() { editAgainIfStale(t.Context(), t, join(c.workspace, 0), editNotes) })
			c.send(t, read)
		},
		"a background agent": func(t *testing.T, c *Conversation) {
			start := c.add("start", inItsMessageOnly, func(ctx context.Context) {
				detached := exec.Detach(ctx)
				time.AfterFunc(time.Second, func() { editAgainIfStale(detached, t, c.subAgent("edit"), editNotes) })
			})
			c.send(t, start, read)
		},
		"after a stop": func(t *testing.T, c *Conversation) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			start := time.Now()
			_, err := c.dispatch(ctx, []Call{read})
			assert.ErrorIs(t, err, context.DeadlineExceeded)
			assert.Equal(t, 6*time.Second, time.Since(start), "the grace period counts once")
			editAgainIfStale(t.Context(), t, c, editNotes)
		},
	} {
		for _, isBefore := range []bool{true, false} {
			for _, kind := range []string{"a user's", "the host's own", "undeclared"} {
				synctest.Test(t, func(t *testing.T) {
					w := newWorkspace(t)
					uses, want := plan.Call{}, "OLD, new"
					switch kind {
					case "the host's own":
						uses = orAlone(w.root.Writes("notes"))
					case "undeclared": // the control
						uses, want = plan.Free(), "OLD"
					}
					scene(t, joinWithFormatter(t, w, isBefore, uses))
					time.Sleep(time.Hour)
					assert.Equal(t, want, notes(t, w), "%s, %s hook, before: %v", name, kind, isBefore)
				})
			}
		}
	}
}

func TestAHookDoesNotDelayTheStopOfABackgroundAgent(t *testing.T) {
	for makesCalls, want := range map[bool]time.Duration{true: 0, false: time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			c := join(newWorkspace(t), 0)
			c.user.Hooks.Before = []Hook{hookOn(sleeping(0), "stop")}
			agent, stopAgent := context.WithTimeout(t.Context(), time.Hour)
			defer stopAgent()
			watch := c.add("watch", plan.Reads("log"), func(ctx context.Context) { <-ctx.Done() })
			stop := c.add("stop", plan.Call{MakesCalls: makesCalls}, func(context.Context) { stopAgent() })
			go c.subAgent("watch").dispatch(agent, []Call{watch})
			synctest.Wait()
			results, took := c.send(t, stop)
			assert.Equal(t, []string{"ok"}, results)
			assert.Equal(t, want, took)
			synctest.Wait()
		})
	}
}

func TestAHookHoldsUpOnlyItsTenant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorkspace(t)
		joinAs := func(tenant string) *Conversation {
			c := join(w, 0)
			c.options = []exec.Option{exec.Tenant(func(context.Context) (string, error) { return tenant, nil })}
			return c
		}
		hooked := joinAs("a")
		hooked.user.Hooks.Before = []Hook{hookOn(sleeping(10*time.Minute), "read")}
		go hooked.send(t, read)
		synctest.Wait()
		_, inAnother := joinAs("b").send(t, read)
		_, inTheSame := joinAs("a").send(t, read)
		assert.Zero(t, inAnother)
		assert.Equal(t, 10*time.Minute, inTheSame)
		synctest.Wait()
	})
}

func TestHooksCountAgainstASharedLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shared := exec.Shared(semaphore.NewWeighted(2))
		var started atomic.Int32
		hook := hookOn(func(context.Context, string, *Args) error {
			started.Add(1)
			time.Sleep(time.Second)
			return nil
		}, "read")
		var conversations sync.WaitGroup
		for range 6 {
			c := join(newWorkspace(t), 0)
			c.options = []exec.Option{shared}
			c.user.Hooks.Before = []Hook{hook}
			conversations.Go(func() { c.subAgent("read").send(t, read) })
		}
		synctest.Wait()
		assert.EqualValues(t, 2, started.Load())
		conversations.Wait()
		assert.EqualValues(t, 6, started.Load())
	})
}

func TestAQuestionAfterAHookDelaysNoOtherConversation(t *testing.T) {
	for _, waiting := range []Call{question, edit, askingReview} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorkspace(t)
			asking := join(w, time.Hour)
			asking.user.Hooks.Before = []Hook{hookOn(sleeping(0), "ask_user", "edit", "review")}
			var running sync.WaitGroup
			running.Go(func() { asking.send(t, waiting) })
			synctest.Wait()
			_, took := join(w, 0).send(t, read)
			assert.Zero(t, took, waiting)
			running.Wait()
		})
	}
}

// Another conversation runs one build of a minute after another.
func TestOnlyACallWithAHookBeforeItWaitsTwice(t *testing.T) {
	hooks := []Hook{hookOn(sleeping(time.Second), "read")}
	for want, hooks := range map[time.Duration]Hooks{
		2*time.Minute + time.Second: {Before: hooks},
		time.Minute + time.Second:   {After: hooks},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorkspace(t)
			busy, hooked := join(w, 0), join(w, 0)
			hooked.user.Hooks = hooks
			build := busy.add("build", plan.Call{}, func(context.Context) { time.Sleep(time.Minute) })
			var building sync.WaitGroup
			building.Go(func() { busy.send(t, build, build, build) })
			synctest.Wait()
			_, took := hooked.send(t, read)
			assert.Equal(t, want, took)
			building.Wait()
		})
	}
}

func TestAHookDoesNotStartAfterAStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := join(newWorkspace(t), 0)
		c.user.Hooks.Before = []Hook{hookOn(func(context.Context, string, *Args) error {
			t.Error("the hook has run")
			return nil
		}, "edit")}
		build := c.add("build", plan.Call{}, func(context.Context) { time.Sleep(time.Minute) })
		go c.subAgent("build").send(t, build)
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		results, _ := c.dispatch(ctx, []Call{edit})
		assert.Equal(t, []string{"The call did not run: context deadline exceeded"}, texts(results))
		time.Sleep(time.Minute)
	})
}

func TestAStopDuringAHookSkipsTheNextOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, start := join(newWorkspace(t), 0), time.Now()
		slow := hookOn(sleeping(2*time.Second), "edit")
		c.user.Hooks.Before = []Hook{slow, slow}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		results, _ := c.dispatch(ctx, []Call{edit})
		assert.Equal(t, []string{"The call did not run: context deadline exceeded"}, texts(results))
		assert.Equal(t, 2*time.Second, time.Since(start))
	})
}

func TestAHookThatFailsOrPanicsRefusesItsCallUnasked(t *testing.T) {
	for want, run := range map[string]func(context.Context, string, *Args) error{
		"not today":         failingWith("not today"),
		"there was a crash": func(context.Context, string, *Args) error { panic("not today") },
	} {
		synctest.Test(t, func(t *testing.T) {
			captureLog(t)
			c := join(newWorkspace(t), time.Hour)
			c.user.Hooks.Before = []Hook{hookOn(run, "edit"), hookOn(sleeping(time.Hour), "edit")}
			results, took := c.send(t, edit, read)
			assert.Regexp(t, "^The call did not run: "+want, results[0])
			assert.Equal(t, "bread", results[1])
			assert.Zero(t, took)
		})
	}
}

func TestAFailedHookAfterAToolKeepsItsResult(t *testing.T) {
	c := join(newWorkspace(t), 0)
	c.user.Hooks.After = []Hook{hookOn(failingWith("no formatter"), "edit")}
	results, err := c.dispatch(t.Context(), []Call{edit})
	require.NoError(t, err)
	want := "edited\nThe call has run, but a hook after it has failed: no formatter"
	assert.Equal(t, []Result{{Call: edit, Text: want}}, results)
}

func TestNoHookFollowsAFailedTool(t *testing.T) {
	c := join(newWorkspace(t), 0)
	c.user.Hooks.After = []Hook{hookOn(func(context.Context, string, *Args) error {
		t.Error("the hook has run")
		return nil
	}, "read")}
	results, err := c.dispatch(t.Context(), []Call{{"read", Args{Path: "missing"}}})
	require.NoError(t, err)
	assert.True(t, results[0].Failed)
}

func TestAHookMustPassItsContextToAnAgent(t *testing.T) {
	for passesItOn, want := range map[bool]time.Duration{true: 0, false: time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			c := join(newWorkspace(t), 0)
			outer, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			c.user.Hooks.Before = []Hook{hookOn(func(ctx context.Context, _ string, _ *Args) error {
				if !passesItOn {
					ctx = outer
				}
				_, err := c.subAgent("read").work(ctx, "check")
				return err
			}, "edit")}
			_, took := c.send(t, edit)
			assert.Equal(t, want, took)
		})
	}
}

func TestCallsWithoutAUsersHookStillOverlap(t *testing.T) {
	for want, hook := range map[time.Duration]Hook{
		time.Minute:     hookOn(sleeping(0), "edit"),
		3 * time.Minute: hookOn(sleeping(0), "read"),
		// The host's own hooks take turns, but their calls overlap.
		time.Minute + 3*time.Second: {Matches: func(string) bool { return true }, Run: sleeping(time.Second), Uses: plan.Free()},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := join(newWorkspace(t), 0)
			c.user.Hooks.Before = []Hook{hook}
			c.slowDown("read", time.Minute)
			_, took := c.send(t, read, read, read)
			assert.Equal(t, want, took)
		})
	}
}
