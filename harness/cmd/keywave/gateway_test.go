package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/keywave-go/keywave/tool/mcp"
)

// counter returns a server that counts in a file, and loses one of two calls that overlap.
func counter(file string) *sdk.Server {
	s := sdk.NewServer(&sdk.Implementation{Name: "counter", Version: "1"}, nil)
	type none struct{}
	type count struct{ N int }
	read := func() (c count) {
		text, _ := os.ReadFile(file)
		_, _ = fmt.Sscan(string(text), &c.N)
		return c
	}
	sdk.AddTool(s, &sdk.Tool{Name: "read"}, func(context.Context, *sdk.CallToolRequest, none) (*sdk.CallToolResult, count, error) {
		return nil, read(), nil
	})
	sdk.AddTool(s, &sdk.Tool{Name: "add"}, func(context.Context, *sdk.CallToolRequest, none) (*sdk.CallToolResult, count, error) {
		c := read()
		time.Sleep(time.Millisecond) // this process has no synctest
		c.N++
		return nil, c, os.WriteFile(file, []byte(fmt.Sprint(c.N)), 0o600)
	})
	return s
}

// connect starts the command with a configuration, as an MCP client does.
func connect(t *testing.T, command, config, dir string, stderr *bytes.Buffer) *sdk.ClientSession {
	c := exec.Command(command, "mcp", "--config", config, "--dir", dir)
	c.Env, c.Stderr = append(os.Environ(), "KEYWAVE_TEST_COMMAND=1"), stderr
	return connectTo(t, c)
}

func connectTo(t *testing.T, server *exec.Cmd) *sdk.ClientSession {
	client := sdk.NewClient(&sdk.Implementation{Name: "test", Version: "1"}, nil)
	session, err := client.Connect(t.Context(), &sdk.CommandTransport{Command: server}, nil)
	require.NoError(t, err, "standard error: %v", server.Stderr)
	t.Cleanup(func() { session.Close() })
	return session
}

func writeConfig(t *testing.T, servers map[string]any) string {
	text, err := json.Marshal(map[string]any{"mcpServers": servers})
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "mcp.json")
	require.NoError(t, os.WriteFile(file, text, 0o600))
	return file
}

func callText(t *testing.T, c *sdk.ClientSession, name string, arguments any) string {
	r, err := c.CallTool(t.Context(), &sdk.CallToolParams{Name: name, Arguments: arguments})
	require.NoError(t, err)
	require.False(t, r.IsError, "%v", r.Content)
	return r.Content[0].(*sdk.TextContent).Text
}

func TestMCPOffersTheToolsOfServers(t *testing.T) {
	self, err := os.Executable()
	require.NoError(t, err)
	web := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer web.Close()
	use := []any{map[string]string{"key": "count"}}
	config := writeConfig(t, map[string]any{
		"counter": map[string]any{
			"command": self, "env": map[string]string{"KEYWAVE_TEST_SERVER": filepath.Join(t.TempDir(), "count")},
			"keywave": map[string]any{"rules": map[string]any{"read": map[string]any{"reads": use}, "add": map[string]any{"writes": use}}},
		},
		"keywave": map[string]any{"command": "/usr/local/bin/keywave", "args": []string{"mcp", "--config", "mcp.json"}},
		"npx":     map[string]any{"command": "env", "args": []string{"A=b", "keywave", "mcp", "--config", "mcp.json"}},
		"shell":   map[string]any{"command": "sh", "args": []string{"-c", "exec keywave mcp --config mcp.json"}},
		"web":     map[string]any{"url": web.URL + "/mcp"},
		"missing": map[string]any{"command": "there-is-no-such-command"},
	})
	dir := t.TempDir()
	var stderr bytes.Buffer
	clients := []*sdk.ClientSession{connect(t, self, config, dir, &stderr), connect(t, self, config, dir, new(bytes.Buffer))}
	var g errgroup.Group
	for i := range 20 {
		g.Go(func() error {
			_, err := clients[i%2].CallTool(t.Context(), &sdk.CallToolParams{Name: "counter__add"})
			return err
		})
	}
	require.NoError(t, g.Wait())
	program := map[string]string{"description": "count", "code": "return (await tools.counter__read()).N"}
	assert.Equal(t, "20", callText(t, clients[0], "run_code", program))

	clients[0].Close() // then stderr is complete
	for _, name := range []string{"keywave", "npx", "shell"} {
		assert.Contains(t, stderr.String(), fmt.Sprintf("server %q is left out", name))
	}
	assert.Contains(t, stderr.String(), "there-is-no-such-command")
	assert.Contains(t, stderr.String(), web.URL)
	assert.Equal(t, "20", callText(t, clients[1], "run_code", program), "the other client goes on")
}

