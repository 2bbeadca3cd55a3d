//go:build unix

package group

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

// processes is the session that a detached command leads, or an attached command alone.
type processes struct {
	command *os.Process
	mode    Mode
	guard   *os.File // only if detached
}

func start(cmd *exec.Cmd, mode Mode) (processes, error) {
	if mode == Attached {
		cmd.SysProcAttr = dieWithParent()
		err := cmd.Start()
		return processes{command: cmd.Process, mode: mode}, err
	}
	guardInput, err := guard()
	if err != nil {
		return processes{}, err
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return processes{}, err
	}
	fmt.Fprintf(guardInput, "+ %d\n", cmd.Process.Pid)
	return processes{command: cmd.Process, mode: mode, guard: guardInput}, nil
}

func (p processes) release() {
	if p.mode == Detached {
		fmt.Fprintf(p.guard, "- %d\n", p.command.Pid)
	}
}

func (p processes) terminate() { p.signal(syscall.SIGTERM) }
func (p processes) kill()      { p.signal(syscall.SIGKILL) }

// passOn sends the signals of a terminal to the whole process group, as the terminal would. A
// launcher such as a shell script relies on that, and does not pass them to its child.
func (p processes) passOn(signal os.Signal) error {
	fromTerminal := signal == syscall.SIGINT || signal == syscall.SIGQUIT || signal == syscall.SIGHUP
	if fromTerminal && p.mode == Detached {
		return syscall.Kill(-p.command.Pid, signal.(syscall.Signal))
	}
	return p.command.Signal(signal)
}

func (p processes) signal(signal syscall.Signal) {
	if p.mode == Attached {
		p.command.Signal(signal)
		return
	}
	syscall.Kill(-p.command.Pid, signal)
	signalled := map[int]bool{p.command.Pid: true}
	pids, _ := p.members()
	for _, pid := range pids {
		if group, err := unix.Getpgid(pid); err == nil && group > 1 && !signalled[group] {
			signalled[group] = true
			syscall.Kill(-group, signal)
		}
	}
}

func (p processes) commandRuns() bool {
	// In this order, because Wait can remove the zombie between the two questions.
	return !isZombie(p.command.Pid) && p.command.Signal(syscall.Signal(0)) != os.ErrProcessDone
}

func (p processes) anyRuns() bool {
	pids, listed := p.members()
	if !listed {
		return syscall.Kill(-p.command.Pid, 0) == nil
	}
	return len(pids) > 0
}

// members returns the running processes of the session, where the system lists them. The process
// group is not enough, because programs such as timeout begin one of their own.
func (p processes) members() (pids []int, listed bool) {
	all := allProcesses()
	for _, pid := range all {
		session, err := unix.Getsid(pid)
		// In a container without an init process, orphans stay zombies for good.
		if err == nil && session == p.command.Pid && !isZombie(pid) {
			pids = append(pids, pid)
		}
	}
	return pids, len(all) > 0
}
