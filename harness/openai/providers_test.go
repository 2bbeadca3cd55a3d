package openai

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// A script is a conversation with a server in memory. All answers in this file are synthetic.
type script struct {
	harness.Request
	t     *testing.T
	model harness.Model
	sent  []string
	path  string
}

// newScript returns a script whose server gives the answers, and then repeats the last one.
func newScript(t *testing.T, c Config, answers ...http.HandlerFunc) *script {
	s := &script{t: t, Request: harness.Request{Messages: hello, Stream: func(string) {}}}
	c.Model, c.Client = "m", &http.Client{Transport: transport(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		s.sent, s.path = append(s.sent, string(body)), r.URL.Path
		answers[min(len(s.sent), len(answers))-1](w, r)
	})}
	var err error
	s.model, err = New(c)
	require.NoError(t, err)
	return s
}

// step adds the next answer to the conversation, with a result for each call.
func (s *script) step() session.Message {
	m, err := s.model(s.t.Context(), s.Request)
	require.NoError(s.t, err)
	results := session.Message{Role: session.RoleTool}
	for _, c := range m.Calls {
		results.Results = append(results.Results, session.CallResult{ID: c.ID, Content: tool.Text("ok").Content})
	}
	s.Messages = append(s.Messages, m, results)
	return m
}

func whole(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { http.Error(w, body, status) }
}

const (
	thought  = `{"type":"reasoning","id":"rs_1","summary":[],"encrypted_content":"abc","status":"completed"}`
	comment  = `{"type":"message","id":"msg_1","role":"assistant","phase":"commentary","content":[{"type":"output_text","text":"Hi"}]}`
	callItem = `{"type":"function_call","id":"fc_1","call_id":"a","name":"read","arguments":"{}","status":"completed"}`
	ending   = `"status":"completed","usage":{"input_tokens":9,"output_tokens":4}`
	response = `{` + ending + `,"error":null,"output":[` + thought + `,` + comment + `,` + callItem + `]}`
	hiEvent  = `{"type":"response.output_text.delta","delta":"Hi"}`
	readCall = `"tool_calls":[{"id":"a","type":"function","function":{"name":"read","arguments":"{}"}}]`
)

var readsOnce = []tool.Call{{ID: "a", Name: "read", Arguments: "{}"}}

func itemEvent(item string) string { return `{"type":"response.output_item.done","item":` + item + `}` }

func TestResponses(t *testing.T) {
	for _, answer := range []http.HandlerFunc{
		whole(200, response),
		events(itemEvent(thought), hiEvent, `{"type":"response.completed","response":`+response+`}`),
		events(itemEvent(thought), hiEvent, itemEvent(comment), itemEvent(callItem), itemEvent(thought),
			`{"type":"response.completed","response":{`+ending+`}}`),
	} {
		s := newScript(t, Config{}, answer)
		s.Tools = []*tool.Tool{{Name: "read", Parameters: json.RawMessage(`{"type":"object"}`)}}
		m := s.step()
		assert.Equal(t, "Hi", m.Text())
		assert.Equal(t, readsOnce, m.Calls)
		assert.Equal(t, session.Usage{Input: 9, Output: 4}, m.Usage)
		image := tool.Block{File: &tool.File{MediaType: "image/png", Data: []byte("png")}}
		s.Messages = append(s.Messages, session.Message{Role: session.RoleUser, Content: []tool.Block{{Text: "See"}, image}})
		s.step()
		assert.Equal(t, "/v1/responses", s.path)
		assert.JSONEq(t, `{"model":"m","stream":true,"store":false,"include":["reasoning.encrypted_content"],
			"tools":[{"type":"function","name":"read","description":"","strict":false,"parameters":{"type":"object","properties":{}}}],
			"input":[{"role":"user","content":"Hello"},
				{"type":"reasoning","id":"rs_1","summary":[],"encrypted_content":"abc"},`+comment+`,
				{"type":"function_call","id":"fc_1","call_id":"a","name":"read","arguments":"{}"},
				{"type":"function_call_output","call_id":"a","output":"ok"},
				{"role":"user","content":[{"type":"input_text","text":"See"},
					{"type":"input_image","detail":"auto","image_url":"data:image/png;base64,cG5n"}]}]}`, s.sent[1])
	}
}

