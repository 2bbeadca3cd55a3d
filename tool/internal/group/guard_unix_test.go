//go:build unix

package group

import (
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/internal/ostest"
)

// nestedGroups is a command with two more process groups, one below the other.
var nestedGroups = []string{"bash", "-c", `set -m; bash -c 'set -m; sleep 120 & echo ready; wait' & wait`}

func TestAllProcessGroupsEndWithAKilledHost(t *testing.T) { killHostOf(t, nestedGroups...) }

func TestAllSessionsStopBeforeTheFirstIsSearched(t *testing.T) {
	const printSignals = `kill() { echo "$2 $4"; }; `
	printed, err := exec.Command("/bin/sh", "-c", killFunctions+printSignals+"kill_sessions a b").Output()
	require.NoError(t, err)
	require.Equal(t, "STOP -a\nSTOP -b\nKILL -a\nKILL -b\n", string(printed))
}

func TestASessionIsKilledWithoutProc(t *testing.T) {
	ostest.NeedPrograms(t, "ps", "awk")
	cmd := exec.Command(nestedGroups[0], nestedGroups[1:]...)
	_, output := startWithOutput(t, cmd)
	awaitReady(t, output, 1)
	script := strings.ReplaceAll(killFunctions, "/proc/", "/missing/") + "kill_sessions " + strconv.Itoa(cmd.Process.Pid)
	require.NoError(t, exec.Command("/bin/sh", "-c", script).Run())
	awaitEnd(t, output)
	cmd.Wait()
}
