//go:build !unix

package group

import (
	"os/exec"
	"time"
)

// StartWatched starts a detached command. There is no watchdog on this system.
func StartWatched(cmd *exec.Cmd, _ string, _ time.Duration) (g *Group, unwatch func() bool, err error) {
	g, err = Start(cmd, Detached)
	return g, func() bool { return false }, err
}