func TestResponsesThatCannotBeSentBack(t *testing.T) {
	for _, c := range []struct {
		answer http.HandlerFunc
		cutOff bool
	}{
		{whole(200, strings.Replace(response, `"abc"`, "null", 1)), false},
		{whole(200, strings.Replace(response, "completed", "incomplete", 1)), true},
		{events(itemEvent(thought), hiEvent, "[DONE]"), true},
	} {
		s := newScript(t, Config{}, c.answer)
		assert.Equal(t, c.cutOff, s.step().CutOff)
		s.step()
		assert.Contains(t, s.sent[1], `"Hi"`)
		assert.NotContains(t, s.sent[1], `"id"`)
	}
}

func TestPatch(t *testing.T) {
	s := newScript(t, Config{API: Chat, Patch: `{"seed":9007199254740993,"stream":null,"stream_options":{"x":1}}`}, events(saysHi, stop))
	s.step()
	assert.Contains(t, s.sent[0], `"model":"m","seed":9007199254740993,"stream_options":{"include_usage":true,"x":1}}`)
}

func TestReasoningReturnsUnderItsName(t *testing.T) {
	for _, member := range []string{
		`"reasoning":"Hm"`, `"reasoning_content":""`, `"extra_content":{"google":{"thought_signature":"c2ln"}}`,
		`"content":[{"thinking":[{"text":"Hm","type":"text"}],"type":"thinking"},{"text":"Hi","type":"text"}]`,
	} {
		for _, form := range []string{"delta", "message"} {
			s := newScript(t, Config{API: Chat}, events(`{"choices":[{"`+form+`":{`+member+`,`+readCall+`}}]}`, stop))
			s.step()
			s.step()
			assert.Contains(t, s.sent[1], member)
		}
	}
}

func TestDialects(t *testing.T) {
	const all = `{"content":"Hi",` + readCall + `}`
	for name, answer := range map[string]http.HandlerFunc{
		"body without a reason":   whole(200, `{"choices":[{"finish_reason":"","message":`+all+`}]}`),
		"stream without a reason": events(`{"choices":[{"delta":`+all+`}]}`, "[DONE]"),
		"null as arguments":       events(`{"choices":[{"delta":`+strings.Replace(all, "{}", "null", 1)+`}]}`, stop),
		"message at the end":      events(saysHi, `{"choices":[{"delta":{"content":"Hi"},"message":`+all+`}]}`, stop),
		"delta and message": events(`{"choices":[{"delta":{"content":"H"},"message":{"content":"H"}}]}`,
			`{"choices":[{"delta":{"content":"i",`+readCall+`},"message":`+all+`}]}`, `{"choices":[{"message":`+all+`}]}`, stop),
	} {
		m := newScript(t, Config{API: Chat}, answer).step()
		assert.Equal(t, "Hi", m.Text(), name)
		assert.Equal(t, readsOnce, m.Calls, name)
	}
}

func TestACallThatTheServerRefusesReachesThePipeline(t *testing.T) {
	for wrote, want := range map[string]string{
		`{\"name\":\"read\",\"arguments\":{\"x\":1}}`: `{"x":1}`,
		`<function=read{}`:                            `refused by the server: <function=read{}`,
	} {
		body := `{"error":{"code":"tool_use_failed","message":"no","failed_generation":"` + wrote + `"}}`
		for _, answer := range []http.HandlerFunc{whole(400, body), events(body)} {
			assert.Equal(t, []tool.Call{{Name: "read", Arguments: want}}, newScript(t, Config{API: Chat}, answer).step().Calls)
		}
	}
}

