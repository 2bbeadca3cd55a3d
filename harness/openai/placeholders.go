package openai

import (
	"bytes"
	"errors"
	"regexp"

	"github.com/keywave-go/keywave/harness"
)

// reasoningMember matches the names in a placeholder. The bare word is also in the names of models.
var reasoningMember = regexp.MustCompile(`reasoning_(content|text)`)

// blamesReasoning reports whether an error is about reasoning. Placeholders are then the first
// suspect, because the other remedies would give up real reasoning for good.
func blamesReasoning(err error) bool {
	s, ok := errors.AsType[*serverError](err)
	if !ok {
		return false
	}
	return s.says(reasoningMember) || refusesReasoning.Match(s.body) || staleReasoning.Match(s.body)
}

// mayRefusePlaceholders reports whether a failed request is worth a try without [emptyReasoning].
// A gateway can fall back to a provider that demands placeholders, and then return to one that
// refuses them in any words. A server that still demands them says so, and gets them back.
func (m *model) mayRefusePlaceholders(err error, r harness.Request, w workarounds, sent []byte, tried *tries) bool {
	if tried.hasDropped || !mayRefuseReasoning(err) {
		return false
	}
	s, ok := errors.AsType[*serverError](err)
	if ok && (s.final || s.says(unreadableCall)) {
		return false
	}
	body, _ := m.request(r, w&^emptyReasoning)
	return !bytes.Equal(body, sent)
}

// dropPlaceholders leaves them out of the further requests for one answer. Other sessions keep them
// until that answer has come, or each failure would cost them a refused request too.
func (m *model) dropPlaceholders(cause error, tried *tries) {
	m.notify(cause, "without placeholders for reasoning")
	tried.dropped = emptyReasoning
	tried.hasDropped = true
}
