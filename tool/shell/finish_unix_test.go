//go:build linux || darwin

package shell

import (
	"io"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/internal/group"
)

// A host that goes on after Ctrl+Z finds its timeout expired, and a command that has ended but was
// not yet waited for. The test makes that state itself: a command that stops its host would have to
// do so before a real timeout.
func TestACommandThatFinishesWhileItsHostIsStoppedHasNotTimedOut(t *testing.T) {
	t.Parallel()
	unread, output := io.Pipe() // keeps wait from returning before the timeout is noticed
	pipe, err := newOutputPipe(output)
	require.NoError(t, err)
	defer pipe.close()
	cmd := exec.Command("bash", "-c", "printf finished")
	cmd.Stdout = pipe.writeEnd
	processes, err := group.Start(cmd, group.Detached)
	require.NoError(t, err)
	defer processes.Close()
	require.NoError(t, pipe.writeEnd.Close())
	hasEnded := func() bool { return !processes.Running() }
	require.Eventually(t, hasEnded, time.Minute, 10*time.Millisecond)

	time.AfterFunc(100*time.Millisecond, func() { io.Copy(io.Discard, unread) })
	defer output.Close()
	timedOut, err := wait(t.Context(), cmd, pipe, processes, 0)
	require.NoError(t, err)
	assert.False(t, timedOut)
}