func TestARefusedRequestIsChanged(t *testing.T) {
	for _, c := range []struct {
		api                  API
		refusal, gone, added string
		lasts                bool
	}{
		{Chat, "Unexpected role 'user' after role 'tool'", `"a"},{"content":"Hello"`, "I have the results.", true},
		{Chat, "property 'reasoning' is unsupported", "Hm", "", true},
		{Chat, "must not have 'oneOf'/'anyOf' at the top level", `"oneOf":`, `"properties":{"k":{"anyOf":[{"const":1},{"const":2}]}}`, true},
		{Chat, "messages.1.content.0: Invalid `signature` in `thinking` block.", "Hm", "", false},
		{Chat, "messages.1.content.0: Invalid `data` in `redacted_thinking` block", "Hm", "", false},
		{Chat, "The block is bound to a different conversation.", "Hm", "", false},
		{Responses, "Encrypted content is not supported with this model.", "include", "", true},
		{Responses, "The encrypted content could not be verified.", "abc", "", false},
	} {
		good := whole(200, map[API]string{Responses: response, Chat: `{"choices":[{"message":{"reasoning":"Hm",` + readCall + `}}]}`}[c.api])
		s := newScript(t, Config{API: c.api}, good, whole(400, c.refusal), good)
		s.Tools = []*tool.Tool{{Parameters: []byte(`{"oneOf":[{"properties":{"k":{"const":1}}},{"properties":{"k":{"const":2}}}]}`)}}
		s.step()
		s.Messages = append(s.Messages, hello...)
		s.step()
		s.step()
		assert.Contains(t, s.sent[1], c.gone)
		assert.NotContains(t, s.sent[2], c.gone)
		assert.Contains(t, s.sent[2], c.added)
		assert.Equal(t, c.lasts, !strings.Contains(s.sent[3], c.gone), c.refusal)
	}
}

func TestErrorsHaveTheirCauseAndKind(t *testing.T) {
	for _, c := range []struct {
		answer  http.HandlerFunc
		says    string
		kind    error
		seconds float64
	}{
		{whole(429, `{"error":{"message":"Provider returned error","metadata":{"raw":"busy upstream"}}}`), "error: busy upstream", ErrUnavailable, 123},
		{whole(429, `[{"error":{"message":"quota","details":[{"retryDelay":"61s"}]}}]`), "quota", ErrUnavailable, 7 * 61},
		{whole(429, "Too many tokens. Please try again in 1h2m3.5s."), "Too many tokens", ErrUnavailable, 0},
		{whole(403, `{"error":{"message":"wrong region"}}`), "does not allow the request (403): wrong region", nil, 0},
		{whole(404, "No endpoints support tool use"), "has refused the request (404)", nil, 0},
		{whole(400, "Invalid 'tools': array too long."), "code mode", ErrTooManyTools, 0},
		{whole(422, `{"detail":[{"msg":"bad","input":"my context window"}]}`), "(422): bad", nil, 0},
		{whole(422, "`inputs` tokens + `max_new_tokens` must be <= 8"), "too long", harness.ErrTooLong, 0},
		{whole(422, "`inputs` must have less than 8 tokens"), "too long", harness.ErrTooLong, 0},
		{whole(500, "no user query found in messages"), "too long", harness.ErrTooLong, 0},
		{whole(400, "To use function tools, use /v1/responses or set reasoning_effort to 'none'."), "Config.API", nil, 0},
		{whole(404, "This model is only supported in v1/responses and not in v1/chat/completions."), "--api", nil, 0},
		{whole(400, "The chatCompletion operation does not work with the specified model, m."), "--api", nil, 0},
		{whole(413, ""), "too long", harness.ErrTooLong, 0},
		{whole(400, "Please reduce the length of the messages"), "too long", harness.ErrTooLong, 0},
		{whole(400, "prompt token count of 9 exceeds the limit of 8"), "too long", harness.ErrTooLong, 0},
		{whole(429, "Request too large for m on tokens per min"), "too long", harness.ErrTooLong, 0},
		{events(`{"type":"response.failed","response":{"error":{"code":"context_length_exceeded"}}}`), "too long", harness.ErrTooLong, 0},
		{events(`{"type":"error","code":"rate_limit_exceeded","message":"slow"}`), "(429): slow", ErrUnavailable, 123},
		{events(`{"choices":[{"error":{"code":400,"message":"bad"}}]}`), "(400): bad", nil, 0},
		{events(`{"choices":[{"finish_reason":"error"}]}`), "finish reason is error", ErrUnavailable, 7},
		{whole(200, "event: error\ndata: overloaded\n"), "overloaded", ErrUnavailable, 7},
		{whole(200, `{"output":[{"type":"shell_call"}]}`), "shell_call", nil, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			var notices strings.Builder
			start, s := time.Now(), newScript(t, Config{Notices: &notices}, c.answer)
			_, err := s.model(t.Context(), s.Request)
			assert.ErrorContains(t, err, c.says)
			assert.Equal(t, c.kind, errors.Unwrap(err), err)
			pauses := time.Duration(c.seconds) * time.Second
			assert.WithinRange(t, time.Now(), start.Add(pauses), start.Add(pauses*3/2), err)
			assert.Equal(t, len(s.sent)-1, strings.Count(notices.String(), "; trying again in "))
		})
	}
}

