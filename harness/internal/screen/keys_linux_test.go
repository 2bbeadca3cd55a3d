package screen

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
	"golang.org/x/term"

	"github.com/keywave-go/keywave/harness/internal/agenttest"
)

func TestAWaitForKeysThatBeganInRawModeEnds(t *testing.T) {
	for _, hangsUp := range []bool{false, true} {
		t.Run(fmt.Sprint("hangs up: ", hangsUp), func(t *testing.T) {
			person, terminal := agenttest.OpenTerminal(t)
			defer terminal.Close()
			fd := int(terminal.Fd())
			require.NoError(t, unix.SetNonblock(fd, false)) // as standard input is
			state, err := term.MakeRaw(fd)
			require.NoError(t, err)

			thread := make(chan int)
			ended := make(chan error, 1)
			go func() {
				runtime.LockOSThread()
				thread <- unix.Gettid()
				_, err := keysOf(terminal).Read(make([]byte, 1))
				ended <- err
			}()
			// Signals must not turn the wait into a read. The pauses let the thread begin to wait.
			// If it is later still, the test only proves less.
			reader := <-thread
			for range 10 {
				require.NoError(t, unix.Tgkill(os.Getpid(), reader, unix.SIGURG))
				time.Sleep(time.Millisecond)
			}
			require.NoError(t, term.Restore(fd, state))
			ends := []error{io.EOF}
			if hangsUp {
				ends = append(ends, unix.EIO) // in the middle of the hangup
				err = person.Close()
			} else {
				_, err = person.Write([]byte{ctrlD})
			}
			require.NoError(t, err)

			select {
			case err := <-ended:
				assert.Contains(t, ends, cmp.Or(errors.Unwrap(err), err))
			case <-time.After(time.Minute):
				t.Fatal("the wait has not ended")
			}
		})
	}
}
