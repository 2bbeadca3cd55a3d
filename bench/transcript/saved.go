package transcript

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"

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
	hasCalls  bool // one of those has calls
	taken     int  // how many messages with calls, and items, were read
	unread    int
	problem   string // of the first one that is not read
	ambiguous error

	hasFinished, hasUnfinished bool // responses of Gemini
}

var (
	finishReason = regexp.MustCompile(`"finish_?[rR]eason"\s*:\s*"`)

	// otherCall finds the calls of the Responses API that a host must answer, besides functions.
	otherCall = regexp.MustCompile(`"type"\s*:\s*"(custom_tool|apply_patch|computer|(local_)?shell|tool_search)_call"`)

	errForm   = errors.New("it can have calls, but is no response, conversation or request")
	errStream = errors.New("it has pieces of messages, as a stream sends them: save whole responses")
	errOwed   = errors.New("it has function_call items without their outputs, so it does not show " +
		"which calls were one message: save whole responses, or the outputs too")
)

// A savedObject has the members by which an object shows what it is.
type savedObject struct {
	Role, Type                  string
	Content, Parts              json.RawMessage
	Choices, Candidates, Output json.RawMessage
	ToolCalls                   json.RawMessage `json:"tool_calls"`
	StopReason                  json.RawMessage `json:"stop_reason"`
	CallID                      string          `json:"call_id"`
}

// isEntry reports whether the object is a message or an item. A host's own record can have a role
// or a call_id too.
func (o *savedObject) isEntry() bool {
	isMessage := o.Role != "" && (o.Content != nil || o.Parts != nil || o.ToolCalls != nil)
	return isMessage || o.Type != "" && o.CallID != "" || o.Type == "reasoning"
}

func (o *savedObject) isResponse() bool {
	isList := func(member json.RawMessage) bool { return bytes.HasPrefix(member, []byte("[")) }
	if isList(o.Choices) || isList(o.Candidates) {
		return true
	}
	// The output of a trace is a whole conversation, which has results.
	var output []struct{ Role, Type string }
	decode(o.Output, &output)
	for _, item := range output {
		if item.Type == "" || item.Type == "function_call_output" || item.Role == "user" {
			return false
		}
	}
	return isList(o.Output)
}

// read reads a record of the file.
func (s *saved) read(line int, record []byte) {
	s.line = line
	var o savedObject
	decode(record, &o)
	before := s.accounted()
	defer s.skipOwnCalls(&o, record, before)
	if o.isEntry() && o.StopReason == nil {
		s.add(&s.loose, &o, record)
		s.found = true
		return
	}
	lists, responses := len(s.conversations), len(s.responses)
	found := s.search(record, 0)
	s.pair(lists, responses)
	s.found = s.found || found
	if !found && s.accounted() == before && callLike.Match(record) {
		s.skip(errForm)
	}
}

// pair adds a response to its request, if a record has one of each. The next request has a copy of it,
// maybe in another file. The arguments say how many of both there were before the record.
func (s *saved) pair(lists, responses int) {
	if len(s.conversations) == lists+1 && len(s.responses) == responses+1 {
		c := s.conversations[lists]
		if c.entries[len(c.entries)-1].role != "assistant" {
			c.entries = append(c.entries, savedEntry{role: "assistant", message: s.responses[responses]})
			s.responses = s.responses[:responses]
		}
	}
	kept := slices.DeleteFunc(s.conversations[lists:], (*conversation).lacksCalls)
	s.conversations = s.conversations[:lists+len(kept)]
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
	if bytes.Contains(o.Choices, []byte(`"delta"`)) {
		s.ambiguous = errStream
		return true
	}
	if o.isResponse() || o.isEntry() && o.Role != "" {
		m := s.message(&o, value)
		if m != nil {
			s.responses = append(s.responses, m)
		}
		if o.Candidates != nil { // only the last piece of a stream of Gemini has a reason
			finished := finishReason.Match(o.Candidates)
			s.hasFinished = s.hasFinished || finished
			s.hasUnfinished = s.hasUnfinished || !finished && m != nil
		}
		return true
	}
	d := newDecoder(value)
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
		before := s.accounted()
		if o.isEntry() {
			s.add(c, &o, element)
			found = true
		} else {
			inElement := s.search(element, depth+1)
			found = found || inElement
		}
		s.skipOwnCalls(&o, element, before)
	}
	s.end(c)
	return found
}

func (o *savedObject) isOfModel() bool { return o.Role == "assistant" || o.Role == "model" }

// isOfBedrock reports whether the object is a message with calls in the form of Bedrock's Converse.
func (o *savedObject) isOfBedrock() bool {
	if !bytes.Contains(o.Content, []byte(`"toolUse"`)) { // spares other messages the decoding
		return false
	}
	var parts []struct{ ToolUse json.RawMessage }
	decode(o.Content, &parts)
	for _, part := range parts {
		if part.ToolUse != nil {
			return true
		}
	}
	return false
}

// asResponse returns a message in a form that tool.ParseCalls takes, or nil if it is not the model's.
func (o *savedObject) asResponse(value []byte) []byte {
	if o.Role != "" && !o.isOfModel() {
		return nil
	}
	if o.isOfBedrock() {
		return fmt.Appendf(nil, `{"output":{"message":%s}}`, value)
	}
	if o.Parts == nil && o.Candidates == nil {
		return value
	}
	// Gemini's SDK for Python spells the member in its own way.
	value = bytes.ReplaceAll(value, []byte(`"function_call"`), []byte(`"functionCall"`))
	if o.Candidates != nil {
		return value
	}
	return fmt.Appendf(nil, `{"candidates":[{"content":%s}]}`, value)
}

// message is parse for a response, or for an entry that is a whole message.
func (s *saved) message(o *savedObject, value []byte) *Message {
	m := s.parse(o.asResponse(value), s.line)
	if m != nil {
		s.taken++
	}
	return m
}

// parse returns the message in a response, or nil if it has no calls or cannot be read.
func (s *saved) parse(response []byte, line int) *Message {
	if response == nil {
		return nil
	}
	calls, err := tool.ParseCalls(response)
	if err != nil && mayHaveCalls(response) { // a response that has failed without calls is no loss
		s.skip(err)
	}
	if len(calls) == 0 {
		return nil
	}
	s.hasCalls = true
	m := &Message{Agent: provider, File: s.file, Line: line, Dir: "/", NoClock: true}
	for _, call := range calls {
		call.Arguments = oneSpelling(call.Arguments)
		m.Calls = append(m.Calls, &Call{Call: call})
	}
	return m
}

func mayHaveCalls(response []byte) bool {
	return callLike.Match(response) || otherCall.Match(response) || ownCalls.Match(response)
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
	s.conversations = slices.DeleteFunc(s.conversations, (*conversation).lacksCalls)
	if s.hasFinished && s.hasUnfinished {
		s.ambiguous = errStream
	}
	if s.loose.hasJoined && damaged.found() {
		s.ambiguous = errors.New("a line among its items is damaged, so it does not show which calls were one message")
	}
	messages, err := s.identified()
	if err := cmp.Or(s.ambiguous, err); err != nil {
		return nil, fmt.Errorf("%s: %w", s.file, err)
	}
	log := &Log{Messages: messages, Unread: s.unread}
	if s.unread > 0 {
		log.Problems = []string{fmt.Sprintf("messages that cannot be read: %d, such as %s", s.unread, s.problem)}
	}
	log.skipped(damaged)
	return log, nil
}
