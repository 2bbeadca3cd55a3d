package kwanthropic_test

import (
	"context"
	"net/http"
	"testing"

	"github.com/anthropics/anthropic-sdk-go"
	"github.com/anthropics/anthropic-sdk-go/option"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/oddtools"
	"github.com/keywave-go/keywave/harness/kwanthropic"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// These tests only show that this version still works with the main module. The others are in v2.

func newAgent(t *testing.T, url string, client *http.Client, tools tool.Tools) *harness.Agent {
	sdk := anthropic.NewClient(option.WithoutEnvironmentDefaults(),
		option.WithBaseURL(url), option.WithHTTPClient(client), option.WithAPIKey("key"))
	model := kwanthropic.New(sdk.Messages, anthropic.MessageNewParams{Model: "m", MaxTokens: 1000})
	log := session.OpenMemory()
	t.Cleanup(func() { assert.NoError(t, log.Close()) })
	agent, err := harness.New(t.Context(), log, harness.Config{Model: model, Tools: tools})
	require.NoError(t, err)
	return agent
}

func TestOddResults(t *testing.T) {
	oddtools.Anthropic.Test(t, oddtools.Results, func(ctx context.Context, url string, tools tool.Tools) (string, error) {
		return newAgent(t, url, http.DefaultClient, tools).Ask(ctx, "Go.")
	})
}

func TestMishaps(t *testing.T) {
	oddtools.Anthropic.TestMishaps(t, func(t *testing.T, client *http.Client, tools tool.Tools) oddtools.Say {
		agent := newAgent(t, oddtools.URL, client, tools)
		return func(ctx context.Context, text string) error {
			_, err := agent.Ask(ctx, text)
			return err
		}
	})
}

func TestAPromptThatIsTooLongIsErrTooLong(t *testing.T) {
	server := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		const body = `{"type":"error","error":{"type":"invalid_request_error","message":"prompt is too long"}}`
		http.Error(w, body, http.StatusBadRequest)
	})
	_, err := newAgent(t, oddtools.URL, oddtools.Client(server), nil).Ask(t.Context(), "Go.")
	assert.ErrorIs(t, err, harness.ErrTooLong)
}
