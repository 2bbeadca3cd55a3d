package openai_test

import (
	"context"
	"net/http"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/oddtools"
	"github.com/keywave-go/keywave/harness/openai"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func TestOddToolsWorkInTheAgent(t *testing.T) {
	cases := slices.Concat(oddtools.Schemas, oddtools.Results)
	cases = append(cases, oddtools.Alternatives, oddtools.Tuple.Refused())
	// The good images come together with the broken one, so they are left out too.
	cases = append(cases, oddtools.BrokenImage.WithoutImages())
	t.Run("chat", func(t *testing.T) { oddtools.Chat.Test(t, cases, agentLoop(openai.Chat)) })
	t.Run("responses", func(t *testing.T) {
		oddtools.Responses.Test(t, cases, agentLoop(openai.Responses))
	})
}

func agentLoop(api openai.API) oddtools.Loop {
	return func(ctx context.Context, url string, tools tool.Tools) (string, error) {
		model, err := openai.New(openai.Config{Model: "m", BaseURL: url, API: api})
		if err != nil {
			return "", err
		}
		log := session.OpenMemory()
		defer log.Close()
		agent, err := harness.New(ctx, log, harness.Config{Model: model, Tools: tools})
		if err != nil {
			return "", err
		}
		return agent.Ask(ctx, "Go.")
	}
}

func TestTheAgentSurvivesMishaps(t *testing.T) {
	for api, provider := range map[openai.API]oddtools.Provider{openai.Chat: oddtools.Chat, openai.Responses: oddtools.Responses} {
		t.Run(string(api), func(t *testing.T) {
			provider.TestMishaps(t, func(t *testing.T, client *http.Client, tools tool.Tools) oddtools.Say {
				model, err := openai.New(openai.Config{Model: "m", BaseURL: oddtools.URL, API: api, Client: client})
				require.NoError(t, err)
				log := session.OpenMemory()
				t.Cleanup(func() { log.Close() })
				agent, err := harness.New(t.Context(), log, harness.Config{Model: model, Tools: tools})
				require.NoError(t, err)
				return func(ctx context.Context, text string) error {
					_, err := agent.Ask(ctx, text)
					return err
				}
			})
		})
	}
}
