package mcp_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/rules"
)

// A shop is a server on the SDK that counts the calls of its tool pay.
type shop struct {
	*sdk.Server
	paid atomic.Int32
}

func newShop(versions ...string) *shop {
	options := &sdk.ServerOptions{Instructions: "Pay once.", SupportedProtocolVersions: versions}
	s := &shop{Server: sdk.NewServer(&sdk.Implementation{Name: "shop"}, options)}
	sdk.AddTool(s.Server, &sdk.Tool{Name: "pay"}, func(context.Context, *sdk.CallToolRequest, struct{}) (*sdk.CallToolResult, any, error) {
		s.paid.Add(1)
		return &sdk.CallToolResult{Content: []sdk.Content{&sdk.TextContent{Text: "paid"}}}, nil, nil
	})
	return s
}

func (s *shop) get(*http.Request) *sdk.Server { return s.Server }

func (s *shop) transport(ctx context.Context) (sdk.Transport, error) {
	here, there := sdk.NewInMemoryTransports()
	_, err := s.Connect(ctx, there, nil)
	return here, err
}

func listen(t *testing.T, h http.Handler) string {
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return server.URL
}

func TestServersOfAllVersionsConnect(t *testing.T) {
	const old, latest = "2025-11-25", "2026-07-28"
	fragile := newShop()
	fragile.AddReceivingMiddleware(func(next sdk.MethodHandler) sdk.MethodHandler {
		return func(ctx context.Context, method string, r sdk.Request) (sdk.Result, error) {
			assert.NotEqual(t, "server/discover", method, "older SDKs exit or fall silent")
			return next(ctx, method, r)
		}
	})
	strict := newShop(latest)
	stateless := &sdk.StreamableHTTPOptions{Stateless: true}
	for _, c := range []struct {
		version string
		server  mcp.Server
	}{
		{old, mcp.Server{Name: "fragile", Transport: fragile.transport}},
		{latest, mcp.Server{Name: "new", Transport: strict.transport}},
		{latest, mcp.Server{Name: "new-web", URL: listen(t, sdk.NewStreamableHTTPHandler(newShop(latest).get, stateless))}},
		{latest, mcp.Server{Name: "stateless", URL: listen(t, sdk.NewStreamableHTTPHandler(newShop().get, stateless))}},
		{old, mcp.Server{Name: "sse", URL: listen(t, sdk.NewSSEHandler(fragile.get, nil)) + "/sse?key=1"}},
		{old, mcp.Server{Name: "moved-on", URL: listen(t, sdk.NewStreamableHTTPHandler(fragile.get, nil)) + "/sse"}},
	} {
		name := c.server.Name
		t.Run(name, func(t *testing.T) {
			tools, client, err := start(t, c.server)
			require.NoError(t, err)
			assert.Equal(t, "paid", run(t, tools, name+"__pay"))
			assert.Equal(t, c.version, client.Info(name).ProtocolVersion)
			assert.Contains(t, client.Instructions(), name+"__:\nPay once.")
		})
	}
}

func TestExpiredSessionBeginsAgain(t *testing.T) {
	const message = `{"jsonrpc":"2.0","id":"server-error","error":{"code":-32600,"message":%q}}`
	for body, status := range map[string]int{
		"not found": http.StatusNotFound,
		fmt.Sprintf(message, "Session not found"):                         http.StatusNotFound,
		fmt.Sprintf(message, "Bad Request: No valid session ID provided"): http.StatusBadRequest,
	} {
		s := newShop()
		handler := sdk.NewStreamableHTTPHandler(s.get, nil)
		var expired sync.Map
		url := listen(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if _, gone := expired.Load(r.Header.Get("Mcp-Session-Id")); gone && r.Method == http.MethodPost {
				http.Error(w, body, status)
				return
			}
			handler.ServeHTTP(w, r)
		}))
		tools, _, err := start(t, mcp.Server{Name: "shop", URL: url})
		require.NoError(t, err)
		for range 2 {
			for session := range s.Sessions() {
				expired.Store(session.ID(), true)
			}
			var calls sync.WaitGroup
			for range 4 {
				calls.Go(func() { assert.Equal(t, "paid", run(t, tools, "shop__pay")) })
			}
			calls.Wait()
		}
		assert.EqualValues(t, 8, s.paid.Load())
	}
}

