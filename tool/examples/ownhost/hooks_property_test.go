package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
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

// A scenario is a message with the hooks of its user. The text of each call says where it stands:
// "m.2" is the third call of the message, and "m.2.0" the first one of that call's sub-agent.
type scenario struct {
	Messages      map[string][]Call // by task; that of the main agent is "m"
	Before, After []drawnHook
	Rejected      string // the user rejects the edits of this file
}

type drawnHook struct {
	Tools  []string
	Effect string // audit, refuse, format, reword or redirect
	File   string // whose calls it refuses, which it formats, or to which it redirects
	IsOwn  bool   // it says what it uses
}

var (
	scenarioFiles = []string{"a", "b", "c"}
	workerTools   = []string{"read", "edit", "ask_user", "review"}
	mainTools     = []string{"review", "read", "edit", "review", "read", "edit", "unknown", "work", "ask_user", "read_only"}
	hookedTools   = []string{"edit", "ask_user", "read", "unknown", "review", "work", "read_only"}
	hookEffects   = []string{"format", "redirect", "reword", "refuse", "audit"}
)

// A call that runs alone hides wrong claims. So each hook matches few tools, and most are the host's.
func drawnHooks(tools []string) *rapid.Generator[drawnHook] {
	return rapid.Custom(func(t *rapid.T) drawnHook {
		return drawnHook{
			Tools:  rapid.SliceOfN(rapid.SampledFrom(tools), 1, 2).Draw(t, "tools"),
			Effect: rapid.SampledFrom(hookEffects).Draw(t, "effect"),
			File:   rapid.SampledFrom(scenarioFiles).Draw(t, "file"),
			IsOwn:  rapid.SampledFrom([]bool{true, true, false}).Draw(t, "own"),
		}
	})
}

var scenarios = rapid.Custom(func(t *rapid.T) scenario {
	file := rapid.SampledFrom(scenarioFiles)
	s := scenario{Messages: map[string][]Call{}, Rejected: file.Draw(t, "rejected")}
	var drawMessage func(task string, tools []string, most int)
	drawMessage = func(task string, tools []string, most int) {
		for i, name := range rapid.SliceOfN(rapid.SampledFrom(tools), 2, most).Draw(t, task) {
			place := fmt.Sprint(task, ".", i)
			s.Messages[task] = append(s.Messages[task], Call{name, Args{file.Draw(t, "file"), place}})
			switch name {
			case "review":
				drawMessage(place, reviewerTools, 2)
			case "work":
				drawMessage(place, workerTools, 3)
			}
		}
	}
	drawMessage("m", mainTools, 8)
	hook := drawnHooks(hookedTools)
	s.Before = rapid.SliceOfN(hook, 0, 2).Draw(t, "before")
	s.After = rapid.SliceOfN(hook, 0, 2).Draw(t, "after")
	return s
})

// Each of these scenarios shows one mistake of a port. Few random ones do, so a run could miss it.
var (
	// The hook must not see an edit that the mode refuses.
	refusedBeforeItsHook = scenario{
		Messages: map[string][]Call{"m": {{"read_only", Args{"a", "m.0"}}, {"edit", Args{"a", "m.1"}}}},
		Before:   []drawnHook{{Tools: []string{"edit"}, Effect: "format", File: "a"}},
	}
	// The review and the read only read, but a hook within the review changes the file.
	hookInASubAgent = scenario{
		Messages: map[string][]Call{
			"m":   {{"review", Args{"a", "m.0"}}, {"read", Args{"a", "m.1"}}},
			"m.0": {{"ask_user", Args{"a", "m.0.0"}}},
		},
		Before: []drawnHook{{Tools: []string{"ask_user"}, Effect: "format", File: "a"}},
	}
	// The read must wait for the edit, although the hook of the edit uses another file.
	hookOnAnotherFile = scenario{
		Messages: map[string][]Call{"m": {{"edit", Args{"a", "m.0"}}, {"read", Args{"a", "m.1"}}}},
		Before:   []drawnHook{{Tools: []string{"edit"}, Effect: "reword", File: "b", IsOwn: true}},
	}
	// The edit must wait for the read because of its first hook, although its last one uses another file.
	twoHooksOnACall = scenario{
		Messages: map[string][]Call{"m": {{"read", Args{"b", "m.0"}}, {"edit", Args{"a", "m.1"}}}},
		Before: []drawnHook{
			{Tools: []string{"edit"}, Effect: "format", File: "b", IsOwn: true},
			{Tools: []string{"edit"}, Effect: "audit", File: "c", IsOwn: true},
		},
	}
)

