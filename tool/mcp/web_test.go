package mcp_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/mcp"
)

// serveWeb serves a tool named pay over HTTP. It returns the URL.
func serveWeb(t *testing.T, call http.HandlerFunc) *httptest.Server {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			w.WriteHeader(http.StatusMethodNotAllowed)
			return
		}
		var m struct {
			ID     json.RawMessage
			Method string
		}
		assert.NoError(t, json.NewDecoder(r.Body).Decode(&m))
		w.Header().Set("Content-Type", "application/json")
		const answer = `{"jsonrpc":"2.0","id":%s,"result":%s}`
		switch m.Method {
		case "initialize":
			fmt.Fprintf(w, answer, m.ID, `{"protocolVersion":"2025-06-18","capabilities":{"tools":{}},"serverInfo":{"name":"x","version":"1"}}`)
		case "tools/list":
			fmt.Fprintf(w, answer, m.ID, `{"tools":[{"name":"pay","inputSchema":{"type":"object"}}]}`)
		case "tools/call":
			call(w, r)
		default:
			w.WriteHeader(http.StatusAccepted)
		}
	}))
	t.Cleanup(server.Close)
	return server
}

// The request has reached the server, and then a proxy gave up. The model must not pay twice.
func TestACallThatIsLostOnTheWayBack(t *testing.T) {
	for name, fail := range map[string]http.HandlerFunc{
		"connection ends": func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
		"bad gateway":     func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) },
	} {
		t.Run(name, func(t *testing.T) {
			tools, _, err := start(t, mcp.Server{Name: "web", URL: serveWeb(t, fail).URL})
			require.NoError(t, err)
			assert.Contains(t, run(t, tools, "web__pay"), "may have had an effect")
		})
	}
}

// Many servers get their key in the URL. The model reads errors, and so does its provider.
func TestErrorsDoNotHaveTheWholeURL(t *testing.T) {
	server := httptest.NewServer(nil)
	server.Close()
	_, _, err := start(t, mcp.Server{Name: "web", URL: server.URL + "/path-key?apiKey=query-key"})
	require.ErrorContains(t, err, server.URL)
	assert.NotRegexp(t, "(path|query)-key", err.Error())
}

// A server of the older kind names the address for messages itself.
func TestHeadersAreForTheServerOnly(t *testing.T) {
	asked := make(chan string, 100)
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked <- r.Header.Get("Authorization")
		w.WriteHeader(http.StatusBadRequest)
	}))
	defer other.Close()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, "Bearer secret", r.Header.Get("Authorization"))
		w.Header().Set("Content-Type", "text/event-stream")
		fmt.Fprintf(w, "event: endpoint\ndata: %s\n\n", other.URL)
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	}))
	defer server.Close()
	_, client, err := start(t, mcp.Server{
		Name: "old", URL: server.URL, Type: "sse", Headers: map[string]string{"Authorization": "Bearer secret"},
	})
	require.Error(t, err)
	client.Close()
	for len(asked) > 0 {
		assert.Empty(t, <-asked)
	}
}

// A server that says that its list has changed whenever somebody reads it is not asked all the time.
func TestListThatChangesWithoutEnd(t *testing.T) {
	var lists atomic.Int32
	var conn atomic.Pointer[scripted]
	changed := func(c *scripted) { c.send(`{"jsonrpc":"2.0","method":"notifications/tools/list_changed"}`) }
	s := new(script)
	s.list = func() any {
		lists.Add(1)
		if c := conn.Load(); c != nil {
			go changed(c)
		}
		return []any{definition("a")}
	}
	s.call = func(c *scripted, id, _ json.RawMessage) {
		conn.Store(c)
		c.answer(id, strings.Repeat("x", int(lists.Load())))
		changed(c)
	}
	tools, _, err := start(t, mcp.Server{Name: "s", Transport: s.transport})
	require.NoError(t, err)
	for range 1000 { // these take much less than the pauses of 1,000 lists
		run(t, tools, "s__a")
	}
	assert.Less(t, lists.Load(), int32(500))
}

// A failingRenewal is the HTTP transport of a host that cannot renew its token.
type failingRenewal struct {
	expired atomic.Bool
	cause   error
}

func (f *failingRenewal) RoundTrip(r *http.Request) (*http.Response, error) {
	if f.expired.Load() {
		return nil, fmt.Errorf("renew the token: %w", f.cause)
	}
	return http.DefaultTransport.RoundTrip(r)
}

func TestTheFailureOfAHostsTransportIsLogged(t *testing.T) {
	for level, cause := range map[string]error{"WARN": errors.New("invalid_grant"), "INFO": io.EOF} {
		var log strings.Builder
		renewal, url := &failingRenewal{cause: cause}, serveWeb(t, nil).URL
		transport := func(context.Context) (sdk.Transport, error) {
			return &sdk.StreamableClientTransport{Endpoint: url, HTTPClient: &http.Client{Transport: renewal}}, nil
		}
		tools, client, err := start(t, mcp.Server{Name: "web", Transport: transport, Log: slog.New(slog.NewTextHandler(&log, nil))})
		require.NoError(t, err)
		renewal.expired.Store(true)
		result := run(t, tools, "web__pay")
		client.Close()
		assert.Contains(t, result, "may have had an effect")
		assert.NotContains(t, result, "renew")
		assert.Regexp(t, "level="+level+".*tool=pay.*renew the token: "+cause.Error(), log.String())
	}
}

func TestAnEndedSessionIsNotLoggedForEachCall(t *testing.T) {
	var log strings.Builder
	server := &script{tools: []any{definition("pay")}, call: func(c *scripted, _, _ json.RawMessage) { c.Close() }}
	tools, client, err := start(t, mcp.Server{Name: "s", Transport: server.transport, Log: slog.New(slog.NewTextHandler(&log, nil))})
	require.NoError(t, err)
	assert.Contains(t, run(t, tools, "s__pay"), "was lost")
	client.Close()
	assert.NotContains(t, log.String(), "tool=pay")
}
