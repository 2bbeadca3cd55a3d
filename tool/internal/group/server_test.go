package group

import (
	"os"
	"os/exec"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnInterruptEndsAServerBehindALauncher(t *testing.T) {
	t.Parallel()
	cmd := play("wait for child")
	if runtime.GOOS != "windows" { // bash acts on an interrupt only when its child has ended
		cmd = exec.Command("bash", "-c", `"$0"; exit`, self)
		cmd.Env = play("await interrupt").Env
	}
	server, err := StartServer(cmd, Detached)
	require.NoError(t, err)
	defer server.End()
	awaitReady(t, server, 1)
	server.Signal(os.Interrupt)
	awaitEnd(t, server)
}
