//go:build !windows

package links

import (
	"io/fs"
	"os"
	"path/filepath"
)

// Resolve returns an absolute path without its links.
func Resolve(path string) (string, error) { return filepath.EvalSymlinks(path) }

// Is reports whether a name in the root is a link.
func Is(root *os.Root, name string) (bool, error) {
	info, err := root.Lstat(name)
	return err == nil && info.Mode()&fs.ModeSymlink != 0, err
}

// ReadDir is [os.ReadDir].
func ReadDir(dir string) ([]fs.DirEntry, error) { return os.ReadDir(dir) }
