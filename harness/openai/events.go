package openai

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// endOfStream is the data of the last event of a chat completion.
const endOfStream = "[DONE]"

// An eventReader reads server-sent events. Unlike the standard, it also delivers an event that no
// blank line follows, and keeps a body that is no stream.
type eventReader struct {
	lines *bufio.Scanner
	other []byte // lines that belong to no event: a whole answer, an error, or a web page
}

type serverEvent struct {
	isError bool // by its name
	data    []byte
}

func newEventReader(body io.Reader) *eventReader {
	lines := bufio.NewScanner(body)
	lines.Buffer(nil, maxAnswer)
	lines.Split(scanEventLines)
	return &eventReader{lines: lines}
}

// scanEventLines is like [bufio.ScanLines], but a carriage return alone also ends a line.
func scanEventLines(data []byte, atEOF bool) (advance int, line []byte, err error) {
	end := bytes.IndexAny(data, "\r\n")
	if end >= 0 && end+1 < len(data) && data[end] == '\r' && data[end+1] != '\n' {
		return end + 1, data[:end], nil
	}
	return bufio.ScanLines(data, atEOF)
}

// next returns the next event that has data, or [io.EOF].
func (r *eventReader) next() (serverEvent, error) {
	var e serverEvent
	for r.lines.Scan() {
		line := bytes.TrimSpace(bytes.TrimPrefix(r.lines.Bytes(), []byte("\uFEFF")))
		if len(line) == 0 && len(e.data) > 0 {
			return e, nil
		}
		field, value, _ := bytes.Cut(line, []byte(":"))
		value = bytes.TrimSpace(value)
		switch string(field) {
		case "", "id", "retry": // a comment has no field name
		case "event":
			e.isError = bytes.HasSuffix(value, []byte("error"))
		case "data":
			isFirst := len(e.data) == 0
			e.data = appendLine(e.data, value)
			if isFirst && (string(value) == endOfStream || json.Valid(value)) {
				return e, nil
			}
		default:
			r.other = appendLine(r.other, line)
		}
		if len(e.data)+len(r.other) > maxAnswer {
			return e, errTooLong
		}
	}
	switch err := r.lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return e, errTooLong
	case err != nil:
		return e, fmt.Errorf("the connection is broken: %w", err)
	case len(e.data) == 0:
		return e, io.EOF
	}
	return e, nil
}

func appendLine(text, line []byte) []byte {
	if len(text) > 0 {
		text = append(text, '\n')
	}
	return append(text, line...)
}
