//go:build !windows

package shell

import (
	"syscall"
	"time"
)

// maxPipeSize is the most that Linux lets an ordinary program put into a pipe, by default.
const maxPipeSize = 1 << 20

// drain copies what is in the pipe. It does not wait for more, because a daemon can keep the pipe
// open forever.
func (p *outputPipe) drain() {
	select {
	case <-p.copied: // the output has ended
		return
	default:
	}
	conn, err := p.readEnd.SyscallConn()
	if err != nil {
		return
	}
	err = p.readEnd.SetReadDeadline(time.Now())
	if err != nil {
		return
	}
	<-p.copied // or the rest could overtake what the goroutine has already read

	// Read would wait for data, or fail at the deadline without looking. The system call does neither.
	_ = conn.Control(func(fd uintptr) {
		rest := make([]byte, maxPipeSize)
		n, err := syscall.Read(int(fd), rest)
		if err == nil {
			_, _ = p.to.Write(rest[:n])
		}
	})
}
