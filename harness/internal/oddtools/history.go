package oddtools

import (
	"slices"
)

// refuseHistory returns why a provider refuses a conversation, or "". All of them want each call
// answered right behind its message. All but Gemini, which goes by the order, want an ID for each
// call that no other one has.
//
// An async call gets its final result in any later message. With OpenAI the call has a mark for
// that, and with Anthropic its first result says that it is running.
func refuseHistory(r request) string {
	goesByOrder := len(r.Contents) > 0
	var unanswered []string
	used, open, answeredHere := map[string]bool{"": true}, map[string]bool{}, map[string]bool{}
	hasWaitTool := slices.ContainsFunc(r.Tools, func(d declaration) bool { return d.Type == "wait_20261101" })
	for _, m := range slices.Concat(r.Messages, r.Input, r.Contents) {
		if m.Role == "assistant" && len(m.Content)+len(m.ToolCalls) == 0 {
			return "a message of the assistant is empty"
		}
		if m.Role == "assistant" { // Anthropic joins the messages of the user in between
			clear(answeredHere)
		}
		for _, result := range (request{Messages: parts{m}}).results() {
			i := slices.Index(unanswered, result.id)
			switch {
			case result.running && (!hasWaitTool || result.failed):
				return "a running call needs the wait tool, and cannot have failed"
			case result.running && !r.defines(result.id):
				return "a running call is not one of a custom tool"
			case i >= 0:
				unanswered = slices.Delete(unanswered, i, i+1)
			case !open[result.id]:
				return "a result has no call"
			case answeredHere[result.id]:
				return "a message has two results for one call"
			}
			open[result.id], answeredHere[result.id] = result.running, true
		}
		// OpenAI's APIs have a message for each result, and one of them also has one for each call.
		isOneOfSeveral := m.Role == "tool" || m.Type == "function_call" || m.Type == "function_call_output"
		if len(unanswered) > 0 && !isOneOfSeveral {
			return "a call has no result"
		}
		for _, id := range m.callIDs() {
			if used[id] && !goesByOrder {
				return "the ID of a call is empty, or is used twice"
			}
			used[id] = true
			if m.Async {
				open[id] = true
			} else {
				unanswered = append(unanswered, id)
			}
		}
	}
	if len(unanswered) > 0 {
		return "a call has no result"
	}
	return ""
}

func (m part) callIDs() (ids []string) {
	for _, p := range (parts{m}).flat() {
		for _, c := range p.ToolCalls {
			ids = append(ids, c.ID)
		}
		switch {
		case p.Type == "function_call":
			ids = append(ids, p.CallID)
		case p.Type == "tool_use":
			ids = append(ids, p.ID)
		case p.FunctionCall != nil:
			ids = append(ids, p.FunctionCall.ID)
		}
	}
	return ids
}

// defines reports whether the request has the custom tool that the call with this ID names.
func (r request) defines(id string) bool {
	for _, p := range r.parts() {
		if p.ID == id {
			return slices.ContainsFunc(r.Tools, func(d declaration) bool { return d.Type == "" && d.Name == p.Name })
		}
	}
	return false
}
