package mcp_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/files"
	"github.com/keywave-go/keywave/tool/internal/ostest"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/rules"
)

// echo answers with the name of the tool.
func echo(c *scripted, id, params json.RawMessage) {
	var p struct{ Name string }
	_ = json.Unmarshal(params, &p)
	c.answer(id, p.Name)
}

// Whatever a server calls its tools, providers accept the names, and each name means one tool.
func TestNames(t *testing.T) {
	long := strings.Repeat("long", 20)
	s := &script{call: echo, tools: []any{
		definition("plain"), definition("a.b"), definition("a/b"), definition("\x1b[2J\n"), definition(long + "1"), definition(long + "2"),
		definition("plain"), definition(""), definition("größe"),
	}}
	tools, client, err := start(t, mcp.Server{Name: "my  server", Transport: s.transport}, mcp.Server{Name: "my_server", Transport: s.transport})
	require.EqualError(t, err, `server "my_server": its tools would have the same names as those of server "my  server": rename one of them`)
	assert.Contains(t, names(tools), "my_server__plain")
	assert.Contains(t, names(tools), "my_server__a_b")
	called := map[string]bool{}
	for _, name := range names(tools) {
		assert.Regexp(t, `^[A-Za-z0-9_-]{1,64}$`, name)
		origin, ok := client.Origin(name)
		require.True(t, ok)
		assert.Equal(t, origin.Tool.Name, run(t, tools, name))
		called[origin.Tool.Name] = true
	}
	assert.Len(t, called, 8)
	assert.Len(t, names(tools), 8)
	_, ok := client.Origin("other")
	assert.False(t, ok)
}

// The model sees the schema of the server. If package tool cannot read it, only the server checks the arguments.
func TestSchemas(t *testing.T) {
	with := func(name, schema string) any {
		return map[string]any{"name": name, "inputSchema": json.RawMessage(schema)}
	}
	s := &script{call: echo, tools: []any{
		with("good", `{"type":"object","required":["a"]}`),
		with("pattern", `{"type":"object","required":["a"],"properties":{"a":{"type":"string","pattern":"(?!x)"}}}`),
		with("draft4", `{"type":"object","required":["a"],"properties":{"a":{"type":"number","minimum":0,"exclusiveMinimum":true}}}`),
		with("untyped", `{}`),
		with("wrong", `{"type":"string"}`),
		with("remote", `{"type":"object","properties":{"a":{"$ref":"https://example.com/a"}}}`),
	}}
	tools, _, err := start(t, mcp.Server{Name: "s", Transport: s.transport})
	require.NoError(t, err)
	assert.Len(t, tools.List(), len(s.tools))
	assert.Contains(t, run(t, tools, "s__good"), "arguments are invalid")
	for _, name := range []string{"pattern", "draft4", "untyped", "wrong", "remote"} {
		assert.Equal(t, name, run(t, tools, "s__"+name))
		assert.Contains(t, string(tools.Lookup("s__"+name).Parameters), `"type":"object"`, "providers accept nothing else")
	}
	assert.Contains(t, string(tools.Lookup("s__pattern").Parameters), "(?!x)")
}

func TestManyTools(t *testing.T) {
	t.Parallel()
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("it takes long; set KEYWAVE_EXHAUSTIVE=1")
	}
	many := func(n int) *script {
		s := &script{call: echo}
		for i := range n {
			s.tools = append(s.tools, definition(fmt.Sprintf("t%d", i)))
		}
		return s
	}
	tools, _, err := start(t, mcp.Server{Name: "many", Transport: many(10_000).transport}, mcp.Server{Name: "more", Transport: many(10_001).transport})
	require.EqualError(t, err, `server "more": it has too many tools: at most 10000 are accepted, with 64 MB`)
	assert.Len(t, tools.List(), 10_000)
	assert.Equal(t, "t9999", run(t, tools, "many__t9999"))
}

