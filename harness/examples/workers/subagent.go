package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

type task struct {
	Folder string `json:"folder" jsonschema:"relative to the workspace; . for all of it"`
	Text   string `json:"text" jsonschema:"what to do there"`
}

// subAgents returns the tools that start a worker and a reviewer.
func (h *host) subAgents() ([]*tool.Tool, error) {
	work, workErr := tool.New(tool.Spec[task, report]{
		Name:        "work",
		Description: "Let another agent change the files in one folder.",
		MakesCalls:  true,
		Classify:    func(in task) (plan.Call, error) { return h.root.Writes(in.Folder) },
		Run:         h.runAgent,
		Render:      renderReport,
		Failed:      report.hasRefusals,
	})
	review, reviewErr := tool.New(tool.Spec[task, report]{
		Name:        "review",
		Description: "Let another agent review a folder. It can read all files, and change none.",
		ReadOnly:    true, // or SkipDependents would skip later edits after a failed review
		MakesCalls:  true,
		Classify:    func(task) (plan.Call, error) { return h.root.Reads(".") },
		Run:         h.runAgent,
		Render:      renderReport,
	})
	return []*tool.Tool{work, review}, errors.Join(workErr, reviewErr)
}

// runAgent is the Run of both tools.
func (h *host) runAgent(ctx context.Context, in task) (report, error) {
	call := tool.InvocationOf(ctx)
	if call == nil {
		return report{}, errors.New("a detached sub-agent cannot be confined: pass the context of its call")
	}
	if call.Class.Exclusive() { // Classify has found no key for the folder
		return report{}, fmt.Errorf("%q is not a folder in the workspace: use a path such as src, or . for all", in.Folder)
	}
	tools, err := h.newTools() // its own, because they remember what one agent has read
	if err != nil {
		return report{}, err
	}
	log := session.OpenMemory()
	defer log.Close()
	agent, err := harness.New(ctx, log, harness.Config{
		Model:    h.model,
		Tools:    tools,
		Pipeline: h.pipeline, // it is not inherited
		MaxSteps: 30,         // nor is this
	})
	if err != nil {
		return report{}, err
	}
	answer, err := agent.Ask(ctx, fmt.Sprintf("Your folder is %q. Paths begin at the workspace.\n%s", in.Folder, in.Text))
	refusals := describeRefusals(log)
	if err != nil {
		return report{}, fmt.Errorf("the sub-agent has not finished, so check what it has done: %w%s", err, refusals)
	}
	if strings.TrimSpace(answer) == "" {
		return report{}, errors.New("the sub-agent has stopped without an answer, so check what it has done" + refusals)
	}
	return report{answer, refusals}, nil
}

// confined returns a policy that denies the writes of a sub-agent outside its claims, and leaves
// all other calls to rules.
func confined(rules policy) policy {
	return func(ctx context.Context, c *tool.Invocation) (tool.Verdict, error) {
		agent := tool.InvocationOf(ctx) // c.Parent is nil in an inner harness agent
		if agent == nil || agent.Class.Exclusive() {
			return rules(ctx, c)
		}
		strays := func(claim plan.Claim) bool { return claim.Access == plan.Write && !agent.Class.Covers(claim) }
		switch {
		case c.Class.Exclusive():
			return tool.Verdict{Action: tool.Deny, Reason: "only the main agent may make such a call"}, nil
		case slices.ContainsFunc(c.Class.Claims, strays):
			return tool.Verdict{Action: tool.Deny, Reason: "it would change files that your task does not cover"}, nil
		}
		return rules(ctx, c)
	}
}
