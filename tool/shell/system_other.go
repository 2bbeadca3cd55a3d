//go:build !windows

package shell

import "os/exec"

// bashCommand returns the process for a command. With -p, bash takes no functions from the
// environment.
func bashCommand(bash, command string) *exec.Cmd { return exec.Command(bash, "-p", "-c", command) }

func bashPath(path string) string { return path }
