// Package ostest skips tests that need what the system lacks, and names that thing.
package ostest

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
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

// HasRawNames reports whether the name of a file can be any bytes, which macOS and Windows refuse.
func HasRawNames(t testing.TB) bool {
	return os.Mkdir(filepath.Join(t.TempDir(), "\xff\n"), 0o700) == nil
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

// InUnixWords replaces the error texts of Windows, which depend on its language, by those of Unix.
func InUnixWords(text string) string {
	if runtime.GOOS != "windows" {
		return text
	}
	for code, words := range map[syscall.Errno]string{
		2:   "no such file or directory", // ERROR_FILE_NOT_FOUND
		3:   "no such file or directory", // ERROR_PATH_NOT_FOUND
		145: "directory not empty",       // ERROR_DIR_NOT_EMPTY
		183: "file exists",               // ERROR_ALREADY_EXISTS
	} {
		text = strings.ReplaceAll(text, code.Error(), words)
	}
	return text
}

// NotADirectory is the error text for a path below a file. To Windows, such a path does not exist.
var NotADirectory = InUnixWords(syscall.ENOTDIR.Error())
