package openai

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

const key = "sk-secret"

var hello = []session.Message{{Role: session.RoleUser, Content: tool.Text("Hello").Content}}

// ask asks a server that answers like the handler.
func ask(t *testing.T, handler http.HandlerFunc) (m session.Message, streamed string, err error) {
	server := httptest.NewServer(handler)
	defer server.Close()
	model, err := New(Config{Model: "m", BaseURL: server.URL + "/v1/", APIKey: key, Client: server.Client()})
	require.NoError(t, err)
	m, err = model(t.Context(), harness.Request{Messages: hello, Stream: func(text string) { streamed += text }})
	return m, streamed, err
}

// events returns a handler that sends a stream.
func events(data ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		for _, d := range data {
			fmt.Fprintf(w, "data: %s\n\n", d)
		}
		w.(http.Flusher).Flush()
	}
}

// The files have what servers send. Each has its own way to split calls into pieces.
func TestEveryServerIsUnderstood(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	require.NoError(t, err)
	require.Len(t, files, 7)
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			m, streamed, err := ask(t, func(w http.ResponseWriter, r *http.Request) {
				assert.Equal(t, "/v1/chat/completions", r.URL.Path)
				assert.Equal(t, "Bearer "+key, r.Header.Get("Authorization"))
				http.ServeFile(w, r, file)
			})
			require.NoError(t, err)
			assert.Equal(t, "I look at both.", m.Text())
			assert.Equal(t, "I look at both.", streamed)
			require.Len(t, m.Calls, 2)
			for i, path := range []string{"a.txt", "b.txt"} {
				assert.NotEmpty(t, m.Calls[i].ID)
				assert.Equal(t, "read", m.Calls[i].Name)
				assert.JSONEq(t, `{"path":"`+path+`"}`, m.Calls[i].Arguments)
			}
			usage := session.Usage{Input: 120, Output: 40}
			switch filepath.Base(file) { // recorded
			case "llamacpp.txt":
				usage = session.Usage{Input: 413, Output: 117, CacheRead: 412}
			case "ollama.txt":
				usage = session.Usage{Input: 278, Output: 10}
			}
			assert.Equal(t, usage, m.Usage)
			assert.Equal(t, "tool_calls", m.StopReason)
			assert.False(t, m.CutOff || m.Calls[1].CutOff)
		})
	}
}

// A transport answers requests in memory, so that the pauses between them take no time in a test.
type transport http.HandlerFunc

func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	t(w, r)
	switch w.Code {
	case 0:
		return nil, syscall.ECONNRESET
	case 1:
		return nil, syscall.ECONNREFUSED
	}
	return w.Result(), nil
}

// Some servers refuse a request without the reasoning of the messages before, and others refuse one with it.
func TestOnlyTheServerThatSentReasoningGetsItBack(t *testing.T) {
	for file, want := range map[string]string{
		"openai":     `{}`,
		"ollama":     `{"reasoning": "Two files."}`,
		"llamacpp":   `{"reasoning_content": "Two files."}`,
		"openrouter": `{"reasoning_details": [{"type": "reasoning.text", "text": "Two files.", "signature": "EqQBCkYI", "format": "anthropic-claude-v1", "index": 0}]}`,
		"gemini":     `{"extra_content": {"google": {"thought_signature": "CvMBAb4"}}}`,
	} {
		var request struct{ Messages []map[string]any }
		client := &http.Client{Transport: transport(func(w http.ResponseWriter, r *http.Request) {
			request.Messages = nil
			assert.NoError(t, json.NewDecoder(r.Body).Decode(&request))
			http.ServeFile(w, r, "testdata/"+file+".txt")
		})}
		first, err := New(Config{Model: "m", BaseURL: "http://first", Client: client})
		require.NoError(t, err)
		r := harness.Request{Messages: hello, Stream: func(string) {}}
		m, err := first(t.Context(), r)
		require.NoError(t, err)
		r.Messages = append(r.Messages, m)

		_, err = first(t.Context(), r)
		require.NoError(t, err)
		got := map[string]any{}
		sent := request.Messages[1]
		for _, from := range []map[string]any{sent, sent["tool_calls"].([]any)[0].(map[string]any)} {
			for _, name := range []string{"reasoning", "reasoning_content", "reasoning_details", "extra_content"} {
				if from[name] != nil {
					got[name] = from[name]
				}
			}
		}
		text, err := json.Marshal(got)
		require.NoError(t, err)
		assert.JSONEq(t, want, string(text), file)

		other, err := New(Config{Model: "m", BaseURL: "http://other", Client: client})
		require.NoError(t, err)
		_, err = other(t.Context(), r)
		require.NoError(t, err)
		assert.NotContains(t, fmt.Sprint(request.Messages), "reasoning")
		assert.NotContains(t, fmt.Sprint(request.Messages), "extra_content")
	}
}

