package kwanthropic_test

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/anthropics/anthropic-sdk-go/v2"
	"github.com/anthropics/anthropic-sdk-go/v2/option"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/oddtools"
	"github.com/keywave-go/keywave/harness/kwanthropic/v2"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

type object = map[string]any

func encode(v any) string {
	encoded, _ := json.Marshal(v)
	return string(encoded)
}

func text(s string) object { return object{"type": "text", "text": s} }

func use(id, name string) object {
	return object{"type": "tool_use", "id": id, "name": name, "input": object{"q": "<a> & é"}}
}

var search = object{"type": "server_tool_use", "id": "s", "name": "web_search", "input": object{"query": "q"}}

var found = object{"type": "web_search_tool_result", "tool_use_id": "s", "content": []object{}}

func event(e object) string { return fmt.Sprintf("event: %s\ndata: %s\n\n", e["type"], encode(e)) }

var (
	started = event(object{"type": "message_start", "message": object{
		"type": "message", "role": "assistant", "content": []object{},
		"usage": object{"input_tokens": 5, "cache_read_input_tokens": 90, "cache_creation_input_tokens": 5},
	}})
	overloaded = event(object{"type": "error", "error": object{"type": "overloaded_error", "message": "Overloaded"}})
	done       = says("end_turn", text("Done."))
)

// pieces streams blocks as Anthropic does. An input that is a string is sent as it is.
func pieces(blocks ...object) (stream string) {
	for i, b := range blocks {
		first, deltas := object{}, []object{}
		for name, value := range b {
			switch name {
			case "text", "thinking", "signature":
				first[name] = ""
				deltas = append(deltas, object{"type": name + "_delta", name: value})
			case "input":
				written, isWritten := value.(string)
				if !isWritten {
					written = encode(value)
				}
				first[name] = object{}
				deltas = append(deltas, object{"type": "input_json_delta", "partial_json": written})
			default:
				first[name] = value
			}
		}
		stream += event(object{"type": "content_block_start", "index": i, "content_block": first})
		for _, delta := range deltas {
			stream += event(object{"type": "content_block_delta", "index": i, "delta": delta})
		}
		stream += event(object{"type": "content_block_stop", "index": i})
	}
	return stream
}

// says returns the stream of a whole answer.
func says(reason string, blocks ...object) string {
	end := object{"type": "message_delta", "delta": object{"stop_reason": reason}, "usage": object{"output_tokens": 40}}
	return started + pieces(blocks...) + event(end) + event(object{"type": "message_stop"})
}

// A claude is a mock of the API that binds each block of thinking to all that came before it.
type claude struct {
	t       *testing.T
	replies []string                    // the streams to send; the last one is repeated
	steps   int                         // without replies: it thinks and calls read so often, and then answers
	reject  func(request string) string // a further reason to refuse a request, or ""

	accepted []string
	refusals []string
	thinking int // blocks in the last accepted request
}

const cacheMark = `"cache_control":{"type":"ephemeral"}`

var validID = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)

// check returns why a request is refused, or the signature for thinking that answers it.
func (c *claude) check(request object) (refusal, signature string) {
	if c.reject != nil {
		refusal = c.reject(encode(request))
	}
	read := encode(request["system"]) + encode(request["tools"])
	read = strings.ReplaceAll(read, cacheMark+",", "") // thinking is not bound to the marks
	sign := func() string { return fmt.Sprintf("%x", sha256.Sum256([]byte(read))) }
	c.thinking = 0
	for _, m := range request["messages"].([]any) {
		for _, item := range m.(object)["content"].([]any) {
			b := item.(object)
			delete(b, "cache_control")
			if b["type"] == "thinking" {
				c.thinking++
			}
			switch {
			case b["type"] == "thinking" && b["signature"] != sign():
				refusal = "Invalid `signature` in `thinking` block. The block is bound to a different conversation."
			case b["type"] == "text" && strings.TrimSpace(b["text"].(string)) == "":
				refusal = "text content blocks must contain non-whitespace text"
			case b["type"] == "tool_use" && !validID.MatchString(b["id"].(string)):
				refusal = "tool_use.id: String should match pattern"
			}
			read += encode(b)
		}
	}
	return cmp.Or(refusal, checkSequence(request["messages"].([]any))), sign()
}

