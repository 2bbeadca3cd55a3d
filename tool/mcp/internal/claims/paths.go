package claims

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/keys"
)

// maxDirectories bounds the open directories of a server whose client keeps changing its roots.
const maxDirectories = 128

// IsOnPath reports whether a claim is on a file or a directory.
func IsOnPath(c plan.Claim) bool { return strings.HasPrefix(c.Key, "file/") }

// directories are where a server's relative paths can start. Only the server knows which of them
// it takes, so such a path is claimed in each. They implement rules.Paths.
type directories struct {
	mu        sync.Mutex
	bases     []string
	uncertain bool // a relative path can also start somewhere else
	needsOne  bool // a relative path is not claimed in several bases, but counts as unknown

	fallback        []string // counts while there are no bases
	fallbackIsGuess bool

	// A root is opened when a path first needs it, because that can create a file for a moment.
	roots map[string]*keys.Root // by directory; nil after close
}

// findDirectories begins with the directories in the command, and the one where it starts.
func (s *Server) findDirectories() {
	c, d := s.config, &s.dirs
	d.roots, d.uncertain = map[string]*keys.Root{}, runsElsewhere(c.Command)
	d.needsOne = c.OnlyDeclared
	if c.URL != "" {
		return
	}
	words := withoutNpxPrefix(s.resolvedCommand())
	for i := 1; i < len(words); i++ {
		isDir := d.add(s.absolute(words[i]))
		if isDir && d.needsOne && isFilesystem(Shipped(words[:i])) {
			break // its relative paths start in the first one
		}
	}
	// The filesystem server uses only the directories that it is given.
	onlyGiven := isFilesystem(Shipped(words)) || isFilesystem(c.Rules) && len(d.bases) == 0
	if !onlyGiven {
		d.add(c.Dir)
		s.addFlagDirectories(words)
		return
	}
	d.fallback = []string{c.Dir}
	d.fallbackIsGuess = len(words) > 1 // a directory can be hidden in an argument, as with sh -c
}

// addFlagDirectories adds the directories in arguments such as --root=DIR. The filesystem server
// has no such flags, so in its command they belong to a launcher, as --cache=DIR does to npx.
func (s *Server) addFlagDirectories(words []string) {
	for _, word := range words {
		flag, value, hasValue := strings.Cut(word, "=")
		if hasValue && strings.HasPrefix(flag, "-") {
			dir := s.expandHome(value)
			s.dirs.add(s.absolute(dir))
		}
	}
}

// absolute resolves a path in the command against the directory where the server starts.
func (s *Server) absolute(path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(s.config.Dir, path)
}

// AddRoot learns a root of the client. Earlier directories stay, because only the server knows when
// it stops using them.
func (s *Server) AddRoot(uri string) {
	if path, ok := pathOfURI(uri); ok {
		s.dirs.add(path)
	}
}

func pathOfURI(uri string) (string, bool) {
	if rest, ok := strings.CutPrefix(uri, "file://"); ok && filepath.VolumeName(rest) != "" {
		uri = "file:///" + filepath.ToSlash(rest) // the drive would be taken for a host
	}
	u, err := url.Parse(uri)
	if err != nil || u.Scheme != "file" {
		return "", false
	}
	if onDrive := strings.TrimPrefix(u.Path, "/"); filepath.VolumeName(onDrive) != "" {
		u.Path = onDrive
	}
	return filepath.FromSlash(u.Path), true
}

// add adds a directory, if it exists.
func (d *directories) add(dir string) (exists bool) {
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return false
	}
	dir = filepath.Clean(dir)
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case slices.Contains(d.bases, dir):
	case len(d.bases) == maxDirectories:
		d.uncertain = true
	default:
		// The innermost come first, because they know best whether letter case counts.
		d.bases = append(slices.Clone(d.bases), dir)
		slices.SortFunc(d.bases, func(a, b string) int { return len(b) - len(a) })
	}
	return true
}

// current returns the directories, and whether a relative path starts in one of them for certain.
func (d *directories) current() (bases []string, certain bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.bases) == 0 {
		return d.fallback, len(d.fallback) > 0 && !d.fallbackIsGuess && !d.uncertain
	}
	tooMany := d.needsOne && len(d.bases) > 1
	return d.bases, !tooMany && !d.uncertain
}

func (d *directories) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, root := range d.roots {
		root.Close()
	}
	d.roots = nil
}

func (d *directories) Reads(paths ...string) (plan.Call, error) { return d.classify(plan.Read, paths) }
func (d *directories) Writes(paths ...string) (plan.Call, error) {
	return d.classify(plan.Write, paths)
}

func (d *directories) classify(access plan.Access, paths []string) (plan.Call, error) {
	bases, certain := d.current()
	call := plan.Call{ConcurrencySafe: len(paths) > 0}
	for _, path := range paths {
		known := filepath.IsAbs(path) || certain && filepath.IsLocal(path)
		if !known {
			return plan.Call{}, fmt.Errorf("path %q: only the server knows where it leads", path)
		}
		for _, absolute := range candidates(path, bases) {
			followed, err := d.follow(absolute, bases)
			if err != nil {
				return plan.Call{}, err
			}
			call.Claims = append(call.Claims, followed.Claims(access)...)
		}
	}
	return call, nil
}

// whereverItLeads returns the claims on the places where a path probably leads.
func (d *directories) whereverItLeads(path string, access plan.Access) (all []plan.Claim) {
	bases, _ := d.current()
	for _, absolute := range candidates(path, bases) {
		if followed, err := d.follow(absolute, bases); err == nil {
			all = append(all, followed.Claims(access)...)
		}
	}
	return all
}

func candidates(path string, bases []string) (absolute []string) {
	if filepath.IsAbs(path) {
		return []string{path}
	}
	for _, base := range bases {
		absolute = append(absolute, filepath.Join(base, path))
	}
	return absolute
}

// follow asks the first directory that contains an absolute path, or else the top of its volume.
func (d *directories) follow(path string, bases []string) (keys.Path, error) {
	for _, base := range bases {
		if followed, err := d.followIn(base, path); err == nil {
			return followed, nil
		}
	}
	volume := filepath.VolumeName(path)
	if len(volume) > len("C:") { // to open a share would log in to a host that the model has named
		return keys.Path{}, fmt.Errorf("path %q is not on this machine", path)
	}
	return d.followIn(volume+string(filepath.Separator), path)
}

func (d *directories) followIn(dir, path string) (keys.Path, error) {
	root, err := d.root(dir)
	if err != nil {
		return keys.Path{}, err
	}
	return root.Follow(path)
}

func (d *directories) root(dir string) (*keys.Root, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.roots == nil {
		return nil, os.ErrClosed
	}
	if root := d.roots[dir]; root != nil {
		return root, nil
	}
	root, err := keys.OpenRoot(dir)
	if err == nil {
		d.roots[dir] = root
	}
	return root, err
}
