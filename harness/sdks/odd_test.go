package sdks

import (
	"context"
	"encoding/json"
	"slices"
	"testing"

	"github.com/anthropics/anthropic-sdk-go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/genai"

	"github.com/keywave-go/keywave/harness/internal/oddtools"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/adapter"
)

func googleClient(t *testing.T, url string) *genai.Client {
	config := &genai.ClientConfig{APIKey: "key", Backend: genai.BackendGeminiAPI}
	config.HTTPOptions.BaseURL = url
	client, err := genai.NewClient(t.Context(), config)
	require.NoError(t, err)
	return client
}

func TestOddToolsWorkInEveryLoop(t *testing.T) {
	streaming := func(name string) oddtools.Loop {
		return func(ctx context.Context, url string, tools tool.Tools) (string, error) {
			return providers[name].stream(ctx, url, tools, func(string) {})
		}
	}
	askAnthropic := func(ctx context.Context, url string, tools tool.Tools) (string, error) {
		return AskAnthropic(ctx, anthropicClient(url), tools, "Go.")
	}
	askOpenAI := func(ctx context.Context, url string, tools tool.Tools) (string, error) {
		return AskOpenAI(ctx, openAIClient(url), tools, "Go.")
	}
	askGoogle := func(ctx context.Context, url string, tools tool.Tools) (string, error) {
		return AskGoogle(ctx, googleClient(t, url), tools, "Go.")
	}
	cases := slices.Concat(oddtools.Schemas, oddtools.Results)
	cases = append(cases, oddtools.BrokenImage, oddtools.Tuple.Refused())
	refused := oddtools.Alternatives.Refused() // only the agent tries again with a simpler schema
	for name, test := range map[string]struct {
		provider     oddtools.Provider
		loop         oddtools.Loop
		alternatives oddtools.Case
	}{
		"anthropic":        {oddtools.Anthropic, askAnthropic, refused},
		"anthropic stream": {oddtools.Anthropic, streaming("anthropic"), refused},
		"responses":        {oddtools.Responses, askOpenAI, refused},
		"responses stream": {oddtools.Responses, streaming("responses"), refused},
		"chat stream":      {oddtools.Chat, streaming("chat"), refused},
		"google":           {oddtools.Gemini, askGoogle, oddtools.Alternatives},
		"google stream":    {oddtools.Gemini, streaming("google"), oddtools.Alternatives},
	} {
		t.Run(name, func(t *testing.T) {
			test.provider.Test(t, append(slices.Clip(cases), test.alternatives), test.loop)
		})
	}
	// The tools of the runner write their own results, so only schemas and arguments are ours.
	t.Run("anthropic runner", func(t *testing.T) {
		oddtools.Anthropic.Test(t, oddtools.Schemas, runnerLoop)
	})
}

func runnerLoop(ctx context.Context, url string, tools tool.Tools) (string, error) {
	guard, err := adapter.New(adapter.Config{})
	if err != nil {
		return "", err
	}
	var odd echoTool
	if err := json.Unmarshal(tools.Lookup(oddtools.Name).Parameters, &odd.schema); err != nil {
		return "", err
	}
	var params anthropic.BetaToolRunnerParams
	params.Model, params.MaxTokens = "m", 100
	answer, err := runAnthropicTools(ctx, anthropicClient(url), guard, []anthropic.BetaTool{odd}, params)
	if err != nil {
		return "", err
	}
	return answer.Content[0].Text, nil
}

// An echoTool is a tool of Anthropic's runner that returns its arguments.
type echoTool struct {
	schema anthropic.BetaToolInputSchemaParam
}

func (echoTool) Name() string                                      { return oddtools.Name }
func (echoTool) Description() string                               { return "" }
func (e echoTool) InputSchema() anthropic.BetaToolInputSchemaParam { return e.schema }

func (echoTool) Execute(_ context.Context, input json.RawMessage) ([]anthropic.BetaToolResultBlockParamContentUnion, error) {
	text := &anthropic.BetaTextBlockParam{Text: string(input)}
	return []anthropic.BetaToolResultBlockParamContentUnion{{OfText: text}}, nil
}

// This is the control: the mocks do refuse.
func TestOddToolsFailWithoutKeywave(t *testing.T) {
	silent := func(schema string) []function {
		run := func(context.Context, json.RawMessage) (string, error) { return "", nil }
		return []function{{Name: oddtools.Name, Parameters: json.RawMessage(schema), Run: run}}
	}
	ctx, tools := t.Context(), silent(`{"type":"object"}`)

	server := oddtools.Anthropic.Serve(t, `{}`)
	_, err := plainAnthropic(ctx, anthropicClient(server.URL), tools, "m", "Go.")
	assert.Error(t, err)
	assert.Equal(t, "a text block is blank", server.Refusal())

	server = oddtools.Responses.Serve(t, `{}`)
	_, err = plainOpenAI(ctx, openAIClient(server.URL), tools, "m", "Go.")
	assert.Error(t, err)
	assert.Equal(t, "an object has no properties", server.Refusal())

	server = oddtools.Gemini.Serve(t, `{}`)
	_, err = plainGoogle(ctx, googleClient(t, server.URL), silent(`{}`), "m", "Go.")
	assert.Error(t, err)
	assert.Equal(t, "want an object at the top level", server.Refusal())
}
