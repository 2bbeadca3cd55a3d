//go:build unix

package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
)

// With these arguments, the test binary is a server's command that leads to a mockServer.
func init() {
	if len(os.Args) < 3 || os.Args[1] != "mock-mcp-server" {
		return
	}
	conn, err := net.Dial("tcp", os.Args[2])
	if err != nil {
		panic(err)
	}
	go func() {
		io.Copy(conn, os.Stdin)
		os.Exit(0)
	}()
	io.Copy(os.Stdout, conn)
	os.Exit(0)
}

// A serverEntry says how every form reaches a server.
type serverEntry struct {
	command []string
	url     string
	rules   string
	home    string
}

// A mockServer hands each call to the test, which answers it.
type mockServer struct {
	serverEntry
	calls    chan *mockCall
	restarts atomic.Int32 // is the id of all valid sessions

	confirmsCancel atomic.Pointer[mockCall] // gets the answer of Python's SDK at the next cancel
}

const (
	mockTools = `[{"name":"change","inputSchema":{"type":"object","properties":{"z":{},"a":{}}}},` +
		`{"name":"look","annotations":{"readOnlyHint":true}},{"name":"save"},{"name":"stop"},{"name":"mail"}]`
	mockRules = `{"save":{"writes":[{"path":"path"}]},"stop":{"immediate":true},"mail":{"free":true}}`
)

type mockCall struct {
	ID     json.RawMessage
	Method string
	Params struct {
		Arguments json.RawMessage
		Meta      struct{ ProgressToken json.RawMessage } `json:"_meta"`
	}
	line   string
	write  func(line string)
	hangUp func()
}

// decode accepts NaN and -Infinity, as a server in Python does.
func (c *mockCall) decode(line []byte) error {
	c.line = string(line)
	valid := strings.NewReplacer("NaN", "null", "-Infinity", "null").Replace(c.line)
	return json.Unmarshal([]byte(valid), c)
}

func (c *mockCall) result(result string) {
	c.write(fmt.Sprintf(`{"jsonrpc":"2.0","id":%s,"result":%s}`, c.ID, result))
}

func (c *mockCall) progress(members string) {
	const format = `{"jsonrpc":"2.0","method":"notifications/progress",` +
		`"params":{"progressToken":%s,%s}}`
	c.write(fmt.Sprintf(format, c.Params.Meta.ProgressToken, members))
}

func (c *mockCall) answer(text string) {
	c.result(`{"content":[{"type":"text","text":"` + text + `"}]}`)
}

func newMockServer(t *testing.T, overHTTP bool) *mockServer {
	s := &mockServer{serverEntry: serverEntry{rules: mockRules, home: t.TempDir()}, calls: make(chan *mockCall, 100)}
	if overHTTP {
		web := httptest.NewServer(s)
		t.Cleanup(web.Close)
		s.url = web.URL
		return s
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	s.command = []string{relayCommand(t).Path, "mock-mcp-server", listener.Addr().String(), s.home}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go s.serveLines(conn)
		}
	}()
	return s
}

func (s *mockServer) serveLines(conn net.Conn) {
	defer conn.Close()
	for lines := bufio.NewReader(conn); ; {
		c := &mockCall{write: func(line string) { fmt.Fprintln(conn, line) }, hangUp: func() { conn.Close() }}
		line, err := lines.ReadBytes('\n')
		if err != nil || c.decode(line) != nil {
			return
		}
		s.handle(c)
	}
}

func (s *mockServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx, hangUp := context.WithCancel(r.Context())
	defer hangUp()
	lines := make(chan string, 10)
	c := &mockCall{write: func(line string) { lines <- line }, hangUp: hangUp}
	body, _ := io.ReadAll(r.Body)
	if c.decode(body) != nil || c.ID == nil || c.Method == "" {
		s.handle(c)
		w.WriteHeader(http.StatusAccepted)
		return
	}
	session := fmt.Sprint(s.restarts.Load())
	if c.Method != "initialize" && r.Header.Get("Mcp-Session-Id") != session {
		http.Error(w, "Who are you?", http.StatusBadRequest)
		return
	}
	w.Header().Set("Mcp-Session-Id", session)
	w.Header().Set("Content-Type", "text/event-stream")
	io.WriteString(w, "\uFEFF")
	s.handle(c)
	for {
		select {
		case line := <-lines:
			fmt.Fprintf(w, "data: %s\n\n", line)
			w.(http.Flusher).Flush()
		case <-ctx.Done():
			return
		}
	}
}

