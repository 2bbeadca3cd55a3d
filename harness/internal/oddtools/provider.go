package oddtools

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
)

// A Provider is a mock of an API. Its model calls the tool twice in one message, and then answers.
type Provider struct {
	refuse        func(request) string
	marksFailures bool // a result has a member that says so

	// In a reply, ARGUMENTS stands for the arguments, and QUOTED for a string with them.
	calls, answer reply

	// For the mishaps.
	replyWith        func(reason string, items []string) reply
	callItem         string // a format that takes the position, the ID and the name of a call
	fallbackItem     string // "" if the provider has none
	toCalls, refusal string // the reasons for the end of a reply
}

type reply struct {
	whole  string
	events []string
}

// The providers.
var (
	Chat = Provider{
		refuse: refuseOpenAI,
		calls: chatReply("tool_calls", `{"tool_calls":[
			{"index":0,"id":"a","type":"function","function":{"name":"odd","arguments":QUOTED}},
			{"index":1,"id":"b","type":"function","function":{"name":"odd","arguments":QUOTED}}]}`),
		answer: chatReply("stop", `{"content":"Done."}`),

		replyWith: func(reason string, items []string) reply {
			return chatReply(reason, `{"role":"assistant","tool_calls":[`+strings.Join(items, ",")+`]}`)
		},
		callItem: `{"index":%d,"id":%q,"type":"function","function":{"name":%q,"arguments":"{}"}}`,
		toCalls:  "tool_calls", refusal: "content_filter",
	}
	Responses = Provider{
		refuse: refuseOpenAI,
		calls: responsesReply(`
			{"type":"function_call","call_id":"a","name":"odd","arguments":QUOTED},
			{"type":"function_call","call_id":"b","name":"odd","arguments":QUOTED}`),
		answer: responsesReply(`{"type":"message","content":[{"type":"output_text","text":"Done."}]}`),

		replyWith: func(reason string, items []string) reply {
			return responsesEnding(reason, strings.Join(items, ","))
		},
		callItem: `{"type":"function_call","call_id":%[2]q,"name":%[3]q,"arguments":"{}"}`,
		refusal:  "content_filter",
	}
	Anthropic = Provider{
		refuse: refuseAnthropic, marksFailures: true,
		calls: anthropicReply("tool_use",
			`{"type":"tool_use","id":"a","name":"odd","input":ARGUMENTS}`,
			`{"type":"tool_use","id":"b","name":"odd","input":ARGUMENTS}`),
		answer: anthropicReply("end_turn", `{"type":"text","text":"Done."}`),

		replyWith:    func(reason string, items []string) reply { return anthropicReply(reason, items...) },
		callItem:     `{"type":"tool_use","id":%[2]q,"name":%[3]q,"input":{}}`,
		fallbackItem: `{"type":"fallback","from":{"model":"m"},"to":{"model":"n"}}`,
		toCalls:      "tool_use", refusal: "refusal",
	}
	Gemini = Provider{
		refuse: refuseGemini, marksFailures: true,
		calls: geminiReply("STOP", `
			{"functionCall":{"id":"a","name":"odd","args":ARGUMENTS}},
			{"functionCall":{"id":"b","name":"odd","args":ARGUMENTS}}`),
		answer: geminiReply("STOP", `{"text":"Done."}`),

		replyWith: func(reason string, items []string) reply { return geminiReply(reason, strings.Join(items, ",")) },
		callItem:  `{"functionCall":{"id":%[2]q,"name":%[3]q,"args":{}}}`,
		toCalls:   "STOP", refusal: "PROHIBITED_CONTENT",
	}
)

func chatReply(reason, delta string) reply {
	const completion = `{"choices":[{"finish_reason":%q,%q:%s}]}`
	event := fmt.Sprintf(completion, reason, "delta", delta)
	return reply{fmt.Sprintf(completion, reason, "message", delta), []string{event}}
}

func responsesReply(output string) reply { return responsesEnding("", output) }

// responsesEnding returns a response that is incomplete for a reason, or complete if there is none.
func responsesEnding(reason, output string) reply {
	status, details := "completed", ""
	if reason != "" {
		status, details = "incomplete", fmt.Sprintf(`"incomplete_details":{"reason":%q},`, reason)
	}
	whole := fmt.Sprintf(`{"id":"r","status":%q,%s"output":[%s]}`, status, details, output)
	return reply{whole, []string{`{"type":"response.` + status + `","response":` + whole + `}`}}
}

func anthropicReply(reason string, blocks ...string) reply {
	events := []string{`{"type":"message_start","message":{"role":"assistant","content":[]}}`}
	for i, block := range blocks {
		events = append(events,
			fmt.Sprintf(`{"type":"content_block_start","index":%d,"content_block":%s}`, i, block),
			fmt.Sprintf(`{"type":"content_block_stop","index":%d}`, i))
	}
	events = append(events,
		fmt.Sprintf(`{"type":"message_delta","delta":{"stop_reason":%q}}`, reason),
		`{"type":"message_stop"}`)
	const whole = `{"role":"assistant","stop_reason":%q,"content":[%s]}`
	return reply{fmt.Sprintf(whole, reason, strings.Join(blocks, ",")), events}
}

