package main

import (
	"context"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/files"
	"github.com/keywave-go/keywave/tool/keys"
)

// A host has what an agent and its sub-agents share. Make one for each conversation.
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
	pipeline := &tool.Pipeline{Policy: confined(rules), Approve: oneAtATime(approve)}
	return &host{root: root, started: time.Now(), model: model, pipeline: pipeline}
}

// oneAtATime keeps two agents from asking the user at once.
func oneAtATime(approve approver) approver {
	asking := semaphore.NewWeighted(1)
	return func(ctx context.Context, q tool.Question) (tool.Answer, error) {
		if err := asking.Acquire(ctx, 1); err != nil {
			return tool.Answer{}, err
		}
		defer asking.Release(1)
		return approve(ctx, q)
	}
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
	h = h.continuing(log)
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

// continuing returns a copy of h that takes its starting time from the log. After a restart, the
// edits of earlier workers would otherwise count as older than the conversation, and be unprotected.
func (h *host) continuing(log *session.Log) *host {
	continued := *h // agents that are running read h
	log.View(func(v *session.View) {
		if len(v.Turns) > 0 {
			continued.started = v.Turns[0].Started
		}
	})
	return &continued
}
