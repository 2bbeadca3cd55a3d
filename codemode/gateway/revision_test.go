package gateway_test

//lint:file-ignore SA1019 Roots are deprecated in the protocol, but they limit what servers may do.

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/rules"
)

const newMeta = `"_meta":{"io.modelcontextprotocol/protocolVersion":"2026-07-28",` +
	`"io.modelcontextprotocol/clientCapabilities":{}}`

// useNewServer replaces the servers by one on 2026-07-28. Its tool ids returns an array, and its
// tool where asks for roots. It returns the count of the calls of ids.
func (s *site) useNewServer() *atomic.Int64 {
	calls := new(atomic.Int64)
	server := sdk.NewServer(&sdk.Implementation{Name: "web"}, nil)
	object, array := json.RawMessage(`{"type":"object"}`), json.RawMessage(`{"type":"array"}`)
	server.AddTool(&sdk.Tool{Name: "ids", InputSchema: object, OutputSchema: array},
		func(context.Context, *sdk.CallToolRequest) (*sdk.CallToolResult, error) {
			calls.Add(1)
			return &sdk.CallToolResult{StructuredContent: []int{1, 2}}, nil
		})
	server.AddTool(&sdk.Tool{Name: "where", InputSchema: object, OutputSchema: object},
		func(_ context.Context, r *sdk.CallToolRequest) (*sdk.CallToolResult, error) {
			if roots, ok := r.Params.InputResponses["roots"].(*sdk.ListRootsResult); ok {
				return &sdk.CallToolResult{StructuredContent: roots}, nil
			}
			questions := sdk.InputRequestMap{"roots": new(sdk.ListRootsParams)}
			return &sdk.CallToolResult{InputRequests: questions}, nil
		})
	s.useOverHTTP(server)
	return calls
}

// useOverHTTP replaces the servers by this one, which is named web.
func (s *site) useOverHTTP(server *sdk.Server) {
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

// Before 2026-07-28, each member of properties must be an object. The official TypeScript client
// rejects the whole list because of one that is not.
func TestAnOlderClientGetsNoBooleanSchema(t *testing.T) {
	booleans := json.RawMessage(`{"type":"object","properties":{"any":true,"never":false}}`)
	server := sdk.NewServer(&sdk.Implementation{Name: "web"}, nil)
	server.AddTool(&sdk.Tool{Name: "store", InputSchema: booleans, OutputSchema: booleans}, nil)
	s := newSite(t)
	s.useOverHTTP(server)
	c := s.raw()

	c.send(`{"jsonrpc":"2.0","id":1,"method":"tools/list"}`)
	type schema struct{ Properties json.RawMessage }
	var list struct {
		Result struct {
			Tools []struct{ InputSchema, OutputSchema schema }
		}
	}
	require.NoError(t, json.Unmarshal([]byte(c.receive()), &list))
	require.Len(t, list.Result.Tools, 1)
	const want = `{"any":{},"never":{"not":{}}}`
	assert.JSONEq(t, want, string(list.Result.Tools[0].InputSchema.Properties))
	assert.JSONEq(t, want, string(list.Result.Tools[0].OutputSchema.Properties))
}

// TestRootsReachTheServers has the client that must fall back, because of an older server.
func TestRootsReachNewServersWithoutInitialize(t *testing.T) {
	const program = `await tools.web__ids({}); return tools.web__where({})`
	for name, tt := range map[string]struct {
		tool  string
		allow []string
		rules rules.Rules
	}{
		"a call":                {tool: "web__where"},
		"a program that reads":  {tool: "run_code", rules: rules.Rules{"*": {Reads: []rules.Use{{Key: "k"}}}}},
		"a program that writes": {tool: "run_code", allow: []string{"web__ids", "web__where"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			calls := s.useNewServer()
			s.config.Allow, s.config.Servers[0].Rules = tt.allow, tt.rules
			client := sdk.NewClient(&sdk.Implementation{Name: "editor"}, nil)
			c := s.connectClient(client)
			assert.Equal(t, "2026-07-28", c.InitializeResult().ProtocolVersion)

			for _, uri := range []string{"file:///first", "file:///later"} {
				client.AddRoots(&sdk.Root{URI: uri})
				arguments := map[string]string{"description": "where", "code": program}
				result, err := c.CallTool(t.Context(), &sdk.CallToolParams{Name: tt.tool, Arguments: arguments})
				require.NoError(t, err)
				encoded, err := json.Marshal(result)
				require.NoError(t, err)
				assert.Contains(t, string(encoded), uri)
			}
			if tt.allow != nil {
				assert.EqualValues(t, 2, calls.Load(), "each program has run once")
			}
		})
	}
}

// callWithRoots is the first request of the official TypeScript client, which sends server/discover
// to another process.
const callWithRoots = `{"jsonrpc":"2.0","id":%d,"method":"tools/call","params":{"name":%q,"_meta":{` +
	`"io.modelcontextprotocol/protocolVersion":"2026-07-28",` +
	`"io.modelcontextprotocol/clientCapabilities":{"roots":{}}}%s}}`

func TestNoCallPassesOneThatNeedsRoots(t *testing.T) {
	const roots = `,"inputResponses":{"roots":{"roots":[{"uri":"file:///a"}]}}`
	s := newSite(t)
	calls := s.useNewServer()
	c := s.dial()
	c.send(callWithRoots, 1, "web__ids", "")
	assert.Contains(t, c.receive(), "[1,2]", "no server has asked yet")

	c.send(callWithRoots, 2, "web__where", "")
	c.send(callWithRoots, 3, "web__ids", "")
	for _, id := range []string{"2", "3"} {
		line, err := c.lines.ReadString('\n')
		require.NoError(t, err)
		assert.Regexp(t, `"id":`+id+`,.*"roots/list"`, line)
	}
	assert.EqualValues(t, 1, calls.Load())

	c.send(callWithRoots, 4, "web__where", roots)
	c.send(callWithRoots, 5, "web__ids", roots)
	assert.Contains(t, c.receive(), "file:///a")
	assert.Contains(t, c.receive(), "[1,2]")
}

func TestAnOlderServerLosesItsRootsOnlyWithAWarning(t *testing.T) {
	s := newSite(t)
	warnings := make(chan string, 2)
	s.config.Warn = func(problem string) { warnings <- problem }
	c := s.dial()
	c.send(callWithRoots, 1, "notes__add", `,"arguments":{"file":"a"}`)
	assert.Contains(t, c.receive(), "added")
	require.Len(t, warnings, 1)
	assert.Contains(t, <-warnings, `server "notes" gets the client's roots only after initialize`)
}

func TestTheRevisionIsNotThatWhichInitializeAsksFor(t *testing.T) {
	s := newSite(t)
	s.useNewServer()
	c := s.dial()
	c.send(`{"jsonrpc":"2.0","id":0,"method":"initialize","params":{` +
		`"protocolVersion":"2026-07-28","capabilities":{},"clientInfo":{"name":"raw","version":"1"}}}`)
	require.Contains(t, c.receive(), `"protocolVersion":"2025-11-25"`)
	c.send(`{"jsonrpc":"2.0","id":1,"method":"tools/list"}`)
	assert.NotContains(t, c.receive(), `"array"`)
	c.send(`{"jsonrpc":"2.0","id":2,"method":"tools/call","params":{"name":"web__ids"}}`)
	assert.Contains(t, c.receive(), `"structuredContent":{"result":[1,2]}`)
}
