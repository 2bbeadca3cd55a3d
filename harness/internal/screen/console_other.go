//go:build !windows

package screen

import (
	"context"
	"os"
)

// terminalEchoes says that the terminal shows what is typed, also while nobody reads it.
const terminalEchoes = true

func enableEscapes(*os.File) bool { return true }

func (k *keyboard) readTypedLine(ctx context.Context) (string, error) { return k.readLine(ctx) }

func interruptSelf() {
	if self, err := os.FindProcess(os.Getpid()); err == nil {
		_ = self.Signal(os.Interrupt)
	}
}
