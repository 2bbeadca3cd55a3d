package kwanthropic

import (
	"encoding/json"

	"github.com/anthropics/anthropic-sdk-go"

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
	LeftOut omissions `json:"leftOut,omitzero"`
}

type nativeEnvelope struct {
	Anthropic native `json:"anthropic"`
}

func encodeNative(content []anthropic.ContentBlockParamUnion, prefix string, leftOut omissions) json.RawMessage {
	n := native{Prefix: prefix, LeftOut: leftOut}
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

// typeOf returns the type of a stored block.
func typeOf(block json.RawMessage) string {
	var b struct{ Type string }
	_ = json.Unmarshal(block, &b) // the API judges a block without a type
	return b.Type
}
