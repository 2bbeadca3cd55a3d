package group

import (
	"bytes"
	"os"
	"strconv"
	"strings"
	"syscall"
)

// allProcesses returns the ids of all processes, or none if /proc is not mounted.
func allProcesses() (pids []int) {
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		if pid, err := strconv.Atoi(entry.Name()); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}

// isZombie reports whether a process has ended. The state Z alone says that only of its first thread.
func isZombie(pid int) bool {
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	afterName := stat[bytes.LastIndexByte(stat, ')')+1:]
	fields := strings.Fields(string(afterName))
	const state, threads = 0, 17
	if len(fields) <= threads {
		return false
	}
	count, _ := strconv.Atoi(fields[threads])
	return fields[state] == "Z" && count <= 1
}

// dieWithParent passes on SIGKILL, which cannot be caught.
func dieWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
