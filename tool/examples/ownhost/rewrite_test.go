package main

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// appending returns a hook on edits that adds to their text after a while. It ignores a cancel.
func appending(text string, after time.Duration) Hook {
	return hookOn(func(_ context.Context, _ string, args *Args) error {
		time.Sleep(after)
		args.Text += text
		return nil
	}, "edit")
}

// currentPath maps the former path of a file, which is in the folder "old", to its present one.
func currentPath(path string) string { return strings.TrimPrefix(path, "old/") }

func mapPath(_ context.Context, _ string, args *Args) error {
	args.Path = currentPath(args.Path)
	return nil
}

var editOldPath = Call{"edit", Args{Path: "old/list", Text: ", milk"}}

func TestTheUserAndTheToolGetARewrittenCallButTheHistoryDoesNot(t *testing.T) {
	c := join(newWorkspace(t), 0)
	var asked, seenAfter string
	c.user.Ask = func(_ context.Context, question string) (string, error) {
		asked = question
		return "yes", nil
	}
	watcher := hookOn(func(_ context.Context, _ string, args *Args) error {
		seenAfter = args.Text
		return nil
	}, "edit")
	c.user.Hooks = Hooks{
		Before: []Hook{appending(", tea", 0), appending(", jam", 0)},
		After:  []Hook{appending(", too late", 0), watcher},
	}
	results, err := c.dispatch(t.Context(), []Call{edit, read})
	require.NoError(t, err)
	assert.Equal(t, []Result{{Call: edit, Text: "edited"}, {Call: read, Text: "bread, milk, tea, jam"}}, results)
	assert.Equal(t, `Allow edit("list", ", milk, tea, jam")? "bread" becomes "bread, milk, tea, jam"`, asked)
	assert.Equal(t, ", milk, tea, jam", seenAfter)
}

// The preview fails for these calls as the model wrote them, so it must not precede the hooks.
func TestAHookCanRepairAPathOrCreateTheFile(t *testing.T) {
	c := join(newWorkspace(t), 0)
	create := func(_ context.Context, _ string, args *Args) error {
		return c.workspace.root.WriteFile(args.Path, nil, 0o666)
	}
	c.user.Hooks.Before = []Hook{hookOn(mapPath, "edit")}
	results, _ := c.send(t, read, editOldPath, read)
	assert.Equal(t, []string{"bread", "edited", "bread, milk"}, results)

	c.user.Hooks.Before = []Hook{hookOn(create, "edit")}
	results, _ = c.send(t, editNotes)
	assert.Equal(t, []string{"edited"}, results)
	assert.Equal(t, ", new", notes(t, c.workspace))
}

func TestTheChecksAfterAHookSeeWhatHasChangedDuringIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := join(newWorkspace(t), time.Hour)
		c.user.Hooks.Before = []Hook{appending(", tea", time.Minute)}
		time.AfterFunc(time.Second, func() { c.readOnly.Store(true) })
		results, took := c.send(t, edit)
		assert.Equal(t, []string{"The call did not run: the conversation is read-only"}, results)
		assert.Equal(t, time.Minute, took, "nobody is asked")
	})
}

// editThroughOwnPathHook runs edits in a host whose own hook maps paths, and returns their errors.
// The claims also name the mapped path of the call that source returns.
func editThroughOwnPathHook(t *testing.T, w Workspace, source func(*pendingCall) Call, calls ...Call) (errs []error) {
	c, hook := join(w, 0), hookOn(mapPath, "edit")
	hook.Uses = plan.Free()
	c.user.Hooks.Before = []Hook{hook}
	c.slowDown("edit", time.Minute)
	options := []exec.Option{exec.In(w.domain)}
	claims := func(call *pendingCall) plan.Call {
		mapped := currentPath(source(call).Args.Path)
		return c.withHookClaims(call.Name, orAlone(w.root.Writes(call.Args.Path, mapped)))
	}
	approve := func(ctx context.Context, call *pendingCall) error {
		return c.runHooksBefore(ctx, call, claims, options)
	}
	run := func(ctx context.Context, call *pendingCall) (string, error) {
		return c.tools["edit"].Run(ctx, call.Args)
	}
	answer := func(_ *pendingCall, _ string, err error) { errs = append(errs, err) }
	var pending []*pendingCall
	for _, call := range calls {
		pending = append(pending, &pendingCall{Call: call, original: call})
	}
	assert.NoError(t, exec.EachApproved(t.Context(), pending, claims, approve, run, answer, options...))
	return errs
}

