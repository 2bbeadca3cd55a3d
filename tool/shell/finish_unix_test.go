//go:build unix

package shell

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestACommandThatFinishesWhileItsHostIsStoppedHasNotTimedOut(t *testing.T) {
	const timeout = 2 * time.Second
	if dir := os.Getenv("KEYWAVE_TEST_STOPPED"); dir != "" { // this process is the host
		command := "echo $$ >pid; sleep 0.05; kill -STOP $PPID; :>stopped; printf finished"
		out, err := run(t.Context(), "bash", dir, command, options{timeout: timeout})
		fmt.Printf("%q %v", out.text(), err)
		return
	}
	t.Parallel()
	root := newRoot(t)
	var out strings.Builder
	host := exec.CommandContext(t.Context(), os.Args[0], "-test.run", t.Name())
	host.Env, host.Stdout = append(os.Environ(), "KEYWAVE_TEST_STOPPED="+root.Name()), &out
	require.NoError(t, host.Start())
	require.Eventually(t, func() bool { return exists(root, "stopped") }, time.Minute, 50*time.Millisecond)
	gone(t, root)
	time.Sleep(timeout)
	require.NoError(t, host.Process.Signal(syscall.SIGCONT))
	require.NoError(t, host.Wait())
	assert.Contains(t, out.String(), `"finished" <nil>`)
}
