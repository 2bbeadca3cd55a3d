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
	Effect string // audit, refuse or format
	File   string // whose calls it refuses, or which it formats
	IsOwn  bool   // it says what it uses
}

var (
	scenarioFiles = []string{"a", "b", "c"}
	workerTools   = []string{"read", "edit", "ask_user", "review"}
	mainTools     = []string{"read", "edit", "edit", "review", "work", "ask_user", "read_only", "unknown"}
)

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
	drawMessage("m", mainTools, 6)
	hook := rapid.Custom(func(t *rapid.T) drawnHook {
		return drawnHook{
			Tools:  rapid.SliceOfN(rapid.SampledFrom(mainTools), 1, 4).Draw(t, "tools"),
			Effect: rapid.SampledFrom([]string{"format", "refuse", "audit"}).Draw(t, "effect"),
			File:   file.Draw(t, "file"),
			IsOwn:  rapid.Bool().Draw(t, "own"),
		}
	})
	s.Before = rapid.SliceOfN(hook, 0, 2).Draw(t, "before")
	s.After = rapid.SliceOfN(hook, 0, 2).Draw(t, "after")
	return s
})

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
	p.slowDown("read", 3*time.Second)
	p.slowDown("edit", 2*time.Second)

	p.Results = dispatch(context.Background(), p, s.Messages["m"])
	for _, file := range scenarioFiles {
		text, err := w.root.ReadFile(file)
		require.NoError(t, err)
		p.Files = append(p.Files, string(text))
	}
	return p.transcript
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
		hook := hookOn(func(_ context.Context, call Call) error {
			text, err := w.root.ReadFile(d.File)
			p.mu.Lock()
			p.Hooks = append(p.Hooks, fmt.Sprintf("%s %d %v sees %s", when, i, call, text))
			p.mu.Unlock()
			time.Sleep(time.Second)
			switch {
			case d.Effect == "refuse" && call.Args.Path == d.File:
				return errors.New("a hook objects")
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
	if err := approveSerially(ctx, p, call); err != nil {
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
		if err := hook.Run(ctx, call); err != nil {
			text += "\nThe call has run, but a hook after it has failed: " + err.Error()
		}
	}
	return text, nil
}

func approveSerially(ctx context.Context, p *playback, call Call) error {
	for _, hook := range p.user.Hooks.Before {
		if !hook.Matches(call.Name) {
			continue
		}
		if err := hook.Run(ctx, call); err != nil {
			return err
		}
	}
	preview, err := p.check(call)
	if err != nil || !p.tools[call.Name].NeedsApproval {
		return err
	}
	return p.confirm(ctx, &pendingCall{call, preview})
}

func TestHooksGiveTheTranscriptOfASerialHost(t *testing.T) {
	w := newWorkspace(t)
	rapid.Check(t, func(t *rapid.T) {
		s := scenarios.Draw(t, "scenario")
		rapid.SyncTest(t, func(t *rapid.T) {
			require.Equal(t, s.play(t, w, serially), s.play(t, w, asInTheExample))
		})
	})
}

// withHooksInRun moves the hooks that precede a tool behind the checks and the question. Their calls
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
			if err := runUntilRefused(ctx, matching(before, name), Call{name, in}); err != nil {
				return "", fmt.Errorf("The call did not run: %w", err)
			}
			return run(ctx, in)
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

func TestTheComparisonFindsMisplacedHooks(t *testing.T) {
	w := newWorkspace(t)
	differences := func(dispatch dispatcher, enough int) []string {
		found := map[string]bool{}
		for seed := 0; seed < 500 && len(found) < enough; seed++ {
			s := scenarios.Example(seed)
			synctest.Test(t, func(t *testing.T) {
				want, got := s.play(t, w, serially), s.play(t, w, dispatch)
				for part, isEqual := range map[string]bool{
					"files":     slices.Equal(want.Files, got.Files),
					"results":   slices.Equal(want.Results, got.Results),
					"hooks":     slices.Equal(want.Hooks, got.Hooks),
					"questions": maps.EqualFunc(want.Questions, got.Questions, slices.Equal),
				} {
					if !isEqual {
						found[part] = true
					}
				}
			})
		}
		return slices.Sorted(maps.Keys(found))
	}
	assert.Equal(t, []string{"files", "hooks", "questions", "results"}, differences(withHooksInRun, 4))
	assert.NotEmpty(t, differences(withoutInnerTools, 1))
}
