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
	if tried.placeholders.cause != nil || !mayRefuseReasoning(err) {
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
	tried.placeholders = placeholderTrial{cause: cause, isOn: true}
}

// A placeholderTrial is the attempt to get an answer without placeholders. There is at most one for
// each answer, or two providers could take turns without end.
type placeholderTrial struct {
	cause error // the failure that has begun it; nil: none has
	isOn  bool
}

// apply returns the workarounds for the next request.
func (p placeholderTrial) apply(w workarounds) workarounds {
	if p.isOn {
		return w &^ emptyReasoning
	}
	return w
}

// endIfDemanded is called when a refusal has added a workaround to w.
func (p *placeholderTrial) endIfDemanded(w workarounds) {
	if w.has(emptyReasoning) {
		p.isOn = false
	}
}

// errorToReport keeps the trial from hiding the first failure. The last one may be a demand for
// placeholders, which only the trial has caused. In unknown words, it would also make the agent cut
// the history.
func (p placeholderTrial) errorToReport(last error) error {
	s, isOfServer := errors.AsType[*serverError](last)
	isDemand := isOfServer && demandsReasoning.Match(s.body)
	if p.isOn && (isDemand || isUnexplained(last)) {
		return p.cause
	}
	return last
}

// learnFrom is called when the answer has come.
func (m *model) learnFrom(p placeholderTrial) {
	if p.isOn {
		m.learned.And(^uint32(emptyReasoning))
	}
}
