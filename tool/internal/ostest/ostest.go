// Package ostest skips tests that need what the system lacks, and names that thing.
package ostest

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
)

// HasSymlinks reports whether this process can make symbolic links. On Windows that takes a
// privilege, and Wine reports success without making one.
var HasSymlinks = sync.OnceValue(func() bool {
	if runtime.GOOS != "windows" {
		return true
	}
	dir, err := os.MkdirTemp("", "link")
	if err != nil {
		return false
	}
	defer os.RemoveAll(dir)
	link := filepath.Join(dir, "link")
	os.Symlink("target", link)
	_, err = os.Readlink(link)
	return err == nil
})

// NeedSymlinks skips a test unless [HasSymlinks].
func NeedSymlinks(t testing.TB) {
	t.Helper()
	if !HasSymlinks() {
		t.Skip("this system lacks symbolic links")
	}
}

// NeedPrograms skips a test unless the programs are on the PATH.
func NeedPrograms(t testing.TB, names ...string) {
	t.Helper()
	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil {
			t.Skip("this system lacks the program " + name)
		}
	}
}

// NeedUnix skips a test on Windows, which lacks the feature.
func NeedUnix(t testing.TB, feature string) {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skip("this system lacks " + feature)
	}
}
