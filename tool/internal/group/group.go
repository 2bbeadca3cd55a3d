// Package group starts a command so that it can be ended together with the programs that it starts.
// A group is a session on Unix, and a job object on Windows.
//
// On Windows, the arguments of a batch file such as npx.cmd arrive unchanged, or the start fails.
package group

import (
	"os/exec"
	"sync"
	"time"
)

// Grace is how long a command has to end after it was asked to, and how long the programs that it
// has left behind can still write.
const Grace = 2 * time.Second

// A Mode says whether a command shares the terminal of this process.
type Mode int

const (
	// A Detached command has no terminal on which it could wait for a person, or change what a
	// person reads.
	Detached Mode = iota
	// An Attached command can ask for a password, and gets Ctrl+C. On Unix it has to stay in our
	// process group for that, so only the command itself can be ended.
	Attached
)

// A Group is a command with the programs that it has started. It is safe for concurrent use.
type Group struct {
	mu        sync.Mutex
	processes processes
	closed    bool // the system can have given the ids to other processes
}

// Start starts a command. The caller waits for it, and then closes the group. If this process is
// killed before that, a detached group is killed too.
func Start(cmd *exec.Cmd, mode Mode) (*Group, error) {
	started, err := start(cmd, mode)
	if err != nil {
		return nil, err
	}
	return &Group{processes: started}, nil
}

// Terminate asks the processes to end, so that programs such as git can remove their lock files.
// Windows has no such request, and kills them.
func (g *Group) Terminate() { g.ifOpen(g.processes.terminate) }

// Kill ends the processes at once.
func (g *Group) Kill() { g.ifOpen(g.processes.kill) }

// Close kills the processes that are left, and frees the group.
func (g *Group) Close() {
	g.ifOpen(func() {
		g.processes.kill()
		g.processes.release()
		g.closed = true
	})
}

// Running reports whether the command itself still runs. It asks the system, because Wait can
// return much later, for example if this process was stopped.
func (g *Group) Running() (running bool) {
	g.ifOpen(func() { running = g.processes.commandRuns() })
	return running
}

// Lingers reports whether programs still run that the command has started, after its own end.
func (g *Group) Lingers() (lingers bool) {
	// One that has just closed its output needs a moment to end.
	g.ifOpen(func() { lingers = !g.processes.endWithin(200 * time.Millisecond) })
	return lingers
}

func (g *Group) ifOpen(do func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.closed {
		do()
	}
}

// endWithin waits until no process runs, and reports whether that has happened in time.
func (p processes) endWithin(limit time.Duration) bool {
	const pause = 20 * time.Millisecond
	for range limit / pause {
		if !p.anyRuns() {
			return true
		}
		time.Sleep(pause)
	}
	return false
}
