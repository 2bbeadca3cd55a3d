package kwmcpgo_test

import (
	"context"
	"encoding/json"
	"net"
	"sync"
	"testing"

	"github.com/mark3labs/mcp-go/mcp"
	"github.com/mark3labs/mcp-go/server"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/scenario"
	"github.com/keywave-go/keywave/tool/adapter/kwmcpgo"
)

// newService returns a server that does not check arguments, which is mcp-go's default.
func newService(body scenario.Body) *server.MCPServer {
	s := server.NewMCPServer("test", "1")
	for _, name := range scenario.ServiceTools {
		handler := func(ctx context.Context, r mcp.CallToolRequest, in scenario.Args) (*mcp.CallToolResult, error) {
			if in.Text == "ask" && r.Params.RequestState == "" {
				return server.NewInputRequestBuilder("asked").ToolResult(), nil
			}
			text, err := body(ctx, name, in)
			return mcp.NewToolResultText(text), err
		}
		s.AddTool(mcp.NewTool(name, mcp.WithString("file", mcp.Required()), mcp.WithString("text")), mcp.NewTypedToolHandler(handler))
	}
	return s
}

// session passes messages as the HTTP transport does. On stdio, mcp-go has only one session.
func session(ctx context.Context, t testing.TB, guard *adapter.Guard, body scenario.Body, calls []adapter.Call) string {
	s := newService(body)
	kwmcpgo.Install(guard, s)
	responses := make([]mcp.JSONRPCMessage, len(calls))
	var wg sync.WaitGroup
	for i, c := range calls {
		wg.Go(func() { responses[i] = s.HandleMessage(ctx, scenario.Request(i+1, c, "")) })
	}
	wg.Wait()
	text, err := json.Marshal(responses)
	require.NoError(t, err)
	return string(text)
}

func TestSessions(t *testing.T) { scenario.TestSessions(t, session) }

func TestServer(t *testing.T) {
	scenario.TestServer(t, func(ctx context.Context, conn net.Conn, guard *adapter.Guard, body scenario.Body, before func(string)) {
		s := newService(body)
		s.Use(func(next server.ToolHandlerFunc) server.ToolHandlerFunc {
			return func(ctx context.Context, r mcp.CallToolRequest) (*mcp.CallToolResult, error) {
				before(r.Params.Name)
				return next(ctx, r)
			}
		})
		kwmcpgo.Install(guard, s).Serve(ctx, conn, conn)
	})
}
