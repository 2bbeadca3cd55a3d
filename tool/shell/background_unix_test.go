//go:build unix

package shell

import (
	"encoding/json"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/ostest"
	"github.com/keywave-go/keywave/tool/keys"
)

// endlessBuild prints several times while the shell looks for jobs, so a closed pipe would kill it.
const endlessBuild = `(while :; do echo step; sleep 0.05; done)`

// runBeforeAWrite runs a command, and then a write that depends on it.
func runBeforeAWrite(t *testing.T, root *keys.Root, in arguments) (out output, hasWritten bool) {
	bash, err := New(root)
	require.NoError(t, err)
	set, err := tool.NewSet(bash)
	require.NoError(t, err)
	pipeline := tool.Pipeline{SkipDependents: true}
	calls := []tool.Call{call(t, in), call(t, arguments{Command: ": >published"})}
	results, err := pipeline.Run(t.Context(), set, calls)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(results[0].Value, &out), results[0].Text())
	return out, exists(root, "published")
}

func TestABackgroundJobIsReportedOnlyIfItIsKilled(t *testing.T) {
	t.Parallel()
	// Most cases wait for the whole grace period. t.Parallel would run only a few of them at once.
	var cases sync.WaitGroup
	defer cases.Wait()
	start := func(name string, test func(*testing.T)) {
		cases.Go(func() { t.Run(name, test) })
	}

	for name, c := range map[string]struct {
		in       arguments
		exitCode int
	}{
		"to stdout":         {in: arguments{Command: endlessBuild + " &"}},
		"to stderr":         {in: arguments{Command: endlessBuild + " >&2 &"}},
		"into a pipeline":   {in: arguments{Command: endlessBuild + " | tee log &"}},
		"after a failure":   {in: arguments{Command: endlessBuild + " & exit 3"}, exitCode: 3},
		"after the timeout": {in: arguments{Command: endlessBuild + " &", Timeout: 2}},
	} {
		start("prints "+name, func(t *testing.T) {
			out, hasWritten := runBeforeAWrite(t, newRoot(t), c.in)
			assert.True(t, out.KilledBackground)
			assert.Equal(t, jobsLeftOut, out.LeftOut)
			assert.Equal(t, c.exitCode, out.ExitCode)
			assert.Contains(t, out.Output, "step\n")
			assert.False(t, hasWritten)
		})
	}

	// A process that stayed would run beside the next calls, whatever it does.
	start("is quiet", func(t *testing.T) {
		root := newRoot(t)
		r := runCommand(t, t.Context(), root, arguments{Command: "sleep 1000 & echo $! > pid; echo done"})
		assert.Contains(t, r.Text(), "done\n\n[What the command left running in the background was killed.")
		gone(t, root)
	})

	start("finishes in time", func(t *testing.T) {
		out, hasWritten := runBeforeAWrite(t, newRoot(t), arguments{Command: "(echo first; sleep 0.5; echo last) &"})
		assert.Equal(t, output{Output: "first\nlast\n"}, out)
		assert.True(t, hasWritten)
	})

	start("is a daemon", func(t *testing.T) {
		ostest.NeedPrograms(t, "setsid")
		out, hasWritten := runBeforeAWrite(t, newRoot(t), arguments{Command: "setsid sleep 1000 & echo $!"})
		pid, err := strconv.Atoi(strings.TrimSpace(out.Output))
		require.NoError(t, err)
		assert.NoError(t, syscall.Kill(pid, syscall.SIGKILL))
		assert.False(t, out.KilledBackground)
		assert.Empty(t, out.LeftOut)
		assert.True(t, hasWritten)
	})
}

func TestACommandLeavesNoFileOpen(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("this system lacks /proc")
	}
	previous := debug.SetGCPercent(-1) // a collection would close forgotten files
	defer debug.SetGCPercent(previous)
	dir := t.TempDir()
	countOpenFiles := func() int {
		files, err := os.ReadDir("/proc/self/fd")
		require.NoError(t, err)
		return len(files)
	}
	runAndFailToStart := func() {
		_, err := run(t.Context(), "bash", dir, "echo ran", newOptions(nil))
		require.NoError(t, err)
		_, err = run(t.Context(), "bash", dir+"/missing", "echo ran", newOptions(nil))
		require.Error(t, err)
	}
	runAndFailToStart() // the first command opens a file that all later ones share
	before := countOpenFiles()
	runAndFailToStart()
	assert.LessOrEqual(t, countOpenFiles(), before)
}
