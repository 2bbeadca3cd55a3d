package keys

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/text/unicode/norm"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/internal/links"
)

// A Root is a directory in which tools work. It is an [os.Root] that also classifies calls by their paths, which are
// relative to the root, or absolute.
//
// If the directory is moved or replaced, a Root stays with the one that it has opened.
type Root struct {
	*os.Root
	dir         string // its path, without links
	base        string // where relative paths begin, from dir on; see At
	key         string
	ignoresCase bool
}

// OpenRoot opens a directory. To find out whether letter case counts there, it creates a file in an empty directory for a
// moment.
func OpenRoot(dir string) (*Root, error) {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("open root: %w", err)
	}
	real, err := links.Resolve(abs)
	if err != nil {
		return nil, fmt.Errorf("open root: %w", err)
	}
	name := real
	if onShare(real) {
		name = abs // a mapped drive stays one, because cmd.exe cannot work in \\server\share
	}
	opened, err := os.OpenRoot(name)
	if err != nil {
		return nil, fmt.Errorf("open root: %w", err)
	}
	r := &Root{Root: opened, dir: real, key: "file", ignoresCase: ignoresCase(opened)}
	r.key = r.keyOf(real)
	return r, nil
}

// OpenShared opens a directory that several machines share, perhaps at different paths. Its keys begin with the name in place of
// the path, so all machines must use the same name. The keys ignore letter case, because one of the
// machines can.
func OpenShared(name, dir string) (*Root, error) {
	r, err := OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	r.key, r.ignoresCase = "file", true
	r.key = r.keyOf(name)
	return r, nil
}

// At returns a view of the root for tools whose working directory is dir, which must be inside the
// root but need not exist. The view joins relative paths to dir, as [filepath.Join] does, so they
// can lead out of dir but not out of the root. Keys, [Path].Rel and the methods of [os.Root] are
// the same as for r.
//
// The view opens nothing and needs no Close. Closing it closes r.
func (r *Root) At(dir string) (*Root, error) {
	if _, err := r.Follow(dir); err != nil {
		return nil, err
	}
	// The links in dir stay unresolved, so that each call follows and claims them.
	names, err := r.names(dir)
	if err != nil {
		return nil, fmt.Errorf("path %q: %w", dir, err)
	}
	view := *r
	view.base = filepath.Join(names...)
	return &view, nil
}

// Reads classifies a call that reads the files or directories at the paths. It is made for [tool.Spec].Classify.
// The claim on a directory includes everything below it, here and in [Root.Writes].
func (r *Root) Reads(paths ...string) (plan.Call, error) { return r.classify(plan.Read, paths) }

// Writes classifies a call that writes the files or directories at the paths, or creates them. In the body of the call, open the
// Rel of [Root.Follow]: a path that is absolute, or leads over an absolute link, cannot be opened as it is.
func (r *Root) Writes(paths ...string) (plan.Call, error) { return r.classify(plan.Write, paths) }

func (r *Root) classify(access plan.Access, paths []string) (plan.Call, error) {
	c := plan.Call{ConcurrencySafe: len(paths) > 0}
	for _, path := range paths {
		p, err := r.Follow(path)
		if err != nil {
			return plan.Call{}, err
		}
		c.Claims = append(c.Claims, p.Claims(access)...)
	}
	return c, nil
}

// A Path is where a path leads.
type Path struct {
	Rel string // relative to the root, with slashes and without links; "." is the root

	Key    string
	links  []link   // on the way
	passed []string // the keys of names that the target of a link enters and leaves again
}

type link struct {
	key string
	// replaced is the key of the path if a directory takes the place of the link. If the path leaves that directory again, it is
	// the key of the root, because other links can then lead it anywhere.
	replaced string
}

