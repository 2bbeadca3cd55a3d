package openai

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
	"regexp"
	"strings"

	"github.com/keywave-go/keywave/harness"
)

// signedReasoning is the part of a [native] that LiteLLM adds to a chat, in a form for each provider.
// LiteLLM can forward it to a provider that refuses it, so it can be left out by itself.
type signedReasoning struct {
	ThinkingBlocks []object          `json:"thinking_blocks,omitempty"`          // Claude
	ReasoningItems []json.RawMessage `json:"reasoning_items,omitempty"`          // OpenAI
	CallFields     []json.RawMessage `json:"provider_specific_fields,omitempty"` // Gemini, for each call
}

// signedThoughts collects the signed reasoning of a message.
type signedThoughts struct {
	signedReasoning
	unsigned strings.Builder // of the current block; if that is cut off, Claude would refuse it
}

// listIn returns the elements of an array. Another server may use the member for something else,
// which must not spoil its answer.
func listIn[T object | json.RawMessage](member json.RawMessage) []T {
	var list []T
	err := json.Unmarshal(member, &list)
	if err != nil {
		return nil
	}
	return list
}

// addSigned adds the signed reasoning in a delta.
func (a *answer) addSigned(d delta) {
	for _, block := range listIn[object](d.ThinkingBlocks) {
		a.addThinkingBlock(block)
	}
	for _, item := range listIn[json.RawMessage](d.ReasoningItems) {
		a.signed.ReasoningItems = append(a.signed.ReasoningItems, item)
		a.size += len(item)
	}
}

// addWholeSigned takes from a whole message the signed reasoning that has not come in deltas.
func (a *answer) addWholeSigned(d delta) {
	if len(a.signed.ThinkingBlocks) == 0 {
		for _, block := range listIn[object](d.ThinkingBlocks) {
			a.signed.unsigned.Reset() // a whole block continues no other
			a.addThinkingBlock(block)
		}
	}
	if len(a.signed.ReasoningItems) == 0 {
		a.addSigned(delta{ReasoningItems: d.ReasoningItems})
	}
}

// addThinkingBlock adds a block, or a piece of one. A block of text ends with its signature, and a
// redacted one comes whole.
func (a *answer) addThinkingBlock(block object) {
	if len(block) == 0 {
		return
	}
	text, _ := block["thinking"].(string)
	signature, _ := block["signature"].(string)
	isText := block["type"] == "thinking"
	if isText && signature == "" {
		a.signed.unsigned.WriteString(text)
		a.size += len(text)
		return
	}
	encoded, _ := json.Marshal(block) // it came from JSON
	a.size += len(encoded)
	earlier := a.signed.unsigned.String()
	if isText && text != earlier { // some versions repeat the whole text with the signature
		block["thinking"] = earlier + text
	}
	delete(block, "index") // it belongs to the stream
	a.signed.unsigned.Reset()
	a.signed.ThinkingBlocks = append(a.signed.ThinkingBlocks, block)
}

var signedMember = regexp.MustCompile(`thinking_blocks|reasoning_items|provider_specific_fields`)

// namesSigned reports whether an error points at the signed reasoning. Only its message is searched
// for the members, because LiteLLM's errors have provider_specific_fields of their own.
func namesSigned(err error) bool {
	s, ok := errors.AsType[*serverError](err)
	if !ok || s.says(unreadableCall) {
		return false
	}
	return s.says(signedMember) || refusesReasoning.Match(s.body)
}

// mayRefuseSigned reports whether the signed reasoning can be the cause of an error. Providers
// refuse it in any words, and a proxy can change their status, so it only rules out known causes.
func mayRefuseSigned(err error) bool {
	s, ok := errors.AsType[*serverError](err)
	if !ok {
		return false
	}
	switch s.status {
	case http.StatusUnauthorized, http.StatusPaymentRequired, http.StatusTooManyRequests:
		return false
	}
	return !s.says(noCredit) && !s.says(unknownModel) && kindOf(s) != harness.ErrTooLong
}

// hasSigned reports whether a request has signed reasoning with these workarounds.
func (m *model) hasSigned(r harness.Request, w workarounds) bool {
	with, _ := m.request(r, w)
	without, _ := m.request(r, w|noSigned)
	return !bytes.Equal(with, without)
}