// A stalling server sends so many events, one every four minutes, and then nothing.
type stalling int

func (n stalling) RoundTrip(r *http.Request) (*http.Response, error) {
	if n == 0 {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	body, w := io.Pipe()
	go func() {
		for range n {
			time.Sleep(4 * time.Minute)
			_, _ = io.WriteString(w, "data: "+saysHi+"\n\n")
		}
		<-r.Context().Done()
		w.CloseWithError(r.Context().Err())
	}()
	return &http.Response{StatusCode: http.StatusOK, Body: body}, nil
}

func TestSilenceHasALimit(t *testing.T) {
	for server, takes := range map[stalling]time.Duration{0: 20*time.Minute + 7*time.Second, 3: 17 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			model, err := New(Config{Model: "m", Client: &http.Client{Transport: server}})
			require.NoError(t, err)
			start := time.Now()
			m, err := model(t.Context(), harness.Request{Messages: hello, Stream: func(string) {}})
			const jitter = 3500 * time.Millisecond
			assert.WithinRange(t, time.Now(), start.Add(takes), start.Add(takes+jitter))
			assert.Equal(t, strings.Repeat("Hi", int(server)), m.Text())
			assert.ErrorContains(t, cmp.Or(err, errors.New(m.StopReason)), "has sent nothing for 5m0s")
		})
	}
}

func TestTheAnswerHasNoCommentaryButTheHistoryHas(t *testing.T) {
	message := func(phase, text string) string {
		return `{"type":"message","phase":"` + phase + `","content":[{"type":"output_text","text":"` + text + `"}]}`
	}
	const call = `,{"type":"function_call","call_id":"a","name":"f","arguments":"{}"}`
	for _, tt := range []struct{ status, second, want string }{
		{"completed", message("final_answer", "Done."), "Done."},
		{"completed", message("final_answer", " "), "Wait.\n\n "},
		{"completed", message("commentary", "Hm."), "Wait.\n\nHm."},
		{"completed", message("final_answer", "Done.") + call, "Wait.\n\nDone."},
		{"incomplete", message("final_answer", "Do"), "Wait.\n\nDo"},
	} {
		output := message("commentary", "Wait.") + "," + tt.second
		s := newScript(t, Config{}, whole(200, `{"status":"`+tt.status+`","output":[`+output+`]}`))
		assert.Equal(t, tt.want, s.step().Text())
		s.step()
		assert.Equal(t, 1, strings.Count(s.sent[1], "Wait."))
	}
}