// Claims returns the claims of a call that uses the path. They include everything below it, because it can turn out to be a
// directory, the links on the way, and what the path leads to if an earlier call replaces one of them.
func (p Path) Claims(access plan.Access) []plan.Claim {
	claims := []plan.Claim{{Key: p.Key, Access: access, Tree: true}}
	for _, l := range p.links {
		claims = append(claims, plan.Claim{Key: l.key, Access: plan.Read}, plan.Claim{Key: l.replaced, Access: access, Tree: true})
	}
	for _, key := range p.passed { // a tree, because a write below it creates it
		claims = append(claims, plan.Claim{Key: key, Access: plan.Read, Tree: true})
	}
	return claims
}

// Follow returns where a path leads, which need not exist.
func (r *Root) Follow(path string) (Path, error) { return r.resolve(path, true) }

// NoFollow returns where a path leads without following a link at its end. It is for calls that move or remove the link
// itself.
func (r *Root) NoFollow(path string) (Path, error) { return r.resolve(path, false) }

// ErrOutside is wrapped by the error for a path that leads out of the root.
var ErrOutside = errors.New("it leads out of the root")

var (
	errInvalid = errors.New("want a path such as src/a.go, or . for the root")
	errTooLong = errors.New("it has too many names or links")
	errHome    = errors.New("~ is not expanded: write a path from the root, or ./~ for a file named ~")
	errShort   = errors.New("it has a short name: use the whole name")
)

// maxSteps bounds the names and links that are looked at for a path.
const maxSteps = 255

// resolve follows a path name by name. All access is through the [os.Root], so that what it finds is what a body will find.
func (r *Root) resolve(start string, follow bool) (Path, error) {
	rest, err := r.names(start)
	var links []link
	var passed []string
	at, exists := ".", true
	for steps := 0; err == nil && len(rest) > 0; steps++ {
		name := rest[0]
		rest = rest[1:]
		next := path.Join(at, name)
		if name != ".." && slices.Contains(rest, "..") { // the system fails if it is no directory
			passed = append(passed, r.keyOf(next))
		}
		switch {
		case steps+len(rest) >= maxSteps:
			err = errTooLong
			continue
		case next == "..": // the target of a link leads out of the root, and perhaps back
			at = "."
			rest, err = r.enter(filepath.Dir(r.dir), rest)
			continue
		case name == "..":
			at, exists = next, true
			continue
		case !exists || len(rest) == 0 && !follow:
			at = next
			continue
		}
		var target string
		if target, exists, err = r.look(next); target == "" {
			at = next
			continue
		}
		l := link{key: r.keyOf(next), replaced: r.key}
		if !slices.Contains(rest, "..") {
			l.replaced = r.keyOf(next + "/" + strings.Join(rest, "/"))
		}
		links = append(links, l)
		if os.IsPathSeparator(target[0]) && !filepath.IsAbs(target) { // \a on Windows
			target = filepath.VolumeName(r.dir) + target
		}
		if filepath.IsAbs(target) {
			at = "."
			rest, err = r.enter(target, rest)
		} else {
			rest = append(split(target), rest...)
		}
	}
	if err != nil {
		var cause *fs.PathError // names other paths
		if errors.As(err, &cause) {
			err = cause.Err
		}
		return Path{}, fmt.Errorf("path %q: %w", start, err)
	}
	return Path{Rel: at, Key: r.keyOf(at), links: links, passed: passed}, nil
}

// look returns whether a name exists, and its target if it is a link.
func (r *Root) look(name string) (target string, exists bool, err error) {
	isLink, err := links.Is(r.Root, name)
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR):
		return "", false, nil
	case isLink:
		target, err = r.Readlink(name)
	case err == nil && strings.Contains(path.Base(name), "~") && !r.lists(name):
		err = errShort
	}
	return target, true, err
}

// lists reports whether a directory lists a name. Windows also finds files by short names such as PROGRA~1, which it does not
// list.
func (r *Root) lists(name string) bool {
	dir, err := r.Open(path.Dir(name))
	if err != nil {
		return false
	}
	defer dir.Close()
	names, err := dir.Readdirnames(-1)
	return err == nil && slices.ContainsFunc(names, func(n string) bool { return Fold(n) == Fold(path.Base(name)) })
}

