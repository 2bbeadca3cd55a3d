// Package link carries the messages of MCP: as lines, over HTTP, and to a child process. Every
// form of keywave uses it, so all of them treat bad input and lost connections alike.
//
// It never encodes a message again, so members and methods that it does not know stay as they are.
package link

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// A Message is the bytes of a JSON-RPC message, and the members that keywave looks at.
type Message struct {
	Line                  []byte // with its line break
	ID                    string // as [IDKey] spells it; empty if there is none
	Method                string
	Params, Result, Error jsontext.Value

	isJSONRPC    bool // it has "jsonrpc": "2.0", which tells it from a line of a log
	hasOutcome   bool // it has a result or an error, even a damaged one
	hasWrongType bool // of its id or its method
	hasNaN       bool // or Infinity, in Line; the members have null in their place
}

// IsRequest reports whether the message wants a response.
func (m Message) IsRequest() bool { return m.Method != "" && m.ID != "" }

// IsResponse reports whether the message answers a request.
func (m Message) IsResponse() bool { return m.Method == "" && m.ID != "" }

// IsCall reports whether the message calls a tool.
func (m Message) IsCall() bool {
	return m.Method == "tools/call" && m.Params.Kind() == '{' && m.IsRequest()
}

// Cancels returns the id of the request that the message cancels, or "".
func (m Message) Cancels() string {
	if m.Method != "notifications/cancelled" {
		return ""
	}
	return IDKey(Raw(m.Params, "requestId"))
}

// OnlyConfirmsCancel reports whether the error for a cancelled request leaves open that its work
// continues. Python's SDK sends these words, with the code 0 or -32800, without waiting for the
// tool's threads. The match is exact, because Go's SDK has similar words for a handler that has
// returned. The other official SDKs answer after the handler, or not at all.
func OnlyConfirmsCancel(errorMessage string) bool { return errorMessage == "Request cancelled" }

// NeedsInput reports whether a result asks the client to repeat its request with more input.
func NeedsInput(result []byte) bool {
	const kind = "input_required"
	return bytes.Contains(result, []byte(kind)) && Member[string](result, "resultType") == kind
}

// IDKey returns one spelling of an id, because a peer may answer 1.0 with 1. It is "" for no id.
func IDKey(id jsontext.Value) string {
	if id.Kind() != '"' && id.Kind() != '0' {
		return ""
	}
	if len(bytes.TrimLeft(id, "0123456789")) == 0 { // the usual id has only one spelling
		return string(id)
	}
	return string(Canonical(id))
}

// Canonical returns one spelling of a JSON value. One with more than [maxValues] stays as it is.
func Canonical(value jsontext.Value) jsontext.Value {
	if tooManyValues(value) {
		return value
	}
	value = value.Clone()
	_ = value.Canonicalize(lenient, jsontext.CanonicalizeRawInts(false))
	return value
}

// Quote returns a text as JSON.
func Quote(text string) jsontext.Value {
	quoted, _ := jsontext.AppendQuote(nil, text) // it replaces bytes that are not UTF-8
	return quoted
}

// Request returns the line of a request. The id and the params are JSON.
func Request(id, method, params string) []byte {
	return fmt.Appendf(nil, `{"jsonrpc":"2.0","id":%s,"method":%q,"params":%s}`+"\n", id, method, params)
}

// Initialized is the line with which a client completes the start of a session.
const Initialized = `{"jsonrpc":"2.0","method":"notifications/initialized"}` + "\n"

// A Tool is an entry in the result of tools/list.
type Tool struct {
	Name        string         `json:"name"`
	InputSchema jsontext.Value `json:"inputSchema"`
	Annotations jsontext.Value `json:"annotations"`
}

// Tools returns the tools in a result of tools/list.
func Tools(result []byte) []Tool { return Member[[]Tool](result, "tools") }

// ReadOnlyHint reports whether the server says that the tool only reads.
func (t Tool) ReadOnlyHint() bool { return Member[bool](t.Annotations, "readOnlyHint") }

// lenient accepts what the parsers of other languages accept.
var lenient = json.JoinOptions(jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))

// Member returns the value at a path in a JSON object, or the zero T if there is none of that type.
// A value with more than [maxValues] in it counts as missing.
func Member[T any](object []byte, path ...string) (value T) {
	if raw := Raw(object, path...); raw != nil && !tooManyValues(raw) {
		_ = json.Unmarshal(raw, &value, lenient)
	}
	return value
}

// Raw returns the part of a JSON object that is at a path, or nil. It is not a copy.
func Raw(object []byte, path ...string) jsontext.Value {
	for _, wanted := range path {
		var found []byte
		_ = eachMember(object, func(name string, value jsontext.Value) {
			if name == wanted {
				found = value
			}
		})
		object = found
	}
	return object
}

var errNoObject = errors.New("not a JSON object")

// decoders are kept, because making one takes longer than reading a short message.
var decoders = sync.Pool{New: func() any { return new(jsontext.Decoder) }}

// eachMember visits the members of an object. If a value is damaged, the last visit has its name
// and nil.
func eachMember(object []byte, visit func(name string, value jsontext.Value)) error {
	if jsontext.Value(object).Kind() != '{' {
		return errNoObject
	}
	decoder := decoders.Get().(*jsontext.Decoder)
	defer decoders.Put(decoder)
	decoder.Reset(bytes.NewBuffer(object), lenient) // it reads a Buffer in place
	_, _ = decoder.ReadToken()                      // the opening brace
	for {
		token, err := decoder.ReadToken()
		if err != nil {
			return err
		}
		if token.Kind() == '}' {
			break
		}
		name := token.String()
		value, err := decoder.ReadValue()
		if err != nil {
			visit(name, nil)
			return err
		}
		end := int(decoder.InputOffset())
		visit(name, object[end-len(value):end:end])
	}
	if _, err := decoder.ReadToken(); err != io.EOF {
		return errNoObject
	}
	return nil
}
