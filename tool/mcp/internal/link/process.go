package link

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/keywave-go/keywave/tool/internal/group"
)

// A Server reads and writes lines of JSON-RPC. Each Write is one line, and Close ends its input.
type Server interface {
	io.ReadWriteCloser

	// End ends the server, by force if necessary. It returns why the server failed, if it did.
	End() error
}

// A Process is a server on standard input and output.
type Process struct{ *group.Server }

// Start starts a server. The programs that it starts end with it, or they could write after their
// claims are gone.
func Start(cmd *exec.Cmd) (Process, error) {
	server, err := group.StartServer(cmd, modeOf(cmd.Path))
	return Process{server}, err
}

// modeOf leaves the terminal to the programs that ask for a password on it.
func modeOf(path string) group.Mode {
	program := strings.TrimSuffix(strings.ToLower(filepath.Base(path)), ".exe")
	if program == "ssh" || program == "sudo" {
		return group.Attached
	}
	return group.Detached
}

// Write returns io.EOF if the server has ended, because End says more than a broken pipe.
func (p Process) Write(line []byte) (int, error) {
	n, err := p.Server.Write(line)
	if err != nil {
		err = io.EOF
	}
	return n, err
}

// End implements [Server].
func (p Process) End() error {
	state := p.Server.End()
	if state.Success() {
		return nil
	}
	return ExitError{state}
}

// An ExitError says how the process of a server has ended.
type ExitError struct{ state *os.ProcessState }

func (e ExitError) Error() string { return fmt.Sprintf("the server has ended (%v)", e.state) }

// ExitCode returns the code as a shell reports it.
func (e ExitError) ExitCode() int {
	if status, ok := e.state.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return 128 + int(status.Signal())
	}
	return e.state.ExitCode()
}
