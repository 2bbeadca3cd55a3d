package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/keys"
)

// A Workspace is a directory that several conversations share.
type Workspace struct {
	root   *keys.Root
	domain exec.Domain // one for each workspace, because an exclusive call holds up all of it
}

// A Call is what the model asks for.
type Call struct {
	Name string
	Args Args
}

// Args are the arguments of any tool.
type Args struct{ Path, Text string }

func (c Call) String() string { return fmt.Sprintf("%s(%q, %q)", c.Name, c.Args.Path, c.Args.Text) }

// A Result is what the model reads about a call.
type Result struct {
	Call   Call
	Text   string
	Failed bool
}

// A Model returns its next calls for a task, or its answer if it has none.
type Model func(ctx context.Context, task string, history []Result) (calls []Call, answer string, err error)

// A User is the person in a conversation.
type User struct {
	Ask  func(ctx context.Context, question string) (string, error) // must return when ctx is done
	Show func(progress string)                                      // is called concurrently

	Hooks Hooks
}

// A Conversation is that of a user with a model, or that of one of its sub-agents.
type Conversation struct {
	workspace Workspace
	model     Model
	user      User
	asking    *semaphore.Weighted // is held while the user has a question
	readOnly  *atomic.Bool        // is shared with the sub-agents, as asking is
	tools     map[string]Tool
	history   []Result

	// options apply to calls and hooks: exec.Tenant or exec.Shared, but not exec.Observe.
	options []exec.Option
}

func newConversation(w Workspace, model Model, user User) *Conversation {
	c := &Conversation{
		workspace: w, model: model, user: user,
		asking: semaphore.NewWeighted(1), readOnly: new(atomic.Bool),
	}
	c.tools = c.newTools()
	return c
}

// maxSteps stops a model that keeps making calls. Nobody watches a sub-agent.
const maxSteps = 100

// work asks the model and runs its calls until it answers.
func (c *Conversation) work(ctx context.Context, task string) (string, error) {
	for range maxSteps {
		calls, answer, err := c.model(ctx, task, c.history)
		switch {
		case err != nil:
			return "", err
		case len(calls) == 0 && strings.TrimSpace(answer) == "":
			return "", errors.New("the model has stopped without an answer")
		case len(calls) == 0:
			return answer, nil
		}
		results, err := c.dispatch(ctx, calls)
		c.history = append(c.history, results...) // also after a cancel: some calls have done their work
		if err != nil {
			return "", err
		}
	}
	return "", fmt.Errorf("the model has not finished after %d steps", maxSteps)
}

// subAgent returns a conversation with a history of its own, and with only the named tools.
func (c *Conversation) subAgent(names ...string) *Conversation {
	tools := map[string]Tool{}
	for _, name := range names {
		tools[name] = c.tools[name]
	}
	return &Conversation{
		workspace: c.workspace, model: c.model, user: c.user,
		asking: c.asking, readOnly: c.readOnly, tools: tools, options: c.options,
	}
}

// ask puts one question at a time to the user. Two sub-agents could otherwise ask together, and
// one could get the reply that was meant for the other.
func (c *Conversation) ask(ctx context.Context, question string) (string, error) {
	if err := c.asking.Acquire(ctx, 1); err != nil {
		return "", err
	}
	defer c.asking.Release(1)
	return c.user.Ask(ctx, question)
}