// A transcript is what must not depend on the dispatcher.
type transcript struct {
	Files     []string
	Results   []Result
	Hooks     []string
	Questions map[string][]string // by agent, because sub-agents that overlap have no common order
}

// A playback runs a scenario, and records its transcript.
type playback struct {
	*Conversation
	scenario scenario

	mu sync.Mutex
	transcript
}

// A dispatcher runs the main agent's message.
type dispatcher func(ctx context.Context, p *playback, calls []Call) []Result

// play must be called in a bubble of synctest.
func (s scenario) play(t require.TestingT, w Workspace, dispatch dispatcher) transcript {
	w.domain = exec.NewDomain()
	for _, file := range scenarioFiles {
		require.NoError(t, w.root.WriteFile(file, []byte(file), 0o666))
	}
	p := &playback{scenario: s, transcript: transcript{Questions: map[string][]string{}}}
	user := User{Ask: p.answer, Show: func(string) {}}
	user.Hooks = Hooks{Before: p.hooks(w, "before", s.Before), After: p.hooks(w, "after", s.After)}
	p.Conversation = newConversation(w, p.respond, user)
	p.tools["work"] = Tool{
		Claims: func(Args) plan.Call {
			claims := orAlone(w.root.Writes("."))
			claims.MakesCalls = true
			return claims
		},
		Run: func(ctx context.Context, in Args) (string, error) {
			return p.subAgent(workerTools...).work(ctx, in.Text)
		},
		InnerTools: workerTools,
	}
	p.watchReads(10 * time.Second)
	p.slowDown("edit", 2*time.Second)

	p.Results = dispatch(context.Background(), p, s.Messages["m"])
	for _, file := range scenarioFiles {
		text, err := w.root.ReadFile(file)
		require.NoError(t, err)
		p.Files = append(p.Files, string(text))
	}
	return p.transcript
}

// watchReads makes a read return its file twice, before and after a wait. It then shows any change
// that overlaps it, whichever of the two began first.
func (p *playback) watchReads(wait time.Duration) {
	tool := p.tools["read"]
	tool.Run = func(ctx context.Context, in Args) (string, error) {
		before, errBefore := p.workspace.read(ctx, in)
		time.Sleep(wait)
		after, errAfter := p.workspace.read(ctx, in)
		return before + " then " + after, errors.Join(errBefore, errAfter)
	}
	p.tools["read"] = tool
}

// respond is a model that answers with all its results, so those of sub-agents are compared too.
func (p *playback) respond(_ context.Context, task string, history []Result) ([]Call, string, error) {
	if len(history) == 0 {
		return p.scenario.Messages[task], "", nil
	}
	return nil, fmt.Sprint(history), nil
}

func (p *playback) answer(_ context.Context, question string) (string, error) {
	time.Sleep(time.Second)
	place := question // that of ask_user
	if strings.HasPrefix(question, "Allow") {
		place = strings.Split(question, `"`)[3]
	}
	agent := place[:strings.LastIndex(place, ".")]
	p.mu.Lock()
	defer p.mu.Unlock()
	p.Questions[agent] = append(p.Questions[agent], question)
	if strings.HasPrefix(question, fmt.Sprintf("Allow edit(%q", p.scenario.Rejected)) {
		return "no", nil
	}
	return "yes", nil
}

