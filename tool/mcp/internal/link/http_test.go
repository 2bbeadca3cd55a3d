package link

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func dial(t *testing.T, handler http.Handler) Server {
	web := httptest.NewServer(handler)
	t.Cleanup(web.Close)
	server, err := Dial(Address{
		URL: web.URL + "/mcp?key=secret", Header: http.Header{"Authorization": {"Bearer token"}},
		Limit: MaxDecoded, Warn: func(string) {}, LoginAdvice: "--header 'Authorization: Bearer ${TOKEN}'",
	})
	require.NoError(t, err)
	t.Cleanup(func() { server.End() })
	return server
}

// The server and the client are those of the SDK, which check the headers of each protocol.
func TestTransportsOverHTTP(t *testing.T) {
	for _, transport := range []string{"sessions", "json", "sessionless", "sse"} {
		t.Run(transport, func(t *testing.T) {
			s := sdk.NewServer(&sdk.Implementation{Name: "test"}, nil)
			schema := json.RawMessage(`{"type":"object","properties":{"city":{"type":"string","x-mcp-header":"City"}}}`)
			s.AddTool(&sdk.Tool{Name: "echo", InputSchema: schema}, func(_ context.Context, r *sdk.CallToolRequest) (*sdk.CallToolResult, error) {
				return &sdk.CallToolResult{StructuredContent: r.Params.Arguments}, nil
			})
			hangs, giveUp := context.WithCancel(t.Context())
			cancelled, changed := make(chan struct{}), make(chan struct{}, 8)
			s.AddTool(&sdk.Tool{Name: "hang", InputSchema: schema}, func(ctx context.Context, _ *sdk.CallToolRequest) (*sdk.CallToolResult, error) {
				giveUp()
				<-ctx.Done()
				close(cancelled)
				return nil, ctx.Err()
			})
			get := func(*http.Request) *sdk.Server { return s }
			var handler http.Handler = sdk.NewStreamableHTTPHandler(get, &sdk.StreamableHTTPOptions{
				Stateless: transport == "sessionless", JSONResponse: transport == "json", PropagateRequestCancellation: true,
			})
			if transport == "sse" {
				handler = sdk.NewSSEHandler(get, nil)
			}
			server := dial(t, handler)
			client, err := sdk.NewClient(&sdk.Implementation{Name: "test"}, &sdk.ClientOptions{
				ToolListChangedHandler: func(context.Context, *sdk.ToolListChangedRequest) { changed <- struct{}{} },
			}).Connect(t.Context(), &sdk.IOTransport{Reader: server, Writer: server}, nil)
			require.NoError(t, err)
			assert.Equal(t, transport == "sessionless", client.InitializeResult().ProtocolVersion >= "2026-07-28")
			_, err = client.ListTools(t.Context(), nil)
			require.NoError(t, err)

			_, err = client.CallTool(hangs, &sdk.CallToolParams{Name: "hang"})
			require.ErrorIs(t, err, context.Canceled)
			<-cancelled
			if transport == "sessions" {
				s.RemoveTools("hang")
				<-changed
				for session := range s.Sessions() { // it expires
					session.Close()
				}
			}
			arguments := map[string]any{"city": "Zürich"}
			result, err := client.CallTool(t.Context(), &sdk.CallToolParams{Name: "echo", Arguments: arguments})
			require.NoError(t, err)
			assert.Equal(t, arguments, result.StructuredContent)
		})
	}
}

func TestResponsesOverHTTP(t *testing.T) {
	const request = `{"jsonrpc":"2.0", "id":1, "method":"future", "new":1.50}` + "\n"
	const own = `{"jsonrpc":"2.0","id":1,"error":{"code":-32020,"message":"own"},"new":1.50}`
	elsewhere := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("another origin has got the token")
	}))
	defer elsewhere.Close()
	for _, tt := range []struct {
		status           int
		kind, body, want string
	}{
		{200, "application/json", "{\r\n" + own[1:], own},
		{200, "text/event-stream", ": hello\r\ndata: {\r\ndata:" + own[1:] + "\r\n\r\n", own},
		{200, "text/event-stream", "id: 7\nretry: 1\ndata:\n\n", `"resumed":7`},
		{200, "text/event-stream", "data: {", `-31000,"message":"keywave: the request has no answer, and may have had an effect`},
		{200, "text/html", "<html>", "responds with \\\"<html>"},
		{400, "application/json", own, own},
		{401, "text/plain", "", "--header 'Authorization: Bearer ${TOKEN}'"},
		{404, "text/plain", "Cannot POST /mcp?key=secret", "has not run"},
		{500, "text/plain", "", "may have had an effect"},
		{200, "text/event-stream", byteOrderMark + "data: " + own, own},
		{429, "text/plain", "slow down", `-32603,"message":"keywave: the server answers 429 Too Many Requests: slow down`},
		{307, "text/plain", "", elsewhere.URL},
		{0, "", "", "may have had an effect"},
	} {
		server := dial(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			assert.Equal(t, "Bearer token", r.Header.Get("Authorization"))
			w.Header().Set("Content-Type", tt.kind)
			body, _ := io.ReadAll(r.Body)
			switch {
			case r.Method == http.MethodGet:
				fmt.Fprintf(w, `data: {"jsonrpc":"2.0","id":1,"result":{"resumed":%s}}`+"\n\n", r.Header.Get("Last-Event-ID"))
				return
			case tt.status == 0:
				panic(http.ErrAbortHandler)
			case tt.status == 307:
				w.Header().Set("Location", elsewhere.URL)
			}
			assert.Equal(t, request, string(body))
			w.WriteHeader(tt.status)
			io.WriteString(w, tt.body)
		}))
		io.WriteString(server, request)
		line, err := bufio.NewReader(server).ReadString('\n')
		require.NoError(t, err)
		assert.Contains(t, line, tt.want)
		assert.NotContains(t, line, "secret")
	}
}