// A list that changes is replaced in one step. If the new one cannot be read, the old one stays.
func TestListChanges(t *testing.T) {
	var version atomic.Int64
	s := &script{list: func() any {
		switch version.Load() {
		case 0:
			return []any{definition("a"), definition("b")}
		case 1:
			return nil // an error
		}
		return []any{definition("b"), definition("c")}
	}}
	s.call = func(c *scripted, id, _ json.RawMessage) {
		version.Add(1)
		c.send(`{"jsonrpc":"2.0","method":"notifications/tools/list_changed"}`)
		c.answer(id, "changed")
	}
	tools, client, err := start(t, mcp.Server{Name: "s", Transport: s.transport})
	require.NoError(t, err)
	lists := func() int {
		return len(slices.DeleteFunc(s.methods(), func(m string) bool { return m != "tools/list" }))
	}
	run(t, tools, "s__a")
	eventually(t, func() bool { return lists() == 2 })
	run(t, tools, "s__b")
	eventually(t, func() bool {
		now := strings.Join(names(tools), " ")
		return now == "s__b s__c" || !assert.Equal(t, "s__a s__b", now)
	})
	client.Close()
	assert.Empty(t, names(tools))
}

// A server cannot replace a tool of the host.
func TestNameIsTaken(t *testing.T) {
	own, err := tool.New(tool.Spec[struct{}, string]{Name: "s__a", Run: func(context.Context, struct{}) (string, error) { return "own", nil }})
	require.NoError(t, err)
	tools, err := tool.NewSet(own)
	require.NoError(t, err)
	s := &script{call: echo, tools: []any{definition("a"), definition("b")}}
	client := mcp.Connect(tools, mcp.Server{Name: "s", Transport: s.transport})
	defer client.Close()
	require.ErrorIs(t, client.Ready(t.Context()), tool.ErrDuplicate)
	assert.Equal(t, "own", run(t, tools, "s__a"))
}

// A server that dies is connected again after a pause that grows. Its calls fail meanwhile, and none is made twice.
func TestServerThatDies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		var attempts []time.Duration
		s := &script{tools: []any{definition("die")}}
		s.call = func(c *scripted, _, _ json.RawMessage) { c.Close() }
		tools, client, err := start(t, mcp.Server{Name: "s", Transport: func(ctx context.Context) (sdk.Transport, error) {
			attempts = append(attempts, time.Since(began))
			if n := len(attempts); n > 1 && n < 5 {
				return nil, errors.New("nobody is there")
			}
			return s.transport(ctx)
		}})
		require.NoError(t, err)
		assert.Contains(t, run(t, tools, "s__die"), "it may have had an effect")
		time.Sleep(time.Second)
		synctest.Wait()
		assert.Equal(t, "nothing was done, because the server s is not connected: nobody is there", run(t, tools, "s__die"))
		time.Sleep(time.Minute)
		synctest.Wait()
		assert.Equal(t, []time.Duration{0, time.Second, 3 * time.Second, 7 * time.Second, 15 * time.Second}, attempts)
		calls := slices.DeleteFunc(s.methods(), func(m string) bool { return m != "tools/call die" })
		assert.Len(t, calls, 1)
		client.Close()
	})
}

// A server that stops reading its input cannot delay a cancelled call or Close.
func TestServerThatDoesNotRead(t *testing.T) {
	for reads := range 6 {
		synctest.Test(t, func(t *testing.T) {
			s := &script{tools: []any{definition("wait")}, call: func(*scripted, json.RawMessage, json.RawMessage) {}}
			tools, client, err := start(t, mcp.Server{Name: "s", Transport: func(context.Context) (sdk.Transport, error) {
				here, there := net.Pipe()
				go s.serve(&limited{there, t.Context(), reads})
				return &sdk.IOTransport{Reader: here, Writer: here}, nil
			}})
			defer client.Close()
			if reads < 3 { // before it has a list of tools
				require.EqualError(t, err, `server "s": it has not answered within 1m0s`)
				return
			}
			require.NoError(t, err)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			results, err := tool.Run(ctx, tools, []tool.Call{{Name: "s__wait"}})
			require.ErrorIs(t, err, context.DeadlineExceeded)
			assert.Equal(t, tool.TimedOut, results[0].Code)
		})
	}
}