func (p *playback) hooks(w Workspace, when string, drawn []drawnHook) (hooks []Hook) {
	for i, d := range drawn {
		hook := hookOn(func(_ context.Context, tool string, args *Args) error {
			text, err := w.root.ReadFile(d.File)
			p.mu.Lock()
			p.Hooks = append(p.Hooks, fmt.Sprintf("%s %d %v sees %s", when, i, Call{tool, *args}, text))
			p.mu.Unlock()
			time.Sleep(time.Second)
			switch {
			case d.Effect == "refuse" && args.Path == d.File:
				return errors.New("a hook objects")
			case d.Effect == "reword" && tool == "edit":
				args.Text += "!"
			case d.Effect == "redirect": // the call claims the new path through its hook
				args.Path = d.File
			case d.Effect == "format":
				return w.root.WriteFile(d.File, append(text, ';'), 0o666)
			}
			return err
		}, d.Tools...)
		if d.IsOwn {
			hook.Uses = plan.Join(orAlone(w.root.Writes(d.File)), plan.Writes("the list of hooks"))
		}
		hooks = append(hooks, hook)
	}
	return hooks
}

func asInTheExample(ctx context.Context, p *playback, calls []Call) []Result {
	results, _ := p.dispatch(ctx, calls) // it fails only after a cancel
	return results
}

// serially is a host as it was before it used keywave.
func serially(ctx context.Context, p *playback, calls []Call) (results []Result) {
	for _, call := range calls {
		text, err := runSerially(ctx, p, call)
		if err != nil {
			text = err.Error()
		}
		results = append(results, Result{Call: call, Text: text, Failed: err != nil})
	}
	return results
}

func runSerially(ctx context.Context, p *playback, call Call) (text string, err error) {
	if err := approveSerially(ctx, p, &call); err != nil {
		return "", fmt.Errorf("The call did not run: %w", err)
	}
	if inner, isSubAgent := p.scenario.Messages[call.Args.Text]; isSubAgent {
		text = fmt.Sprint(serially(ctx, p, inner))
	} else {
		text, err = p.tools[call.Name].Run(ctx, call.Args)
	}
	if err != nil {
		return "", err
	}
	for _, hook := range p.user.Hooks.After {
		if !hook.Matches(call.Name) {
			continue
		}
		if err := hook.Run(ctx, call.Name, new(call.Args)); err != nil {
			text += "\nThe call has run, but a hook after it has failed: " + err.Error()
		}
	}
	return text, nil
}

func approveSerially(ctx context.Context, p *playback, call *Call) error {
	if err := p.check(*call); err != nil {
		return err
	}
	for _, hook := range p.user.Hooks.Before {
		if !hook.Matches(call.Name) {
			continue
		}
		if err := hook.Run(ctx, call.Name, &call.Args); err != nil {
			return err
		}
	}
	preview, err := p.checkAndPreview(*call)
	if err != nil || !p.tools[call.Name].NeedsApproval {
		return err
	}
	return p.confirm(ctx, &pendingCall{Call: *call, preview: preview})
}

func TestHooksGiveTheTranscriptOfASerialHost(t *testing.T) {
	w := newWorkspace(t)
	for _, s := range []scenario{refusedBeforeItsHook, hookInASubAgent, hookOnAnotherFile, twoHooksOnACall} {
		synctest.Test(t, func(t *testing.T) {
			require.Equal(t, s.play(t, w, serially), s.play(t, w, asInTheExample), "%+v", s)
		})
	}
	rapid.Check(t, func(t *rapid.T) {
		s := scenarios.Draw(t, "scenario")
		rapid.SyncTest(t, func(t *rapid.T) {
			require.Equal(t, s.play(t, w, serially), s.play(t, w, asInTheExample))
		})
	})
}

