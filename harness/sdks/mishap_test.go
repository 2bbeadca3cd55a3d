package sdks

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/anthropics/anthropic-sdk-go"
	anthropicoption "github.com/anthropics/anthropic-sdk-go/option"
	"github.com/openai/openai-go/v3"
	"github.com/openai/openai-go/v3/option"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/genai"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness/internal/oddtools"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/adapter"
)

func ignore(string) {}

func anthropicOver(client *http.Client) anthropic.Client {
	return anthropic.NewClient(anthropicoption.WithBaseURL(oddtools.URL),
		anthropicoption.WithHTTPClient(client), anthropicoption.WithAPIKey("key"))
}

func openAIOver(client *http.Client) openai.Client {
	return openai.NewClient(option.WithBaseURL(oddtools.URL), option.WithHTTPClient(client), option.WithAPIKey("key"))
}

func anthropicHost(stream bool) oddtools.Host {
	return func(t *testing.T, client *http.Client, tools tool.Tools) oddtools.Say {
		request, err := anthropicRequest(tools, "m", "Hello.")
		require.NoError(t, err)
		return func(ctx context.Context, text string) (err error) {
			request.Messages = append(request.Messages, anthropic.NewUserMessage(anthropic.NewTextBlock(text)))
			if stream {
				_, err = converseAnthropicStream(ctx, anthropicOver(client), tools, &request, ignore)
			} else {
				_, err = converseAnthropic(ctx, anthropicOver(client), tools, &request)
			}
			return err
		}
	}
}

func responsesHost(stream bool) oddtools.Host {
	return func(t *testing.T, client *http.Client, tools tool.Tools) oddtools.Say {
		request, err := openAIRequest(tools, "m", "Hello.")
		require.NoError(t, err)
		return func(ctx context.Context, text string) (err error) {
			request.Input.OfInputItemList = append(request.Input.OfInputItemList, openAIMessage(text))
			if stream {
				_, err = converseOpenAIStream(ctx, openAIOver(client), tools, &request, ignore)
			} else {
				_, err = converseOpenAI(ctx, openAIOver(client), tools, &request)
			}
			return err
		}
	}
}

func chatHost(t *testing.T, client *http.Client, tools tool.Tools) oddtools.Say {
	request, err := chatRequest(tools, "m", "Hello.")
	require.NoError(t, err)
	return func(ctx context.Context, text string) error {
		request.Messages = append(request.Messages, openai.UserMessage(text))
		_, err := converseChat(ctx, openAIOver(client), tools, &request, ignore)
		return err
	}
}

func googleHost(stream bool) oddtools.Host {
	return func(t *testing.T, client *http.Client, tools tool.Tools) oddtools.Say {
		config := &genai.ClientConfig{APIKey: "key", Backend: genai.BackendGeminiAPI, HTTPClient: client}
		config.HTTPOptions.BaseURL = oddtools.URL
		google, err := genai.NewClient(t.Context(), config)
		require.NoError(t, err)
		var history []*genai.Content
		return func(ctx context.Context, text string) (err error) {
			history = append(history, genai.Text(text)...)
			if stream {
				_, err = converseGoogleStream(ctx, google, tools, "m", &history, ignore)
			} else {
				_, err = converseGoogle(ctx, google, tools, "m", &history)
			}
			return err
		}
	}
}

// A runnerTool is a tool of keywave as a tool of Anthropic's runner.
type runnerTool struct {
	name  string
	tools tool.Tools
}

func (r runnerTool) Name() string      { return r.name }
func (runnerTool) Description() string { return "" }

func (runnerTool) InputSchema() anthropic.BetaToolInputSchemaParam {
	return anthropic.BetaToolInputSchemaParam{Properties: map[string]any{}}
}

func (r runnerTool) Execute(ctx context.Context, _ json.RawMessage) ([]anthropic.BetaToolResultBlockParamContentUnion, error) {
	results, err := tool.Run(ctx, r.tools, []tool.Call{{Name: r.name}})
	return []anthropic.BetaToolResultBlockParamContentUnion{{OfText: &anthropic.BetaTextBlockParam{Text: results[0].Text()}}}, err
}

func runnerHost(t *testing.T, client *http.Client, tools tool.Tools) oddtools.Say {
	guard, err := adapter.New(adapter.Config{})
	require.NoError(t, err)
	var all []anthropic.BetaTool
	for _, one := range tools.List() {
		all = append(all, runnerTool{one.Name, tools})
	}
	var params anthropic.BetaToolRunnerParams
	params.Model, params.MaxTokens = "m", 100
	return func(ctx context.Context, text string) error {
		params.Messages = append(params.Messages, anthropic.NewBetaUserMessage(anthropic.NewBetaTextBlock(text)))
		runner := newGuardedRunner(anthropicOver(client), guard, all, params)
		_, err := runner.run(ctx)
		params.Messages = runner.Messages()
		return err
	}
}