// checkSequence returns why the API refuses the order of the blocks, or "".
func checkSequence(messages []any) string {
	open := map[any]bool{} // calls of server tools
	for _, m := range messages {
		var b object
		for _, item := range m.(object)["content"].([]any) {
			b = item.(object)
			switch {
			case b["type"] == "server_tool_use":
				open[b["id"]] = true
			case b["type"] == "web_search_tool_result" && !open[b["tool_use_id"]]:
				return "a search result has no call"
			case b["type"] == "web_search_tool_result":
				delete(open, b["tool_use_id"])
			case m.(object)["role"] == "user" && b["type"] != "tool_result" && len(open) > 0:
				return "a search has no result"
			}
		}
		if b["type"] == "thinking" {
			return "the final block of a message is a thought"
		}
	}
	return ""
}

func (c *claude) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var request object
	assert.NoError(c.t, json.NewDecoder(r.Body).Decode(&request))
	sent := encode(request)
	refusal, signature := c.check(request)
	if refusal != "" {
		c.refusals = append(c.refusals, refusal)
		body := object{"type": "error", "error": object{"type": "invalid_request_error", "message": refusal}}
		http.Error(w, encode(body), http.StatusBadRequest)
		return
	}
	c.accepted = append(c.accepted, sent)
	w.Header().Set("Content-Type", "text/event-stream")
	thought := object{"type": "thinking", "thinking": "Hm, <a> & é.", "signature": signature}
	switch {
	case len(c.replies) > 0:
		fmt.Fprint(w, c.replies[min(len(c.accepted), len(c.replies))-1])
	case c.steps > 0:
		c.steps--
		fmt.Fprint(w, says("tool_use", thought, text(""), use("t"+signature[:8], "read")))
	default:
		fmt.Fprint(w, says("end_turn", thought, text("Done.")))
	}
}

func (c *claude) last() string { return c.accepted[len(c.accepted)-1] }

var plain = anthropic.MessageNewParams{Model: "m", MaxTokens: 1000}

func newModel(url string, client *http.Client, params anthropic.MessageNewParams) harness.Model {
	sdk := anthropic.NewClient(option.WithoutEnvironmentDefaults(),
		option.WithBaseURL(url), option.WithHTTPClient(client), option.WithAPIKey("key"))
	return kwanthropic.New(sdk.Messages, params)
}

func (c *claude) model(params anthropic.MessageNewParams) harness.Model {
	return newModel(oddtools.URL, oddtools.Client(c), params)
}

// ask is one turn of a new agent.
func ask(t *testing.T, log *session.Log, model harness.Model, tools tool.Tools, files ...tool.Block) (string, error) {
	agent, err := harness.New(t.Context(), log, harness.Config{Model: model, Tools: tools, MaxSteps: 60})
	require.NoError(t, err)
	return agent.Ask(t.Context(), "Go.", files...)
}

func mustAsk(t *testing.T, log *session.Log, model harness.Model, tools tool.Tools, files ...tool.Block) {
	t.Helper()
	answer, err := ask(t, log, model, tools, files...)
	require.NoError(t, err)
	require.Equal(t, "Done.", answer)
}

func newLog(t *testing.T) *session.Log {
	log := session.OpenMemory()
	t.Cleanup(func() { assert.NoError(t, log.Close()) })
	return log
}

type query struct {
	Q string `json:"q,omitempty"`
}

func toolsOf(t *testing.T, result func() tool.Result, names ...string) tool.Tools {
	set := new(tool.Set)
	for _, name := range names {
		run := func(context.Context, query) (tool.Result, error) { return result(), nil }
		made, err := tool.New(tool.Spec[query, tool.Result]{Name: name, Run: run})
		require.NoError(t, err)
		require.NoError(t, set.Swap(nil, made))
	}
	return set
}

func ok() tool.Result { return tool.Text("ok") }

// png returns a file that begins like an image.
func png(name string) tool.Block {
	return tool.Block{File: &tool.File{MediaType: "image/png", Data: []byte("\x89PNG\r\n\x1a\n" + name)}}
}

// sentAs returns the data of a file as a request has it.
func sentAs(file tool.Block) string { return encode(file.File.Data) }

func images(request string) int { return strings.Count(request, `"type":"image"`) }