// However a server splits and labels the calls, they arrive.
func TestCallsInPieces(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		indexes := rapid.SampledFrom([]string{"right", "zero", "missing"}).Draw(t, "indexes")
		ids := rapid.SampledFrom([]string{"first", "every", "missing"}).Draw(t, "ids")
		names := rapid.SampledFrom([]string{"first", "every"}).Draw(t, "names")
		nulls := rapid.Bool().Draw(t, "nulls")
		var want []tool.Call
		a := answer{stream: func(string) {}}
		for i := range rapid.IntRange(1, 4).Draw(t, "calls") {
			arguments, err := json.Marshal(map[string]string{"text": rapid.StringOfN(rapid.RuneFrom([]rune(`"\ä ,:`)), 0, 9, -1).Draw(t, "text")})
			require.NoError(t, err)
			call := tool.Call{Name: "edit", Arguments: string(arguments)}
			if ids != "missing" {
				call.ID = fmt.Sprint("call_", i)
			}
			want = append(want, call)
			for left, first := string(arguments), true; left != "" || first; first = false {
				n := len([]rune(left))
				if ids != "missing" || indexes == "right" { // otherwise, nothing says where a call begins, unless it is sent whole
					n = rapid.IntRange(0, n).Draw(t, "piece")
				}
				part := string([]rune(left)[:n])
				left = left[len(part):]
				function := map[string]any{"arguments": part}
				piece := map[string]any{"function": function}
				if !first && nulls {
					piece["id"], piece["type"], function["name"] = nil, nil, nil
				}
				switch indexes {
				case "right":
					piece["index"] = i
				case "zero":
					piece["index"] = 0
				}
				if ids == "every" || ids == "first" && first {
					piece["id"] = call.ID
				}
				if names == "every" || first {
					function["name"] = "edit"
				}
				data, err := json.Marshal(map[string]any{"choices": []any{map[string]any{"delta": map[string]any{"tool_calls": []any{piece}}}}})
				require.NoError(t, err)
				require.NoError(t, a.add(data))
			}
		}
		require.NoError(t, a.add([]byte(`{"choices": [{"delta": {}, "finish_reason": "tool_calls"}]}`)))
		m, err := a.message("")
		require.NoError(t, err)
		assert.Equal(t, want, m.Calls)
	})
}

const (
	saysHi = `{"choices": [{"delta": {"content": "Hi"}}]}`
	calls  = `{"choices": [{"delta": {"tool_calls": [{"index": 0, "id": "a", "function": {"name": "clean", "arguments": "{}"}}, {"index": 1, "id": "b", "function": {"name": "clean", "arguments": ""}}]}}]}`
	stop   = `{"choices": [{"delta": {}, "finish_reason": "stop"}]}`
)