// What a loop leaves to the host here, sdks.go or anthropic_runner.go must say.
func TestEveryLoopSurvivesMishaps(t *testing.T) {
	ids := []string{oddtools.EmptyIDs, oddtools.RepeatedIDs}
	ofRunner := []string{oddtools.DeafTool, oddtools.HugeResult, oddtools.Refusal, oddtools.EmptyRefusal, oddtools.Fallback}
	for name, loop := range map[string]struct {
		provider   oddtools.Provider
		host       oddtools.Host
		leftToHost []string
	}{
		"anthropic":        {oddtools.Anthropic, anthropicHost(false), ids},
		"anthropic stream": {oddtools.Anthropic, anthropicHost(true), ids},
		"anthropic runner": {oddtools.Anthropic, runnerHost, slices.Concat(ids, ofRunner)},
		"responses":        {oddtools.Responses, responsesHost(false), ids},
		"responses stream": {oddtools.Responses, responsesHost(true), ids},
		"anthropic async":  {oddtools.Anthropic, asyncHost(claudeAsyncHost).with("stay", "hang"), ids},
		"responses async":  {oddtools.Responses, asyncHost(openAIAsyncHost).with("stay", "hang"), ids},
		"all calls async":  {oddtools.Responses, asyncHost(openAIAsyncHost).with("pay", "stop", "stay", "hang", "dump"), ids},
		"chat stream":      {oddtools.Chat, chatHost, nil},
		"google":           {oddtools.Gemini, googleHost(false), nil},
		"google stream":    {oddtools.Gemini, googleHost(true), nil},
	} {
		t.Run(name, func(t *testing.T) { loop.provider.TestMishaps(t, loop.host, loop.leftToHost...) })
	}
}

func TestAnIDOfAnEarlierMessageIsReplaced(t *testing.T) {
	message := &openai.ChatCompletionMessage{ToolCalls: []openai.ChatCompletionMessageToolCallUnion{{ID: "a"}, {ID: "b"}}}
	repairIDs(message, []openai.ChatCompletionMessageParamUnion{openai.UserMessage("Go."), openai.ToolMessage("ok", "a")})
	assert.Len(t, message.ToolCalls[0].ID, 9)
	assert.Equal(t, "b", message.ToolCalls[1].ID)
}

func TestTheCallsOfASubAgentKeepThePolicyOfItsCaller(t *testing.T) {
	inner, drawn := drawing(t)
	delegate, err := tool.New(tool.Spec[struct{}, string]{
		Name: "delegate", MakesCalls: true,
		Run: func(ctx context.Context, _ struct{}) (string, error) {
			results, err := runCalls(ctx, inner, []tool.Call{{Name: "draw"}})
			return string(results[0].Code), err
		},
	})
	require.NoError(t, err)
	tools, err := tool.NewSet(delegate)
	require.NoError(t, err)
	p := &tool.Pipeline{Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
		if c.Tool == delegate {
			return tool.Verdict{Action: tool.Allow}, nil
		}
		return tool.Verdict{}, nil
	}}
	results, err := p.Run(t.Context(), tools, []tool.Call{{Name: "delegate"}})
	require.NoError(t, err)
	assert.Equal(t, "DENIED", results[0].Text())
	assert.Empty(t, *drawn)
}

// signedOut returns a context in which no call can start, because its tenant cannot be found.
func signedOut(t *testing.T, cause error) context.Context {
	var tenantErr error
	tenant := exec.Tenant(func(context.Context) (string, error) { return "a", tenantErr })
	detach := func(ctx context.Context, _ int) (context.Context, error) { return exec.Detach(ctx), nil }
	detached, err := exec.Run(t.Context(), []plan.Call{{}}, detach, exec.In(exec.NewDomain()), tenant)
	require.NoError(t, err)
	tenantErr = cause
	return detached[0]
}

func TestEveryLoopReportsThatNoCallCouldStart(t *testing.T) {
	errSignedOut := errors.New("not signed in")
	for name, loop := range map[string]struct {
		provider oddtools.Provider
		host     oddtools.Host
	}{
		"anthropic":        {oddtools.Anthropic, anthropicHost(false)},
		"anthropic stream": {oddtools.Anthropic, anthropicHost(true)},
		"responses":        {oddtools.Responses, responsesHost(false)},
		"responses stream": {oddtools.Responses, responsesHost(true)},
		"chat stream":      {oddtools.Chat, chatHost},
		"google":           {oddtools.Gemini, googleHost(false)},
		"google stream":    {oddtools.Gemini, googleHost(true)},
	} {
		t.Run(name, func(t *testing.T) {
			tools, drawn := drawing(t)
			model := loop.provider.Script(t, "a:draw b:draw")
			var lastRequest []byte
			recorded := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				lastRequest, _ = io.ReadAll(r.Body)
				r.Body = io.NopCloser(bytes.NewReader(lastRequest))
				model.ServeHTTP(w, r)
			})
			say := loop.host(t, oddtools.Client(recorded), tools)
			assert.ErrorIs(t, say(signedOut(t, errSignedOut), "Draw."), errSignedOut)
			require.NoError(t, say(t.Context(), "Well?"), "the provider accepts the history")
			assert.Equal(t, 2, strings.Count(string(lastRequest), "draw was not run"))
			assert.Empty(t, *drawn)
		})
	}
}
