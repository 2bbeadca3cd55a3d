package harness

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// Each provider has a tokenizer of its own, so these are rough.
const (
	bytesPerToken = 4
	fileBytes     = 1500 * bytesPerToken // an image costs by its pixels, not by its bytes
	frameBytes    = 8 * bytesPerToken    // around a message or a call
)

// A size estimates a request, in bytes of ordinary text.
type size struct {
	text   int // what every server counts
	other  int // files, reasoning and framing
	signed int // signed reasoning, which is no part of the estimate: see [size.withSigned]
}

func (s size) bytes() int  { return s.text + s.other }
func (s size) tokens() int { return s.bytes() / bytesPerToken }

func sizeOf(r Request) (s size) {
	for _, t := range r.Tools {
		s.text += len(t.Name) + len(t.Description)
		s.other += len(t.Parameters)
	}
	for _, m := range r.Messages {
		signed := signedBytes(m.Native)
		s.signed += signed
		s.other += len(m.Native) - signed + frameBytes*(1+len(m.Calls))
		s.add(m.Content)
		for _, c := range m.Calls {
			s.text += len(c.Name) + len(c.Arguments)
		}
		for _, result := range m.Results {
			s.add(result.Content)
		}
	}
	return s
}

func (s *size) add(content []tool.Block) {
	for _, b := range content {
		s.text += len(b.Text) + len(b.JSON) - 3*strings.Count(b.Text, "    ") // indentation is cheap
		if b.File != nil {
			s.other += fileBytes
		}
	}
}

// signedMembers are what package openai keeps for LiteLLM: signatures, and a second copy of the
// reasoning. Some servers count none of that. For others, a signature holds the whole thinking,
// which can be most of a request. So the agent goes by what the server has counted.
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

// overWindow reports whether a request is too large for [Config.Window], and can be made to fit. If
// it cannot, the server decides: the size is only an estimate.
func (s *step) overWindow(request size, tools []*tool.Tool, base session.Cut) bool {
	room := s.config.Window - s.config.Window/8 - s.uncounted // the answer needs room too
	if s.config.Window == 0 || request.withSigned(s.signedShare).tokens() <= room {
		return false
	}
	least := Request{Tools: tools}
	s.log.View(func(v *session.View) {
		c := newCutter(v, base)
		c.forgets = s.config.ForgetTurns
		least.Messages = c.messages(c.last())
	})
	return sizeOf(least).tokens() <= room
}
