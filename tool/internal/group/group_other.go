//go:build !unix && !windows

package group

import (
	"os"
	"os/exec"
)

// processes has only the command: this system does not tell which programs it has started.
type processes struct{ command *os.Process }

func start(cmd *exec.Cmd, _ Mode) (processes, error) {
	err := cmd.Start()
	return processes{cmd.Process}, err
}

func (p processes) passOn(signal os.Signal) error { return p.command.Signal(signal) }

func (p processes) terminate()        { p.kill() }
func (p processes) kill()             { p.command.Kill() }
func (p processes) release()          {}
func (p processes) commandRuns() bool { return true }
func (p processes) anyRuns() bool     { return false }