// names returns the names in a path, from the root on.
func (r *Root) names(path string) ([]string, error) {
	if path == "" || strings.Contains(path, "\x00") {
		return nil, errInvalid
	}
	if first, _, _ := strings.Cut(filepath.ToSlash(path), "/"); first == "~" {
		return nil, errHome
	}
	path = filepath.Clean(filepath.FromSlash(withDrive(path)))
	if filepath.IsAbs(path) {
		return r.enter(path, nil)
	}
	if filepath.VolumeName(path) != "" || os.IsPathSeparator(path[0]) { // C:a and \a on Windows
		return nil, ErrOutside
	}
	path = filepath.Join(r.base, path)
	if !filepath.IsLocal(path) {
		return nil, ErrOutside
	}
	return split(path), nil
}

// enter returns the names behind the root in an absolute path and the names that follow it.
func (r *Root) enter(abs string, rest []string) ([]string, error) {
	if onShare(abs) && !sameVolume(abs, r.dir) && !sameVolume(abs, r.Name()) {
		return nil, ErrOutside // to look there, Windows would log in to a server that a model has named
	}
	root, err := r.Stat(".")
	if err != nil {
		return nil, err
	}
	at := filepath.VolumeName(abs) + string(filepath.Separator)
	rest = append(split(abs[len(at)-1:]), rest...)
	for {
		info, err := os.Stat(at)
		switch {
		case err != nil || !info.IsDir(): // on Windows, SameFile would open the file
			return nil, ErrOutside
		case os.SameFile(info, root):
			return rest, nil
		case len(rest) == 0:
			return nil, ErrOutside
		}
		at += rest[0] + string(filepath.Separator) // not joined: behind a link, ".." is the parent of its target
		rest = rest[1:]
	}
}

// split returns the names in a path, except for those that change nothing.
func split(path string) []string {
	return slices.DeleteFunc(strings.Split(filepath.ToSlash(path), "/"), func(name string) bool { return name == "" || name == "." })
}

// keyOf returns the key of a path below the root.
func (r *Root) keyOf(path string) string {
	names := []string{r.key}
	for _, name := range split(path) {
		if r.ignoresCase {
			name = Fold(name)
		}
		names = append(names, norm.NFC.String(name))
	}
	return strings.Join(names, "/")
}

// ignoresCase reports whether names are one file if they differ only in letter case. If it cannot find out, it says yes.
func ignoresCase(root *os.Root) bool {
	if runtime.GOOS == "windows" { // finding out would open a file that another process may replace
		return true
	}
	if dir, err := root.Open("."); err == nil {
		defer dir.Close()
		names, _ := dir.Readdirnames(100)
		for _, name := range names {
			if same, ok := sameInCapitals(root.FS(), name); ok {
				return same
			}
		}
	}
	name := ".keywave-" + rand.Text()
	file, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return true
	}
	file.Close()
	defer root.Remove(name)
	same, ok := sameInCapitals(root.FS(), name)
	return same || !ok
}

// sameInCapitals reports whether a name in capitals is the same file: it is found, but the two are
// not both listed. Inode numbers cannot tell, because some drivers give each spelling its own. It is
// not ok if that cannot be told, as with letters that only some file systems know.
func sameInCapitals(dir fs.FS, name string) (same, ok bool) {
	capitals := strings.ToUpper(name)
	if capitals == name || strings.ContainsFunc(name, func(r rune) bool { return r >= 0x80 }) {
		return false, false
	}
	if _, err := fs.Lstat(dir, capitals); err != nil {
		_, gone := fs.Lstat(dir, name)
		return false, gone == nil && errors.Is(err, fs.ErrNotExist)
	}
	entries, err := fs.ReadDir(dir, ".")
	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool {
		return e.Name() != name && e.Name() != capitals
	})
	return len(entries) < 2, err == nil
}
