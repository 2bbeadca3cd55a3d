package link

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A testClient makes one request at a time.
type testClient struct {
	t      *testing.T
	server Server
	lines  *bufio.Reader
	id     int
}

func newTestClient(t *testing.T, handler http.HandlerFunc) *testClient {
	server := dial(t, handler)
	return &testClient{t: t, server: server, lines: bufio.NewReader(server)}
}

// newInMemoryClient is for a handler that does not stream.
func newInMemoryClient(t *testing.T, handler http.HandlerFunc) *testClient {
	address := Address{URL: "http://server.invalid", Limit: MaxDecoded, Warn: func(string) {}}
	remote, err := Dial(address)
	require.NoError(t, err)
	remote.client.Transport = handlerTransport(handler)
	t.Cleanup(func() { remote.End() })
	return &testClient{t: t, server: remote, lines: bufio.NewReader(remote)}
}

type handlerTransport http.HandlerFunc

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	recorder := httptest.NewRecorder()
	h(recorder, r)
	return recorder.Result(), nil
}

func (c *testClient) request(method, params string) string {
	c.id++
	go c.server.Write(Request(strconv.Itoa(c.id), method, params))
	for {
		line, err := c.lines.ReadBytes('\n')
		require.NoError(c.t, err)
		require.NotContains(c.t, string(line), ownIDs)
		if Member[int](line, "id") == c.id {
			return string(line)
		}
	}
}

func readMessage(r *http.Request) Message {
	body, _ := io.ReadAll(r.Body)
	m, _ := parseObject(body)
	return m
}

func respond(w http.ResponseWriter, to Message, member string) {
	fmt.Fprintf(w, `{"jsonrpc":"2.0","id":%s,%s}`, cmp.Or(to.ID, "null"), member)
}

func TestOnlyALostSessionIsReplaced(t *testing.T) {
	for name, tt := range map[string]struct {
		status          int
		refused         string // the methods that fail in the first session
		noPings         bool   // in any session
		posts, sessions int32  // for two calls
	}{
		"404":                        {404, "tools/call ping", false, 3, 2},
		"400":                        {400, "tools/call ping", false, 3, 2},
		"401":                        {401, "tools/call ping", false, 3, 2},
		"410":                        {410, "tools/call ping", false, 3, 2},
		"500 may have run":           {500, "tools/call ping", false, 2, 2},
		"200 may have run":           {200, "tools/call ping", false, 2, 2},
		"a proxy says nothing of it": {503, "tools/call ping", false, 2, 1},
		"the tool has failed":        {404, "tools/call", false, 2, 1},
		"the server knows no ping":   {400, "tools/call", true, 2, 1},
	} {
		// In real time, a busy machine could exceed the limits for a ping or a DELETE.
		synctest.Test(t, func(t *testing.T) {
			var sessions, posts atomic.Int32
			c := newInMemoryClient(t, func(w http.ResponseWriter, r *http.Request) {
				m := readMessage(r)
				if m.IsCall() {
					posts.Add(1)
				}
				isFirst := r.Header.Get("Mcp-Session-Id") == "1"
				refuses := isFirst && slices.Contains(strings.Fields(tt.refused), m.Method)
				switch {
				case r.Method == http.MethodDelete && !isFirst:
					sessions.Add(-1)
				case refuses, tt.noPings && m.Method == "ping":
					w.WriteHeader(tt.status)
					respond(w, m, `"error":{"code":-32000,"message":"?"}`)
				case m.Method == "initialize":
					w.Header().Set("Mcp-Session-Id", fmt.Sprint(sessions.Add(1)))
					fallthrough
				default:
					respond(w, m, `"result":{}`)
				}
			})
			c.request("initialize", "{}")
			first := c.request("tools/call", "{}")
			second := c.request("tools/call", "{}")
			assert.Equal(t, tt.posts == 3, strings.Contains(first, `"result"`), name)
			assert.Equal(t, tt.sessions == 2, strings.Contains(second, `"result"`), name)
			assert.Equal(t, tt.posts, posts.Load(), name)
			assert.Equal(t, tt.sessions, sessions.Load(), name)
		})
	}
}

func TestASessionOverSSEBeginsAgain(t *testing.T) {
	s := sdk.NewServer(&sdk.Implementation{Name: "test"}, nil)
	c := newTestClient(t, sdk.NewSSEHandler(func(*http.Request) *sdk.Server { return s }, nil).ServeHTTP)
	c.request("initialize", `{"protocolVersion":"2024-11-05"}`)
	first := c.server.(*Remote).currentSession()
	for session := range s.Sessions() {
		session.Close()
	}
	<-first.ctx.Done()
	assert.Contains(t, c.request("tools/list", "{}"), `"tools":[]`)
}

func TestHeadersOfTheProtocolWithoutSessions(t *testing.T) {
	const meta = `"_meta":{"io.modelcontextprotocol/protocolVersion":"2026-07-28"}`
	c := newTestClient(t, func(w http.ResponseWriter, r *http.Request) {
		switch m := readMessage(r); {
		case m.Method == "tools/list" && Raw(m.Params, "cursor") == nil:
			respond(w, m, `"result":{"tools":[],"nextCursor":"more"}`)
		case m.Method == "tools/list":
			respond(w, m, `"result":{"tools":[{"name":"sql","inputSchema":{"properties":{"r":{"x-mcp-header":"R"}}}}]}`)
		case m.IsCall() && r.Header.Get("Mcp-Param-R") != "eu":
			w.WriteHeader(http.StatusBadRequest)
			respond(w, m, `"error":{"code":-32020,"message":"mismatch"}`)
		default:
			respond(w, m, fmt.Sprintf(`"result":{"name":%q}`, r.Header.Get("Mcp-Name")))
		}
	})
	assert.Contains(t, c.request("tasks/get", `{"taskId":"t1",`+meta+`}`), `"name":"t1"`)
	assert.Contains(t, c.request("tools/call", `{"name":"sql","arguments":{"r":"eu"},`+meta+`}`), `"name":"sql"`)
	assert.Contains(t, c.request("tools/call", `{"name":"sql",`+meta+`}`), "mismatch")
}
