package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// These tests check the guide's rule for hooks on hosts whose order differs from the example's.

// An order lists what a host does before it runs a tool: "deny", "hooks", "question" and "quota".
type order []string

// An orderedHost takes the steps of an order. It has only the tools read and edit.
type orderedHost struct {
	*playback
	counted int

	runHooks func(context.Context, *pendingCall) error
}

const deniedFile = "b"

func (h *orderedHost) take(ctx context.Context, steps order, call *pendingCall) (err error) {
	for _, step := range steps {
		switch {
		case step == "deny" && call.Args.Path == deniedFile:
			err = errors.New("denied")
		case step == "hooks":
			err = h.runHooks(ctx, call)
		case step == "question" && call.Name == "edit":
			call.preview, _ = h.checkAndPreview(call.Call) // all files of a scenario exist
			err = h.confirm(ctx, call)
		case step == "quota":
			h.counted++
			if h.counted > 3 {
				err = errors.New("no quota")
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// repeat takes the checks and the preview among the steps again, but does not ask or count.
func (h *orderedHost) repeat(steps order, call *pendingCall) error {
	if slices.Contains(steps, "deny") && call.Args.Path == deniedFile {
		return errors.New("denied")
	}
	preview, _ := h.checkAndPreview(call.Call)
	if slices.Contains(steps, "question") && preview != call.preview {
		return errors.New("the file has changed")
	}
	return nil
}

func outcomeOf(call *pendingCall, text string, err error) Result {
	if notRun, ok := err.(*exec.NotRunError); ok {
		err = notRun.Cause
	}
	return Result{Call: call.original, Text: fmt.Sprint(text, err)}
}

// serialLoop is the host before its port.
func (o order) serialLoop(ctx context.Context, p *playback, calls []Call) (results []Result) {
	h := &orderedHost{playback: p}
	h.runHooks = func(ctx context.Context, call *pendingCall) (err error) {
		call.Args, err = runUntilRefused(ctx, matching(p.user.Hooks.Before, call.Name), call.Call)
		return err
	}
	for _, original := range calls {
		call, text := &pendingCall{Call: original, original: original}, ""
		err := h.take(ctx, o, call)
		if err == nil {
			text, err = p.tools[call.Name].Run(ctx, call.Args)
		}
		results = append(results, outcomeOf(call, text, err))
	}
	return results
}

// ported returns the host with these steps in approve. For a call with hooks, run repeats those in
// repeated, and for other calls all of them.
func (o order) ported(repeated order) dispatcher {
	return func(ctx context.Context, p *playback, calls []Call) (results []Result) {
		options := []exec.Option{exec.In(p.workspace.domain)}
		claims := func(call *pendingCall) plan.Call {
			return p.withHookClaims(call.Name, p.tools[call.Name].Claims(call.Args))
		}
		h := &orderedHost{playback: p}
		h.runHooks = func(ctx context.Context, call *pendingCall) error {
			return p.runHooksBefore(ctx, call, claims, options)
		}
		approve := func(ctx context.Context, call *pendingCall) error { return h.take(ctx, o, call) }
		run := func(ctx context.Context, call *pendingCall) (string, error) {
			steps := o
			if len(matching(p.user.Hooks.Before, call.Name)) > 0 {
				steps = repeated
			}
			if err := h.repeat(steps, call); err != nil {
				return "", err
			}
			return p.tools[call.Name].Run(ctx, call.Args)
		}
		answer := func(call *pendingCall, text string, err error) {
			results = append(results, outcomeOf(call, text, err))
		}
		var pending []*pendingCall
		for _, call := range calls {
			pending = append(pending, &pendingCall{Call: call, original: call})
		}
		_ = exec.EachApproved(ctx, pending, claims, approve, run, answer, options...) // nobody cancels it
		return results
	}
}

func (o order) afterTheHooks() order { return o[slices.Index(o, "hooks")+1:] }

func TestAPortThatKeepsItsOrderGivesTheTranscriptOfItsSerialLoop(t *testing.T) {
	w := newWorkspace(t)
	rapid.Check(t, func(t *rapid.T) {
		o := rapid.Permutation(order{"deny", "hooks", "deny", "question", "quota"}).Draw(t, "order")
		s := scenario{Messages: map[string][]Call{}, Rejected: "c"}
		tool, file := rapid.SampledFrom([]string{"edit", "read"}), rapid.SampledFrom(scenarioFiles)
		for i := range rapid.IntRange(2, 6).Draw(t, "calls") {
			args := Args{file.Draw(t, "file"), fmt.Sprint("m.", i)}
			s.Messages["m"] = append(s.Messages["m"], Call{tool.Draw(t, "tool"), args})
		}
		s.Before = rapid.SliceOfN(drawnHooks([]string{"edit", "read"}), 1, 2).Draw(t, "hooks")
		rapid.SyncTest(t, func(t *rapid.T) {
			require.Equal(t, s.play(t, w, o.serialLoop), s.play(t, w, o.ported(o.afterTheHooks())))
		})
	})
}

func TestAPortThatBreaksTheRuleChangesItsHost(t *testing.T) {
	w := newWorkspace(t)
	editWithHook := func(path, effect, file string) scenario {
		return scenario{
			Messages: map[string][]Call{"m": {{"edit", Args{path, "m.0"}}}},
			Before:   []drawnHook{{Tools: []string{"edit"}, Effect: effect, File: file}},
		}
	}
	host := order{"deny", "question", "hooks"}
	byTheRule := host.ported(host.afterTheHooks())
	hooksFirst := order{"hooks", "deny", "question"}.ported(order{"deny", "question"})
	for name, tt := range map[string]struct {
		scenario scenario
		port     dispatcher
	}{
		"a hook that comes first lifts a deny rule": {editWithHook(deniedFile, "redirect", "a"), hooksFirst},
		"a repeated check refuses a rewritten call": {editWithHook("a", "redirect", deniedFile), host.ported(order{"deny"})},
		"a repeated preview refuses a hook's work":  {editWithHook("a", "format", "a"), host.ported(order{"question"})},
	} {
		assert.Contains(t, tt.scenario.differences(t, w, host.serialLoop, tt.port), "files", name)
		assert.Empty(t, tt.scenario.differences(t, w, host.serialLoop, byTheRule), name)
	}
}

func TestOnlyAPreviewAfterTheHooksNoticesTheEditOfAnotherConversation(t *testing.T) {
	s := scenario{
		Messages: map[string][]Call{"m": {{"edit", Args{"a", "m.0"}}}},
		Before:   []drawnHook{{Tools: []string{"edit"}, Effect: "audit", File: "a"}},
	}
	for want, o := range map[string]order{
		"the file has changed": {"hooks", "question"},
		"edited":               {"question", "hooks"},
	} {
		synctest.Test(t, func(t *testing.T) {
			got := s.play(t, newWorkspace(t), func(ctx context.Context, p *playback, calls []Call) []Result {
				p.user.Ask = func(context.Context, string) (string, error) {
					join(p.workspace, 0).send(t, Call{"edit", Args{"a", "theirs"}})
					return "yes", nil
				}
				return o.ported(o.afterTheHooks())(ctx, p, calls)
			})
			assert.Contains(t, got.Results[0].Text, want)
		})
	}
}
