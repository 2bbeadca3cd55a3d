package gateway_test

//lint:file-ignore SA1019 Roots are deprecated in the protocol, but they limit what servers may do.

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/mcp"
)

const newMeta = `"_meta":{"io.modelcontextprotocol/protocolVersion":"2026-07-28",` +
	`"io.modelcontextprotocol/clientCapabilities":{}}`

// useNewServer replaces the servers by one on 2026-07-28. Its tool ids returns an array, and its
// tool where asks for roots.
func (s *site) useNewServer() {
	server := sdk.NewServer(&sdk.Implementation{Name: "web"}, nil)
	object, array := json.RawMessage(`{"type":"object"}`), json.RawMessage(`{"type":"array"}`)
	server.AddTool(&sdk.Tool{Name: "ids", InputSchema: object, OutputSchema: array},
		func(context.Context, *sdk.CallToolRequest) (*sdk.CallToolResult, error) {
			return &sdk.CallToolResult{StructuredContent: []int{1, 2}}, nil
		})
	server.AddTool(&sdk.Tool{Name: "where", InputSchema: object, OutputSchema: object},
		func(context.Context, *sdk.CallToolRequest) (*sdk.CallToolResult, error) {
			questions := sdk.InputRequestMap{"roots": new(sdk.ListRootsParams)}
			return &sdk.CallToolResult{InputRequests: questions}, nil
		})
	get := func(*http.Request) *sdk.Server { return server }
	handler := sdk.NewStreamableHTTPHandler(get, &sdk.StreamableHTTPOptions{Stateless: true})
	web := httptest.NewServer(handler)
	s.t.Cleanup(web.Close)
	s.config.Servers = []mcp.Server{{Name: "web", URL: web.URL}}
}

func TestEachRevisionGetsResultsThatItCanRead(t *testing.T) {
	const (
		list = `{"jsonrpc":"2.0","id":1,"method":"tools/list","params":{%s}}`
		call = `{"jsonrpc":"2.0","id":2,"method":"tools/call","params":{%s"name":"web__ids"}}`
	)
	s := newSite(t)
	s.useNewServer()
	c := s.raw()

	c.send(list, "")
	tools := c.receive()
	assert.NotContains(t, tools, `"array"`)
	assert.Contains(t, tools, `"outputSchema":{"type":"object"}`)
	c.send(call, "")
	assert.Contains(t, c.receive(), `"structuredContent":{"result":[1,2]}`)

	c.send(list, newMeta)
	assert.Contains(t, c.receive(), `"outputSchema":{"type":"array"}`)
	c.send(call, newMeta+",")
	result := c.receive()
	assert.Contains(t, result, `"structuredContent":[1,2]`)
	assert.Contains(t, result, `"resultType":"complete"`)
}

// TestRootsReachTheServers has the client that must fall back, because of an older server.
func TestAClientWithRootsNeedsNoInitializeForNewServers(t *testing.T) {
	s := newSite(t)
	s.useNewServer()
	client := sdk.NewClient(&sdk.Implementation{Name: "editor"}, nil)
	client.AddRoots(&sdk.Root{URI: "file:///a"})
	c := s.connectClient(client)
	assert.Equal(t, "2026-07-28", c.InitializeResult().ProtocolVersion)

	result, err := c.CallTool(t.Context(), &sdk.CallToolParams{Name: "web__ids"})
	require.NoError(t, err)
	assert.False(t, result.IsError)
	assert.Contains(t, s.call(c, "web__where", nil), "ask the client for its roots")
}
