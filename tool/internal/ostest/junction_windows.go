package ostest

import (
	"os"
	"os/exec"
	"testing"
)

// Junction makes a junction to a directory, or skips the test.
func Junction(t testing.TB, target, name string) {
	t.Helper()
	exec.Command("cmd", "/c", "mklink", "/J", name, target).Run()
	if _, err := os.Readlink(name); err != nil {
		t.Skip("this system lacks junctions")
	}
}
