package sdks

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/anthropics/anthropic-sdk-go"
	"github.com/openai/openai-go/v3"
	"github.com/openai/openai-go/v3/responses"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/genai"

	"github.com/keywave-go/keywave/harness/internal/oddtools"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/adapter"
)

// These tests follow "Answers that are cut off or refused" in the package's doc.

func askAsync(t *testing.T, host asyncHost, body string) error {
	client := oddtools.Client(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, body)
	}))
	return host.with("build")(t, client, new(tool.Set))(t.Context(), "Go.")
}

func TestHowAnthropicsAnswersEnd(t *testing.T) {
	ctx, tools := t.Context(), new(tool.Set)
	for reason, fails := range map[string]bool{"max_tokens": false, "model_context_window_exceeded": false, "refusal": true} {
		body := `{"role":"assistant","stop_reason":"` + reason + `","content":[{"type":"text","text":"Do"}]}`
		url, _ := serve(t, body)
		_, err := AskAnthropic(ctx, anthropicClient(url), tools, "Go.")
		assert.Equal(t, fails, err != nil, reason)
		assert.Equal(t, fails, askAsync(t, claudeAsyncHost, body) != nil, reason)

		guard, err := adapter.New(adapter.Config{})
		require.NoError(t, err)
		last, err := runAnthropicTools(ctx, anthropicClient(url), guard, nil, anthropic.BetaToolRunnerParams{})
		require.NoError(t, err)
		assert.EqualValues(t, reason, last.StopReason)

		url, _ = serve(t, strings.Replace(eventStream(providers["anthropic"].answer), "end_turn", reason, 1))
		_, err = providers["anthropic"].stream(ctx, url, tools, ignore)
		assert.Equal(t, fails, err != nil, reason)
		message, _, err := receiveAnthropic(ctx, anthropicClient(url), anthropic.MessageNewParams{}, ignore)
		require.NoError(t, err)
		assert.EqualValues(t, reason, message.StopReason)
	}
}

func TestHowResponsesEnd(t *testing.T) {
	ctx, tools := t.Context(), new(tool.Set)
	const text = `{"type":"output_text","text":"Do"}`
	for _, c := range []struct {
		status, reason, part, answer, refusal string
		fails                                 bool
	}{
		{"incomplete", "max_output_tokens", text, "Do", "", false},
		{"incomplete", "content_filter", text, "", "", true},
		{"completed", "", `{"type":"refusal","refusal":"No."}`, "", "No.", false},
	} {
		body := `{"status":"` + c.status + `","incomplete_details":{"reason":"` + c.reason + `"},` +
			`"output":[{"type":"message","content":[` + c.part + `]}]}`
		url, _ := serve(t, body, eventStream([]string{`{"type":"response.` + c.status + `","response":` + body + `}`}))
		answer, err := AskOpenAI(ctx, openAIClient(url), tools, "Go.")
		assert.Equal(t, c.fails, err != nil, c)
		assert.Equal(t, c.answer, answer)
		assert.Equal(t, c.fails, askAsync(t, openAIAsyncHost, body) != nil, c)
		_, err = providers["responses"].stream(ctx, url, tools, ignore)
		assert.Equal(t, c.fails, err != nil, c)

		response, err := receiveOpenAI(ctx, openAIClient(url), responses.ResponseNewParams{}, ignore)
		require.NoError(t, err)
		assert.EqualValues(t, c.status, response.Status)
		assert.EqualValues(t, c.reason, response.IncompleteDetails.Reason)
		assert.Equal(t, c.refusal, response.Output[0].Content[0].Refusal)
	}
}

func TestHowChatsEnd(t *testing.T) {
	for reason, refusal := range map[string]string{"length": "", "content_filter": "", "stop": "No."} {
		chunk := `{"choices":[{"delta":{"refusal":"` + refusal + `"},"finish_reason":"` + reason + `"}]}`
		url, _ := serve(t, eventStream([]string{chunk}))
		answer, err := providers["chat"].stream(t.Context(), url, new(tool.Set), ignore)
		assert.Equal(t, reason == "content_filter", err != nil, reason)
		assert.Empty(t, answer)

		completion, err := receiveChat(t.Context(), openAIClient(url), openai.ChatCompletionNewParams{}, ignore)
		require.NoError(t, err)
		assert.Equal(t, reason, completion.Choices[0].FinishReason)
		assert.Equal(t, refusal, completion.Choices[0].Message.Refusal)
	}
}

func TestHowGooglesAnswersEnd(t *testing.T) {
	ctx, tools := t.Context(), new(tool.Set)
	for reason, fails := range map[string]bool{"MAX_TOKENS": false, "SAFETY": true} {
		body := strings.Replace(geminiGoesOn, "STOP", reason, 1)
		url, _ := serve(t, body, eventStream([]string{body}))
		config := &genai.ClientConfig{APIKey: "key", Backend: genai.BackendGeminiAPI}
		config.HTTPOptions.BaseURL = url
		client, err := genai.NewClient(ctx, config)
		require.NoError(t, err)
		_, err = AskGoogle(ctx, client, tools, "Go.")
		assert.Equal(t, fails, err != nil, reason)
		_, err = providers["google"].stream(ctx, url, tools, ignore)
		assert.Equal(t, fails, err != nil, reason)

		response, err := receiveGoogle(client.Models.GenerateContentStream(ctx, "m", genai.Text("Go."), nil), ignore)
		require.NoError(t, err)
		assert.EqualValues(t, reason, response.Candidates[0].FinishReason)
	}
}
