//go:build unix

package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/keywave-go/keywave/tool/rules"
)

// relayCommand returns keywave mcp with arguments.
func relayCommand(t testing.TB, args ...string) *exec.Cmd {
	self, err := os.Executable()
	require.NoError(t, err)
	cmd := exec.Command(self, append([]string{"mcp"}, args...)...)
	cmd.Env = append(os.Environ(), "KEYWAVE_TEST_COMMAND=1", "GORACE=atexit_sleep_ms=0")
	return cmd
}

// counterArgs returns the arguments for a relay in front of the server counter.
func counterArgs(t *testing.T) []string {
	return []string{"--", "env", "KEYWAVE_TEST_SERVER=" + filepath.Join(t.TempDir(), "count"), relayCommand(t).Path}
}

const aCall = `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"work"}}` + "\n"

func TestRelayKeepsClientsApart(t *testing.T) {
	t.Setenv("KEYWAVE_STATE_DIR", t.TempDir())
	// A call that hangs in another server stops nobody.
	other := relayCommand(t, "--", "sh", "-c", "read call; echo {}; read more")
	input, err := other.StdinPipe()
	require.NoError(t, err)
	input.Write([]byte(aCall))
	startAndReadLine(t, other)
	defer other.Wait()
	defer input.Close()

	args := counterArgs(t)
	clients := []*sdk.ClientSession{connectTo(t, relayCommand(t, args...)), connectTo(t, relayCommand(t, args...))}
	var g errgroup.Group
	for i := range 20 {
		g.Go(func() error {
			_, err := clients[i%2].CallTool(t.Context(), &sdk.CallToolParams{Name: "add"})
			return err
		})
	}
	require.NoError(t, g.Wait())
	assert.JSONEq(t, `{"N": 20}`, callText(t, clients[0], "read", struct{}{}))
}

func startAndReadLine(t *testing.T, cmd *exec.Cmd) {
	output, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	_, err = bufio.NewReader(output).ReadString('\n')
	require.NoError(t, err)
}

func TestRelayPassesOnArgumentsVariablesErrorsAndTheExitCode(t *testing.T) {
	t.Setenv("KEYWAVE_STATE_DIR", filepath.Join(os.DevNull, "state"))
	t.Setenv("SOME_TOKEN", "token")
	const script = `read call; printf '[%s]' "$SOME_TOKEN" "$@" >&2; exit 7`
	cmd := relayCommand(t, "--", "sh", "-c", script, "sh", "--help", "a, b", "", "--", "--url")
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stderr = strings.NewReader(aCall), &stderr
	out, _ := cmd.Output()
	assert.Equal(t, 7, cmd.ProcessState.ExitCode())
	assert.Contains(t, stderr.String(), "[token][--help][a, b][][--][--url]")
	assert.Contains(t, stderr.String(), "calls are not kept apart from those of other clients")
	assert.Contains(t, string(out), "may have had an effect: the server has ended (exit status 7)")
}

func TestRelayPassesOnSignals(t *testing.T) {
	t.Setenv("KEYWAVE_STATE_DIR", t.TempDir())
	for signal, code := range map[syscall.Signal]int{syscall.SIGHUP: 9, syscall.SIGTERM: 128 + 15} {
		cmd := relayCommand(t, "--", "sh", "-c", "trap 'exit 9' HUP; echo {}; while :; do sleep 0.05; done")
		startAndReadLine(t, cmd)
		require.NoError(t, cmd.Process.Signal(signal))
		_ = cmd.Wait()
		assert.Equal(t, code, cmd.ProcessState.ExitCode())
	}
}

