package transcript

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/keywave-go/keywave/tool"
)

// Hosts save responses, conversations and requests of a provider, within records of their own. This
// file finds where each message of the model begins and ends. tool.ParseCalls finds its calls.

// provider is the Agent of such messages.
const provider = "provider"

// A saved has what a file holds in the forms of providers.
type saved struct {
	file string
	line int

	conversations []*conversation
	loose         conversation // the entries that are records by themselves
	responses     []*Message

	found     bool // it has a response or an entry of a conversation
	unread    int
	problem   string // of the first one that is not read
	ambiguous error
}

// A conversation is a list of messages or items, as in a request.
type conversation struct {
	entries    []savedEntry
	calls      []json.RawMessage // items of the Responses API that belong to the next message
	callsLine  int
	hasOutputs bool // an item has the result of a call
	hasJoined  bool // several items were taken for one message
}

// A savedEntry is what stays the same in each copy of an entry. Hosts shorten old results.
type savedEntry struct {
	role, text string
	message    *Message // nil: it has no calls
}

// A savedObject has the members by which an object shows what it is.
type savedObject struct {
	Role, Type                  string
	Content, Parts              json.RawMessage
	Choices, Candidates, Output json.RawMessage
	StopReason                  json.RawMessage `json:"stop_reason"`
	CallID                      string          `json:"call_id"`
}

func (o *savedObject) isEntry() bool { return o.Role != "" || o.CallID != "" || o.Type == "reasoning" }

func (o *savedObject) isResponse() bool {
	isList := func(member json.RawMessage) bool { return bytes.HasPrefix(member, []byte("[")) }
	return !o.isEntry() && (isList(o.Choices) || isList(o.Candidates) || isList(o.Output))
}

// read reads a record of the file.
func (s *saved) read(line int, record []byte) {
	s.line = line
	var o savedObject
	decode(record, &o)
	if o.isEntry() && o.StopReason == nil {
		s.add(&s.loose, &o, record)
		s.found = true
		return
	}
	found := s.search(record, 0)
	s.found = s.found || found
	if !found && callLike.Match(record) {
		s.skip(errors.New("it can have calls, but is no response, conversation or request"))
	}
}

// maxWrapping is how many levels of a host's own records are searched. Each is read once for each
// level above it.
const maxWrapping = 8

// search reads the responses and conversations in a value, and reports whether there are any.
func (s *saved) search(value []byte, depth int) (found bool) {
	if depth > maxWrapping {
		return false
	}
	switch jsontext.Value(value).Kind() {
	case '"': // a log can have the body of a request as a text
		inner, _ := jsontext.AppendUnquote(nil, value)
		return json.Valid(inner) && s.search(bytes.TrimSpace(inner), depth+1)
	case '[':
		return s.searchList(value, depth)
	case '{':
		return s.searchObject(value, depth)
	}
	return false
}