func TestWhatWasCutOffIsMarked(t *testing.T) {
	for name, test := range map[string]struct {
		events []string
		reason string
	}{
		"limit of tokens":     {[]string{saysHi, calls, `{"choices": [{"delta": {}, "finish_reason": "length"}]}`, "[DONE]"}, "length"},
		"no finish reason":    {[]string{saysHi, calls, "[DONE]"}, "the connection has ended before the answer was complete"},
		"connection ends":     {[]string{saysHi, calls}, "the connection has ended before the answer was complete"},
		"event is cut":        {[]string{saysHi, calls, `{"choices": [{"del`}, "the server has sent an event that is not valid: unexpected end of JSON input"},
		"error in the stream": {[]string{saysHi, calls, `{"error": {"code": 502, "message": "upstream of ` + key + ` is gone"}, "choices": [{"delta": {"content": ""}, "finish_reason": "error"}]}`}, "the server has failed (502): upstream of [key] is gone"},
	} {
		t.Run(name, func(t *testing.T) {
			m, streamed, err := ask(t, events(test.events...))
			require.NoError(t, err)
			assert.Equal(t, "Hi", streamed, "the request is not repeated after the model has said something")
			assert.Equal(t, test.reason, m.StopReason)
			assert.True(t, m.CutOff)
			assert.False(t, m.Calls[0].CutOff)
			assert.True(t, m.Calls[1].CutOff)
		})
	}
	t.Run("connection breaks", func(t *testing.T) {
		m, _, err := ask(t, func(w http.ResponseWriter, r *http.Request) {
			events(saysHi, calls)(w, r)
			panic(http.ErrAbortHandler)
		})
		require.NoError(t, err)
		assert.True(t, m.CutOff)
		assert.Equal(t, "the connection is broken: unexpected EOF", m.StopReason)
	})
	t.Run("a complete message stays complete", func(t *testing.T) {
		m, _, err := ask(t, func(w http.ResponseWriter, r *http.Request) {
			events(saysHi, stop)(w, r)
			panic(http.ErrAbortHandler)
		})
		require.NoError(t, err)
		assert.False(t, m.CutOff)
	})
}

func TestARequestIsRepeatedIfThatCanHelp(t *testing.T) {
	busy := func(after string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", after)
			http.Error(w, `{"error": {"message": "slow down"}}`, http.StatusTooManyRequests)
		}
	}
	status := func(code int, body string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { http.Error(w, body, code) }
	}
	breaks := func(w http.ResponseWriter, _ *http.Request) { w.(*httptest.ResponseRecorder).Code = 0 }
	notRunning := func(w http.ResponseWriter, _ *http.Request) { w.(*httptest.ResponseRecorder).Code = 1 }
	for name, test := range map[string]struct {
		answers []http.HandlerFunc
		takes   time.Duration
		fails   string
	}{
		"busy":             {answers: []http.HandlerFunc{busy("7"), events(saysHi, stop)}, takes: 7 * time.Second},
		"busy until":       {answers: []http.HandlerFunc{busy("Sat, 01 Jan 2000 00:00:20 GMT"), events(saysHi, stop)}, takes: 20 * time.Second},
		"failed":           {answers: []http.HandlerFunc{status(500, ""), status(503, ""), events(saysHi, stop)}, takes: 3 * time.Second},
		"cut before text":  {answers: []http.HandlerFunc{events(calls), events(saysHi, stop)}, takes: time.Second},
		"error in stream":  {answers: []http.HandlerFunc{events(`{"error": {"message": "overloaded", "code": "server_error"}}`), events(saysHi, stop)}, takes: time.Second},
		"breaks":           {answers: []http.HandlerFunc{breaks, breaks, breaks, breaks}, takes: 7 * time.Second, fails: "cannot be reached: connection reset by peer"},
		"not running":      {answers: []http.HandlerFunc{notRunning}, fails: "cannot be reached: connection refused"},
		"busy for long":    {answers: []http.HandlerFunc{busy("3600")}, fails: "accepts no more requests at the moment (429): slow down"},
		"no credit":        {answers: []http.HandlerFunc{status(429, `{"error": {"code": "insufficient_quota", "message": "check your plan"}}`)}, fails: "check your plan"},
		"wrong key":        {answers: []http.HandlerFunc{status(401, `{"error": {"message": "Incorrect API key provided: `+key+`"}}`)}, fails: "does not accept the key (401): Incorrect API key provided: [key]"},
		"unknown model":    {answers: []http.HandlerFunc{status(404, `{"error": {"message": "model 'm' not found", "type": "not_found_error"}}`)}, fails: "does not know the model, or the base URL is wrong: most end with /v1 (404): model 'm' not found"},
		"too long":         {answers: []http.HandlerFunc{status(400, `{"error": {"code": "context_length_exceeded", "message": "at most 8192 tokens"}}`)}, fails: "too long for the model (400): at most 8192 tokens"},
		"too long, stream": {answers: []http.HandlerFunc{events(`{"error": {"type": "exceed_context_size_error", "message": "at most 8192 tokens"}}`)}, fails: "too long for the model"},
		"refused schema":   {answers: []http.HandlerFunc{status(400, `[{"error": {"message": "Invalid schema for function 'edit'"}}]`)}, fails: "refused the request (400): Invalid schema for function 'edit'"},
		"not JSON":         {answers: []http.HandlerFunc{status(200, "<html>\n<h1>Welcome</h1>")}, fails: "has not sent a chat completion: <html>\n<h1>Welcome</h1>"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began, requests := time.Now(), 0
				model, err := New(Config{Model: "m", APIKey: key, Client: &http.Client{Transport: transport(func(w http.ResponseWriter, r *http.Request) {
					requests++
					test.answers[requests-1](w, r)
				})}})
				require.NoError(t, err)
				m, err := model(t.Context(), harness.Request{Messages: hello, Stream: func(string) {}})
				assert.WithinRange(t, time.Now(), began.Add(test.takes), began.Add(test.takes*3/2))
				assert.Len(t, test.answers, requests)
				if test.fails == "" {
					require.NoError(t, err)
					assert.Equal(t, "Hi", m.Text())
					return
				}
				require.ErrorContains(t, err, test.fails)
				assert.NotContains(t, err.Error(), key)
				assert.Contains(t, err.Error(), "m at api.openai.com")
			})
		})
	}
}

