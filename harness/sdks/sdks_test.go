package sdks

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/anthropics/anthropic-sdk-go"
	anthropicoption "github.com/anthropics/anthropic-sdk-go/option"
	"github.com/openai/openai-go/v3"
	"github.com/openai/openai-go/v3/option"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/genai"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

type line struct {
	Text string `json:"text"`
}

// A list has a tool that reads it, waits, and writes it. Two such calls at the same time would lose a line.
type list struct{ lines []string }

func (l *list) add(_ context.Context, in line) (string, error) {
	l.lines = append(l.lines, in.Text)
	return "added " + in.Text, nil
}

// serve answers with the bodies, one after the other. It returns the URL, and the requests when they have come.
func serve(t *testing.T, bodies ...string) (url string, requests *[]string) {
	requests = new([]string)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		request, err := io.ReadAll(r.Body)
		assert.NoError(t, err)
		*requests = append(*requests, string(request))
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, bodies[min(len(*requests), len(bodies))-1])
	}))
	t.Cleanup(server.Close)
	return server.URL, requests
}

// With keywave, a provider gets the same requests as from the loop of its SDK.
func TestLoops(t *testing.T) {
	for name, test := range map[string]struct {
		responses []string
		ask       func(ctx context.Context, url string, tools tool.Tools, functions []function) (string, error)
		result    string // in the second request
	}{
		"anthropic": {
			responses: []string{
				`{"id":"msg_1","type":"message","role":"assistant","model":"claude-sonnet-4-5","content":[{"type":"text","text":"I add both."},
					{"type":"tool_use","id":"toolu_1","name":"add","input":{"text":"milk"}},{"type":"tool_use","id":"toolu_2","name":"add","input":{"text":"tea"}}],
					"stop_reason":"tool_use","stop_sequence":null,"usage":{"input_tokens":120,"output_tokens":40}}`,
				`{"id":"msg_2","type":"message","role":"assistant","model":"claude-sonnet-4-5","content":[{"type":"text","text":"Done."}],
					"stop_reason":"end_turn","stop_sequence":null,"usage":{"input_tokens":180,"output_tokens":4}}`,
			},
			ask: func(ctx context.Context, url string, tools tool.Tools, functions []function) (string, error) {
				client := anthropic.NewClient(anthropicoption.WithBaseURL(url), anthropicoption.WithAPIKey("key"))
				if tools == nil {
					return plainAnthropic(ctx, client, functions, anthropic.ModelClaudeSonnet5_5, "Add milk and tea.")
				}
				return AskAnthropic(ctx, client, tools, "Add milk and tea.")
			},
			result: `"tool_use_id":"toolu_2"`,
		},
		"openai": {
			responses: []string{
				`{"id":"resp_1","object":"response","created_at":1766000000,"status":"completed","error":null,"model":"gpt-5","output":[
					{"type":"reasoning","id":"rs_1","summary":[]},
					{"type":"function_call","id":"fc_1","call_id":"call_1","name":"add","arguments":"{\"text\":\"milk\"}","status":"completed"},
					{"type":"function_call","id":"fc_2","call_id":"call_2","name":"add","arguments":"{\"text\":\"tea\"}","status":"completed"}]}`,
				`{"id":"resp_2","object":"response","created_at":1766000001,"status":"completed","error":null,"model":"gpt-5","output":[
					{"type":"message","id":"msg_1","status":"completed","role":"assistant","content":[{"type":"output_text","text":"Done.","annotations":[]}]}]}`,
			},
			ask: func(ctx context.Context, url string, tools tool.Tools, functions []function) (string, error) {
				client := openai.NewClient(option.WithBaseURL(url), option.WithAPIKey("key"))
				if tools == nil {
					return plainOpenAI(ctx, client, functions, openai.ChatModelGPT6_2Sol, "Add milk and tea.")
				}
				return AskOpenAI(ctx, client, tools, "Add milk and tea.")
			},
			result: `"call_id":"call_2"`,
		},
		"google": {
			responses: []string{
				`{"candidates":[{"content":{"role":"model","parts":[{"functionCall":{"id":"1","name":"add","args":{"text":"milk"}},"thoughtSignature":"c2ln"},
					{"functionCall":{"id":"2","name":"add","args":{"text":"tea"}}}]},"finishReason":"STOP","index":0}],
					"usageMetadata":{"promptTokenCount":120,"candidatesTokenCount":40,"totalTokenCount":160},"modelVersion":"gemini-3.8-flash"}`,
				`{"candidates":[{"content":{"role":"model","parts":[{"text":"Done."}]},"finishReason":"STOP","index":0}],"modelVersion":"gemini-3.8-flash"}`,
			},
			ask: func(ctx context.Context, url string, tools tool.Tools, functions []function) (string, error) {
				client, err := genai.NewClient(ctx, &genai.ClientConfig{APIKey: "key", Backend: genai.BackendGeminiAPI, HTTPOptions: genai.HTTPOptions{BaseURL: url}})
				if err != nil {
					return "", err
				}
				if tools == nil {
					return plainGoogle(ctx, client, functions, "gemini-3.8-flash", "Add milk and tea.")
				}
				return AskGoogle(ctx, client, tools, "Add milk and tea.")
			},
			result: `"thoughtSignature":"c2ln"`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			var with, without list
			add, err := tool.New(tool.Spec[line, string]{
				Name: "add", Description: "Add a line to the list.", Run: with.add,
				Classify: func(line) (plan.Call, error) { return plan.Writes("list"), nil },
			})
			require.NoError(t, err)
			tools, err := tool.NewSet(add)
			require.NoError(t, err)
			url, requests := serve(t, test.responses...)
			answer, err := test.ask(t.Context(), url, tools, nil)
			require.NoError(t, err)
			assert.Equal(t, "Done.", answer)
			assert.Equal(t, []string{"milk", "tea"}, with.lines)
			assert.Contains(t, (*requests)[1], test.result)
			assert.Contains(t, (*requests)[1], "added tea")
			assert.Equal(t, name == "openai", strings.Contains((*requests)[0], `"strict":false`))

			plainURL, plain := serve(t, test.responses...)
			_, err = test.ask(t.Context(), plainURL, nil, []function{{
				Name: add.Name, Description: add.Description, Parameters: add.Parameters,
				Run: func(ctx context.Context, arguments json.RawMessage) (string, error) {
					var in line
					if err := json.Unmarshal(arguments, &in); err != nil {
						return "", err
					}
					return without.add(ctx, in)
				},
			}})
			require.NoError(t, err)
			assert.Equal(t, with, without)
			assert.Equal(t, *plain, *requests)
		})
	}
}