func (s *mockServer) handle(c *mockCall) {
	switch c.Method {
	case "initialize":
		c.result(`{"protocolVersion":"2025-06-18","capabilities":{"tools":{}},"serverInfo":{"name":"mock","version":"1"}}`)
	case "tools/list":
		c.result(`{"tools":` + mockTools + `}`)
	case "ping":
		c.result(`{}`)
	case "tools/call":
		s.calls <- c
	case "notifications/cancelled":
		call := s.confirmsCancel.Swap(nil)
		if call != nil {
			call.write(fmt.Sprintf(`{"jsonrpc":"2.0","id":%s,"error":{"code":0,"message":"Request cancelled"}}`, call.ID))
		}
	}
}

func receiveSoon[T any](t *testing.T, from <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-from:
	case <-time.After(time.Minute):
		t.Fatal("nothing has arrived")
	}
	return value
}

// A form is a way to put keywave before a server.
type form string

const (
	relayForm  form = "relay" // mcp -- and mcp --url
	configForm form = "config"
	agentForm  form = "agent"
)

var allForms = []form{relayForm, configForm, agentForm}

type formOptions struct {
	cancelWait, timeout time.Duration
	scope               string
	trustHints          bool
	asks                bool // the agent has no --yes
}

// A formClient is the MCP client of a keywave process, or the model of an agent.
type formClient struct {
	form     form
	tools    string      // their list, as it was received
	received chan string // lines, or the results of an agent's calls
	input    io.WriteCloser
	lastID   int
	messages chan []tool.Call

	printed      chan string   // lines that are no messages
	toolsChanged chan struct{} // gets a value when the list is out of date
	kill         func() (stderr string)
}

// startForm starts keywave in a directory of its own.
func startForm(t *testing.T, f form, server serverEntry, stateDir string, o formOptions) *formClient {
	c := &formClient{form: f, received: make(chan string, 1000), messages: make(chan []tool.Call, 1)}
	c.printed, c.toolsChanged = make(chan string, 100), make(chan struct{}, 1)
	o.scope, o.cancelWait = cmp.Or(o.scope, "machine"), cmp.Or(o.cancelWait, time.Hour)
	cmd := relayCommand(t)
	cmd.Dir = t.TempDir()
	cmd.Env = append(cmd.Env, "KEYWAVE_STATE_DIR="+stateDir, "HOME="+server.home, "OPENAI_API_KEY=none")
	switch f {
	case relayForm:
		cmd.Args = append(cmd.Args, server.relayArguments(t, o)...)
		c.connect(t, cmd)
	case configForm:
		cmd.Args = append(cmd.Args, "--config", server.configFile(t, o), "--deny", "s__look")
		c.connect(t, cmd)
	case agentForm:
		model := httptest.NewServer(http.HandlerFunc(c.serveModel))
		t.Cleanup(model.Close)
		cmd.Args = []string{cmd.Path, "agent", "--mcp", server.configFile(t, o), "--model", "m", "--base-url", model.URL,
			"--no-log", "--max-steps", "10000", fmt.Sprint("--yes=", !o.asks), "Work."}
		// The model is silent until a scenario needs this agent, which must not ask again.
		cmd.Args = append(cmd.Args, "--silence", "24h")
		c.kill = startUntilCleanup(t, cmd)
	}
	c.tools = receiveSoon(t, c.received)
	// --config waits only some seconds for a server, and announces the tools of a slower one later.
	for f == configForm && !strings.Contains(c.tools, "s__") {
		receiveSoon(t, c.toolsChanged)
		c.request("tools/list", "{}")
		c.tools = receiveSoon(t, c.received)
	}
	return c
}

// startUntilCleanup returns a function that ends the process sooner.
func startUntilCleanup(t *testing.T, cmd *exec.Cmd) (kill func() (stderr string)) {
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	require.NoError(t, cmd.Start())
	kill = sync.OnceValue(func() string {
		cmd.Process.Kill()
		cmd.Wait()
		return stderr.String()
	})
	t.Cleanup(func() {
		logged := kill()
		assert.NotContains(t, logged, "DATA RACE")
		if t.Failed() {
			t.Logf("%s:\n%s", cmd.Args[1:3], logged)
		}
	})
	return kill
}

