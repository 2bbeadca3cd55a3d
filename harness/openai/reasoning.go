package openai

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// A native has what a server wants back with the next request, besides the text and the calls of
// its answer. It is kept in [session.Message].Native, so logs have these names. Other servers do
// not get it, because some refuse it.
type native struct {
	Server    string            `json:"server"`
	Content   *string           `json:"reasoning_content,omitempty"` // DeepSeek, also if it is empty
	Reasoning string            `json:"reasoning,omitempty"`         // Ollama, vLLM
	Details   []object          `json:"reasoning_details,omitempty"` // OpenRouter
	Thinking  object            `json:"thinking,omitempty"`          // Mistral, a part of the content
	Extra     []json.RawMessage `json:"extra_content,omitempty"`     // Gemini, for each call
	Members   object            `json:"members,omitempty"`           // Gemini, for the message
	Items     []object          `json:"items,omitempty"`             // Responses

	signedReasoning // LiteLLM

	LeftOut omissions `json:"leftOut,omitzero"` // is not sent
}

// restore adds the reasoning to a message of a chat.
func (n native) restore(message object) {
	maps.Copy(message, n.Members)
	if n.Content != nil {
		message["reasoning_content"] = *n.Content
	}
	if len(n.Details) > 0 {
		message["reasoning_details"] = n.Details
	}
	if len(n.ThinkingBlocks) > 0 {
		message["thinking_blocks"] = n.ThinkingBlocks
	}
	if len(n.ReasoningItems) > 0 {
		message["reasoning_items"] = n.ReasoningItems
	}
	if n.Reasoning != "" {
		message["reasoning"] = n.Reasoning
	}
	if n.Thinking != nil {
		parts := []object{n.Thinking}
		if text, ok := message["content"]; ok {
			parts = append(parts, object{"type": "text", "text": text})
		}
		message["content"] = parts
	}
}

// demandedContent returns the reasoning_content for a server that insists on one. A gateway can
// send the reasoning under another name, and yet pass only this member on to its model.
func (n native) demandedContent() string {
	if n.Content != nil && *n.Content != "" {
		return *n.Content
	}
	var plain strings.Builder
	plain.WriteString(n.Reasoning) // empty if there are details
	for _, d := range n.Details {
		text, _ := d["text"].(string) // summaries and encrypted details have none
		plain.WriteString(text)
	}
	if plain.Len() == 0 {
		return " " // Kimi and DeepSeek are reported to refuse an empty text like a missing one
	}
	return plain.String()
}

// thoughts collects the reasoning of an answer.
type thoughts struct {
	content   *strings.Builder // nil: the server has sent no reasoning_content
	reasoning strings.Builder
	thinking  strings.Builder
	signature string // of the thinking
	details   []*detail
	members   object
	signed    signedThoughts
}

func (a *answer) addThoughts(d delta) {
	if d.ReasoningContent != nil {
		a.content = cmp.Or(a.content, new(strings.Builder))
		a.content.WriteString(*d.ReasoningContent)
		a.size += len(*d.ReasoningContent)
	}
	a.reasoning.WriteString(string(d.Reasoning))
	a.thinking.WriteString(string(d.Content.Thinking))
	a.signature = cmp.Or(d.Content.Signature, a.signature)
	a.size += len(d.Reasoning) + len(d.Content.Thinking)
	for _, fields := range d.ReasoningDetails {
		a.addDetail(fields)
	}
	if present(d.Extra) {
		var extra object // its members can come in several events
		_ = json.Unmarshal(d.Extra, &extra)
		a.members = merge(a.members, object{"extra_content": extra})
		a.size += len(d.Extra)
	}
	if present(d.Signature) {
		a.members = merge(a.members, object{"thought_signature": d.Signature})
	}
}

// A detail is a part of the reasoning. Its text comes in pieces, and goes back to the server as one.
type detail struct {
	kind   string
	fields map[string]any
	text   strings.Builder
}

// detailText names the fields that come in pieces, by the kind of a detail.
var detailText = map[string]string{"reasoning.text": "text", "reasoning.summary": "summary"}

// addDetail adds a piece to the last detail, or a new detail.
func (a *answer) addDetail(fields map[string]any) {
	kind := fmt.Sprint(fields["type"])
	name := detailText[kind]
	n := len(a.details)
	if n == 0 || name == "" || a.details[n-1].kind != kind || a.details[n-1].fields["signature"] != nil {
		a.details = append(a.details, &detail{kind: kind, fields: map[string]any{}})
	}
	d := a.details[len(a.details)-1]
	for key, value := range fields {
		text, isText := value.(string)
		if !isText {
			raw, _ := json.Marshal(value) // it came from JSON
			a.size += len(raw)
		}
		if a.size += len(key) + len(text); key == name {
			d.text.WriteString(text)
		} else if value != nil {
			d.fields[key] = value
		}
	}
}

// native returns what the server must get back, or nil.
func (a *answer) native(server string) json.RawMessage {
	n := native{Reasoning: a.reasoning.String(), Members: a.members, Items: a.keptItems(), LeftOut: a.leftOut}
	if a.content != nil {
		n.Content = new(a.content.String())
	}
	if a.thinking.Len() > 0 {
		n.Thinking = object{"type": "thinking", "thinking": []object{{"type": "text", "text": a.thinking.String()}}}
		if a.signature != "" {
			n.Thinking["signature"] = a.signature
		}
	}
	for _, d := range a.details {
		if name := detailText[d.kind]; name != "" {
			d.fields[name] = d.text.String()
		}
		n.Details, n.Reasoning = append(n.Details, d.fields), "" // the details have the same text
	}
	if slices.ContainsFunc(a.calls, func(c *call) bool { return c.extra != nil }) {
		for _, c := range a.calls {
			n.Extra = append(n.Extra, c.extra)
		}
	}
	n.signedReasoning = a.signed.signedReasoning
	if slices.ContainsFunc(a.calls, func(c *call) bool { return c.fields != nil }) {
		for _, c := range a.calls {
			n.CallFields = append(n.CallFields, c.fields)
		}
	}
	if reflect.ValueOf(n).IsZero() {
		return nil
	}
	n.Server = server
	raw, _ := json.Marshal(n) // it came from JSON
	return raw
}
