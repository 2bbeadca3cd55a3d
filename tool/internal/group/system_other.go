//go:build unix && !linux && !darwin

package group

import "syscall"

// Processes are not listed on these systems, so signals reach only the command's process group.

func allProcesses() []int                 { return nil }
func isZombie(int) bool                   { return false }
func dieWithParent() *syscall.SysProcAttr { return nil }
