package group

import (
	"fmt"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Only init is sure to run on the first thread.
func init() {
	if os.Getenv(roleVariable) == "end first thread" {
		syscall.Syscall(syscall.SYS_EXIT, 0, 0, 0)
	}
}

func TestACommandRunsUntilItsLastThreadEnds(t *testing.T) {
	cmd := play("end first thread")
	g, _ := startWithOutput(t, cmd)
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", cmd.Process.Pid))
		assert.Contains(t, string(stat), ") Z")
	}, patience, 10*time.Millisecond)
	assert.True(t, g.Running())
	g.Kill()
	cmd.Wait()
}
