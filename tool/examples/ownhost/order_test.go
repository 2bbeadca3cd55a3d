package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// These tests check the guide's rule for hooks on hosts whose order differs from the example's.

// An order lists what a host does before it runs a tool: "deny", "lock", "hooks", "question" and
// "quota".
type order []string

// An orderedHost takes the steps of an order. It has only the tools read and edit.
type orderedHost struct {
	*playback
	counted int

	runHooks func(context.Context, *pendingCall) error
}

const (
	deniedFile = "b"
	lockFile   = "c" // while it ends with a semicolon, the step "lock" refuses all edits
)

func (h *orderedHost) take(ctx context.Context, steps order, call *pendingCall) (err error) {
	for _, step := range steps {
		switch {
		case step == "deny" && call.Args.Path == deniedFile:
			err = errors.New("denied")
		case step == "lock" && h.isLocked(call.Call):
			err = errors.New("locked")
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

func (h *orderedHost) text(file string) string {
	text, _ := h.workspace.root.ReadFile(file) // all files of a scenario exist
	return string(text)
}

func (h *orderedHost) isLocked(call Call) bool {
	return call.Name == "edit" && strings.HasSuffix(h.text(lockFile), ";")
}

var errChanged = errors.New("the file has changed")

// repeat takes the checks and the preview among the steps again, but does not ask or count.
func (h *orderedHost) repeat(steps order, call *pendingCall) error {
	if slices.Contains(steps, "deny") && call.Args.Path == deniedFile {
		return errors.New("denied")
	}
	if slices.Contains(steps, "lock") && h.isLocked(call.Call) {
		return errors.New("locked")
	}
	preview, _ := h.checkAndPreview(call.Call)
	if slices.Contains(steps, "question") && preview != call.preview {
		return errChanged
	}
	return nil
}

// version covers all that the steps read for a call. A text is its own version here.
func (h *orderedHost) version(steps order, call Call) (version string) {
	if call.Name != "edit" {
		return ""
	}
	if slices.Contains(steps, "lock") {
		version += strconv.Quote(h.text(lockFile))
	}
	if slices.Contains(steps, "question") {
		version += strconv.Quote(h.text(call.Args.Path))
	}
	return version
}

func outcomeOf(call *pendingCall, text string, err error) Result {
	if notRun, ok := err.(*exec.NotRunError); ok {
		err = notRun.Cause
	}
	return Result{Call: call.original, Text: fmt.Sprint(text, err)}
}

// serialLoop is the host before its port. The hooks that follow a tool also follow a refusal.
func (o order) serialLoop(ctx context.Context, p *playback, calls []Call) (results []Result) {
	h := &orderedHost{playback: p}
	h.runHooks = func(ctx context.Context, call *pendingCall) error {
		rewritten, err := runUntilRefused(ctx, matching(p.user.Hooks.Before, call.Name), call.Call)
		if err == nil {
			call.Args = rewritten
		}
		return err
	}
	for _, original := range calls {
		call, text := &pendingCall{Call: original, original: original}, ""
		err := h.take(ctx, o, call)
		if err == nil {
			text, err = p.tools[call.Name].Run(ctx, call.Args)
		}
		p.runHooksAfter(ctx, call.Call)
		results = append(results, outcomeOf(call, text, err))
	}
	return results
}

// An orderedPort says where a port takes the steps of its host. The last three lists are for calls
// with hooks. For other calls, run repeats all checks.
type orderedPort struct {
	approve   order
	inHooks   order // are repeated first in the body of the hooks
	versioned order // what they read must not change between the hooks and run
	inRun     order // are repeated in run
}

// byTheGuide returns the port that the guide describes.
func (o order) byTheGuide() orderedPort {
	hooks := slices.Index(o, "hooks")
	return orderedPort{approve: o, inHooks: o[:hooks], versioned: o[:hooks], inRun: o[hooks+1:]}
}

// A hookedCall is what the hooks have left of a call.
type hookedCall struct {
	args    Args
	version string
}

func (port orderedPort) dispatch(ctx context.Context, p *playback, calls []Call) (results []Result) {
	h := &orderedHost{playback: p}
	options := []exec.Option{exec.In(p.workspace.domain)}
	claims := func(call *pendingCall) plan.Call {
		own := p.tools[call.Name].Claims(call.Args)
		if call.Name == "edit" && slices.Contains(port.approve, "lock") {
			own = plan.Join(own, orAlone(p.workspace.root.Reads(lockFile)))
		}
		return p.withHookClaims(call.Name, own)
	}
	var versions sync.Map // of each call whose hooks have run
	h.runHooks = func(ctx context.Context, call *pendingCall) error {
		hooks := matching(p.user.Hooks.Before, call.Name)
		if len(hooks) == 0 {
			return nil
		}
		body := func(ctx context.Context, call *pendingCall) (hookedCall, error) {
			err := h.repeat(port.inHooks, call) // another conversation may have written since
			if err != nil {
				return hookedCall{}, err
			}
			args, err := runUntilRefused(ctx, hooks, call.Call)
			if err != nil {
				return hookedCall{}, err
			}
			return hookedCall{args, h.version(port.versioned, Call{call.Name, args})}, nil
		}
		var refusal error
		done := func(call *pendingCall, hooked hookedCall, err error) {
			refusal = err
			if err == nil {
				call.Args = hooked.args
				versions.Store(call, hooked.version)
			}
		}
		err := exec.Each(ctx, []*pendingCall{call}, claims, body, done, options...)
		return cmp.Or(err, refusal)
	}
	approve := func(ctx context.Context, call *pendingCall) error {
		refusal := h.take(ctx, port.approve, call)
		if refusal == nil || len(matching(p.user.Hooks.After, call.Name)) == 0 {
			return refusal
		}
		body := func(ctx context.Context, call *pendingCall) (string, error) {
			return p.runHooksAfter(ctx, call.Call), nil
		}
		ignore := func(*pendingCall, string, error) {}
		_ = exec.Each(ctx, []*pendingCall{call}, claims, body, ignore, options...)
		return refusal // whatever has become of the hooks
	}
	run := func(ctx context.Context, call *pendingCall) (string, error) {
		defer p.runHooksAfter(ctx, call.Call)

		steps := port.approve
		noted, hasHooks := versions.Load(call)
		if hasHooks {
			steps = port.inRun
		}
		if hasHooks && noted != h.version(port.versioned, call.Call) {
			return "", errChanged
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
	_ = exec.EachApproved(ctx, pending, claims, approve, run, answer, options...) // the results show a cancel
	return results
}

func TestAPortThatKeepsItsOrderGivesTheTranscriptOfItsSerialLoop(t *testing.T) {
	w := newWorkspace(t)
	rapid.Check(t, func(t *rapid.T) {
		o := rapid.Permutation(order{"deny", "hooks", "deny", "lock", "question", "quota"}).Draw(t, "order")
		s := scenario{Messages: map[string][]Call{}, Rejected: "c"}
		tool, file := rapid.SampledFrom([]string{"edit", "read"}), rapid.SampledFrom(scenarioFiles)
		for i := range rapid.IntRange(2, 6).Draw(t, "calls") {
			args := Args{file.Draw(t, "file"), fmt.Sprint("m.", i)}
			s.Messages["m"] = append(s.Messages["m"], Call{tool.Draw(t, "tool"), args})
		}
		hook := drawnHooks([]string{"edit", "read"})
		s.Before = rapid.SliceOfN(hook, 1, 2).Draw(t, "before")
		s.After = rapid.SliceOfN(hook, 0, 1).Draw(t, "after")
		rapid.SyncTest(t, func(t *rapid.T) {
			require.Equal(t, s.play(t, w, o.serialLoop), s.play(t, w, o.byTheGuide().dispatch))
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
	byTheRule := host.byTheGuide().dispatch
	hooksFirst := order{"hooks", "deny", "question"}.byTheGuide().dispatch
	repeating := func(step string) dispatcher { return orderedPort{approve: host, inRun: order{step}}.dispatch }
	for name, tt := range map[string]struct {
		scenario scenario
		port     dispatcher
	}{
		"a hook that comes first lifts a deny rule": {editWithHook(deniedFile, "redirect", "a"), hooksFirst},
		"a repeated check refuses a rewritten call": {editWithHook("a", "redirect", deniedFile), repeating("deny")},
		"a repeated preview refuses a hook's work":  {editWithHook("a", "format", "a"), repeating("question")},
	} {
		assert.Contains(t, tt.scenario.differences(t, w, host.serialLoop, tt.port), "files", name)
		assert.Empty(t, tt.scenario.differences(t, w, host.serialLoop, byTheRule), name)
	}
}

// auditedEdit is an edit of a whose hook changes nothing. The hook and the question take a second
// each, and the edit takes two.
var auditedEdit = scenario{
	Messages: map[string][]Call{"m": {{"edit", Args{"a", "m.0"}}}},
	Before:   []drawnHook{{Tools: []string{"edit"}, Effect: "audit", File: "a"}},
}

// besideAnEdit plays a scenario while another conversation makes an edit, which begins at a given time.
func (s scenario) besideAnEdit(t *testing.T, w Workspace, port orderedPort, theirs Args, at time.Duration) (got transcript) {
	synctest.Test(t, func(t *testing.T) {
		got = s.play(t, w, func(ctx context.Context, p *playback, calls []Call) []Result {
			var other sync.WaitGroup
			defer other.Wait()
			other.Go(func() {
				time.Sleep(at)
				editAgainIfStale(ctx, t, join(p.workspace, 0), Call{"edit", theirs})
			})
			return port.dispatch(ctx, p, calls)
		})
	})
	return got
}

func TestAHookTurnsOffNoCheckAgainstAnotherConversation(t *testing.T) {
	w := newWorkspace(t)
	edits, locks := Args{"a", "theirs"}, Args{lockFile, ";"}
	withoutRepeat := func(p *orderedPort) { p.inHooks = nil }
	withoutVersion := func(p *orderedPort) { p.versioned = nil }
	withVersionOfTarget := func(p *orderedPort) { p.versioned = order{"question"} }
	const inFirstStep, inSecondStep = 500 * time.Millisecond, 1500 * time.Millisecond
	for _, tt := range []struct {
		order  order
		theirs Args
		at     time.Duration
		want   string
		spoil  func(*orderedPort) // the control, with which the call runs
	}{
		{order{"hooks", "question"}, edits, inSecondStep, "has changed", func(p *orderedPort) { p.inRun = nil }},
		{order{"question", "hooks"}, edits, inFirstStep, "has changed", withoutRepeat},
		{order{"lock", "question", "hooks"}, locks, inFirstStep, "locked", withoutRepeat},
		{order{"lock", "question", "hooks"}, locks, inSecondStep, "has changed", withoutVersion},
		{order{"lock", "hooks", "question"}, locks, inSecondStep, "has changed", withVersionOfTarget},
	} {
		port := tt.order.byTheGuide()
		got := auditedEdit.besideAnEdit(t, w, port, tt.theirs, tt.at)
		assert.Contains(t, got.Results[0].Text, tt.want, "%v at %v", tt.order, tt.at)
		assert.NotContains(t, got.Files[0], "m.0", "%v at %v", tt.order, tt.at)

		tt.spoil(&port)
		got = auditedEdit.besideAnEdit(t, w, port, tt.theirs, tt.at)
		assert.Contains(t, got.Files[0], "m.0", "the control of %v at %v", tt.order, tt.at)
	}
}

func TestTheVersionIsThatOfTheRewrittenCall(t *testing.T) {
	w, port := newWorkspace(t), order{"question", "hooks"}.byTheGuide()
	redirected := auditedEdit
	redirected.Before = []drawnHook{{Tools: []string{"edit"}, Effect: "redirect", File: "b"}}
	for file, want := range map[string]string{"a": "edited", "b": "has changed"} {
		got := redirected.besideAnEdit(t, w, port, Args{file, "theirs"}, 1500*time.Millisecond)
		assert.Contains(t, got.Results[0].Text, want, "they edit %s during the hook", file)
	}
}

// Two users approve an edit of the same text, so only one of the edits may run.
func TestOfTwoUsersWithHooksOnlyOneEditsTheTextThatBothHaveSeen(t *testing.T) {
	w := newWorkspace(t)
	host := order{"question", "hooks"}
	editsMade := func(port orderedPort, gap, stopAt time.Duration) (made int) {
		synctest.Test(t, func(t *testing.T) {
			got := auditedEdit.play(t, w, func(ctx context.Context, p *playback, calls []Call) []Result {
				var second []Result
				var other sync.WaitGroup
				other.Go(func() {
					time.Sleep(gap)
					second = port.dispatch(ctx, p, calls)
				})
				stoppable, cancel := context.WithTimeout(ctx, stopAt)
				defer cancel()
				first := port.dispatch(stoppable, p, calls)
				other.Wait()
				return append(first, second...)
			})
			made = strings.Count(got.Files[0], "m.0")
			assert.Equal(t, made, strings.Count(fmt.Sprint(texts(got.Results)), "edited"))
		})
		return made
	}
	// The second user asks before the hook of the first, during it, and during the edit.
	for gap := 300 * time.Millisecond; gap < 4*time.Second; gap += 1200 * time.Millisecond {
		for stopAt := 250 * time.Millisecond; stopAt < 7*time.Second; stopAt += time.Second {
			assert.Equal(t, 1, editsMade(host.byTheGuide(), gap, stopAt), "%v later, stop at %v", gap, stopAt)
		}
		assert.Equal(t, 2, editsMade(orderedPort{approve: host}, gap, time.Hour), "the control, %v later", gap)
	}
}
