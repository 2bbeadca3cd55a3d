package sdks

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/genai"

	"github.com/keywave-go/keywave/tool"
)

const (
	serverSearch = `{"type":"server_tool_use","id":"search","name":"web_search","input":{}}`
	claudePauses = `{"role":"assistant","stop_reason":"pause_turn","content":[` + serverSearch + `]}`

	geminiPauses = `{"candidates":[{"content":{"parts":[{"text":"Do"}]},` +
		`"finishReason":"CONTINUATION","continuationToken":"bW9yZQ=="}]}`
	geminiGoesOn = `{"candidates":[{"content":{"parts":[{"text":"ne."}]},"finishReason":"STOP"}]}`
)

func TestAPausedTurnIsNotTheEnd(t *testing.T) {
	ctx, tools, show := t.Context(), new(tool.Set), func(string) {}
	for name, test := range map[string]struct {
		responses []string
		ask       func(url string) (string, error)
		resumes   string // in the second request
	}{
		"anthropic": {
			[]string{claudePauses, claudeAnswers},
			func(url string) (string, error) { return AskAnthropic(ctx, anthropicClient(url), tools, "Go.") },
			`"type":"server_tool_use"}],"role":"assistant"}]`,
		},
		"anthropic without keywave": {
			[]string{claudePauses, claudeAnswers},
			func(url string) (string, error) { return plainAnthropic(ctx, anthropicClient(url), nil, "m", "Go.") },
			`"type":"server_tool_use"}],"role":"assistant"}]`,
		},
		"anthropic stream": {
			[]string{eventStream([]string{
				messageStart,
				`{"type":"content_block_start","index":0,"content_block":` + serverSearch + `}`,
				`{"type":"content_block_stop","index":0}`,
				`{"type":"message_delta","delta":{"stop_reason":"pause_turn"}}`,
				`{"type":"message_stop"}`,
			}), eventStream(providers["anthropic"].answer)},
			func(url string) (string, error) { return providers["anthropic"].stream(ctx, url, tools, show) },
			`"type":"server_tool_use"}],"role":"assistant"}]`,
		},
		"google": {
			[]string{geminiPauses, geminiGoesOn},
			func(url string) (string, error) {
				config := &genai.ClientConfig{APIKey: "key", Backend: genai.BackendGeminiAPI}
				config.HTTPOptions.BaseURL = url
				client, err := genai.NewClient(ctx, config)
				if err != nil {
					return "", err
				}
				return AskGoogle(ctx, client, tools, "Go.")
			},
			`"continuationToken":"bW9yZQ=="`,
		},
		"google stream": {
			[]string{eventStream([]string{geminiPauses}), eventStream([]string{geminiGoesOn})},
			func(url string) (string, error) { return providers["google"].stream(ctx, url, tools, show) },
			`"continuationToken":"bW9yZQ=="`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			url, requests := serve(t, test.responses...)
			answer, err := test.ask(url)
			require.NoError(t, err)
			assert.Equal(t, "Done.", answer)
			require.Len(t, *requests, 2)
			assert.Contains(t, (*requests)[1], test.resumes)
		})
	}
}
