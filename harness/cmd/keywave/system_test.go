package main

import (
	"os"
	"os/exec"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

// symlink makes a link. Windows needs a privilege for that, and Wine only pretends to make one.
func symlink(t *testing.T, target, name string) {
	err := os.Symlink(target, name)
	_, errRead := os.Readlink(name)
	if errRead != nil && runtime.GOOS == "windows" {
		t.Skip("this system lacks symbolic links")
	}
	require.NoError(t, err)
}

func needProgram(t *testing.T, name string) {
	if _, err := exec.LookPath(name); err != nil {
		t.Skip("this system lacks the program " + name)
	}
}
