package kwmcpgo_test

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/mark3labs/mcp-go/mcp"
	"github.com/mark3labs/mcp-go/server"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/kwmcpgo"
	"github.com/keywave-go/keywave/tool/rules"
)

// Before 1.6.0, mcp-go cancels the context of a task when it has answered the request. The guard
// starts no call with such a context.
func TestTasksRunAndLoseNoWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		guard, err := adapter.New(adapter.Config{Rules: rules.Rules{"add": rules.WritesKey("cart", "")}})
		require.NoError(t, err)
		items := 0
		s := server.NewMCPServer("test", "1", server.WithTaskCapabilities(true, true, true))
		s.AddTool(mcp.NewTool("add", mcp.WithTaskSupport(mcp.TaskSupportOptional)),
			func(context.Context, mcp.CallToolRequest) (*mcp.CallToolResult, error) {
				before := items
				time.Sleep(time.Second)
				items = before + 1
				return mcp.NewToolResultText("added"), nil
			})
		kwmcpgo.Install(guard, s)

		const request = `{"jsonrpc":"2.0","id":%d,"method":"tools/call","params":{"name":"add","arguments":{},"task":{}}}`
		for id := range 3 {
			response, err := json.Marshal(s.HandleMessage(t.Context(), fmt.Appendf(nil, request, id)))
			require.NoError(t, err)
			require.Contains(t, string(response), `"taskId"`)
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		require.Equal(t, 3, items)
	})
}