// A limited connection stops reading after a few messages.
type limited struct {
	net.Conn
	ctx  context.Context
	left int
}

func (l *limited) Read(p []byte) (int, error) {
	if l.left--; l.left < 0 {
		<-l.ctx.Done()
		return 0, io.EOF
	}
	return l.Conn.Read(p)
}

// Progress reaches the observers of its call.
func TestProgress(t *testing.T) {
	s := &script{tools: []any{definition("a")}}
	s.call = func(c *scripted, _, params json.RawMessage) {
		c.progress(json.RawMessage(`{"_meta":{"progressToken":"of no call"}}`), "x")
		c.progress(params, "works")
	}
	tools, _, err := start(t, mcp.Server{Name: "s", Transport: s.transport})
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var reports []string
	p := &tool.Pipeline{Observe: func(_ context.Context, e tool.Event) error {
		if e.Stage == tool.Progressed {
			reports = append(reports, e.Text)
			cancel()
		}
		return nil
	}}
	_, err = p.Run(ctx, tools, []tool.Call{{Name: "s__a"}})
	require.ErrorIs(t, err, context.Canceled)
	assert.Equal(t, []string{"works (1 of 2)"}, reports)
}

// Each part of a result keeps its kind. The model also sees a value that does not match the output schema of the tool.
func TestResults(t *testing.T) {
	s := &script{tools: []any{map[string]any{
		"name": "t", "inputSchema": map[string]any{"type": "object"}, "outputSchema": map[string]any{"type": "object", "required": []string{"a"}},
	}}}
	var answer string
	s.call = func(c *scripted, id, _ json.RawMessage) { c.send(`{"jsonrpc":"2.0","id":%s,%s}`, id, answer) }
	tools, _, err := start(t, mcp.Server{Name: "s", Transport: s.transport})
	require.NoError(t, err)
	assert.JSONEq(t, `{"type": "object", "required": ["a"]}`, string(tools.Lookup("s__t").Output))
	file := func(mediaType, uri, data string) tool.Block {
		f := &tool.File{MediaType: mediaType, URI: uri}
		if data != "" {
			f.Data = []byte(data)
		}
		return tool.Block{File: f}
	}
	number := json.RawMessage(`{"b":12345678901234567890}`)
	for _, tt := range []struct {
		answer string
		want   tool.Result
	}{
		{
			`"result":{"content":[{"type":"text","text":"a"},{"type":"text","text":"b"}],"_meta":{"x":1}}`,
			tool.Result{Content: []tool.Block{{Text: "a"}, {Text: "b"}}, Meta: json.RawMessage(`{"x":1}`)},
		},
		{
			`"result":{"content":[
				{"type":"image","mimeType":"image/png","data":"aGk="},
				{"type":"audio","mimeType":"audio/wav","data":"aGk="},
				{"type":"resource_link","name":"a","uri":"file:///a","mimeType":"text/plain"},
				{"type":"resource","resource":{"uri":"file:///b","text":"b"}},
				{"type":"resource","resource":{"uri":"file:///c","blob":"aGk="}}]}`,
			tool.Result{Content: []tool.Block{
				file("image/png", "", "hi"),
				file("audio/wav", "", "hi"),
				file("text/plain", "file:///a", ""),
				{Text: "file:///b:\nb"},
				file("application/octet-stream", "file:///c", "hi"),
			}},
		},
		{
			`"result":{"content":[],"structuredContent":{"b":12345678901234567890}}`,
			tool.Result{Content: []tool.Block{{JSON: number}}, Value: number},
		},
		{
			`"result":{"content":[{"type":"text","text":"no"}],"isError":true}`,
			tool.Result{Content: []tool.Block{{Text: "no"}}, IsError: true},
		},
		{
			`"error":{"code":-32602,"message":"there is no such thing"}`,
			tool.Result{Content: []tool.Block{{Text: "there is no such thing"}}, IsError: true},
		},
	} {
		answer = tt.answer
		results, err := tool.Run(t.Context(), tools, []tool.Call{{Name: "s__t"}})
		require.NoError(t, err)
		assert.Equal(t, tt.want, results[0], tt.answer)
	}
}