func TestRelayEndsAtASignalIfItsClientDoesNotRead(t *testing.T) {
	t.Parallel()
	const flood = `trap 'exit 7' TERM; printf '%01000000d\n' 0; `
	for _, script := range []string{flood + "while :; do sleep 0.05; done", flood + "exit 7"} {
		cmd := relayCommand(t, "--", "sh", "-c", script)
		cmd.Env = append(cmd.Env, "KEYWAVE_STATE_DIR="+t.TempDir())
		_, err := cmd.StdinPipe()
		require.NoError(t, err)
		unread, err := cmd.StdoutPipe()
		require.NoError(t, err)
		require.NoError(t, cmd.Start())
		defer cmd.Process.Kill()
		_, err = unread.Read(make([]byte, 1))
		require.NoError(t, err)

		require.NoError(t, cmd.Process.Signal(syscall.SIGTERM))
		ended := make(chan error, 1)
		go func() { ended <- cmd.Wait() }()
		receiveSoon(t, ended)
		assert.Equal(t, 7, cmd.ProcessState.ExitCode())
	}
}

// The pipe ends when the last process has gone that has it as its standard error.
func TestRelayEndsWhatItsServerHasStarted(t *testing.T) {
	t.Parallel()
	cmd := relayCommand(t, "--", "sh", "-c", "(echo {}; sleep 30; echo survived >&2); true")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	startAndReadLine(t, cmd)
	require.NoError(t, cmd.Process.Signal(syscall.SIGTERM))
	_ = cmd.Wait()
	assert.NotContains(t, stderr.String(), "survived")
}

func TestRelayExplainsTools(t *testing.T) {
	file := filepath.Join(t.TempDir(), "rules.json")
	require.NoError(t, os.WriteFile(file, []byte(`{"read": {"reads": [{"key": "count"}]}}`), 0o600))
	out, err := relayCommand(t, append([]string{"--explain", "--rules", file}, counterArgs(t)...)...).Output()
	require.NoError(t, err)
	assert.Equal(t, `TOOL  A CALL                     WHY
add   runs alone in this server  no rule and no readOnlyHint
read  reads count                your rule
`, string(out))
}

func TestRelayRefusesWrongCommandLines(t *testing.T) {
	for line, want := range map[string]string{
		"--":                               "a command after --",
		"-- there-is-no-such-command":      `start the server: exec: "there-is-no-such-command"`,
		"--explain -- false":               "the server has ended (exit status 1)",
		"--config c -- true":               "only one of",
		"--deny x -- true":                 "need --config",
		"--config c --rules r":             "need a command or --url",
		"--rules missing.json -- true":     "missing.json",
		"--header A:b -- true":             "needs --url",
		"--scope project -- true":          "must be one of",
		"--cancel-wait 0s -- true":         "above zero",
		"--url mcp":                        "want a URL",
		"--url mcp --header token":         "want 'Name: value'",
		"--url mcp --header A:${NO_TOKEN}": "${NO_TOKEN} is not set",
	} {
		_, err := keywave(t, strings.Fields("mcp "+line)...)
		assert.ErrorContains(t, err, want, line)
	}
}

func TestRelayManualHasValidExamples(t *testing.T) {
	var page []byte
	for _, name := range []string{"MCP.md", "MCP-RULES.md", "MCP-CONFIG.md", "MCP-FAILURES.md"} {
		page = append(page, contentOf(t, ".", name)...)
	}
	blocks := regexp.MustCompile("(?s)```(jsonc?)\n(.*?)```").FindAllSubmatch(page, -1)
	require.NotEmpty(t, blocks)
	for _, block := range blocks {
		if string(block[1]) == "json" {
			assert.True(t, json.Valid(block[2]), "%s", block[2])
		} else {
			_, err := rules.Parse(block[2])
			assert.NoError(t, err)
		}
	}
}

func TestRelayHelpListsTheFlagsOfTheFirstPage(t *testing.T) {
	help, err := keywave(t, "mcp", "--help")
	require.NoError(t, err)
	for _, flag := range []string{"--cancel-wait=30s", "--scope", "--rules", "--explain"} {
		assert.Contains(t, help, flag)
	}
}
