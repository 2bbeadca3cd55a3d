package openai

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/harness/internal/toolong"
	"github.com/keywave-go/keywave/harness/session"
)

// maxAnswer bounds the bytes of an answer, and of a line in it.
const maxAnswer = 4 << 20 // models write about 100,000 tokens at most

var (
	errTooLong = fmt.Errorf("the answer is longer than %d MB", maxAnswer>>20)
	errEnded   = errors.New("the connection has ended before the answer was complete")
)

// An answer collects the pieces of a message.
type answer struct {
	stream func(text string)
	size   int    // in bytes
	reason string // why the message has ended
	text   strings.Builder
	calls  []*call // in the order in which they began
	latest map[label]*call
	usage  session.Usage

	leftOut omissions // of the request

	// endCode takes the place of the reason for [tool.ParseCalls], if that is the text of an error.
	endCode string
	refused bool // some of the text is a refusal

	thoughts
	deltas    bool              // the server has sent one
	whole     delta             // see keepWhole
	responds  bool              // the events are those of Responses
	ended     bool              // the last event of a response has come
	items     []json.RawMessage // of a response
	paragraph bool              // a message of the response has ended, so further text begins a paragraph

	itemAt map[int]json.RawMessage // the streamed items, by their output_index

	// What else a chat completion can have. See judgeCalls.
	firstChoice    *int // its index
	severalChoices bool
	legacyName     string            // in a function_call
	otherParts     []json.RawMessage // of the content
}

func (a *answer) say(text string) {
	if text != "" {
		a.text.WriteString(text)
		a.stream(text)
		a.size += len(text)
	}
}

// A chunk is an event of a stream. A server that does not stream sends the whole answer as one.
type chunk struct {
	Type, Object text
	Choices      []choice
	Output       json.RawMessage
	Usage        struct {
		Input   int             `json:"prompt_tokens"`
		Output  int             `json:"completion_tokens"`
		Total   json.RawMessage `json:"total_tokens"`
		Details json.RawMessage `json:"prompt_tokens_details"`
	}
	Error json.RawMessage
}

// present reports whether a member exists and is not null.
func present(v json.RawMessage) bool { return len(v) > 0 && v[0] != 'n' }

// read reads the body of a response.
func (a *answer) read(body io.Reader) error {
	events := newEventReader(body)
	for !a.ended {
		e, err := events.next()
		switch {
		case err == io.EOF && len(events.other) > 0 && a.size == 0:
			return a.readWhole(events.other)
		case err == io.EOF:
			return a.finish(nil)
		case err != nil:
			return a.finish(err)
		case string(e.data) == endOfStream:
			return a.done()
		case e.isError:
			return a.finish(a.streamError(e.data))
		}
		if err := a.add(e.data); err != nil {
			return a.finish(err)
		}
	}
	return a.finish(nil)
}

// readWhole reads an answer that is no stream. It is complete also without a finish reason.
func (a *answer) readWhole(body []byte) error {
	if !json.Valid(body) {
		return &serverError{status: http.StatusOK, body: body}
	}
	if err := a.add(body); err != nil {
		return err
	}
	if a.addWhole(); a.reason == "" && a.size == 0 {
		return &serverError{status: http.StatusOK, body: body}
	}
	return nil
}

// done ends a stream at its last event. Some servers give no finish reason, but proxies also end
// a broken stream in this way. So it must have whole calls, or the final count of tokens.
func (a *answer) done() error {
	a.addWhole()
	a.assembleCalls()
	broken := func(c *call) bool { return !json.Valid([]byte(c.arguments.String())) }
	if a.text.Len()+len(a.calls) > 0 && !a.responds && (a.usage.Output > 0 || !slices.ContainsFunc(a.calls, broken)) {
		return nil
	}
	return a.finish(nil)
}

// finish returns nil if the message is complete. Otherwise it returns err, or errEnded if err is nil.
func (a *answer) finish(err error) error {
	a.addWhole()
	if a.reason != "" { // an error after the end of the message does not matter
		return nil
	}
	return cmp.Or(err, errEnded)
}

// add adds an event.
func (a *answer) add(data []byte) error {
	var c chunk
	if err := json.Unmarshal(data, &c); err != nil {
		return fmt.Errorf("the server has sent an event that is not valid: %w", err)
	}
	if c.Object == "response" {
		a.responds = true
	}
	if c.Usage.Input+c.Usage.Output > 0 { // an event with an error can have it too
		output := outputWithThinking(c.Usage.Input, c.Usage.Output, c.Usage.Total)
		a.usage = newUsage(c.Usage.Input, output, c.Usage.Details)
	}
	var err error
	switch {
	case present(c.Error):
		return a.streamError(c.Error)
	case c.Type == "error", c.Object == "error":
		return a.streamError(data)
	case strings.HasPrefix(string(c.Type), "response."):
		err = a.addEvent(c.Type, data)
	case present(c.Output) && c.Choices == nil:
		err = a.addResponse(data)
	}
	if len(c.Choices) > 1 {
		a.severalChoices = true
	}
	for _, choice := range c.Choices {
		if present(choice.Error) {
			return errorInAnswer(choice.Error)
		}
		a.addChoice(choice)
	}
	if reason := a.reason; a.text.Len() == 0 && (strings.HasSuffix(reason, "error") || toolong.Match(reason)) {
		a.reason, a.calls = "", nil
		return errorInAnswer([]byte("the finish reason is " + reason))
	}
	if a.size > maxAnswer {
		return errTooLong
	}
	return err
}
