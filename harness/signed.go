package harness

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// signedMembers are what package openai keeps for LiteLLM: signatures, and a second copy of the
// reasoning. Some servers count none of that. For others, a signature holds the whole thinking, which
// can be most of a request. So the agent goes by what the server has counted.
var signedMembers = []string{"thinking_blocks", "reasoning_items", "provider_specific_fields"}

// signedBytes returns the size of the signed reasoning in a provider's own form of a message.
func signedBytes(native json.RawMessage) int {
	isStored := func(name string) bool { return bytes.Contains(native, []byte(name)) }
	if !slices.ContainsFunc(signedMembers, isStored) { // saves decoding all other reasoning
		return 0
	}
	var members map[string]json.RawMessage
	_ = json.Unmarshal(native, &members) // any other shape has none
	total := 0
	for _, name := range signedMembers {
		total += len(members[name])
	}
	return total
}

// withSigned returns the size for a server that counts a share of the signed reasoning.
func (s size) withSigned(share float64) size {
	return size{text: s.text, other: s.other + int(share*float64(s.signed))}
}

// learnCount divides what the server has counted beyond the estimate of a request between its
// signed reasoning and all other causes.
func (s *step) learnCount(request size, counted int, tools []*tool.Tool) {
	s.hasCounted = true
	s.uncounted = max(0, counted-request.tokens())
	signedTokens := request.signed / bytesPerToken
	if signedTokens == 0 || counted <= 0 { // this says nothing about the share
		return
	}
	unexplained := max(0, s.uncounted-s.instructionTokens(tools))
	ofSigned := min(unexplained, signedTokens)
	s.signedShare = float64(ofSigned) / float64(signedTokens)
	s.uncounted -= ofSigned
}

// recallCount lets a new agent learn from the last count in the log. A service makes an agent for
// each message, which would otherwise never know what the signed reasoning takes.
func (s *step) recallCount(tools []*tool.Tool) {
	messages := s.log.Messages()
	for i, m := range slices.Backward(messages) {
		if m.Usage.Input == 0 {
			continue
		}
		s.learnCount(sizeOf(Request{Tools: tools, Messages: messages[:i]}), m.Usage.Input, tools)
		// The rest of the count may not come again, like the input of a search by the server. So only
		// the instructions carry over, and only because the share was measured without them.
		s.uncounted = 0
		if s.signedShare > 0 {
			s.uncounted = s.instructionTokens(tools)
		}
		return
	}
}

// instructionTokens returns what the server has counted beyond the estimate for the session's first
// answer, which no reasoning precedes. Taking that for reasoning would promise room that no cut frees.
func (s *step) instructionTokens(tools []*tool.Tool) (tokens int) {
	request := sizeOf(Request{Tools: tools})
	s.log.View(func(v *session.View) {
		for _, t := range v.Turns {
			for _, step := range t.Steps {
				for _, m := range step.Told {
					request.add(m.Content)
				}
				if step.Message != nil {
					tokens = max(0, step.Message.Usage.Input-request.tokens())
					return
				}
			}
		}
	})
	return tokens
}
