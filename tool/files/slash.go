package files

import (
	"fmt"
	"path"
	"path/filepath"
	"strings"
)

// Following a path drops a slash at its end. Without the checks in this file, a move to "backup/"
// would make a file named backup, and a second one could replace that.

// namesDirectory reports whether a path ends with a slash, or with "/.", which means the same.
func namesDirectory(given string) bool {
	given = filepath.ToSlash(given)
	return strings.HasSuffix(given, "/") || strings.HasSuffix(given, "/.")
}

// notForFile returns the error for a file that a call has named like a directory.
func notForFile(given, advice string) error {
	return fmt.Errorf("%s: the slash makes this the path of a directory: %s", printable(given), advice)
}

// withoutSlash keeps the rest of the spelling, because cleaning would turn ./~ into a home directory.
func withoutSlash(given string) string {
	for namesDirectory(given) {
		given = given[:len(given)-1]
	}
	return given
}

// mustNameFile returns an error if the path of a write or an edit is that of a directory.
func (w *workspace) mustNameFile(given, rel string) error {
	if !namesDirectory(given) {
		return nil
	}
	bare := withoutSlash(given)
	inside := fmt.Sprintf("for a file in it, add a name, as in %q", bare+"/NAME")
	info, err := w.root.Lstat(rel)
	switch {
	case err != nil:
		return notForFile(given, fmt.Sprintf("did you mean the file %q? Or %s", bare, inside))
	case info.IsDir():
		return fail(rel, fmt.Errorf("%w: %s", errDirectory, inside))
	}
	return w.mustFitSpelling(given, rel)
}

// mustFitSpelling returns an error if a path names a directory, but something else is there. That
// includes a link to a directory, because a move or a removal would take the link itself.
func (w *workspace) mustFitSpelling(given, rel string) error {
	if !namesDirectory(given) {
		return nil
	}
	info, err := w.root.Lstat(rel)
	if err != nil || info.IsDir() {
		return nil // the call reports a missing path itself
	}
	return notForFile(given, fmt.Sprintf("did you mean the %s %q?", kind(info.Mode()), withoutSlash(given)))
}

// mustNameMovedFile returns an error if the new path of a file or a link is that of a directory.
func (w *workspace) mustNameMovedFile(from, to place) error {
	if !namesDirectory(to.given) {
		return nil
	}
	there, err := w.root.Lstat(to.Rel)
	if err == nil && there.Mode().IsRegular() {
		return w.mustFitSpelling(to.given, to.Rel)
	}
	meant := withoutSlash(to.given) + "/" + path.Base(from.Rel)
	return notForFile(to.given, fmt.Sprintf("did you mean %q?", meant))
}