func TestACancelEndsThePause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancelCause(t.Context())
		model, err := New(Config{Model: "m", Client: &http.Client{Transport: transport(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", "50")
			w.WriteHeader(http.StatusTooManyRequests)
		})}})
		require.NoError(t, err)
		began, enough := time.Now(), errors.New("enough")
		time.AfterFunc(3*time.Second, func() { cancel(enough) })
		_, err = model(ctx, harness.Request{Messages: hello, Stream: func(string) {}})
		require.ErrorIs(t, err, enough)
		assert.Equal(t, 3*time.Second, time.Since(began))
	})
}

// The key and the conversation are for the server that the user has named.
func TestRedirectsAreNotFollowed(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("another server is asked") }))
	defer other.Close()
	_, _, err := ask(t, http.RedirectHandler(other.URL, http.StatusTemporaryRedirect).ServeHTTP)
	assert.ErrorContains(t, err, "use it as the base URL")
}

func TestAnAnswerWithoutEndTakesBoundedMemory(t *testing.T) {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("it takes long; set KEYWAVE_EXHAUSTIVE=1")
	}
	for name, part := range map[string]string{
		"line":      strings.Repeat("x", 1<<16),
		"page":      strings.Repeat("x", 1<<10) + "\n",
		"text":      fmt.Sprintf("data: {\"choices\": [{\"delta\": {\"content\": %q}}]}\n\n", strings.Repeat("x", 1<<20)),
		"reasoning": fmt.Sprintf("data: {\"choices\": [{\"delta\": {\"reasoning_content\": %q}}]}\n\n", strings.Repeat("x", 1<<16)),
		"calls":     "data: {\"choices\": [{\"delta\": {\"tool_calls\": [" + strings.Repeat(`{"id": "", "function": {"name": "a", "arguments": "{}"}},`, 999) + "{}]}}]}\n\n",
		"details":   "data: {\"choices\": [{\"delta\": {\"reasoning_details\": [{\"type\": \"x\", \"data\": [" + strings.Repeat(`[],`, 1<<17) + "[]]}]}}]}\n\n",
	} {
		t.Run(name, func(t *testing.T) {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			requests := 0
			m, _, err := ask(t, func(w http.ResponseWriter, _ *http.Request) {
				requests++
				for {
					if _, err := io.WriteString(w, part); err != nil {
						return
					}
				}
			})
			runtime.ReadMemStats(&after)
			assert.Equal(t, 1, requests)
			if err == nil {
				assert.True(t, m.CutOff)
				err = errors.New(m.StopReason)
			}
			require.ErrorContains(t, err, "longer than 4 MB")
			assert.Less(t, int64(after.HeapSys)-int64(before.HeapSys), int64(100<<20))
		})
	}
}

