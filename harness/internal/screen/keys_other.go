//go:build !linux && !windows

package screen

import (
	"io"
	"os"
)

func keysOf(terminal *os.File) io.Reader { return terminal }

// awaitForeground leaves it to the open read of the terminal to stop a background job.
func awaitForeground(int) {}
