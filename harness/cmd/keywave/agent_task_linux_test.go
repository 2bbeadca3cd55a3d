package main

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/internal/agenttest"
)

func TestAFlagCanReadStandardInputButNotWithADash(t *testing.T) {
	t.Parallel()
	for flag, input := range map[string]string{
		"--key-file=/dev/stdin":    "made-up",
		"--instructions=/dev/fd/0": "Be brief.",
		"--mcp=/dev/stdin":         `{"mcpServers": {"a": {"command": "no-such-server"}}}`,
	} {
		got := runWithInput(t, t.TempDir(), strings.NewReader(input), flag, "Work.")
		assert.Equal(t, taskRun{tasks: []string{"Work."}}, got, flag)
		runWithInput(t, t.TempDir(), strings.NewReader(input), flag, "Work.", "-").assertRefused(t, "cannot both read")
	}
}

func TestAnUnreadSocketIsMentioned(t *testing.T) {
	t.Parallel()
	pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	require.NoError(t, err)
	defer syscall.Close(pair[1])
	socket := os.NewFile(uintptr(pair[0]), "socket")
	defer socket.Close()
	assert.Equal(t, unreadInput+"\n", runWithInput(t, t.TempDir(), socket, "Work.").stderr)
}

func TestANamedPipeIsNotOpenedToLookForALog(t *testing.T) {
	path := filepath.Join(t.TempDir(), "queue")
	require.NoError(t, syscall.Mkfifo(path, 0o600))
	assert.False(t, isSessionLog(path))
}

func TestOneInterruptEndsTheWaitForInput(t *testing.T) {
	t.Parallel()
	var stderr strings.Builder
	cmd := agentIn(t, t.TempDir(), serveModel(t), "-")
	cmd.Stderr = &stderr
	input, err := cmd.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	_, err = input.Write(make([]byte, maxInput)) // more than a pipe holds, so the agent is reading
	require.NoError(t, err)
	require.NoError(t, cmd.Process.Signal(os.Interrupt))
	assert.EqualError(t, cmd.Wait(), "exit status 2")
	assert.Equal(t, "keywave: standard input: interrupt signal received\n", stderr.String())
}

func TestADashOnATerminalSaysHowToEndTheInput(t *testing.T) {
	t.Parallel()
	person, terminal := agenttest.OpenTerminal(t)
	_, err := person.WriteString("Work.\n\x04")
	require.NoError(t, err)
	got := runWithInput(t, t.TempDir(), terminal, "-")
	assert.Equal(t, []string{"Work.\n"}, got.tasks)
	assert.Contains(t, got.stderr, "Ctrl+D")
}