// Roots replace the directories of a file server, so its relative paths lead somewhere else.
func TestRelativePathsFollowTheRoots(t *testing.T) {
	s, root := newShop(), t.TempDir()
	s.AddTool(&sdk.Tool{Name: "write_file", InputSchema: map[string]string{"type": "object"}}, nil)
	known, err := rules.Server("filesystem")
	require.NoError(t, err)
	tools, _, err := start(t, mcp.Server{Name: "s", Transport: s.transport, Rules: known, Roots: func(context.Context) ([]mcp.Root, error) {
		return []mcp.Root{{URI: "file://" + root}}, nil
	}})
	require.NoError(t, err)
	for session := range s.Sessions() {
		//lint:ignore SA1019 File servers still ask.
		_, err := session.ListRoots(t.Context(), nil)
		require.NoError(t, err)
	}
	classes, _ := tool.Classify(tools, []tool.Call{
		{Name: "s__write_file", Arguments: `{"path": "a"}`},
		{Name: "s__write_file", Arguments: fmt.Sprintf(`{"path": %q}`, root+"/a")},
	})
	assert.False(t, classes[0].Exclusive())
	assert.Equal(t, classes[1], classes[0])
}

func TestRefusalsNameTheirCause(t *testing.T) {
	for status, want := range map[int]string{
		401: `it wants a login (401 Unauthorized): keywave cannot log in, so pass a token with "headers": {"Authorization": "Bearer ${TOKEN}"}`,
		403: `it denies access (HTTP 403): "not today"`,
		429: "it gets too many requests (HTTP 429, Retry-After: 30)",
	} {
		refuse := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", "30")
			http.Error(w, "not today", status)
		})
		for _, path := range []string{"/mcp", "/sse"} {
			_, _, err := start(t, mcp.Server{Name: "web", URL: listen(t, refuse) + path})
			assert.EqualError(t, err, `server "web": `+want)
		}
		tools, _, err := start(t, mcp.Server{Name: "web", URL: serveWeb(t, refuse).URL})
		require.NoError(t, err)
		assert.Equal(t, "the server web has not run the call: "+want, run(t, tools, "web__pay"))
	}
}

func TestRedirectsStayAtTheServer(t *testing.T) {
	mux := http.NewServeMux()
	mux.Handle("/mcp", sdk.NewStreamableHTTPHandler(newShop().get, nil))
	here, elsewhere := listen(t, mux), listen(t, mux)
	mux.Handle("/moved", http.RedirectHandler(here+"/mcp", http.StatusTemporaryRedirect))
	_, _, err := start(t, mcp.Server{Name: "s", URL: here + "/moved"})
	assert.NoError(t, err)
	_, _, err = start(t, mcp.Server{Name: "s", URL: elsewhere + "/moved"})
	assert.ErrorContains(t, err, "is not followed")
}

func TestNotificationsWithoutParams(t *testing.T) {
	s := &script{tools: []any{definition("t")}, call: func(c *scripted, id, _ json.RawMessage) {
		for _, name := range []string{"elicitation/complete", "resources/updated", "progress", "message"} {
			c.send(`{"jsonrpc":"2.0","method":"notifications/%s"}`, name)
			c.send(`{"jsonrpc":"2.0","method":"notifications/%s","params":null}`, name)
		}
		c.answer(id, "done")
	}}
	tools, _, err := start(t, mcp.Server{Name: "s", Transport: s.transport})
	require.NoError(t, err)
	assert.Equal(t, "done", run(t, tools, "s__t"))
}
