package group

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// allProcesses returns the ids of all processes, or none if a sandbox hides them.
func allProcesses() (pids []int) {
	infos, _ := unix.SysctlKinfoProcSlice("kern.proc.all")
	for _, info := range infos {
		pids = append(pids, int(info.Proc.P_pid))
	}
	return pids
}

func isZombie(pid int) bool {
	const zombie = 5 // SZOMB in sys/proc.h
	info, err := unix.SysctlKinfoProc("kern.proc.pid", pid)
	return err == nil && info.Proc.P_stat == zombie
}

// dieWithParent has no means here. If this process is killed, a server sees the end of its input.
func dieWithParent() *syscall.SysProcAttr { return nil }
