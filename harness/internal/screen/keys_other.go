//go:build !linux && !windows

package screen

import (
	"io"
	"os"
)

func keysOf(terminal *os.File) io.Reader { return terminal }
