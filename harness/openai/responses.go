package openai

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// betweenMessages separates the texts of the messages of one response.
const betweenMessages = "\n\n"

// addEvent adds an event of the Responses API. Only text is taken in pieces: all else comes again
// in whole items.
func (a *answer) addEvent(kind text, data []byte) error {
	var e struct {
		Delta          text
		Item, Response json.RawMessage
		OutputIndex    json.RawMessage `json:"output_index"` // an odd one must not spoil the event
	}
	if err := json.Unmarshal(data, &e); err != nil {
		return fmt.Errorf("the server has sent an event that is not valid: %w", err)
	}
	a.responds = true
	switch kind {
	case "response.output_text.delta", "response.refusal.delta":
		if a.paragraph && e.Delta != "" {
			a.say(betweenMessages)
			a.paragraph = false
		}
		a.say(string(e.Delta))
	case "response.output_item.done":
		a.addItem(e.Item, e.OutputIndex)
		if a.text.Len() > 0 && messageText(e.Item) != "" {
			a.paragraph = true
		}
	case "response.completed", "response.incomplete", "response.failed":
		return a.addResponse(e.Response)
	}
	return nil
}

// addItem adds an item that the stream has closed.
func (a *answer) addItem(item, outputIndex json.RawMessage) {
	a.items = append(a.items, item)
	a.size += callSize + len(item)
	index, err := strconv.Atoi(string(outputIndex))
	if err != nil || index < 0 {
		return
	}
	if a.itemAt == nil {
		a.itemAt = map[int]json.RawMessage{}
	}
	a.itemAt[index] = item
}

// sortItems puts the items of the stream into the model's order, because a later call can close
// first. Some gateways leave out or repeat indexes, and then the order of closing is all we know.
func (a *answer) sortItems() {
	if len(a.itemAt) != len(a.items) {
		return
	}
	for i, index := range slices.Sorted(maps.Keys(a.itemAt)) {
		a.items[i] = a.itemAt[index]
	}
}

// addResponse adds a response that has ended.
func (a *answer) addResponse(data []byte) error {
	var r struct {
		Status     string
		Error      json.RawMessage
		Output     []json.RawMessage
		Incomplete struct{ Reason string } `json:"incomplete_details"`
		Usage      struct {
			Input   int             `json:"input_tokens"`
			Output  int             `json:"output_tokens"`
			Details json.RawMessage `json:"input_tokens_details"`
		}
	}
	if err := json.Unmarshal(data, &r); err != nil {
		return fmt.Errorf("the server has sent a response that is not valid: %w", err)
	}
	a.usage = newUsage(r.Usage.Input, r.Usage.Output, r.Usage.Details) // also if it has failed
	switch {
	case present(r.Error):
		return a.streamError(r.Error)
	case r.Status == "failed":
		return errorInAnswer([]byte("it gives no cause"))
	case len(r.Output) > 0:
		a.items = r.Output
	default: // some servers do not repeat the items of their stream
		a.sortItems()
	}
	if err := a.addItems(r.Status); err != nil {
		return &serverError{status: http.StatusOK, body: []byte(err.Error())}
	}
	a.reason, a.ended = cmp.Or(r.Incomplete.Reason, r.Status, "completed"), true
	return nil
}

// addItems adds the calls of the items, and their text as far as it was not streamed.
func (a *answer) addItems(status string) error {
	response := object{"output": append([]json.RawMessage{}, a.items...)}
	// This status shows that the call of a hosted program is whole. The others are left to
	// [answer.judgeCalls], because an early end must not become an error here.
	if status == "completed" {
		response["status"] = status
	}
	all, _ := json.Marshal(response) // the items came from JSON
	calls, err := tool.ParseCalls(all)
	if err != nil {
		return err
	}
	for _, parsed := range calls {
		c := a.newCall()
		c.id, c.name, c.cutOff = parsed.ID, parsed.Name, parsed.CutOff
		c.arguments.WriteString(parsed.Arguments)
	}
	var texts []string
	for _, item := range a.items {
		if said := messageText(item); said != "" {
			texts = append(texts, said)
		}
	}
	if rest, continues := strings.CutPrefix(strings.Join(texts, betweenMessages), a.text.String()); continues {
		a.say(rest)
	}
	return nil
}

// finalAnswer returns the text of the messages that the model has marked as its answer, if any. The
// commentary before them can say the same again, which would also spoil an answer in JSON.
func (a *answer) finalAnswer() string {
	var texts []string
	for _, raw := range a.items {
		var item struct{ Phase string }
		_ = json.Unmarshal(raw, &item) // an odd phase counts as none
		said := messageText(raw)
		if item.Phase == "final_answer" && strings.TrimSpace(said) != "" {
			texts = append(texts, said)
		}
	}
	return strings.Join(texts, betweenMessages)
}

// messageText returns the text of an item, or "" if it is no message.
func messageText(raw json.RawMessage) string {
	var item struct {
		Type    string
		Content content
	}
	if json.Unmarshal(raw, &item) != nil || item.Type != "message" {
		return ""
	}
	return delta{Content: item.Content}.said()
}

// keptItems returns the items in the form in which the server takes them back.
func (a *answer) keptItems() (items []object) {
	lost := false
	for _, raw := range a.items {
		var item object
		_ = json.Unmarshal(raw, &item) // addItems has checked it
		switch item["type"] {
		case "reasoning":
			delete(item, "status")
			if parts, _ := item["content"].([]any); item["encrypted_content"] == nil && len(parts) == 0 {
				lost = true // it only refers to something that the server has not stored
				continue
			}
		case "function_call":
			delete(item, "status")
			delete(item, "arguments") // the log has them with the call
		}
		items = append(items, item)
	}
	for len(items) > 0 && items[len(items)-1]["type"] == "reasoning" { // it needs a following item
		items = items[:len(items)-1]
	}
	if lost { // with its id, an item needs the reasoning before it
		items = slices.DeleteFunc(items, func(item object) bool { return item["type"] == "reasoning" })
		for _, item := range items {
			delete(item, "id")
		}
	}
	return items
}

// inputItems returns a message of the model as items. The calls are those of the message, whose
// ids and arguments the session has made valid, in the places of the kept ones.
func inputItems(m session.Message, kept []object) (items []object) {
	hasText := slices.ContainsFunc(kept, func(item object) bool { return item["type"] == "message" })
	if text := m.Text(); text != "" && !hasText {
		items = append(items, object{"role": "assistant", "content": text})
	}
	calls := m.Calls
	addCall := func(item object) {
		c := object{"type": "function_call", "call_id": calls[0].ID, "name": calls[0].Name, "arguments": calls[0].Arguments}
		items, calls = append(items, merge(item, c)), calls[1:]
	}
	for _, item := range kept {
		if item["type"] != "function_call" {
			items = append(items, item)
		} else if len(calls) > 0 {
			addCall(item)
		}
	}
	for len(calls) > 0 {
		addCall(nil)
	}
	return items
}

// withReasoning puts a placeholder before the items of a message that has no reasoning, such as the
// answer to a stop. It has a text, because DeepSeek is reported to refuse an empty one.
func withReasoning(items []object) []object {
	isReasoning := func(item object) bool { return item["type"] == "reasoning" }
	if slices.ContainsFunc(items, isReasoning) {
		return items
	}
	if len(items) == 0 { // servers refuse reasoning that no item follows
		return nil
	}
	content := []object{{"type": "reasoning_text", "text": "None."}}
	placeholder := object{"type": "reasoning", "summary": []object{}, "content": content}
	return slices.Insert(items, 0, placeholder)
}
