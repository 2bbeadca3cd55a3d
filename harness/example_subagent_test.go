package harness_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// A subAgentHost runs a sub-agent for each call of the external tool "delegate".
type subAgentHost struct {
	outer  *harness.Agent
	config harness.Config // of the sub-agents; tools with a memory, such as file tools, must not be shared
	dir    string         // for their logs
}

// work lets the sub-agent of an outer question go on. id names the question of the sub-agent that a
// person has answered, or is empty. work returns the open questions of the sub-agent, or else what
// the outer agent returns. After an error or a restart, call it again with an empty id.
func (h subAgentHost) work(ctx context.Context, outer session.Question, id string, a tool.Answer) (string, []session.Question, error) {
	var task struct{ Text string }
	if err := json.Unmarshal([]byte(outer.Call.Arguments), &task); err != nil {
		return "", nil, err
	}
	history, err := session.Open(filepath.Join(h.dir, outer.ID+".jsonl"))
	if err != nil {
		return "", nil, err
	}
	defer history.Close()
	subAgent, err := harness.New(ctx, history, h.config)
	if err != nil {
		return "", nil, err
	}

	isStopped := false
	history.View(func(v *session.View) { isStopped = len(v.Turns) > 0 && v.Turns[len(v.Turns)-1].Stopped })
	var text string
	switch {
	case id != "":
		text, err = subAgent.Answer(ctx, id, a)
	case len(history.Messages()) == 0:
		text, err = subAgent.Ask(ctx, task.Text)
	case isStopped: // Continue would undo the stop
		err = harness.ErrStopped
	default:
		text, err = subAgent.Continue(ctx)
	}
	result := tool.Text(text)
	switch {
	case errors.Is(err, harness.ErrLimit), errors.Is(err, harness.ErrCutOff): // to try again would not end
		result = failure("The sub-agent has not finished, so check what it has done: " + err.Error())
	case err != nil: // the outer turn stays paused
		return "", openQuestions(history), err
	case strings.TrimSpace(text) == "":
		result = failure("The sub-agent has stopped without an answer, so check what it has done.")
	}
	text, err = h.outer.Answer(ctx, outer.ID, tool.Answer{Result: &result})
	return text, nil, err
}

func failure(text string) tool.Result {
	result := tool.Text(text)
	result.IsError = true
	return result
}

func openQuestions(history *session.Log) (open []session.Question) {
	history.View(func(v *session.View) { open = v.Questions() })
	return open
}

// The question of a sub-agent pauses the outer turn. Both agents are in their logs meanwhile, so
// the answer can come hours later.
func Example_subAgentThatAsks() {
	delegate, err := tool.New(tool.Spec[struct{ Text string }, string]{Name: "delegate", External: true})
	if err != nil {
		log.Fatal(err)
	}
	tools, err := tool.NewSet(delegate)
	if err != nil {
		log.Fatal(err)
	}
	pipeline := &tool.Pipeline{
		Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			if c.Tool.Name == "refund" {
				return tool.Verdict{Action: tool.Ask}, nil
			}
			return tool.Verdict{Action: tool.Allow}, nil
		},
		Approve: func(context.Context, tool.Question) (tool.Answer, error) {
			return tool.Answer{}, tool.ErrPending
		},
	}
	dir, err := os.MkdirTemp("", "")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)

	ctx, history := context.Background(), session.OpenMemory()
	manager := modelThatCalls("Manager", "delegate", `{"Text": "Refund order 1."}`)
	domain := exec.NewDomain() // for both: this sub-agent runs outside of a call, so it inherits none
	outer, err := harness.New(ctx, history, harness.Config{Model: manager, Tools: tools, Pipeline: pipeline, Domain: domain})
	if err != nil {
		log.Fatal(err)
	}
	clerk := modelThatCalls("Clerk", "refund", `{"ID": "1"}`)
	config := harness.Config{Model: clerk, Tools: refundTools(), Pipeline: pipeline, Domain: domain, MaxSteps: 30}
	host := subAgentHost{outer, config, dir}

	// The outer turn pauses at delegate, and the sub-agent at its refund.
	_, err = outer.Ask(ctx, "Order 1 came back.")
	if !errors.Is(err, tool.ErrPending) {
		log.Fatal(err)
	}
	delegated := openQuestions(history)[0]
	fmt.Println(delegated.Call.Name, "is external:", delegated.External)
	_, questions, err := host.work(ctx, delegated, "", tool.Answer{})
	if !errors.Is(err, tool.ErrPending) {
		log.Fatal(err)
	}
	fmt.Println("Allow", questions[0].Call.Name, questions[0].Call.Arguments)

	// The yes ends the turn of the sub-agent, and its text lets the outer turn go on.
	text, _, err := host.work(ctx, delegated, questions[0].ID, tool.Answer{Allow: true})
	fmt.Println(text, err)
	// Output:
	// delegate is external: true
	// Allow refund {"ID": "1"}
	// Manager: Clerk: refunded 1 <nil>
}

// modelThatCalls stands for a model that makes one call, and then repeats its result.
func modelThatCalls(speaker, name, arguments string) harness.Model {
	return func(_ context.Context, r harness.Request) (session.Message, error) {
		last := r.Messages[len(r.Messages)-1]
		if last.Role == session.RoleUser {
			return session.Message{Calls: []tool.Call{{ID: "1", Name: name, Arguments: arguments}}}, nil
		}
		said := tool.Text(speaker + ": " + last.Results[0].Content[0].Text)
		return session.Message{Content: said.Content}, nil
	}
}