func TestAnswersOfClaudeHaveAnyNumberOfBlocks(t *testing.T) {
	for content, want := range map[string]string{``: "", `{"type":"text","text":"a"},{"type":"text","text":"b"}`: "ab"} {
		url, requests := serve(t, `{"role":"assistant","stop_reason":"end_turn","content":[`+content+`]}`)
		client := anthropic.NewClient(anthropicoption.WithBaseURL(url), anthropicoption.WithAPIKey("key"))
		answer, err := AskAnthropicModel(t.Context(), client, new(tool.Set), "chosen", "Hello")
		require.NoError(t, err)
		assert.Equal(t, want, answer)
		assert.Contains(t, (*requests)[0], `"model":"chosen"`)
	}
}

// The SDK has fields for only some keywords of a schema.
func TestClaudeGetsTheDefinitionsOfASchema(t *testing.T) {
	type filter struct{ All []filter }
	search, err := tool.New(tool.Spec[struct{ Where filter }, string]{
		Name: "search",
		Run:  func(context.Context, struct{ Where filter }) (string, error) { return "", nil },
	})
	require.NoError(t, err)
	tools, err := tool.NewSet(search)
	require.NoError(t, err)
	request, err := anthropicRequest(tools, "m", "Go.")
	require.NoError(t, err)
	sent, err := json.Marshal(request.Tools[0].OfTool.InputSchema)
	require.NoError(t, err)
	assert.JSONEq(t, string(search.Parameters), string(sent))
}