// withHooksInRun moves the hooks that precede a tool after the checks and the question. Their calls
// keep the claims for them.
func withHooksInRun(ctx context.Context, p *playback, calls []Call) []Result {
	before := p.user.Hooks.Before
	p.user.Hooks.Before = nil
	for _, hook := range before {
		hook.Run = sleeping(0)
		p.user.Hooks.After = append(p.user.Hooks.After, hook)
	}
	for name, tool := range maps.Clone(p.tools) {
		run := tool.Run
		tool.Run = func(ctx context.Context, in Args) (string, error) {
			rewritten, err := runUntilRefused(ctx, matching(before, name), Call{name, in})
			if err != nil {
				return "", fmt.Errorf("The call did not run: %w", err)
			}
			return run(ctx, rewritten)
		}
		p.tools[name] = tool
	}
	return asInTheExample(ctx, p, calls)
}

// withoutInnerTools lets a sub-agent keep its claims although hooks match its calls.
func withoutInnerTools(ctx context.Context, p *playback, calls []Call) []Result {
	for name, tool := range p.tools {
		tool.InnerTools = nil
		p.tools[name] = tool
	}
	return asInTheExample(ctx, p, calls)
}

// withOnlyHookClaims gives a call that has hooks their claims in place of its own.
func withOnlyHookClaims(ctx context.Context, p *playback, calls []Call) []Result {
	for name := range p.tools {
		if len(matching(p.user.Hooks.Before, name)) > 0 {
			p.declare(name, plan.Free())
		}
	}
	return asInTheExample(ctx, p, calls)
}

func withoutTheFirstHooksClaims(ctx context.Context, p *playback, calls []Call) []Result {
	p.user.Hooks.Before[0].Uses = plan.Free()
	return asInTheExample(ctx, p, calls)
}

// withoutTheFirstCheck runs the hooks before any check. It takes the calls one by one.
func withoutTheFirstCheck(ctx context.Context, p *playback, calls []Call) (results []Result) {
	before := p.user.Hooks.Before
	p.user.Hooks.Before = nil
	for _, call := range calls {
		call.Args, _ = runUntilRefused(ctx, matching(before, call.Name), call) // none of them refuses
		results = append(results, asInTheExample(ctx, p, []Call{call})...)
	}
	return results
}

// differences names the parts of the transcript in which a port differs from a serial host.
func (s scenario) differences(t *testing.T, w Workspace, serial, port dispatcher) (parts []string) {
	synctest.Test(t, func(t *testing.T) {
		want, got := s.play(t, w, serial), s.play(t, w, port)
		for part, isEqual := range map[string]bool{
			"files":     slices.Equal(want.Files, got.Files),
			"results":   slices.Equal(want.Results, got.Results),
			"hooks":     slices.Equal(want.Hooks, got.Hooks),
			"questions": maps.EqualFunc(want.Questions, got.Questions, slices.Equal),
		} {
			if !isEqual {
				parts = append(parts, part)
			}
		}
	})
	return parts
}

func TestTheComparisonFindsMisplacedHooks(t *testing.T) {
	w := newWorkspace(t)
	found := map[string]bool{}
	for seed := 0; seed < 500 && len(found) < 4; seed++ {
		for _, part := range scenarios.Example(seed).differences(t, w, serially, withHooksInRun) {
			found[part] = true
		}
	}
	assert.Equal(t, []string{"files", "hooks", "questions", "results"}, slices.Sorted(maps.Keys(found)))
}

func TestEachFixedScenarioShowsItsMistake(t *testing.T) {
	w := newWorkspace(t)
	assert.ElementsMatch(t, []string{"files", "hooks"}, refusedBeforeItsHook.differences(t, w, serially, withoutTheFirstCheck))
	assert.Equal(t, []string{"results"}, hookInASubAgent.differences(t, w, serially, withoutInnerTools))
	assert.Equal(t, []string{"results"}, hookOnAnotherFile.differences(t, w, serially, withOnlyHookClaims))
	assert.Equal(t, []string{"results"}, twoHooksOnACall.differences(t, w, serially, withoutTheFirstHooksClaims))
}
