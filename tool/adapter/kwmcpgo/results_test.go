package kwmcpgo_test

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/mark3labs/mcp-go/mcp"
	"github.com/mark3labs/mcp-go/server"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/scenario"
	"github.com/keywave-go/keywave/tool/adapter/kwmcpgo"
)

func TestALaterCallDoesNotChangeAResult(t *testing.T) {
	state := map[string]any{}
	shared := mcp.NewToolResultStructured(state, "Counted.")
	shared.Meta = &mcp.Meta{AdditionalFields: state}
	s, calls := server.NewMCPServer("test", "1"), 0
	s.AddTool(mcp.NewTool("count"), func(context.Context, mcp.CallToolRequest) (*mcp.CallToolResult, error) {
		calls++
		state["n"] = calls
		return shared, nil
	})
	s.Use(func(next server.ToolHandlerFunc) server.ToolHandlerFunc {
		return func(ctx context.Context, r mcp.CallToolRequest) (*mcp.CallToolResult, error) {
			first, err := next(ctx, r)
			second, _ := next(ctx, r)
			assert.Equal(t, state, second.StructuredContent, "middleware gets the tool's type")
			assert.Equal(t, state, second.Meta.AdditionalFields)
			return first, err
		}
	})
	guard, err := adapter.New(adapter.Config{})
	require.NoError(t, err)
	kwmcpgo.Install(guard, s)

	request := scenario.Request(1, adapter.Call{Name: "count", Arguments: "{}"}, "")
	response, err := json.Marshal(s.HandleMessage(t.Context(), request))
	require.NoError(t, err)
	assert.Regexp(t, `"_meta":.*"n":1.*"structuredContent":{"n":1}`, string(response))
}
