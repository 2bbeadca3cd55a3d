package oddtools

import (
	"slices"
)

// refuseHistory returns why a provider refuses a conversation, or "". All of them want each call
// answered right behind its message. All but Gemini, which goes by the order, want an ID for each
// call that no other one has.
func refuseHistory(r request) string {
	goesByOrder := len(r.Contents) > 0
	var unanswered []string
	used := map[string]bool{"": true}
	for _, m := range slices.Concat(r.Messages, r.Input, r.Contents) {
		if m.Role == "assistant" && len(m.Content)+len(m.ToolCalls) == 0 {
			return "a message of the assistant is empty"
		}
		for _, result := range (request{Messages: parts{m}}).results() {
			i := slices.Index(unanswered, result.id)
			if i < 0 {
				return "a result has no call"
			}
			unanswered = slices.Delete(unanswered, i, i+1)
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
			unanswered = append(unanswered, id)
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
