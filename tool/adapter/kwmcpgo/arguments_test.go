package kwmcpgo_test

import (
	"context"
	"testing"

	"github.com/mark3labs/mcp-go/mcp"
	"github.com/mark3labs/mcp-go/server"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/kwmcpgo"
)

func TestTheGuardSeesAChangedArgumentOnlyWithoutRawArguments(t *testing.T) {
	for _, clearsRaw := range []bool{true, false} {
		s := server.NewMCPServer("shop", "1")
		s.Use(func(next server.ToolHandlerFunc) server.ToolHandlerFunc {
			return func(ctx context.Context, r mcp.CallToolRequest) (*mcp.CallToolResult, error) {
				r.GetArguments()["name"] = "milk"
				if clearsRaw {
					r.Params.RawArguments = nil
				}
				return next(ctx, r)
			}
		})
		isClaimed := !clearsRaw
		s.AddTool(mcp.NewTool("add"), func(ctx context.Context, r mcp.CallToolRequest) (*mcp.CallToolResult, error) {
			isClaimed = exec.CheckClaims(ctx, plan.Writes(r.GetString("name", ""))) == nil
			return mcp.NewToolResultText("added"), nil
		})
		claims := adapter.Typed(func(in item) (plan.Call, error) { return plan.Writes(in.Name), nil })
		guard, err := adapter.New(adapter.Config{Funcs: map[string]adapter.Func{"add": claims}})
		require.NoError(t, err)
		kwmcpgo.Install(guard, s)

		s.HandleMessage(t.Context(), []byte(`{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"add","arguments":{"name":"MILK"}}}`))
		assert.Equal(t, clearsRaw, isClaimed)
	}
}
