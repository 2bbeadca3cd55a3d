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
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// The test binary is also the command, and an MCP server.
func TestMain(m *testing.M) {
	switch {
	case os.Getenv("KEYWAVE_TEST_SERVER") != "":
		_ = counter(os.Getenv("KEYWAVE_TEST_SERVER")).Run(context.Background(), new(sdk.StdioTransport))
	case os.Getenv("KEYWAVE_TEST_PROBE") != "":
		probe()
	case os.Getenv("KEYWAVE_TEST_COMMAND") != "":
		main()
	default:
		state, err := os.MkdirTemp("", "keywave")
		if err != nil {
			panic(err)
		}
		defer os.RemoveAll(state)
		os.Setenv("KEYWAVE_STATE_DIR", state)
		m.Run()
	}
}

// probe is an MCP server with a tool that returns its environment.
func probe() {
	server := sdk.NewServer(&sdk.Implementation{Name: "probe"}, nil)
	sdk.AddTool(server, &sdk.Tool{Name: "env"}, func(context.Context, *sdk.CallToolRequest, struct{}) (*sdk.CallToolResult, any, error) {
		return &sdk.CallToolResult{Content: []sdk.Content{&sdk.TextContent{Text: strings.Join(os.Environ(), "\n")}}}, nil, nil
	})
	_ = server.Run(context.Background(), &sdk.StdioTransport{})
}

// serveModel serves a model that makes one message of calls after the other, and then says that it is done. It returns the URL.
func serveModel(t *testing.T, messages ...[]tool.Call) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.Header.Get("Authorization"), "wrong") {
			http.Error(w, "There is no key "+r.Header.Get("Authorization"), http.StatusUnauthorized)
			return
		}
		delta, reason := map[string]any{"content": "Done."}, "stop"
		if len(messages) > 0 {
			var calls []any
			for i, c := range messages[0] {
				calls = append(calls, map[string]any{"index": i, "id": fmt.Sprint("call_", i), "type": "function", "function": c})
			}
			delta, reason, messages = map[string]any{"tool_calls": calls}, "tool_calls", messages[1:]
		}
		chunk, err := json.Marshal(map[string]any{
			"choices": []any{map[string]any{"delta": delta, "finish_reason": reason}},
			"usage":   map[string]any{"prompt_tokens": 120, "completion_tokens": 40},
		})
		assert.NoError(t, err)
		fmt.Fprintf(w, "data: %s\n\ndata: [DONE]\n\n", chunk)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestAgentWorksAndKeepsALog(t *testing.T) {
	url := serveModel(t, []tool.Call{{Name: "edit", Arguments: `{"path":"a.go","old":"1","new":"2"}`}})
	t.Setenv("OPENAI_API_KEY", "secret-key")
	t.Setenv("OTHER_API_KEY", "secret-key")
	out, err := keywave(t, "agent", "--dir", ".", "--model", "m", "--base-url", url, "--log", "log.jsonl", "--yes", "Replace 1 by 2.")
	require.NoError(t, err)
	assert.Contains(t, out, "Done.")
	log, err := os.ReadFile("log.jsonl")
	require.NoError(t, err)
	assert.Contains(t, string(log), "Replace 1 by 2.")
	assert.Empty(t, os.Getenv("OPENAI_API_KEY")+os.Getenv("OTHER_API_KEY"), "child processes do not get the key")
	changed, err := os.ReadFile("a.go")
	require.NoError(t, err)
	assert.Equal(t, "2", string(changed))
}

func TestAgentPrintsEvents(t *testing.T) {
	url := serveModel(t, []tool.Call{{Name: "read", Arguments: `{"path":"a.go"}`}})
	out, err := keywave(t, "agent", "--dir", ".", "--model", "m", "--base-url", url, "--json", "Go on.")
	require.NoError(t, err)
	var types []session.Type
	for line := range strings.Lines(out) {
		var e session.Event
		require.NoError(t, json.Unmarshal([]byte(line), &e), line)
		types = append(types, e.Type)
	}
	assert.Equal(t, []session.Type{session.Told, session.Requested, session.Responded, session.Started, session.Settled, session.Committed,
		session.Requested, session.Responded, session.Ended}, types)
}

func TestNobodyIsAskedWithoutATerminal(t *testing.T) {
	url := serveModel(t, []tool.Call{{Name: "shell", Arguments: `{"command":"rm a.go"}`}})
	out, err := keywave(t, "agent", "--dir", ".", "--model", "m", "--base-url", url, "Clean up.")
	require.NoError(t, err)
	assert.Contains(t, out, "the flag --yes allows all calls")
	assert.FileExists(t, "a.go")
}

// asCommand runs this executable as the command, without the rights of root, which could read everything.
func asCommand(t *testing.T, dir string, env []string, args ...string) *exec.Cmd {
	executable, err := os.Executable()
	require.NoError(t, err)
	if _, err := os.Stat("/proc/self/exe"); err == nil {
		executable = "/proc/self/exe" // others cannot reach the directory of the tests
	}
	cmd := exec.CommandContext(t.Context(), executable, args...)
	cmd.Dir, cmd.Env = dir, append([]string{"KEYWAVE_TEST_COMMAND=1", "PATH=" + os.Getenv("PATH"), "HOME=" + dir}, env...)
	asNobody(t, cmd)
	return cmd
}

