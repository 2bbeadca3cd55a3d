package kwanthropic

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash"
	"regexp"
	"slices"

	"github.com/anthropics/anthropic-sdk-go/v2"
	"github.com/anthropics/anthropic-sdk-go/v2/packages/param"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/flat"
	"github.com/keywave-go/keywave/harness/internal/omit"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

type block = anthropic.ContentBlockParamUnion

// A prompt is the agent's request in the form of the API.
type prompt struct {
	params anthropic.MessageNewParams
	read   hash.Hash // of the instructions, the tools and the blocks so far

	unpaired map[string]bool // see [unpairedServerCalls]
	leftOut  map[string]bool // the keys of the files that are not sent
	fileKeys omit.Keys

	// What the prompt has that the API could reject.
	hasThinking bool
	olderFiles  []string // before Claude's last answer
	newFiles    []string // behind it
	isPDF       map[string]bool

	container    string // of the current turn, because that of an earlier one may have expired
	leavesNoRoom bool   // the last answer has filled the window, and nothing before it has changed
}

// newPrompt converts a request. It leaves out what the API has rejected now, or for an earlier answer.
func newPrompt(base anthropic.MessageNewParams, r harness.Request, rejected omit.Parts) *prompt {
	p := &prompt{
		params: base, read: sha256.New(),
		leftOut: map[string]bool{}, fileKeys: omit.Keys{}, isPDF: map[string]bool{},
	}
	// All agents share the slices of base, so appending must copy them.
	p.params.Tools, p.params.Messages = slices.Clip(base.Tools), slices.Clone(base.Messages)
	for _, t := range r.Tools {
		p.params.Tools = append(p.params.Tools, toolParam(t))
	}
	// None of these can fail to be encoded and still be sent.
	fixed, _ := json.Marshal(anthropic.MessageNewParams{
		System: p.params.System, Tools: p.params.Tools, Messages: p.params.Messages,
	})
	p.read.Write(fixed)
	baseDigest := p.digest()

	natives := make([]native, len(r.Messages))
	firstWithThinking := 0
	leaveOut := func(o omit.Parts, before int) {
		for _, key := range o.Files {
			p.leftOut[key] = true
		}
		if o.Thinking {
			firstWithThinking = before
		}
	}
	for i, m := range r.Messages {
		natives[i] = nativeOf(m)
		leaveOut(natives[i].LeftOut, i)
	}
	leaveOut(rejected, len(r.Messages))
	p.unpaired = unpairedServerCalls(r.Messages, natives)

	for i, m := range r.Messages {
		if m.Role == session.RoleAssistant {
			p.addAnswer(m, natives[i], i >= firstWithThinking)
			continue
		}
		if m.Role == session.RoleUser {
			p.container = ""
		}
		p.add(session.RoleUser, p.results(m.Results))
		p.add(session.RoleUser, p.userContent(m.Content))
	}

	const maxCacheMarks = 4 // the API refuses more
	marks := bytes.Count(fixed, []byte(`"cache_control":`))
	hasConversation := p.digest() != baseDigest // or the mark would go into a block of base
	if param.IsOmitted(base.CacheControl) && marks < maxCacheMarks && hasConversation {
		p.markForCache()
		if marks == 0 { // the API refuses our mark before one of the host's that lasts longer
			p.markSharedPart(len(r.Tools) > 0)
		}
	}
	return p
}

func toolParam(t *tool.Tool) anthropic.ToolUnionParam {
	// The API refuses only these. Changing any other schema would cost stored logs their thinking.
	parameters := flat.Schema(t.Parameters, "allOf", "anyOf", "oneOf")
	// The SDK's own type for a schema would reorder its properties.
	schema := param.Override[anthropic.ToolInputSchemaParam](parameters)
	described := &anthropic.ToolParam{Name: t.Name, InputSchema: schema}
	if t.Description != "" {
		described.Description = anthropic.String(t.Description)
	}
	return anthropic.ToolUnionParam{OfTool: described}
}

// digest identifies all that the prompt has so far.
func (p *prompt) digest() string { return hex.EncodeToString(p.read.Sum(nil)) }

