//go:build !windows

package shell

import (
	"os"
	"os/exec"
)

func findBash() (string, error) { return exec.LookPath("bash") }

// bashCommand returns the process for a command. With -p, bash takes no functions from the
// environment. Without --norc, it would read ~/.bashrc if sshd has started the host.
func bashCommand(bash, command string) *exec.Cmd {
	return exec.Command(bash, "--norc", "-p", "-c", command)
}

// On these systems, bash and Go spell paths alike. See paths_windows.go.

func bashHome() string                       { return os.Getenv("HOME") }
func bashPath(path string) string            { return path }
func systemPath(path string) (string, error) { return path, nil }
