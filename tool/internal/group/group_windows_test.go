package group

import (
	"io"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestErrorsForAConsoleGoThroughAPipe(t *testing.T) {
	// Tests can run without a console. NUL is a character device too.
	device, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	require.NoError(t, err)
	defer device.Close()
	cmd := play("print type of standard error")
	cmd.Stderr = device
	_, output := startWithOutput(t, cmd)
	printed, _ := io.ReadAll(output)
	require.NoError(t, cmd.Wait())
	assert.Equal(t, os.ModeNamedPipe.String(), string(printed))
}
