package openai

import (
	"cmp"
	"encoding/json"
	"errors"
	"regexp"
	"slices"
	"strings"
)

// A choice is the part of an event that belongs to a chat completion.
type choice struct {
	Index        int
	Delta        *delta
	Message      *delta // the whole answer, or all of it so far
	FinishReason string `json:"finish_reason"`
	Error        json.RawMessage
}

// onlyThinks reports whether a choice has nothing but a piece of reasoning.
func (c choice) onlyThinks() bool {
	if c.Delta == nil || c.Message != nil || c.FinishReason != "" {
		return false
	}
	d := c.Delta
	mayCall := len(d.ToolCalls) > 0 || len(d.Content.others) > 0 || d.Legacy.Name != ""
	return d.ReasoningContent != nil && d.said() == "" && !mayCall
}

type delta struct {
	Content   content
	Refusal   text
	ToolCalls []piece               `json:"tool_calls"`
	Legacy    struct{ Name string } `json:"function_call"`

	Reasoning        text
	ReasoningContent *string         `json:"reasoning_content"`
	ReasoningDetails []object        `json:"reasoning_details"`
	Extra            json.RawMessage `json:"extra_content"`
	Signature        json.RawMessage `json:"thought_signature"`
	ThinkingBlocks   json.RawMessage `json:"thinking_blocks"`
	ReasoningItems   json.RawMessage `json:"reasoning_items"`
}

func (d delta) said() string { return string(d.Content.Text + d.Content.Refusal + d.Refusal) }

func (d delta) refuses() bool { return d.Content.Refusal+d.Refusal != "" }

// A text is a string. Some servers send an array of parts instead, or an object, which is kept as JSON.
type text string

func (t *text) UnmarshalJSON(data []byte) error {
	switch data[0] {
	case 'n':
		return nil
	case '"':
		return json.Unmarshal(data, (*string)(t))
	case '[':
		var parts []struct{ Text string }
		err := json.Unmarshal(data, &parts)
		for _, p := range parts {
			*t += text(p.Text)
		}
		return err
	}
	*t = text(data)
	return nil
}

// A content is a text, or an array of parts, which it joins.
type content struct {
	Text, Refusal, Thinking text
	Signature               string

	others []json.RawMessage // parts of other types, which can be calls
}

func (c *content) UnmarshalJSON(data []byte) error {
	if data[0] != '[' {
		return c.Text.UnmarshalJSON(data)
	}
	var parts []json.RawMessage
	if err := json.Unmarshal(data, &parts); err != nil {
		return err
	}
	for _, raw := range parts {
		var part struct {
			Text, Refusal, Thinking text
			Type, Signature         string
		}
		if err := json.Unmarshal(raw, &part); err != nil {
			return err
		}
		c.Text += part.Text
		c.Refusal += part.Refusal
		c.Thinking += part.Thinking
		c.Signature = cmp.Or(part.Signature, c.Signature)
		if part.Type != "" && part.Text+part.Refusal+part.Thinking == "" {
			c.others = append(c.others, raw)
		}
	}
	return nil
}

// addOtherCalls keeps what can be a call outside of tool_calls, so that it is judged and not lost.
func (a *answer) addOtherCalls(d delta) {
	a.legacyName = cmp.Or(a.legacyName, d.Legacy.Name)
	for _, part := range d.Content.others {
		a.otherParts = append(a.otherParts, part)
		a.size += callSize + len(part)
	}
}

func (a *answer) addChoice(c choice) {
	a.firstChoice = cmp.Or(a.firstChoice, &c.Index)
	// From some versions of LiteLLM, a piece of reasoning has the index of its part in the summary.
	// A real second choice still shows in its text, its calls or its end.
	if c.Index != *a.firstChoice && !c.onlyThinks() {
		a.severalChoices = true
		return
	}
	said := ""
	if c.Delta != nil {
		said, a.deltas = c.Delta.said(), true
		a.refused = a.refused || c.Delta.refuses()
		for _, p := range c.Delta.ToolCalls {
			a.addPiece(a.call(p), p)
		}
		a.addThoughts(*c.Delta)
		a.addSigned(*c.Delta)
		a.addOtherCalls(*c.Delta)
	}
	if c.Message != nil {
		all := c.Message.said()
		a.refused = a.refused || c.Message.refuses()
		if rest, continues := strings.CutPrefix(all, a.text.String()); all != "" && (continues || !a.deltas) {
			said = rest
		}
		a.keepWhole(*c.Message)
	}
	a.say(said)
	a.addReason(c.FinishReason)
}

// addReason notes why the message has ended. A later reason usually replaces an earlier one, which
// may have been a placeholder. But a proxy can add a "stop" of its own after the provider's reason,
// and that must not let calls run that were withdrawn or cut off.
func (a *answer) addReason(reason string) {
	switch {
	case reason == "" || reason == a.reason: // nothing is new
	case a.reason != "" && withdraws(a.reason): // a withdrawal is final
	case slices.Contains(earlyEnds, a.reason) && !cutsOff(reason): // the message stays incomplete
	default:
		a.reason = reason
	}
}

// earlyEnds are the reasons that mean an incomplete message. [cutsOff] cannot replace this list,
// because it is also true for every unknown reason, such as a placeholder.
var earlyEnds = []string{"length", "max_tokens", "model_length", "error", "abort"}

// keepWhole keeps the latest message of a stream, which usually repeats the calls of the one before.
func (a *answer) keepWhole(d delta) {
	old, now := a.whole.ToolCalls, d.ToolCalls
	if len(old) > 0 && (len(now) == 0 || now[0].ID != old[0].ID) {
		d.ToolCalls = append(old, now...)
		for _, p := range now {
			a.size += callSize + p.size()
		}
	}
	a.whole = d
}

// addWhole takes from the whole message what has not come in deltas.
func (a *answer) addWhole() {
	if len(a.calls)+len(a.otherParts) == 0 {
		a.addOtherCalls(a.whole)
	}
	if len(a.calls) == 0 {
		for _, p := range a.whole.ToolCalls {
			a.addPiece(a.newCall(), p)
		}
	}
	if (a.content == nil || a.content.Len() == 0) && a.reasoning.Len()+a.thinking.Len()+len(a.details) == 0 {
		a.addThoughts(a.whole)
	}
	a.addWholeSigned(a.whole)
	a.whole = delta{}
}

var calledName = regexp.MustCompile(`(?:<function=|"name"\s*:\s*")([\w.-]+)`)

// addRefusedCall turns Groq's error for wrong arguments into the call that the model wrote, so
// that the model learns what is wrong from its result.
func (a *answer) addRefusedCall(err error) bool {
	s, ok := errors.AsType[*serverError](err)
	if !ok || !s.says(refusedCall) || len(a.calls) > 0 {
		return false
	}
	wrote := s.member("failed_generation")
	var p piece
	if json.Unmarshal([]byte(wrote), &p.Function) != nil || p.Function.Name == "" || p.Function.Arguments == "" {
		name := calledName.FindStringSubmatch(wrote)
		if name == nil {
			return false
		}
		// This is no JSON, so the call cannot run.
		p.Function.Name, p.Function.Arguments = name[1], argumentText("refused by the server: "+wrote)
	}
	a.addPiece(a.newCall(), p)
	a.reason = "tool_calls"
	return true
}
