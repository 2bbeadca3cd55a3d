package openai

import (
	"encoding/json"
	"slices"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/omit"
	"github.com/keywave-go/keywave/harness/internal/stopnote"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// omissions are what was left out of the request for an answer. They are part of its [native], and
// apply only to the same model at the same server, because another may accept those parts.
type omissions struct {
	Model string `json:"model"`
	omit.Parts
}

// A prompt is the agent's request without the parts that the server has refused.
type prompt struct {
	harness.Request

	keys          omit.Keys
	refusedBefore map[string]int // by the key of an image: the last message that records its refusal

	olderImages []string // those that are sent, before the model's last answer
	newImages   []string // and after it

	// The next answer records both of these. A cut removes old answers but keeps the user's files,
	// so a refusal of those would be forgotten if only one answer had it.
	justRefused  []string
	stillRefused []string // the user's images that earlier answers have recorded
}

// newPrompt leaves out the images that the server has just refused, and all that it has refused
// for earlier answers.
func (m *model) newPrompt(r harness.Request, refused []string) *prompt {
	p := &prompt{Request: r, keys: omit.Keys{}, refusedBefore: map[string]int{}, justRefused: refused}
	firstWithReasoning := 0
	for i, message := range r.Messages {
		stored := m.omissionsOf(message)
		for _, key := range stored.Files {
			p.refusedBefore[key] = i
		}
		if stored.Thinking {
			firstWithReasoning = i
		}
	}
	for _, key := range refused {
		p.refusedBefore[key] = len(r.Messages)
	}

	p.Messages = slices.Clone(r.Messages) // the originals belong to the log
	for i := range p.Messages {
		message := &p.Messages[i]
		if i < firstWithReasoning {
			message.Native = nil
		}
		// The answer to a stop does not show that the server has accepted the images before it.
		if message.Role == session.RoleAssistant && !stopnote.IsAnswer(*message) {
			p.olderImages = append(p.olderImages, p.newImages...)
			p.newImages = nil
			continue
		}
		message.Content = p.withoutRefused(message.Content, i)
		message.Results = slices.Clone(message.Results)
		for j, result := range message.Results {
			message.Results[j].Content = p.withoutRefused(result.Content, i)
		}
	}
	return p
}

// omissionsOf returns what a message records as refused by this model.
func (m *model) omissionsOf(message session.Message) omit.Parts {
	var n struct { // a part of [native], so that the reasoning is not decoded twice
		Server  string
		LeftOut omissions
	}
	err := json.Unmarshal(message.Native, &n)
	if err != nil || n.Server != m.url.Host || n.LeftOut.Model != m.Model {
		return omit.Parts{}
	}
	return n.LeftOut.Parts
}

// withoutRefused returns content of message i, with a notice in place of each refused image.
func (p *prompt) withoutRefused(content []tool.Block, i int) []tool.Block {
	content = slices.Clone(content)
	for j, b := range content {
		if !isImage(b) {
			continue
		}
		// A record says nothing about later images. After a cut, an equal one can get the same key.
		key := p.keys.Next(b.File)
		if i >= p.refusedBefore[key] {
			p.newImages = append(p.newImages, key)
			// For the same reason, no answer after this image may repeat the record of a copy.
			isCopy := func(other string) bool { return omit.SameContent(key, other) }
			p.stillRefused = slices.DeleteFunc(p.stillRefused, isCopy)
			continue
		}
		content[j] = tool.Block{Text: omit.Notice(b)}
		if p.Messages[i].Role == session.RoleUser && !slices.Contains(p.justRefused, key) {
			p.stillRefused = append(p.stillRefused, key)
		}
	}
	return content
}

// omissionsFor returns what the answer to a prompt must record.
func (m *model) omissionsFor(p *prompt, w workarounds) omissions {
	parts := omit.Parts{Files: slices.Concat(p.stillRefused, p.justRefused), Thinking: w.has(noStaleReasoning)}
	if len(parts.Files) == 0 && !parts.Thinking {
		return omissions{}
	}
	return omissions{Model: m.Model, Parts: parts}
}
