package kwanthropic

import (
	"encoding/json"

	"github.com/anthropics/anthropic-sdk-go/v2"

	"github.com/keywave-go/keywave/harness/internal/omit"
	"github.com/keywave-go/keywave/harness/session"
)

// A native is what an answer keeps in [session.Message].Native, under the name "anthropic". Session
// logs have it, so members may be added, but none may be renamed or change its meaning.
type native struct {
	// Content has the blocks of the answer. A call is only a placeholder with its type. The rest comes
	// from the message's Calls, because the log replaces IDs, names and arguments that are not valid.
	Content []json.RawMessage `json:"content"`

	// Prefix is the digest of all that Claude had read before this answer. Its thinking is valid only
	// behind the same digest. If a release computes the digest differently, that thinking is left out.
	Prefix string `json:"prefix"`

	// LeftOut is what the API rejected in the request for this answer.
	LeftOut omit.Parts `json:"leftOut,omitzero"`

	// Container is the ID of the container in which Anthropic has run code during this turn. Web
	// search runs there too, and work that is unfinished can only continue in the same container.
	Container string `json:"container,omitempty"`

	// FilledWindowOf names the model if its window became full during this answer. Its next answer
	// would be cut off too, so it is not asked again until the agent has shortened the Prefix.
	FilledWindowOf string `json:"filledWindowOf,omitempty"`
}

type nativeEnvelope struct {
	Anthropic native `json:"anthropic"`
}

// encodeNative returns n with the given content.
func encodeNative(n native, content []anthropic.ContentBlockParamUnion) json.RawMessage {
	for _, block := range content {
		raw := json.RawMessage(`{"type":"tool_use"}`)
		if block.OfToolUse == nil {
			raw, _ = json.Marshal(block) // it came from JSON
		}
		n.Content = append(n.Content, raw)
	}
	encoded, _ := json.Marshal(nativeEnvelope{n}) // it has only texts and valid JSON
	return encoded
}

// nativeOf returns the zero native for a message that has none, or has that of another provider.
func nativeOf(m session.Message) native {
	var envelope nativeEnvelope
	if err := json.Unmarshal(m.Native, &envelope); err != nil {
		return native{}
	}
	return envelope.Anthropic
}

// A header has the members of a stored block that decide whether and how it is sent.
type header struct {
	Type      string `json:"type"`
	ID        string `json:"id"`          // in a call of one of Anthropic's own tools
	ToolUseID string `json:"tool_use_id"` // in the result of such a call

	Text      string            `json:"text"`
	Citations []json.RawMessage `json:"citations"`
}

func headerOf(block json.RawMessage) header {
	var h header
	_ = json.Unmarshal(block, &h) // the API judges a block without a type
	return h
}