func geminiReply(reason, parts string) reply {
	whole := `{"candidates":[{"finishReason":"` + reason + `","content":{"role":"model","parts":[` + parts + `]}}]}`
	return reply{whole, []string{whole}}
}

func (r reply) write(w http.ResponseWriter, stream bool, arguments string) {
	fill := strings.NewReplacer("ARGUMENTS", arguments, "QUOTED", fmt.Sprintf("%q", arguments), "\n", "")
	if !stream {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, fill.Replace(r.whole))
		return
	}
	w.Header().Set("Content-Type", "text/event-stream")
	for _, data := range r.events {
		data = fill.Replace(data)
		var event struct{ Type string }
		_ = json.Unmarshal([]byte(data), &event)
		if event.Type != "" {
			fmt.Fprintf(w, "event: %s\n", event.Type)
		}
		fmt.Fprintf(w, "data: %s\n\n", data)
	}
}

func writeRefusal(w http.ResponseWriter, reason string) {
	const body = `{"error":{"code":400,"type":"invalid_request_error","message":%q}}`
	http.Error(w, fmt.Sprintf(body, reason), http.StatusBadRequest)
}

// A Server is a running mock.
type Server struct {
	URL      string
	accepted atomic.Pointer[request] // the last one
	refusal  atomic.Pointer[string]
}

// Serve starts a mock whose model calls the tool with these arguments.
func (p Provider) Serve(t *testing.T, arguments string) *Server {
	s := new(Server)
	s.refusal.Store(new(""))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var sent request
		assert.NoError(t, json.NewDecoder(r.Body).Decode(&sent))
		reason := p.refuse(sent)
		s.refusal.Store(&reason)
		if reason != "" {
			writeRefusal(w, reason)
			return
		}
		next := p.answer
		if s.accepted.Swap(&sent) == nil {
			next = p.calls
		}
		next.write(w, sent.Stream || r.URL.Query().Get("alt") == "sse", arguments)
	}))
	t.Cleanup(server.Close)
	s.URL = server.URL
	return s
}

// Refusal returns why the last request was refused, or "". Not every SDK has that in its error.
func (s *Server) Refusal() string { return *s.refusal.Load() }

// A Loop asks the provider at a URL, and runs its calls until it answers.
type Loop func(ctx context.Context, url string, tools tool.Tools) (answer string, err error)

// Test runs a loop for each case, and checks what has reached the model.
func (p Provider) Test(t *testing.T, cases []Case, loop Loop) {
	for _, c := range cases {
		t.Run(c.Name, func(t *testing.T) {
			odd, err := c.New()
			require.NoError(t, err)
			tools, err := tool.NewSet(odd)
			require.NoError(t, err)
			c.arguments = cmp.Or(c.arguments, plainArguments)
			server := p.Serve(t, c.arguments)

			answer, err := loop(t.Context(), server.URL, tools)
			if c.refused {
				assert.Error(t, err)
				assert.NotEmpty(t, server.Refusal())
				return
			}
			require.NoError(t, err, server.Refusal())
			assert.Equal(t, "Done.", answer)
			sent := *server.accepted.Load()
			checkSchema(t, c, sent.Tools[0].schema())
			p.checkResults(t, c, sent)
		})
	}
}

func checkSchema(t *testing.T, c Case, sent json.RawMessage) {
	for _, text := range c.shown {
		assert.Contains(t, string(sent), text)
	}
	for _, inner := range parseSchema(sent).flat()[1:] {
		isClosed := string(inner["properties"]) == "{}" && !inner.has("additionalProperties")
		assert.False(t, isClosed, "a grammar allows only {} for an object in %s", sent)
	}
	compiled, err := parseSchema(sent).compile()
	require.NoError(t, err)
	arguments, err := jsonschema.UnmarshalJSON(strings.NewReader(c.arguments))
	require.NoError(t, err)
	assert.NoError(t, compiled.Validate(arguments), "the model is shown %s", sent)
}

func (p Provider) checkResults(t *testing.T, c Case, sent request) {
	var ids []string
	for _, r := range sent.results() {
		ids = append(ids, r.id)
		assert.Contains(t, r.text, c.text)
		assert.Equal(t, c.failed && p.marksFailures, r.failed, r.text)
		if c.failed {
			assert.NotEmpty(t, strings.TrimSpace(r.text))
			assert.NotEqual(t, "(no output)", r.text, "that is the text of an empty success")
		}
	}
	assert.Equal(t, []string{"a", "b"}, ids)
	assert.Contains(t, sent.parts().text(), c.note)
	if c.image {
		want := sentImage{"image/png", picture}
		assert.Equal(t, []sentImage{want, want}, sent.images())
	}
}
