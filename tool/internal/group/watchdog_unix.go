//go:build unix

package group

import (
	"fmt"
	"io"
	"os/exec"
	"strconv"
	"syscall"
	"time"
)

// watchdog reads the id of a process group, and kills it if no line comes for $1 seconds.
const watchdog = killFunctions + `
	read -r group || exit 0
	while read -r -t "$1" line; do [ "$line" = end ] && exit 0; done
	kill_sessions "$group"
	exit 1`

// StartWatched starts a detached command, and kills it if this process is stopped for the time
// silence, in whole seconds and at least one. Unwatch reports whether that has happened.
func StartWatched(cmd *exec.Cmd, bash string, silence time.Duration) (g *Group, unwatch func() bool, err error) {
	seconds := max(1, int(silence/time.Second)) // the bash of macOS takes no fractions
	dog := exec.Command(bash, "--norc", "-p", "-c", watchdog, "watchdog", strconv.Itoa(seconds))
	dog.Env, dog.Dir = []string{}, "/"
	dog.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // or Ctrl+Z would stop it too
	lines, err := dog.StdinPipe()
	if err == nil {
		err = dog.Start()
	}
	if err != nil {
		return nil, nil, err
	}
	g, err = Start(cmd, Detached)
	if err != nil {
		lines.Close()
		dog.Wait()
		return nil, nil, err
	}
	fmt.Fprintln(lines, cmd.Process.Pid)
	ended := make(chan struct{})
	go heartbeat(lines, time.Duration(seconds)*time.Second/10, ended)
	return g, func() bool {
		close(ended)
		return dog.Wait() != nil
	}, nil
}

func heartbeat(lines io.Writer, pause time.Duration, ended <-chan struct{}) {
	for {
		select {
		case <-time.After(pause):
			fmt.Fprintln(lines)
		case <-ended:
			fmt.Fprintln(lines, "end")
			return
		}
	}
}
