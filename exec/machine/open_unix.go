//go:build unix

package machine

import "syscall"

// quickOpen has no effect on a regular file, but saves package os four system calls in opening it.
const quickOpen = syscall.O_NONBLOCK