// The operator declares which calls overlap: by rules, by trust in hints, or for the whole server.
func TestClassification(t *testing.T) {
	reads := definition("look")
	reads["annotations"] = map[string]any{"readOnlyHint": true}
	s := &script{call: echo, tools: []any{reads, definition("change"), definition("get")}}
	byRule := rules.Rules{"get": {Reads: []rules.Use{{Key: "thing"}}}, "set": {Writes: []rules.Use{{Key: "thing"}}}}
	tools, client, err := start(t,
		mcp.Server{Name: "plain", Transport: s.transport, Rules: byRule},
		mcp.Server{Name: "trusted", Transport: s.transport, TrustHints: true},
		mcp.Server{Name: "isolated", Transport: s.transport, Rules: byRule, Isolated: true},
		mcp.Server{Name: "both", Transport: s.transport, TrustHints: true, Isolated: true},
	)
	require.NoError(t, err)
	for name, want := range map[string]string{
		"plain__look": "exclusive", "plain__change": "exclusive", "plain__get": "read thing/...",
		"trusted__look": "read file/..., read url/..., read mcp/..., read thing/...", "trusted__change": "exclusive",
		"isolated__look": "write mcp/isolated/...", "isolated__change": "write mcp/isolated/...", "isolated__get": "read thing/..., read mcp/isolated/...",
		"both__look": "read mcp/both/...", "both__change": "write mcp/both/...",
	} {
		classes, _ := tool.Classify(tools, []tool.Call{{Name: name}})
		got := "exclusive"
		if !classes[0].Exclusive() {
			var claims []string
			for _, c := range classes[0].Claims {
				claims = append(claims, c.String())
			}
			got = strings.Join(claims, ", ")
		}
		assert.Equal(t, want, got, name)
		origin, _ := client.Origin(name)
		assert.Equal(t, strings.HasPrefix(want, "read "), origin.OnlyReads, name)
	}
}

// A file has the same key for a server as for the tools of package files, however its path is spelled.
func TestPaths(t *testing.T) {
	ostest.NeedSymlinks(t)
	dir := t.TempDir()
	for _, name := range []string{"served", "project"} {
		require.NoError(t, os.Mkdir(filepath.Join(dir, name), 0o700))
	}
	require.NoError(t, os.Symlink(filepath.Join(dir, "project"), filepath.Join(dir, "served", "link")))
	root, err := keys.OpenRoot(filepath.Join(dir, "project"))
	require.NoError(t, err)
	defer root.Close()
	own, err := files.New(root)
	require.NoError(t, err)
	tools, err := tool.NewSet(own...)
	require.NoError(t, err)
	known, err := rules.Server("filesystem")
	require.NoError(t, err)
	s := &script{call: echo, tools: []any{definition("write_file")}}
	client := mcp.Connect(tools, mcp.Server{Name: "s", Transport: s.transport, Rules: known, Dir: filepath.Join(dir, "served")})
	defer client.Close()
	require.NoError(t, client.Ready(t.Context()))

	for path, conflicts := range map[string]bool{
		filepath.Join(dir, "project", "a"):          true,
		filepath.Join(dir, "served", "link", "a"):   true,
		filepath.Join(dir, "served", ".", "link/a"): true,
		"link/a":                          true,
		"link/b":                          false,
		"a":                               false,
		filepath.Join(dir, "served", "a"): false,
		"../project/b":                    true, // relative paths of such a kind have a meaning for each server
		"~/a":                             true,
	} {
		classes, _ := tool.Classify(tools, []tool.Call{call("write", map[string]string{"path": "a", "content": ""}), call("s__write_file", map[string]string{"path": path})})
		assert.Equal(t, conflicts, plan.Conflict(classes[0], classes[1]), path)
	}
}

