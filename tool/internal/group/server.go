package group

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"time"
)

// A Server is a command that serves on its standard input and output. Write and Close are those of
// its input.
type Server struct {
	io.WriteCloser
	output *os.File
	cmd    *exec.Cmd
	group  *Group
	exited chan struct{}

	draining bool // Read has noticed the exit
}

// StartServer starts a command with pipes for its input and output, and waits for it in the
// background. The caller must call End.
func StartServer(cmd *exec.Cmd, mode Mode) (*Server, error) {
	output, outputOfChild, err := os.Pipe() // Wait would close a StdoutPipe with answers in it
	if err != nil {
		return nil, err
	}
	defer outputOfChild.Close()
	inputOfChild, input, err := os.Pipe()
	if err != nil {
		output.Close()
		return nil, err
	}
	defer inputOfChild.Close()
	cmd.Stdin, cmd.Stdout, cmd.WaitDelay = inputOfChild, outputOfChild, Grace
	group, err := Start(cmd, mode)
	if err != nil {
		input.Close()
		output.Close()
		return nil, err
	}
	s := &Server{WriteCloser: input, output: output, cmd: cmd, group: group, exited: make(chan struct{})}
	go s.wait()
	return s, nil
}

func (s *Server) wait() {
	s.cmd.Wait()
	s.Close()
	// A program that the server has started can keep the output open. The deadline has no effect on
	// Windows, and closing an attached group has none on Unix.
	s.output.SetReadDeadline(time.Now())
	time.AfterFunc(Grace, s.group.Close)
	close(s.exited)
}

// Read reads the output. It returns io.EOF soon after the server's exit, and no other error.
func (s *Server) Read(b []byte) (int, error) {
	n, err := s.output.Read(b)
	if errors.Is(err, os.ErrDeadlineExceeded) && !s.draining {
		s.draining = true
		s.output.SetReadDeadline(time.Now().Add(Grace)) // from now: the reader may have been held up
		n, err = s.output.Read(b)
	}
	if err != nil {
		s.output.Close()
		return n, io.EOF
	}
	return n, nil
}

// Signal passes on a signal that this process has got. Windows cannot send signals, so there it
// begins to end the server as End does.
func (s *Server) Signal(signal os.Signal) {
	s.group.ifOpen(func() {
		err := s.group.processes.passOn(signal)
		if errors.Is(err, errors.ErrUnsupported) {
			go s.End()
		}
	})
}

// Exited is closed when the server has exited and its standard error has been copied.
func (s *Server) Exited() <-chan struct{} { return s.exited }

// End closes the input and waits for the exit. A server that stays is asked to end after [Grace],
// and killed after twice that time. End can be called several times, also concurrently.
func (s *Server) End() *os.ProcessState {
	defer time.AfterFunc(Grace, s.group.Terminate).Stop()
	defer time.AfterFunc(2*Grace, s.group.Kill).Stop()
	s.Close()
	<-s.exited
	s.group.Close()
	return s.cmd.ProcessState
}