// The gateway holds a key while the relay behind it needs the same one.
func TestRelayIsAServerOfTheGateway(t *testing.T) {
	needProgram(t, "env")
	self, err := os.Executable()
	require.NoError(t, err)
	dir, rules := t.TempDir(), json.RawMessage(`{"add": {"writes": [{"key": "count"}]}}`)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "rules.json"), rules, 0o600))
	config := writeConfig(t, map[string]any{"counter": map[string]any{
		"command": self, "cwd": dir, "keywave": map[string]any{"rules": rules, "timeout": "1m"},
		"args": []string{"mcp", "--rules", "rules.json", "--", "env", "-i", "KEYWAVE_TEST_SERVER=count", self},
		"env":  map[string]string{"KEYWAVE_TEST_COMMAND": "1", "KEYWAVE_STATE_DIR": dir},
	}})
	assert.JSONEq(t, `{"N": 1}`, callText(t, connect(t, self, config, dir, new(bytes.Buffer)), "counter__add", nil))

	assert.False(t, startsGateway(mcp.Server{Command: "keywave", Args: []string{"mcp", "--url=https://example.com"}}, "self"))
	assert.True(t, startsGateway(mcp.Server{Command: "sh", Args: []string{"-c", "keywave mcp -- keywave mcp --config a"}}, "self"))
}

func TestMCPNeedsServers(t *testing.T) {
	_, err := keywave(t, "mcp")
	assert.ErrorContains(t, err, "--config is missing")
	_, err = keywave(t, "mcp", "--config", "nothing.json")
	assert.ErrorContains(t, err, "nothing.json")
	itself := map[string]any{"command": "keywave", "args": []string{"mcp"}}
	_, err = keywave(t, "mcp", "--config", writeConfig(t, map[string]any{"a": itself}))
	assert.ErrorContains(t, err, "there is no server")
}

// Two clients of the published filesystem server edit one file 200 times at once. The make target servers runs this test.
func TestRealClients(t *testing.T) {
	servers := os.Getenv("KEYWAVE_MCP_SERVERS")
	if servers == "" {
		t.Skip("make servers installs the servers that this test needs")
	}
	command := filepath.Join(t.TempDir(), "keywave")
	built, err := exec.Command("go", "build", "-o", command, ".").CombinedOutput()
	require.NoError(t, err, "%s", built)
	notes := t.TempDir()
	server := filepath.Join(servers, "node_modules", ".bin", "mcp-server-filesystem")
	config := writeConfig(t, map[string]any{"files": map[string]any{"command": server, "args": []string{notes}}})
	dir := t.TempDir()

	const edits = 200
	file := filepath.Join(notes, "file")
	lost := func(tool string, clients ...*sdk.ClientSession) int {
		var text strings.Builder
		for i := range edits {
			fmt.Fprintf(&text, "old 0.%d.\nold 1.%d.\n", i, i)
		}
		require.NoError(t, os.WriteFile(file, []byte(text.String()), 0o600))
		var g errgroup.Group
		for n, c := range clients {
			g.Go(func() error {
				for i := range edits {
					line := fmt.Sprintf(" %d.%d.", n, i)
					r, err := c.CallTool(t.Context(), &sdk.CallToolParams{Name: tool, Arguments: map[string]any{
						"path": file, "edits": []any{map[string]string{"oldText": "old" + line, "newText": "new" + line}},
					}})
					if err == nil && r.IsError {
						err = fmt.Errorf("%v", r.Content[0])
					}
					if err != nil {
						return err
					}
				}
				return nil
			})
		}
		require.NoError(t, g.Wait())
		after, err := os.ReadFile(file)
		require.NoError(t, err)
		return strings.Count(string(after), "old")
	}
	without := lost("edit_file", connectTo(t, exec.Command(server, notes)), connectTo(t, exec.Command(server, notes)))
	t.Logf("two clients lose %d of %d edits without keywave", without, 2*edits)
	assert.NotZero(t, without, "this test must be able to find what is lost")
	one, two := connect(t, command, config, dir, new(bytes.Buffer)), connect(t, command, config, dir, new(bytes.Buffer))
	assert.Zero(t, lost("files__edit_file", one, two))

	script, err := os.ReadFile("testdata/client.mjs")
	require.NoError(t, err)
	client := filepath.Join(servers, "client.mjs") // where node finds the SDK
	require.NoError(t, os.WriteFile(client, script, 0o600))
	out, err := exec.Command("node", client, command, config, dir, file).CombinedOutput()
	require.NoError(t, err, "%s", out)
	assert.Equal(t, "16 edits, 16 kept\n", string(out))
}
