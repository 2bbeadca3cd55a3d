package link

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"

	"github.com/go-json-experiment/json/jsontext"
)

// A Packet is one line: a message, or a batch of them.
type Packet struct {
	Line     []byte
	Messages []Message
}

// parse returns the messages in a line. It reports false unless the line has only messages.
func parse(line []byte) (Packet, bool) {
	parts := []jsontext.Value{line}
	isBatch := jsontext.Value(line).Kind() == '['
	if isBatch {
		parts = Member[[]jsontext.Value](line)
		if !jsontext.Value(line).IsValid(lenient) {
			return Packet{}, false
		}
	}
	packet := Packet{Line: line}
	for _, part := range parts {
		m, err := parseObject(part)
		if err != nil && err != errNoObject {
			m, err = parseObject(withoutNaN(part))
			m.hasNaN = true
		}
		if err != nil || !m.isWellFormed() {
			return Packet{}, false
		}
		m.Line = part
		if isBatch {
			m.Line = append(part, '\n')
		}
		packet.Messages = append(packet.Messages, m)
	}
	return packet, len(parts) > 0
}

func (m Message) isWellFormed() bool {
	if m.Method == "tools/call" && m.ID == "" {
		return false // some servers would run it, and no response could end its claims
	}
	return m.isJSONRPC && !m.hasWrongType && (m.Method != "" || m.ID != "" || m.hasOutcome)
}

// ownMessage parses a line that keywave has made.
func ownMessage(line []byte) Packet {
	packet, _ := parse(line)
	return packet
}

// parseObject also returns the members before an error.
func parseObject(object []byte) (m Message, err error) {
	err = eachMember(object, func(name string, value jsontext.Value) {
		switch name {
		case "jsonrpc":
			m.isJSONRPC = string(value) == `"2.0"`
		case "id":
			m.ID = IDKey(value)
			m.hasWrongType = m.hasWrongType || m.ID == "" && value.Kind() != 'n'
		case "method":
			m.Method = Member[string](value)
			m.hasWrongType = m.hasWrongType || value.Kind() != '"' && value.Kind() != 'n'
		case "params":
			m.Params = value
		case "result":
			m.Result, m.hasOutcome = value, true
		case "error":
			m.hasOutcome = true
			if value.Kind() != 'n' { // some servers write null beside a result
				m.Error = value
			}
		}
	})
	return m, err
}

// withoutNaN replaces the numbers that Python writes and reads although JSON does not have them.
func withoutNaN(object []byte) []byte {
	null := []byte("null")
	return replaceNaN(object, func([]byte) []byte { return null })
}

func replaceNaN(object []byte, replacement func(number []byte) []byte) []byte {
	if !bytes.Contains(object, []byte("NaN")) && !bytes.Contains(object, []byte("Infinity")) {
		return object
	}
	replaced := bytes.NewBuffer(make([]byte, 0, len(object)))
	for len(object) > 0 {
		length, isNaN := firstToken(object)
		token := object[:length]
		if isNaN {
			token = replacement(token)
		}
		replaced.Write(token)
		object = object[length:]
	}
	return replaced.Bytes()
}

// firstToken returns the length of the string, NaN or Infinity at the start of data, or else 1. A
// regular expression would take a minute for the largest message.
func firstToken(data []byte) (length int, isNaN bool) {
	for _, number := range []string{"NaN", "Infinity", "-Infinity"} {
		if bytes.HasPrefix(data, []byte(number)) {
			return len(number), true
		}
	}
	if data[0] != '"' {
		return 1, false
	}
	for i := 1; i < len(data); i++ {
		switch data[i] {
		case '\\':
			i++
		case '"':
			return i + 1, false
		}
	}
	return len(data), false
}

// A badLine is too large, damaged, or no message at all.
type badLine struct {
	Message            // the members that could be read
	code        int    // of the error for its sender
	problem     string // completes "the message …"
	beyondLimit bool
}

// lastMembers finds the short members that some peers write after a long one.
var lastMembers = regexp.MustCompile(
	`(?:,\s*"(?:id|jsonrpc|method)"\s*:\s*(?:-?\d+|"[^"\\]*")\s*)+\}\s*$`)

// examine finds out what is wrong with a line, and which request it belongs to.
func examine(f frame) badLine {
	bad := badLine{code: CodeParse, problem: "is not valid JSON"}
	switch {
	case f.tooLarge():
		bad.code, bad.beyondLimit = CodeInvalid, true
		bad.problem = fmt.Sprintf("has %d bytes, and at most %d are read", f.size, f.limit)
	case tooManyValues(f.data):
		bad.code, bad.beyondLimit = CodeInvalid, true
		bad.problem = fmt.Sprintf("has more than %d JSON values", maxValues)
	case jsontext.Value(f.data).IsValid(lenient):
		bad.code, bad.problem = CodeInvalid, "is no JSON-RPC message"
	}
	head := f.data[:min(len(f.data), keptEnd)]
	tail := f.data[max(0, len(f.data)-keptEnd):]
	var err error
	bad.Message, err = parseObject(head)
	if err == errNoObject {
		return bad
	}
	if members := lastMembers.Find(tail); members != nil {
		last, _ := parseObject(append([]byte("{"), members[1:]...))
		bad.ID = cmp.Or(bad.ID, last.ID)
		bad.Method = cmp.Or(bad.Method, last.Method)
		bad.isJSONRPC = bad.isJSONRPC || last.isJSONRPC
	}
	return bad
}

// isResponse reports whether the line was meant to end a request.
func (b badLine) isResponse() bool { return b.isJSONRPC && b.hasOutcome && b.IsResponse() }

// replacement returns the error that ends the request in place of a bad response.
func (b badLine) replacement() Packet {
	failure := Failure{Outcome: Ran, Cause: "the answer " + b.problem}
	if b.beyondLimit {
		failure.Cause += ": ask for less"
	}
	return ownMessage(failure.Line(b.ID))
}

// refusal returns the error for the sender of the line.
func (b badLine) refusal() []byte {
	id := "null"
	if b.IsRequest() {
		id = b.ID
	}
	failure := Failure{Outcome: NotRun, Cause: "it " + b.problem, Code: b.code}
	return failure.Line(id)
}