func TestTheConversationIsSent(t *testing.T) {
	var request map[string]any
	model, err := New(Config{Model: "m", API: Chat, System: "Be brief.", Client: &http.Client{Transport: transport(func(w http.ResponseWriter, r *http.Request) {
		assert.NoError(t, json.NewDecoder(r.Body).Decode(&request))
		events(saysHi, stop)(w, r)
	})}})
	require.NoError(t, err)
	read, err := tool.New(tool.Spec[json.RawMessage, string]{
		Name: "read", Description: "Read a file.", Parameters: json.RawMessage(`{"type": "object"}`),
		Run: func(context.Context, json.RawMessage) (string, error) { return "", nil },
	})
	require.NoError(t, err)
	image := tool.Block{File: &tool.File{MediaType: "image/png", Data: []byte("png")}}
	_, err = model(t.Context(), harness.Request{Tools: []*tool.Tool{read}, Stream: func(string) {}, Messages: []session.Message{
		{Role: session.RoleUser, Content: []tool.Block{{Text: "What is this?"}, image}},
		{Role: session.RoleAssistant, Calls: []tool.Call{{ID: "1", Name: "read", Arguments: `{"path":"a"}`}, {ID: "2", Name: "read", Arguments: "{}"}}},
		{Role: session.RoleTool, Results: []session.CallResult{
			{ID: "1", Content: []tool.Block{{Text: "a picture"}, image}},
			{ID: "2", Content: []tool.Block{{File: &tool.File{MediaType: "audio/wav", Data: []byte("wav")}}}},
		}},
		{Role: session.RoleUser, Content: tool.Text("Well?").Content},
		{Role: session.RoleAssistant, Content: tool.Text("A cat.").Content},
		{Role: session.RoleUser, Content: tool.Text("Thanks").Content},
	}})
	require.NoError(t, err)
	got, err := json.Marshal(request)
	require.NoError(t, err)
	assert.JSONEq(t, `{
		"model": "m", "stream": true, "stream_options": {"include_usage": true},
		"tools": [{"type": "function", "function": {"name": "read", "description": "Read a file.", "parameters": {"type": "object", "properties": {}}}}],
		"messages": [
			{"role": "system", "content": "Be brief."},
			{"role": "user", "content": [
				{"type": "text", "text": "What is this?"},
				{"type": "image_url", "image_url": {"url": "data:image/png;base64,cG5n"}}]},
			{"role": "assistant", "tool_calls": [
				{"id": "1", "type": "function", "function": {"name": "read", "arguments": "{\"path\":\"a\"}"}},
				{"id": "2", "type": "function", "function": {"name": "read", "arguments": "{}"}}]},
			{"role": "tool", "tool_call_id": "1", "content": "a picture\n[image/png, 3 bytes]"},
			{"role": "tool", "tool_call_id": "2", "content": "[audio/wav, 3 bytes]"},
			{"role": "user", "content": [
				{"type": "text", "text": "Image in the result of 1:"},
				{"type": "image_url", "image_url": {"url": "data:image/png;base64,cG5n"}},
				{"type": "text", "text": "Well?"}]},
			{"role": "assistant", "content": "A cat."},
			{"role": "user", "content": "Thanks"}
		]}`, string(got))
}