// add appends blocks. They join the last message if that has the same role, because Bedrock wants
// the roles to alternate.
func (p *prompt) add(role session.Role, blocks []block) {
	if len(blocks) == 0 {
		return
	}
	// Marshal also gives stored blocks one spelling, whether or not the log has been read again.
	encoded, _ := json.Marshal(blocks) // they are made of texts and valid JSON
	fmt.Fprintf(p.read, "%s%s", role, encoded)

	messages := p.params.Messages
	last := len(messages) - 1
	if last >= 0 && roleOf(messages[last]) == role {
		// The message is replaced, not changed, because it can be one that all agents share.
		blocks = slices.Concat(contentOf(messages[last]), blocks)
		messages = messages[:last]
	}
	message := anthropic.NewUserMessage(blocks...)
	if role == session.RoleAssistant {
		message = anthropic.NewAssistantMessage(blocks...)
	}
	p.params.Messages = append(messages, message)
}

// roleOf returns "" for a message that is neither the user's nor the assistant's.
func roleOf(m anthropic.MessageParam) session.Role {
	switch {
	case m.OfUser != nil:
		return session.RoleUser
	case m.OfAssistant != nil:
		return session.RoleAssistant
	}
	return ""
}

// contentOf returns the blocks of a message of the user or the assistant.
func contentOf(m anthropic.MessageParam) []block {
	if m.OfUser != nil {
		return m.OfUser.Content
	}
	return m.OfAssistant.Content
}

// addAnswer adds a message of a model, which need not be Claude.
func (p *prompt) addAnswer(m session.Message, n native, mayHaveThinking bool) {
	var blocks []block
	if len(n.Content) > 0 {
		p.olderFiles, p.newFiles = append(p.olderFiles, p.newFiles...), nil
	} else if text := m.Text(); text != "" { // the log has removed a blank text
		blocks = append(blocks, anthropic.NewTextBlock(text))
	}
	samePrefix := n.Prefix == p.digest()
	thinkingIsValid := mayHaveThinking && samePrefix
	p.container = n.Container
	p.leavesNoRoom = samePrefix && n.FilledWindowOf != "" && n.FilledWindowOf == string(p.params.Model)
	calls := m.Calls
	end := len(blocks) // behind the last block that is not thinking
	for _, stored := range n.Content {
		switch b := headerOf(stored); {
		case b.Type == "tool_use" && len(calls) > 0:
			blocks = append(blocks, toolUse(calls[0]))
			calls = calls[1:]
			end = len(blocks)
		case b.Type == "tool_use": // the host has removed the call from the message
		case p.unpaired[b.ID] || p.unpaired[b.ToolUseID]:
		case b.Type == "text" && len(b.Citations) > 0 && !samePrefix:
			// Its sources may be gone, and the API refuses a citation without its source.
			blocks = append(blocks, anthropic.NewTextBlock(b.Text))
			end = len(blocks)
		case isThinking(b.Type) && !thinkingIsValid:
		case isThinking(b.Type):
			p.hasThinking = true
			blocks = append(blocks, param.Override[block](stored))
		default:
			blocks = append(blocks, param.Override[block](stored))
			end = len(blocks)
		}
	}
	for _, c := range calls {
		blocks = append(blocks, toolUse(c))
		end = len(blocks)
	}
	blocks = blocks[:end] // the API refuses a message that ends with thinking
	p.add(session.RoleAssistant, blocks)
}

func toolUse(c tool.Call) block {
	return anthropic.NewToolUseBlock(validID(c.ID), json.RawMessage(c.Arguments), c.Name)
}

var idPattern = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)

// validID returns an ID that the API accepts. Other providers have IDs such as "functions.read:0".
// A hash is the same in each request, which keeps the cache and the thinking valid.
func validID(id string) string {
	if idPattern.MatchString(id) {
		return id
	}
	sum := sha256.Sum256([]byte(id))
	return fmt.Sprintf("call_%x", sum[:12])
}

// continuing returns the request that asks Claude to continue a paused answer with this content. If
// there is none, it is the request for a new answer.
func (p *prompt) continuing(content []block) anthropic.MessageNewParams {
	params := p.params
	params.Container = withContainer(params.Container, p.container)
	if len(content) > 0 {
		params.Messages = append(slices.Clip(params.Messages), anthropic.NewAssistantMessage(content...))
	}
	return params
}
