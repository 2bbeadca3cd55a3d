package shell

import (
	"io"
	"os"
	"time"

	"github.com/keywave-go/keywave/tool/internal/group"
)

// An outputPipe carries what a command and its background jobs print.
//
// It takes the place of the pipe of os/exec, which is closed before Wait returns. A job that prints
// would die of that before we look for it, and so would seem to have finished.
type outputPipe struct {
	to       io.Writer
	readEnd  *os.File
	writeEnd *os.File      // the caller passes it to the command, and then closes it
	copied   chan struct{} // closed when the copying has ended
}

// newOutputPipe returns a pipe whose content is copied to w until the pipe is closed.
func newOutputPipe(w io.Writer) (*outputPipe, error) {
	readEnd, writeEnd, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	p := &outputPipe{to: w, readEnd: readEnd, writeEnd: writeEnd, copied: make(chan struct{})}
	go func() {
		defer close(p.copied)
		_, _ = io.Copy(w, readEnd) // it fails only when close interrupts it
	}()
	return p, nil
}

// awaitWriters waits until every program has closed its end and all their output is copied, but no
// longer than the grace period. The pipe stays open for those that are left.
func (p *outputPipe) awaitWriters() {
	select {
	case <-p.copied:
	case <-time.After(group.Grace):
	}
}

// close ends the copying, even if a daemon still has the pipe open. Nothing is copied after close
// has returned.
func (p *outputPipe) close() {
	p.drain() // a job can have finished just after the grace period, with its last lines unread
	p.readEnd.Close()
	<-p.copied
}