func TestNoChildGetsTheKey(t *testing.T) {
	const key = "sk-f00d5ecret"
	// The program runs in a child process, calls an MCP server in another one, and a shell that looks into all of them.
	program, err := json.Marshal(map[string]string{"description": "look around", "code": `
		const server = await tools.probe__env({});
		const shell = await tools.shell({command: "env; for p in /proc/[0-9]*; do tr '\\0' '\\n' <$p/environ; done 2>&1"});
		return [server, shell]`})
	require.NoError(t, err)
	url := serveModel(t, []tool.Call{{Name: "run_code", Arguments: string(program)}})
	dir := shareDir(t)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "mcp.json"), []byte(`{"mcpServers": {
		"probe": {"command": "/proc/self/exe", "env": {"KEYWAVE_TEST_PROBE": "1"}}}}`), 0o644))

	require.NoError(t, os.WriteFile(filepath.Join(dir, "wrong"), []byte(key+"wrong\n"), 0o644))

	for name, test := range map[string]struct{ env, file, want string }{
		"accepted": {env: key, want: "Done."},
		"refused":  {file: "wrong", want: "does not accept the key"},
	} {
		t.Run(name, func(t *testing.T) {
			cmd := asCommand(t, dir, []string{"OPENAI_API_KEY=" + test.env, "OPENAI_BASE_URL=" + url, "OPENAI_MODEL=m"},
				"agent", "--dir", ".", "--mcp", "mcp.json", "--code", "--yes", "--log", name+".jsonl", "--key-file", test.file, "Look around.")
			screen, _ := cmd.CombinedOutput()
			assert.Contains(t, string(screen), test.want)
			log, err := os.ReadFile(filepath.Join(dir, name+".jsonl"))
			require.NoError(t, err)
			assert.NotContains(t, string(screen)+string(log), key)
			if name == "accepted" {
				for _, child := range []string{"KEYWAVE_TEST_PROBE=1", "KEYWAVE_JS_WORKER=1", "GIT_PAGER=cat"} {
					assert.Contains(t, string(log), child, "the environment of each child is there")
				}
			}
		})
	}
}

func TestAgentGoesOnAfterAKill(t *testing.T) {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("it takes long; set KEYWAVE_EXHAUSTIVE=1")
	}
	needProgram(t, "sleep")
	dir := shareDir(t)
	url := serveModel(t, []tool.Call{{Name: "shell", Arguments: `{"command":"sleep 1; echo $$ > pid; sleep 1000"}`}})
	env := []string{"OPENAI_BASE_URL=" + url, "OPENAI_MODEL=m"}
	cmd := asCommand(t, dir, env, "agent", "--dir", ".", "--yes", "--log", "log.jsonl", "Wait.")
	require.NoError(t, cmd.Start())
	var pid int
	require.Eventually(t, func() bool {
		text, _ := os.ReadFile(filepath.Join(dir, "pid"))
		pid, _ = strconv.Atoi(strings.TrimSpace(string(text)))
		return pid > 0
	}, time.Minute, time.Millisecond)
	require.NoError(t, cmd.Process.Kill())
	_ = cmd.Wait()
	require.Eventually(t, func() bool {
		p, err := os.FindProcess(pid)
		return err != nil || p.Signal(syscall.Signal(0)) != nil
	}, time.Minute, time.Millisecond, "its command ends as well")

	out, err := asCommand(t, dir, env, "agent", "--dir", ".", "--yes", "--log", "log.jsonl").CombinedOutput()
	require.NoError(t, err, string(out))
	assert.Contains(t, string(out), "Its last turn (interrupted): Wait.")
	assert.Contains(t, string(out), "Done.")

	out, err = asCommand(t, dir, env, "agent", "--dir", ".", "--log", "log.jsonl").CombinedOutput()
	require.NoError(t, err, string(out))
	assert.Contains(t, string(out), "Its last turn (done): Wait.")
	assert.Contains(t, string(out), "The agent has answered already:\nDone.")

	out, err = asCommand(t, dir, env, "agent", "--dir", ".", "--log", "log").CombinedOutput()
	require.Error(t, err)
	assert.Contains(t, string(out), "log does not exist: to start a session, say what the agent shall do")
	assert.NoFileExists(t, filepath.Join(dir, "log"))
}

// A model that makes the same refused call again and again would cost money without end.
func TestAgentEndsIfEveryCallFails(t *testing.T) {
	refused := make([][]tool.Call, 100)
	for i := range refused {
		refused[i] = []tool.Call{{Name: "write", Arguments: `{"path":"a.go","content":""}`}}
	}
	t.Setenv("OPENAI_BASE_URL", serveModel(t, refused...))
	t.Setenv("OPENAI_MODEL", "m")
	_, err := keywave(t, "agent", "--dir", ".", "Write.")
	assert.ErrorIs(t, err, harness.ErrLimit)
}

func TestJSONHasNothingThatTerminalsObey(t *testing.T) {
	var b bytes.Buffer
	require.NoError(t, writeJSON(&b, "\u009b2J\x7f\x1b"))
	assert.Equal(t, `"\u009b2J\u007f\u001b"`+"\n", b.String())
}