func (s *saved) searchObject(value []byte, depth int) (found bool) {
	var o savedObject
	decode(value, &o)
	hasMessage := o.Role != "" && (o.Content != nil || o.Parts != nil || callLike.Match(value))
	if o.isResponse() || hasMessage {
		m := s.parse(o.asResponse(value), s.line)
		if m != nil {
			s.responses = append(s.responses, m)
		}
		return true
	}
	d := jsontext.NewDecoder(bytes.NewBuffer(value), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	_, _ = d.ReadToken()
	for d.PeekKind() == '"' {
		_, _ = d.ReadToken()
		member, _ := d.ReadValue() // the record is valid
		inMember := s.search(member, depth+1)
		found = found || inMember
	}
	return found
}

func (s *saved) searchList(value []byte, depth int) (found bool) {
	c := new(conversation)
	for _, element := range elements(value) {
		var o savedObject
		decode(element, &o)
		if o.isEntry() {
			s.add(c, &o, element)
			found = true
			continue
		}
		inElement := s.search(element, depth+1)
		found = found || inElement
	}
	s.end(c)
	return found
}

// asResponse returns a message in a form that tool.ParseCalls takes, or nil if it is not the model's.
func (o *savedObject) asResponse(value []byte) []byte {
	switch {
	case o.Role != "" && o.Role != "assistant" && o.Role != "model":
		return nil
	case o.Parts != nil: // Gemini
		return fmt.Appendf(nil, `{"candidates":[{"content":%s}]}`, value)
	}
	return value
}

// add adds a message or an item to a conversation.
func (s *saved) add(c *conversation, o *savedObject, value []byte) {
	switch {
	case o.Role == "system", o.Role == "developer": // it can have the time of each request
	case o.Role == "" && strings.HasSuffix(o.Type, "_output"):
		s.endMessage(c)
		c.hasOutputs = true
		c.entries = append(c.entries, savedEntry{role: "tool"})
	case o.Role == "":
		c.calls, c.callsLine = append(c.calls, value), s.line
	case o.Role == "assistant" && len(c.calls) > 0 && !callLike.Match(value): // a text between calls
	case o.Role == "tool":
		s.endMessage(c)
		c.entries = append(c.entries, savedEntry{role: o.Role})
	default:
		s.endMessage(c)
		message := s.parse(o.asResponse(value), s.line)
		c.entries = append(c.entries, savedEntry{o.Role, o.text(), message})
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
	if m != nil {
		c.hasJoined = c.hasJoined || len(m.Calls) > 1
		c.entries = append(c.entries, savedEntry{role: "assistant", message: m})
	}
}

func (s *saved) end(c *conversation) {
	s.endMessage(c)
	if c.hasJoined && !c.hasOutputs {
		s.ambiguous = errors.New("a list has function_call items but none of their outputs, so it does " +
			"not show which calls were one message: save whole responses, or the outputs too")
	}
	if len(c.messages()) > 0 {
		s.conversations = append(s.conversations, c)
	}
}

func (c *conversation) messages() (all []*Message) {
	for _, e := range c.entries {
		if e.message != nil {
			all = append(all, e.message)
		}
	}
	return all
}

// parse returns the message in a response, or nil if it has no calls or cannot be read.
func (s *saved) parse(response []byte, line int) *Message {
	if response == nil {
		return nil
	}
	calls, err := tool.ParseCalls(response)
	if err != nil && callLike.Match(response) { // a response that has failed without calls is no loss
		s.skip(err)
	}
	if len(calls) == 0 {
		return nil
	}
	m := &Message{Agent: provider, File: s.file, Line: line, Dir: "/", NoClock: true}
	for _, call := range calls {
		call.Arguments = oneSpelling(call.Arguments)
		m.Calls = append(m.Calls, &Call{Call: call})
	}
	return m
}

// oneSpelling returns the same text for all copies of some arguments, which SDKs encode again.
func oneSpelling(arguments string) string {
	value := jsontext.Value(arguments)
	_ = value.Format(jsontext.ReorderRawObjects(true)) // if they are not JSON, they stay as they are
	return string(value)
}

func (s *saved) skip(cause error) {
	s.unread++
	if s.problem != "" {
		return
	}
	s.problem = cause.Error()
	if s.line > 0 {
		s.problem = fmt.Sprintf("line %d: %s", s.line, cause)
	}
}

// log returns the messages, or an error if the file does not show what they are.
func (s *saved) log(damaged damage) (*Log, error) {
	s.end(&s.loose)
	if s.loose.hasJoined && damaged.found() {
		s.ambiguous = errors.New("a line among its items is damaged, so it does not show which calls were one message")
	}
	messages, err := s.identified()
	if err := errors.Join(s.ambiguous, err); err != nil {
		return nil, fmt.Errorf("%s: %w", s.file, err)
	}
	log := &Log{Messages: messages, Unread: s.unread}
	if s.unread > 0 {
		log.Problems = []string{fmt.Sprintf("messages that cannot be read: %d, such as %s", s.unread, s.problem)}
	}
	log.skipped(damaged)
	return log, nil
}
