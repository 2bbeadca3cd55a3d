package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// A report is what the main agent gets from a sub-agent. Like any result, it can be left out when a
// long conversation is shortened, and its refusals with it.
type report struct {
	Answer   string `json:"answer"`
	Refusals string `json:"refusals,omitempty"` // from the log, because an answer can leave them out
}

func (r report) hasRefusals() bool { return r.Refusals != "" }

// renderReport puts the refusals first, because a [tool.Budget] keeps the beginning of a long text.
func renderReport(_ task, r report) []tool.Block {
	if !r.hasRefusals() {
		return tool.Text(r.Answer).Content
	}
	return tool.Text(strings.TrimSpace(r.Refusals) + "\n\nThe sub-agent has answered:\n" + r.Answer).Content
}

// A refusal is a call that the user has refused, with the reason, which can be empty.
type refusal struct {
	call   tool.Call
	reason string
}

// describeRefusals returns paragraphs that can be appended to an error, one for each reason of the
// user. It returns "" if no refusal still stands. A question that got no answer is no refusal.
func describeRefusals(log *session.Log) string {
	var reasons []string
	namesByReason := map[string][]string{}
	for _, r := range standingRefusals(log) {
		names := namesByReason[r.reason]
		if len(names) == 0 {
			reasons = append(reasons, r.reason)
		}
		name := describeCall(r.call)
		if !slices.Contains(names, name) {
			namesByReason[r.reason] = append(names, name)
		}
	}
	var text strings.Builder
	for _, reason := range reasons {
		text.WriteString("\n\nThe user has refused these calls of the sub-agent:\n")
		text.WriteString(strings.Join(namesByReason[reason], "\n"))
		if reason != "" {
			text.WriteString("\nThe user's reason: " + reason)
		}
	}
	return text.String()
}

// standingRefusals returns the refusals in a log, except for calls that were allowed later.
func standingRefusals(log *session.Log) []refusal {
	var standing []refusal
	var visit func([]*session.Call)
	visit = func(calls []*session.Call) {
		for _, c := range calls {
			call := normalized(c.Call)
			hasStarted := !c.Started.IsZero() // after an "always", it needs no answer of its own
			switch {
			case c.Refusal != nil:
				standing = append(standing, refusal{call, c.Refusal.Content[0].Text})
			case c.Allowed || hasStarted:
				standing = slices.DeleteFunc(standing, func(r refusal) bool { return r.call == call })
			}
			visit(c.Calls) // such as those of a program
		}
	}
	log.View(func(v *session.View) {
		for _, turn := range v.Turns {
			for _, step := range turn.Steps {
				visit(step.Calls)
			}
		}
	})
	return standing
}

// normalized makes a repeated call equal to the first. A model gives it another ID, and can order
// and space its arguments differently.
func normalized(c tool.Call) tool.Call {
	arguments := jsontext.Value(c.Arguments)
	_ = arguments.Format(jsontext.ReorderRawObjects(true)) // if they are not JSON, they stay as they are
	return tool.Call{Name: c.Name, Arguments: string(arguments)}
}

// describeCall keeps the content of a large write out of the main agent's context.
func describeCall(c tool.Call) string {
	const maxArguments = 200
	subject := session.Subject(c)
	if len(c.Arguments) > maxArguments && subject != "" {
		return fmt.Sprintf("%s %.*q (shortened)", c.Name, maxArguments, subject)
	}
	return fmt.Sprintf("%s %.*s", c.Name, maxArguments, c.Arguments)
}
