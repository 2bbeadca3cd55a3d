package kwgosdk_test

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/kwgosdk"
)

func TestALaterCallDoesNotChangeAResult(t *testing.T) {
	state := map[string]any{}
	shared := &mcp.CallToolResult{Content: []mcp.Content{}, StructuredContent: state, Meta: state}
	s, calls := mcp.NewServer(&mcp.Implementation{Name: "test"}, nil), 0
	count := &mcp.Tool{Name: "count", InputSchema: json.RawMessage(`{"type":"object"}`)}
	s.AddTool(count, func(context.Context, *mcp.CallToolRequest) (*mcp.CallToolResult, error) {
		calls++
		state["n"] = calls
		return shared, nil
	})
	guard, err := adapter.New(adapter.Config{})
	require.NoError(t, err)
	kwgosdk.Install(guard, s)
	s.AddReceivingMiddleware(func(next mcp.MethodHandler) mcp.MethodHandler {
		return func(ctx context.Context, method string, r mcp.Request) (mcp.Result, error) {
			first, err := next(ctx, method, r)
			if method == "tools/call" {
				second, _ := next(ctx, method, r)
				assert.Equal(t, state, second.(*mcp.CallToolResult).StructuredContent, "middleware gets the tool's type")
			}
			return first, err
		}
	})

	here, there := mcp.NewInMemoryTransports()
	_, err = s.Connect(t.Context(), there, nil)
	require.NoError(t, err)
	client, err := mcp.NewClient(&mcp.Implementation{Name: "test"}, nil).Connect(t.Context(), here, nil)
	require.NoError(t, err)
	defer client.Close()
	result, err := client.CallTool(t.Context(), &mcp.CallToolParams{Name: "count"})
	require.NoError(t, err)
	response, err := json.Marshal(result)
	require.NoError(t, err)
	assert.Regexp(t, `"_meta":.*"n":1.*"structuredContent":{"n":1}`, string(response))
}
