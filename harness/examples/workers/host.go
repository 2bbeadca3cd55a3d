package main

import (
	"context"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/files"
	"github.com/keywave-go/keywave/tool/keys"
)

// A host has what an agent and its sub-agents share.
type host struct {
	root     *keys.Root
	started  time.Time // when the conversation began
	model    harness.Model
	pipeline *tool.Pipeline
}

type (
	policy   = func(context.Context, *tool.Invocation) (tool.Verdict, error)
	approver = func(context.Context, tool.Question) (tool.Answer, error)
)

func newHost(root *keys.Root, model harness.Model, rules policy, approve approver) *host {
	questions := new(tool.Session) // one for all agents, or two of them could ask the user at once
	pipeline := &tool.Pipeline{
		Policy:  confined(rules),
		Approve: approve,
		Session: func(context.Context) *tool.Session { return questions },
	}
	return &host{root: root, started: time.Now(), model: model, pipeline: pipeline}
}

// newTools returns file tools that have seen no file yet, and the other tools.
func (h *host) newTools(others ...*tool.Tool) (*tool.Set, error) {
	workspace := files.NewWorkspace(h.root)
	workspace.ProtectUnseen(h.started) // the same time for all agents
	fileTools, err := workspace.Tools()
	if err != nil {
		return nil, err
	}
	return tool.NewSet(append(fileTools, others...)...)
}

// newAgent returns the agent that the user talks to. Its sub-agents inherit the domain.
func (h *host) newAgent(ctx context.Context, log *session.Log, domain exec.Domain) (*harness.Agent, error) {
	subAgents, err := h.subAgents()
	if err != nil {
		return nil, err
	}
	tools, err := h.newTools(subAgents...)
	if err != nil {
		return nil, err
	}
	return harness.New(ctx, log, harness.Config{
		Model: h.model, Tools: tools, Pipeline: h.pipeline, Domain: domain, MaxSteps: 100,
	})
}