func (s serverEntry) relayArguments(t *testing.T, o formOptions) []string {
	file := filepath.Join(t.TempDir(), "rules.json")
	require.NoError(t, os.WriteFile(file, []byte(cmp.Or(s.rules, "{}")), 0o600))
	args := []string{"--rules", file, "--scope", o.scope, "--cancel-wait", o.cancelWait.String()}
	if s.url != "" {
		return append(args, "--url", s.url)
	}
	return slices.Concat(args, []string{"--"}, s.command)
}

func (s serverEntry) configFile(t *testing.T, o formOptions) string {
	own := map[string]any{"scope": o.scope, "cancelWait": o.cancelWait.String(), "timeout": o.timeout.String(), "trustHints": o.trustHints}
	if s.rules != "" {
		own["rules"] = json.RawMessage(s.rules)
	}
	return writeConfig(t, map[string]any{"s": map[string]any{"command": s.command, "url": s.url, "keywave": own}})
}

func (c *formClient) connect(t *testing.T, cmd *exec.Cmd) {
	output, err := cmd.StdoutPipe()
	require.NoError(t, err)
	c.input, err = cmd.StdinPipe()
	require.NoError(t, err)
	c.kill = startUntilCleanup(t, cmd)
	go func() {
		for lines := bufio.NewScanner(output); lines.Scan(); {
			c.receive(lines.Text())
		}
	}()
	c.request("initialize", `{"protocolVersion":"2025-06-18","capabilities":{},"clientInfo":{"name":"test","version":"1"}}`)
	receiveSoon(t, c.received)
	fmt.Fprintln(c.input, `{"jsonrpc":"2.0","method":"notifications/initialized"}`)
	c.request("tools/list", "{}")
}

func (c *formClient) receive(line string) {
	switch {
	case !strings.Contains(line, `"jsonrpc"`):
		c.printed <- line
	case strings.Contains(line, "list_changed"):
		select {
		case c.toolsChanged <- struct{}{}:
		default:
		}
	default:
		c.received <- line
	}
}

func (c *formClient) request(method, params string) {
	c.lastID++
	fmt.Fprintf(c.input, `{"jsonrpc":"2.0","id":%d,"method":%q,"params":%s}`+"\n", c.lastID, method, params)
}

func (c *formClient) callWithProgress(name string) {
	params := fmt.Sprintf(`{"name":%q,"_meta":{"progressToken":7}}`, c.toolName(name))
	c.request("tools/call", params)
}

func (c *formClient) cancelLast() {
	fmt.Fprintf(c.input, `{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":%d}}`+"\n", c.lastID)
}

func (c *formClient) toolName(name string) string {
	if c.form == relayForm {
		return name
	}
	return "s__" + name
}

// send sends a message of calls, each written as "name arguments".
func (c *formClient) send(calls ...string) {
	var message []tool.Call
	for _, text := range calls {
		name, arguments, _ := strings.Cut(text, " ")
		message = append(message, tool.Call{Name: c.toolName(name), Arguments: cmp.Or(arguments, "{}")})
	}
	if c.form == agentForm {
		c.messages <- message
		return
	}
	for _, call := range message {
		c.request("tools/call", fmt.Sprintf(`{"name":%q,"arguments":%s}`, call.Name, call.Arguments))
	}
}

// serveModel passes on the results of the last message, and answers with the next one.
func (c *formClient) serveModel(w http.ResponseWriter, r *http.Request) {
	var request struct {
		Tools    json.RawMessage
		Messages []struct {
			Role    string
			Content json.RawMessage
		}
	}
	body, _ := io.ReadAll(r.Body)
	_ = json.Unmarshal(body, &request)
	news := []string{string(request.Tools)}
	for _, m := range request.Messages {
		switch m.Role {
		case "assistant":
			news = nil
		case "tool":
			news = append(news, string(m.Content))
		}
	}
	for _, text := range news {
		c.received <- text
	}
	var calls []any
	select {
	case message := <-c.messages:
		for i, call := range message {
			calls = append(calls, map[string]any{"index": i, "id": rand.Text(), "type": "function", "function": call})
		}
	case <-r.Context().Done():
	}
	list, _ := json.Marshal(calls)
	fmt.Fprintf(w, `data: {"choices":[{"delta":{"tool_calls":%s},"finish_reason":"tool_calls"}]}`+"\n\ndata: [DONE]\n\n", list)
}