func TestHTTP(t *testing.T) {
	t.Parallel()
	server := sdk.NewServer(&sdk.Implementation{Name: "web", Version: "1"}, nil)
	type none struct{}
	sdk.AddTool(server, &sdk.Tool{Name: "read"}, func(context.Context, *sdk.CallToolRequest, none) (*sdk.CallToolResult, any, error) {
		return &sdk.CallToolResult{Content: []sdk.Content{&sdk.TextContent{Text: "done"}}}, nil, nil
	})
	sdk.AddTool(server, &sdk.Tool{Name: "huge"}, func(context.Context, *sdk.CallToolRequest, none) (*sdk.CallToolResult, any, error) {
		return &sdk.CallToolResult{Content: []sdk.Content{&sdk.TextContent{Text: strings.Repeat("x", 17<<20)}}}, nil, nil
	})
	one := func(*http.Request) *sdk.Server { return server }
	for kind, handler := range map[string]http.Handler{
		"http": sdk.NewStreamableHTTPHandler(one, nil),
		"":     sdk.NewStreamableHTTPHandler(one, &sdk.StreamableHTTPOptions{JSONResponse: true}),
		"sse":  sdk.NewSSEHandler(one, nil),
	} {
		listener := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Authorization") != "Bearer x" {
				http.Error(w, "who are you?", http.StatusUnauthorized)
				return
			}
			handler.ServeHTTP(w, r)
		}))
		t.Cleanup(listener.Close)
		web := mcp.Server{Name: "web", Type: kind, URL: listener.URL, Headers: map[string]string{"Authorization": "Bearer x"}}
		tools, client, err := start(t, web)
		require.NoError(t, err)
		if os.Getenv("KEYWAVE_EXHAUSTIVE") != "" { // it takes long
			assert.Contains(t, run(t, tools, "web__huge"), "the call has run, but the answer has 178", kind)
		}
		assert.Equal(t, "done", run(t, tools, "web__read"), "the connection has survived")
		client.Close()
		if kind == "sse" { // it is known by its usual address, too
			web.Type, web.URL = "", listener.URL+"/sse"
			_, _, err = start(t, web)
			require.NoError(t, err)
		}
		web.Headers = nil
		_, _, err = start(t, web)
		assert.ErrorContains(t, err, "Unauthorized")
	}
	_, _, err := start(t, mcp.Server{Name: "web", URL: "http://" + refusingAddress(t)})
	assert.ErrorContains(t, err, "refused")
}

// refusingAddress returns the near end of a connection, where nothing listens. The port of a closed
// listener could be given to another test.
func refusingAddress(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	conn, err := net.Dial("tcp", listener.Addr().String())
	require.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	return conn.LocalAddr().String()
}

func TestFailedReadSkipsNoChange(t *testing.T) {
	s := &script{
		tools: []any{definition("read"), definition("write")},
		call:  func(c *scripted, id, _ json.RawMessage) { c.answer(id, "done") },
	}
	tools, _, err := start(t, mcp.Server{Name: "s", Transport: s.transport, Rules: rules.Rules{"read": {Reads: []rules.Use{{Key: "a"}}}}})
	require.NoError(t, err)
	for first, skips := range map[string]bool{"s__read": false, "s__write": true} {
		pipeline := tool.Pipeline{SkipDependents: true}
		results, err := pipeline.Run(t.Context(), tools, []tool.Call{{Name: first, Arguments: "7"}, {Name: "s__write"}})
		require.NoError(t, err)
		assert.Equal(t, skips, results[1].IsError, first)
	}
}
