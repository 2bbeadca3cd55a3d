package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/internal/agent"
	"github.com/keywave-go/keywave/harness/internal/command"
	"github.com/keywave-go/keywave/harness/session"
)

// keywave runs the command line in a directory with a few files.
func keywave(t *testing.T, args ...string) (string, error) {
	t.Helper()
	t.Chdir(t.TempDir())
	for _, name := range []string{"a", "b", "c"} {
		require.NoError(t, os.WriteFile(name+".go", []byte("1"), 0o600))
	}
	require.NoError(t, os.WriteFile("empty", nil, 0o600))
	require.NoError(t, os.WriteFile("message.json", []byte(`{"calls": [
		{"name": "edit", "arguments": {"path": "a.go", "old": "1", "new": "2"}},
		{"name": "read", "arguments": {"path": "a.go"}},
		{"name": "read", "arguments": {"path": "b.go"}},
		{"name": "deploy"}
	]}`), 0o600))
	var out bytes.Buffer
	err := run(t.Context(), args, output{&out, 100})
	return out.String(), err
}

func TestHelpIsShownWithoutArguments(t *testing.T) {
	help, err := keywave(t)
	require.NoError(t, err)
	assert.Contains(t, help, "Usage: keywave <command>")
	for _, command := range []string{"plan", "run", "agent", "mcp", "log", "replay", "tools"} {
		help, err := keywave(t, command, "--help")
		require.NoError(t, err)
		assert.Less(t, strings.Count(help, "\n"), 26, "the help fits a screen")
	}
}

func TestPlanShowsWavesAndReasons(t *testing.T) {
	out, err := keywave(t, "plan", "message.json")
	require.NoError(t, err)
	assert.Equal(t, strings.TrimLeft(`
wave 1  1  edit a.go  write a.go
        3  read b.go  read b.go
wave 2  2  read a.go  read a.go                          after call 1 (write a.go)
wave 3  4  deploy     runs alone: there is no such tool  after call 3 (exclusive)
`, "\n"), out)

	out, err = keywave(t, "plan", "--json", "--admission", "serial", "message.json")
	require.NoError(t, err)
	var rows []planned
	require.NoError(t, json.Unmarshal([]byte(out), &rows))
	assert.Equal(t, 4, rows[3].Wave)
}

func TestRunRunsTheCalls(t *testing.T) {
	out, err := keywave(t, "run", "--dir", ".", "--json", "message.json")
	require.ErrorIs(t, err, errCalls, "there is no tool deploy")
	var v session.View
	require.NoError(t, json.Unmarshal([]byte(out), &v))
	calls := v.Turns[0].Steps[0].Calls
	assert.Contains(t, calls[1].Result.Text(), "2", "the read sees the edit before it")
	changed, err := os.ReadFile("a.go")
	require.NoError(t, err)
	assert.Equal(t, "2", string(changed))
}

func TestRunKeepsSeveralMessagesApart(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("list", []byte("-"), 0o600))
	args := []string{"run", "--dir", "."}
	for _, name := range []string{"x", "y", "z"} {
		message := `{"calls": [{"name": "edit", "arguments": {"path": "list", "old": "-", "new": "-` + name + `"}}]}`
		require.NoError(t, os.WriteFile(name+".json", []byte(message), 0o600))
		args = append(args, name+".json")
	}
	var out bytes.Buffer
	require.NoError(t, run(t.Context(), args, output{&out, 100}), out.String())
	list, err := os.ReadFile("list")
	require.NoError(t, err)
	assert.Len(t, string(list), 4, "no edit is lost")
}

func TestLogDrawsASession(t *testing.T) {
	file, err := filepath.Abs("testdata/session.jsonl")
	require.NoError(t, err)
	want, err := os.ReadFile("testdata/session.txt")
	require.NoError(t, err)
	out, err := keywave(t, "log", file)
	require.NoError(t, err)
	assert.Equal(t, string(want), out)
}

func TestSessionInABrowser(t *testing.T) {
	t.Setenv("OPENAI_API_KEY", "")
	for _, args := range [][]string{
		{"log", "--web", "testdata/session.jsonl"},
		{"agent", "--web", "--dir", t.TempDir(), "--model", "m", "--base-url", serveModel(t), "Say something."},
	} {
		ctx, ctrlC := context.WithCancel(t.Context())
		defer ctrlC()
		out, w := io.Pipe()
		ended := make(chan error, 1)
		go func() {
			ended <- run(ctx, args, output{w, 100})
			w.Close()
		}()
		url := ""
		for lines := bufio.NewScanner(out); lines.Scan() && lines.Text() != agent.PageStaysOpen; {
			if strings.HasPrefix(lines.Text(), "http://127.0.0.1:") {
				url = lines.Text()
			}
		}
		answer, err := http.Get(url)
		require.NoError(t, err, args)
		answer.Body.Close()
		assert.Equal(t, http.StatusOK, answer.StatusCode)
		ctrlC()
		require.NoError(t, <-ended)
	}
}

func TestErrorsSayWhatToDo(t *testing.T) {
	for args, want := range map[string]string{
		"plna message.json":                  `see keywave --help`,
		"plan missing.json":                  syscall.ENOENT.Error(),
		"plan a.go":                          "a.go",
		"run message.json":                   "--dir=DIR; see keywave run --help",
		"log empty":                          "the log is empty",
		"run --dir none message.json":        "none",
		"log message.json":                   "not a readable session log",
		"run --dir . --limit 0 message.json": "at least one call",
		"agent --dir . Go":                   "export OPENAI_BASE_URL=http://localhost:11434/v1 OPENAI_MODEL=qwen3",
		"agent --dir . --model m --base-url http://localhost": "continue a session with --continue or --log FILE",
		"agent --dir . --key-file none Go":                    "key of the server: open none: " + syscall.ENOENT.Error(),
		"agent --dir . --mcp none Go":                         "read MCP servers: open none: " + syscall.ENOENT.Error(),
	} {
		_, err := keywave(t, strings.Fields(args)...)
		require.ErrorContains(t, err, want, args)
	}
}

func TestTextOfModelsCannotControlTheTerminal(t *testing.T) {
	assert.Equal(t, "a\uFFFD[31mb", command.Printable("a\x1b[31mb"))
}

func TestToolsAreListed(t *testing.T) {
	out, err := keywave(t, "tools", "--json")
	require.NoError(t, err)
	assert.Contains(t, out, `"name":"edit"`)
}

func TestVersionAndAllFlagsAreShown(t *testing.T) {
	out, err := keywave(t, "--version")
	require.NoError(t, err)
	assert.Regexp(t, `^keywave \S+ go1`, out)

	help, err := keywave(t, "agent", "--help-all")
	require.NoError(t, err)
	assert.Contains(t, help, "--window=TOKENS")

	help, err = keywave(t, "agent", "--help")
	require.NoError(t, err)
	assert.Regexp(t, "(?s)--help-all.*--key-file.*--code.*--json", help)
}

func TestHelpIsAlsoACommand(t *testing.T) {
	for _, command := range [][]string{nil, {"agent"}, {"mcp"}, {"run"}} {
		want, err := keywave(t, append(command, "--help")...)
		require.NoError(t, err)
		got, err := keywave(t, append([]string{"help"}, command...)...)
		require.NoError(t, err)
		assert.Equal(t, want, got)
	}
	help, err := keywave(t, "help", "mcp", "--", "no-such-server")
	require.NoError(t, err)
	assert.Contains(t, help, "Usage: keywave mcp")
	_, err = keywave(t, "help", "agnet")
	assert.ErrorContains(t, err, "agnet")
}
