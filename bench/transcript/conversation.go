package transcript

import (
	"encoding/json"
	"slices"
	"strings"
)

// A conversation is a list of messages or items, as in a request.
type conversation struct {
	entries   []savedEntry
	calls     []json.RawMessage // items of the Responses API that belong to the next message
	callsLine int

	hasOutputs bool // an item has the result of a call
	hasJoined  bool // several items were taken for one message
	owed       int  // how many of the last such items lack their outputs
}

// A savedEntry is what stays the same in each copy of an entry. Hosts shorten old results.
type savedEntry struct {
	role, text string   // the role is user, assistant or tool
	message    *Message // nil: it has no calls
}

// add adds a message or an item to a conversation.
func (s *saved) add(c *conversation, o *savedObject, value []byte) {
	switch {
	case o.Role == "system", o.Role == "developer": // it can have the time of each request
	case o.Role == "" && strings.HasSuffix(o.Type, "_output"):
		s.endMessage(c)
		c.hasOutputs = true
		c.owed--
		c.entries = append(c.entries, savedEntry{role: "tool"})
	case o.Role == "":
		c.calls, c.callsLine = append(c.calls, value), s.line
		s.taken++
	case o.isOfModel() && len(c.calls) > 0 && !callLike.Match(value): // a text between calls
	case o.isOfModel():
		s.endMessage(c)
		message := s.message(o, value)
		c.entries = append(c.entries, savedEntry{role: "assistant", message: message})
	case o.Role == "user" && o.text() != "":
		s.endMessage(c)
		c.entries = append(c.entries, savedEntry{role: "user", text: o.text()})
	default:
		s.endMessage(c)
		if n := len(c.entries); n > 1 && c.entries[n-1].message != nil && c.entries[n-2].message != nil {
			s.ambiguous = errStream // a model does not go on before it has its results
		}
		c.entries = append(c.entries, savedEntry{role: "tool"})
	}
}

// text returns what a message says, without marks for caches, which move from request to request.
func (o *savedObject) text() (text string) {
	var parts []struct{ Text string }
	decode(o.Content, &text)
	decode(o.Content, &parts)
	decode(o.Parts, &parts)
	for _, part := range parts {
		text += part.Text
	}
	return text
}

// endMessage makes one message of the items that have come since the last result.
func (s *saved) endMessage(c *conversation) {
	if len(c.calls) == 0 {
		return
	}
	items, _ := json.Marshal(c.calls) // they are valid JSON
	c.calls = nil
	m := s.parse(items, c.callsLine)
	if m == nil {
		return
	}
	if c.owed > 0 {
		s.ambiguous = errOwed
	}
	if len(m.Calls) > 1 {
		c.hasJoined, c.owed = true, len(m.Calls)
	}
	c.entries = append(c.entries, savedEntry{role: "assistant", message: m})
}

func (s *saved) end(c *conversation) {
	isOpen := len(c.calls) > 0 && c.hasOutputs // it was saved before its last calls had run
	s.endMessage(c)
	if c.owed > 0 && !isOpen {
		s.ambiguous = errOwed
	}
	if len(c.entries) > 0 {
		s.conversations = append(s.conversations, c)
	}
}

func (c *conversation) lacksCalls() bool {
	return !slices.ContainsFunc(c.entries, func(e savedEntry) bool { return e.message != nil })
}
