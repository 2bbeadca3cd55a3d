package links

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/windows"
)

// Resolve returns an absolute path without links, short names and substituted or mapped drives.
func Resolve(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	buffer := make([]uint16, windows.MAX_LONG_PATH)
	_, err = windows.GetFinalPathNameByHandle(windows.Handle(file.Fd()), &buffer[0], uint32(len(buffer)), 0)
	if err != nil { // some drivers of virtual disks do not tell it
		return filepath.EvalSymlinks(path)
	}
	final := strings.TrimPrefix(windows.UTF16ToString(buffer), `\\?\`)
	if share, ok := strings.CutPrefix(final, `UNC\`); ok {
		final = `\\` + share
	}
	return filepath.Clean(final), nil
}

// Is reports whether a name in the root is a link. Unlike Lstat it does not open the file: while
// that is open, many programs fail to replace it. The root's path still leads to the root, because
// Windows does not move an open directory.
func Is(root *os.Root, name string) (bool, error) {
	if !filepath.IsLocal(name) { // a device such as NUL, or a stream of a file
		return false, windows.ERROR_INVALID_NAME
	}
	if strings.ContainsAny(name, `*?<>"|`) {
		return false, fs.ErrNotExist // no file has such a name
	}
	return isLink(filepath.Join(root.Name(), name))
}

func isLink(path string) (bool, error) {
	name, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return false, err
	}
	attributes, err := windows.GetFileAttributes(name)
	if err != nil || attributes&windows.FILE_ATTRIBUTE_REPARSE_POINT == 0 {
		return false, err
	}
	// Ordinary files can be reparse points too, as in OneDrive. The directory lists their kind.
	var entry windows.Win32finddata
	search, err := windows.FindFirstFile(name, &entry)
	if err != nil {
		return false, err
	}
	windows.FindClose(search)
	const nameSurrogate = 0x20000000 // the bit that IsReparseTagNameSurrogate tests
	return entry.Reserved0&nameSurrogate != 0, nil
}

// ReadDir is like [os.ReadDir], but the Type of a junction is [fs.ModeSymlink].
func ReadDir(dir string) ([]fs.DirEntry, error) {
	entries, err := os.ReadDir(dir)
	for i, entry := range entries {
		if entry.Type()&fs.ModeIrregular == 0 {
			continue
		}
		link, err := isLink(filepath.Join(dir, entry.Name()))
		if link || err != nil {
			entries[i] = junction{entry}
		}
	}
	return entries, err
}

type junction struct{ fs.DirEntry }

func (junction) Type() fs.FileMode { return fs.ModeSymlink }