func TestAModelThatDoesNotSeeImagesIsToldAboutThem(t *testing.T) {
	var requests []string
	model, err := New(Config{Model: "m", Client: &http.Client{Transport: transport(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		assert.NoError(t, err)
		if requests = append(requests, string(body)); strings.Contains(string(body), "image_url") {
			http.Error(w, `{"error":{"code":500,"message":"image input is not supported","type":"server_error"}}`, 500) // llama.cpp
			return
		}
		events(saysHi, stop)(w, r)
	})}})
	require.NoError(t, err)
	image := tool.Block{File: &tool.File{MediaType: "image/png", Data: []byte("png")}}
	_, err = model(t.Context(), harness.Request{Stream: func(string) {}, Messages: []session.Message{
		{Role: session.RoleUser, Content: []tool.Block{{Text: "What is this?"}, image}},
		{Role: session.RoleAssistant, Calls: []tool.Call{{ID: "1", Name: "read", Arguments: "{}"}}},
		{Role: session.RoleTool, Results: []session.CallResult{{ID: "1", Content: []tool.Block{image}}}},
	}})
	require.NoError(t, err)
	require.Len(t, requests, 2)
	assert.Equal(t, 2, strings.Count(requests[1], "[image/png, 3 bytes]"))
}

func TestNewRefusesWhatCannotWork(t *testing.T) {
	for _, c := range []Config{
		{}, {Model: "m", BaseURL: "localhost:11434"}, {Model: "m", BaseURL: "file:///etc"},
		{Model: "m", API: "other"}, {Model: "m", Silence: -1}, {Model: "m", Patch: "[]"}, {Model: "m", Patch: "{}{}"},
	} {
		_, err := New(c)
		assert.Error(t, err, c.BaseURL)
	}
}

// An agent goes on after calls that share an id or have broken arguments, and the server gets a conversation that it accepts.
func TestBadCallsDoNotEndTheSession(t *testing.T) {
	var request struct {
		Messages []struct {
			ToolCallID string `json:"tool_call_id"`
			Content    string
			ToolCalls  []struct {
				ID       string
				Function struct{ Arguments json.RawMessage }
			} `json:"tool_calls"`
		}
	}
	answers := [][]string{
		{
			`{"choices": [{"delta": {"tool_calls": [{"index": 0, "id": "same", "function": {"name": "read", "arguments": "{\"path\": \"a\"}"}}]}}]}`,
			`{"choices": [{"delta": {"tool_calls": [{"index": 1, "id": "same", "function": {"name": "read", "arguments": "{\"path\": \"b"}}]}}]}`,
			`{"choices": [{"delta": {"tool_calls": [{"index": 2, "id": "", "function": {"name": "no such\u0000tool", "arguments": "[]"}}]}}]}`,
			`{"choices": [{"delta": {}, "finish_reason": "tool_calls"}]}`,
		},
		{saysHi, stop},
	}
	client := &http.Client{Transport: transport(func(w http.ResponseWriter, r *http.Request) {
		assert.NoError(t, json.NewDecoder(r.Body).Decode(&request))
		events(answers[0]...)(w, r)
		answers = answers[1:]
	})}
	model, err := New(Config{Model: "m", API: Chat, Client: client})
	require.NoError(t, err)
	type file struct {
		Path string `json:"path"`
	}
	read, err := tool.New(tool.Spec[file, string]{
		Name: "read", Description: "Read a file.",
		Run: func(_ context.Context, in file) (string, error) { return "content of " + in.Path, nil },
	})
	require.NoError(t, err)
	tools, err := tool.NewSet(read)
	require.NoError(t, err)
	agent, err := harness.New(t.Context(), session.OpenMemory(), harness.Config{Model: model, Tools: tools})
	require.NoError(t, err)
	answer, err := agent.Ask(t.Context(), "Read both.")
	require.NoError(t, err)
	assert.Equal(t, "Hi", answer)

	asked, results := request.Messages[1].ToolCalls, request.Messages[2:]
	require.Len(t, asked, 3)
	ids := map[string]bool{}
	for i, call := range asked {
		ids[call.ID] = true
		assert.Equal(t, call.ID, results[i].ToolCallID)
		var arguments string
		require.NoError(t, json.Unmarshal(call.Function.Arguments, &arguments))
		assert.True(t, json.Valid([]byte(arguments)))
	}
	assert.Len(t, ids, 3, "each call has an id of its own")
	assert.Equal(t, "content of a", results[0].Content)
	assert.Contains(t, results[1].Content, "its arguments are invalid")
	assert.Contains(t, results[2].Content, "there is no such tool")
}
