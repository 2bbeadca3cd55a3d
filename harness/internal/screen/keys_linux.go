package screen

import (
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// keysOf returns a reader that does not begin a read before the terminal has input.
//
// Linux decides how many bytes a read needs when the read begins. One that began in raw mode would
// still wait for a byte after the terminal has left that mode, and would pass over a Ctrl+D, which
// then ends a line without adding a byte.
func keysOf(terminal *os.File) io.Reader { return polledKeys{terminal} }

type polledKeys struct {
	terminal *os.File
}

func (k polledKeys) Read(p []byte) (int, error) {
	input := []unix.PollFd{{Fd: int32(k.terminal.Fd()), Events: unix.POLLIN}}
	for {
		// Any signal ends a poll, such as the one for a child that has exited. Other errors and a
		// hangup are left for the read to report.
		_, err := unix.Poll(input, -1)
		if err != unix.EINTR {
			return k.terminal.Read(p)
		}
	}
}

// awaitForeground returns when the process is not in the background of the terminal. A poll, unlike
// a read, does not stop a background job, but this call does. It is tcdrain, and changes nothing.
func awaitForeground(terminal int) {
	for {
		err := unix.IoctlSetInt(terminal, unix.TCSBRK, 1)
		if err != unix.EINTR {
			return
		}
	}
}
