package gateway_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/mcp"
)

// useShop replaces the servers by one on 2026-07-28 that never asks for roots. It returns the
// names of the tools in the order in which they are called.
func (s *site) useShop() <-chan string {
	called := make(chan string, 10)
	record := func(_ context.Context, r *sdk.CallToolRequest) (*sdk.CallToolResult, error) {
		called <- r.Params.Name
		return new(sdk.CallToolResult), nil
	}
	server := sdk.NewServer(&sdk.Implementation{Name: "shop"}, nil)
	for _, name := range []string{"set_address", "ship"} {
		server.AddTool(&sdk.Tool{Name: name, InputSchema: json.RawMessage(`{"type":"object"}`)}, record)
	}
	get := func(*http.Request) *sdk.Server { return server }
	handler := sdk.NewStreamableHTTPHandler(get, &sdk.StreamableHTTPOptions{Stateless: true})
	shop := httptest.NewServer(handler)
	s.t.Cleanup(shop.Close)
	s.config.Servers = []mcp.Server{{Name: "shop", URL: shop.URL}}
	return called
}

// A toolCall is the name of a tool and its arguments as JSON.
type toolCall struct{ name, arguments string }

// callAllWithRoots sends the calls together, as a client with roots, and waits for their results.
// It repeats at once each call that comes back with input_required.
func (r *raw) callAllWithRoots(calls ...toolCall) {
	var sent []toolCall // by the id of the request
	send := func(c toolCall, responses string) {
		r.send(callWithRoots, len(sent), c.name, fmt.Sprintf(`,"arguments":%s%s`, c.arguments, responses))
		sent = append(sent, c)
	}
	for _, c := range calls {
		send(c, "")
	}
	for received := 0; received < len(sent); {
		line, err := r.lines.ReadBytes('\n')
		require.NoError(r.t, err)
		var response struct {
			ID     *int
			Result struct {
				ResultType string
				IsError    bool
			}
		}
		require.NoError(r.t, json.Unmarshal(line, &response))
		if response.ID == nil {
			continue // a notification
		}
		received++
		if response.Result.ResultType == "input_required" {
			send(sent[*response.ID], `,"inputResponses":{"roots":{"roots":[]}}`)
			continue
		}
		require.Equal(r.t, "complete", response.Result.ResultType, "%s", line)
		require.False(r.t, response.Result.IsError, "%s", line)
	}
}

func TestNoCallOfAClientWithRootsPassesAProgramThatWrites(t *testing.T) {
	const program = `{"description":"change the address","code":"await tools.shop__set_address({})"}`
	s := newSite(t)
	called := s.useShop()
	s.config.Allow = []string{"shop__set_address"}

	s.dial().callAllWithRoots(toolCall{"run_code", program}, toolCall{"shop__ship", "{}"})

	require.Len(t, called, 2)
	order := []string{<-called, <-called}
	assert.Equal(t, []string{"set_address", "ship"}, order)
}
