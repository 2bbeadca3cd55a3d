//go:build unix

package shell

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A slowWriter stands for a copy that a busy machine holds up.
type slowWriter struct{ text string }

func (w *slowWriter) Write(p []byte) (int, error) {
	time.Sleep(time.Millisecond)
	w.text += string(p)
	return len(p), nil
}

func TestTheWaitForOutputEndsWithItsLastLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var copied slowWriter
		pipe, err := newOutputPipe(&copied)
		require.NoError(t, err)
		defer pipe.close()
		_, err = pipe.writeEnd.WriteString("last\n")
		require.NoError(t, err)
		require.NoError(t, pipe.writeEnd.Close())

		start := time.Now()
		pipe.awaitWriters()
		assert.Equal(t, "last\n", copied.text)
		assert.Equal(t, time.Millisecond, time.Since(start))
	})
}

func TestClosingThePipeWaitsForACopyThatHasBegun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var copied slowWriter
		pipe, err := newOutputPipe(&copied)
		require.NoError(t, err)
		defer pipe.writeEnd.Close() // it stays open, as a daemon's does
		_, err = pipe.writeEnd.WriteString("last\n")
		require.NoError(t, err)
		synctest.Wait()

		pipe.close()
		assert.Equal(t, "last\n", copied.text)
	})
}

func TestClosingThePipeKeepsUnreadLinesWithoutWaitingForADaemon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var copied slowWriter
		pipe, err := newOutputPipe(&copied)
		require.NoError(t, err)
		defer pipe.writeEnd.Close()
		_, err = pipe.writeEnd.WriteString("first\n")
		require.NoError(t, err)
		synctest.Wait() // the copy of that line has begun, so the next one stays in the pipe
		_, err = pipe.writeEnd.WriteString("last\n")
		require.NoError(t, err)

		start := time.Now()
		pipe.close()
		assert.Equal(t, "first\nlast\n", copied.text)
		assert.Equal(t, 2*time.Millisecond, time.Since(start))
	})
}