func TestAHostsOwnHookMayMapAPathIfTheCallClaimsBoth(t *testing.T) {
	original := func(call *pendingCall) Call { return call.original }
	rewritten := func(call *pendingCall) Call { return call.Call }
	editNested := Call{"edit", Args{Path: "old/old/notes"}} // its mapped path could be mapped again
	synctest.Test(t, func(t *testing.T) {
		w, start := newWorkspace(t), time.Now()
		require.NoError(t, w.root.Mkdir("old", 0o777))
		require.NoError(t, w.root.WriteFile("old/notes", nil, 0o666))
		var editing sync.WaitGroup
		editing.Go(func() {
			assert.Equal(t, []error{nil, nil}, editThroughOwnPathHook(t, w, original, editNested, editOldPath))
			assert.Equal(t, time.Minute, time.Since(start), "the edits overlap")
		})
		synctest.Wait()
		results, _ := join(w, 0).send(t, read)
		assert.Equal(t, []string{"bread, milk"}, results, "another conversation waits for the new path")
		editing.Wait()

		assert.ErrorIs(t, editThroughOwnPathHook(t, w, rewritten, editNested)[0], exec.ErrChanged)
	})
}

func TestARewriteMustNotRemoveMakesCalls(t *testing.T) {
	c := join(newWorkspace(t), 0)
	c.tools["serve"] = Tool{Claims: func(in Args) plan.Call { return plan.Call{MakesCalls: in.Path == "old/list"} }}
	c.user.Hooks.Before = []Hook{hookOn(mapPath, "serve")}
	results, _ := c.send(t, Call{"serve", editOldPath.Args})
	assert.Contains(t, results[0], "did not run: "+exec.ErrChanged.Error())
}

func TestOnlyHooksThatSucceedInTimeChangeTheCall(t *testing.T) {
	refusing := hookOn(func(_ context.Context, _ string, args *Args) error {
		args.Text += ", jam"
		return errors.New("not today")
	}, "edit")
	for name, hooks := range map[string][]Hook{
		"refused":   {appending(", tea", 0), refusing},
		"abandoned": {appending(", tea", time.Minute)},
	} {
		synctest.Test(t, func(t *testing.T) {
			c, call := join(newWorkspace(t), 0), &pendingCall{Call: edit}
			c.user.Hooks.Before = hooks
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			alone := func(*pendingCall) plan.Call { return plan.Call{} }
			err := c.runHooksBefore(ctx, call, alone, []exec.Option{exec.GracePeriod(time.Second)})
			assert.Error(t, err, name)
			time.Sleep(time.Hour)
			assert.Equal(t, edit, call.Call, name)
		})
	}
}

// The stop comes after a second, and the grace period ends after six. A hook that ends just then
// rewrites the call while answer reports it, which -race would show if they shared the arguments.
func TestAStopDuringARewriteReportsTheCallOfTheModel(t *testing.T) {
	w := newWorkspace(t)
	for _, takes := range []time.Duration{2 * time.Second, 6 * time.Second, time.Minute} {
		for range 10 {
			synctest.Test(t, func(t *testing.T) {
				w.domain = exec.NewDomain()
				c := join(w, 0)
				var shown []string
				c.user.Show = func(text string) { shown = append(shown, text) }
				c.user.Hooks.Before = []Hook{appending(", tea", takes)}
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				results, _ := c.dispatch(ctx, []Call{edit})
				stopped := Result{Call: edit, Text: "The call did not run: context deadline exceeded", Failed: true}
				assert.Equal(t, []Result{stopped}, results, takes)
				assert.Equal(t, []string{"not run: " + edit.String()}, shown, takes)

				later, _ := join(w, 0).send(t, read) // it waits for an abandoned hook
				assert.Equal(t, []string{"bread"}, later, takes)
			})
		}
	}
}
