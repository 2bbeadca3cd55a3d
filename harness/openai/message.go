package openai

import (
	"cmp"
	"encoding/json"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// message returns what the server has sent, in the form of the session.
func (a *answer) message(server string) (session.Message, error) {
	m := session.Message{Role: session.RoleAssistant, StopReason: cmp.Or(a.reason, "stop"), Usage: a.usage}
	m.CutOff = cutsOff(a.reason)
	a.assembleCalls()
	calls, err := a.judgeCalls(m.CutOff)
	if err != nil {
		return session.Message{}, err
	}
	m.Calls = append(m.Calls, calls...)
	if a.text.Len() > 0 {
		m.Content = tool.Text(a.text.String()).Content
	}
	if m.CutOff { // the items can lack some of the text
		a.items = nil
	}
	if final := a.finalAnswer(); final != "" && len(m.Calls) == 0 {
		m.Content = tool.Text(final).Content // the items keep the commentary
	}
	if len(m.Content)+len(m.Calls) > 0 {
		m.Native = a.native(server)
	}
	return m, nil
}

// judgeCalls lets [tool.ParseCalls] decide which calls the answer has, and which are cut off.
func (a *answer) judgeCalls(cutOff bool) ([]tool.Call, error) {
	var toolCalls []object
	for _, c := range a.calls {
		// A missing name need not end the turn: the result of the call tells the model.
		function := object{"name": cmp.Or(c.name, "?"), "arguments": c.arguments.String()}
		toolCalls = append(toolCalls, object{"id": c.id, "type": c.kind, "function": function})
	}
	messages := []object{{"tool_calls": toolCalls, "content": a.otherParts, "function_call": object{"name": a.legacyName}}}
	if a.refused {
		messages[0]["refusal"] = "yes"
	}
	if a.severalChoices {
		messages = append(messages, object{})
	}
	reason := cmp.Or(a.endCode, a.reason)
	if cutOff && len(a.calls) == 0 {
		reason = "length" // a harness.Model reports no error for an early end, whatever its cause
	}
	calls, err := parseCompletion(reason, messages...)
	if err != nil {
		return nil, err
	}
	for i, c := range a.calls {
		calls[i].Name = c.name
		calls[i].CutOff = calls[i].CutOff || c.cutOff
		if calls[i].Arguments == "null" { // Groq's form for no arguments
			calls[i].Arguments = "{}"
		}
	}
	return calls, nil
}

// cutsOff reports whether a message that ends for this reason is incomplete. Only
// [tool.ParseCalls] knows the reasons, so it is asked about a call that is whole.
func cutsOff(reason string) bool {
	calls, err := parseCompletion(reason, object{"tool_calls": []object{wholeCall}})
	return err != nil || calls[0].CutOff
}

// withdraws reports whether this reason takes back all calls of a message, and not only the last.
func withdraws(reason string) bool {
	calls, err := parseCompletion(reason, object{"tool_calls": []object{wholeCall, wholeCall}})
	return err == nil && calls[0].CutOff
}

var wholeCall = object{"function": object{"name": "f", "arguments": "{}"}}

// parseCompletion returns the calls of a chat completion that has a choice for each message.
func parseCompletion(reason string, messages ...object) ([]tool.Call, error) {
	var choices []object
	for _, m := range messages {
		choices = append(choices, object{"finish_reason": reason, "message": m})
	}
	completion, err := json.Marshal(object{"choices": choices})
	if err != nil {
		return nil, err
	}
	return tool.ParseCalls(completion)
}
