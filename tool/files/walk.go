package files

import (
	"context"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/tool/internal/git"
	"github.com/keywave-go/keywave/tool/internal/links"
)

// A node is a file, a directory or a link that a walk has found.
type node struct {
	rel  string
	mode fs.FileMode
	in   directory // that has it; it is open during the visit
}

// A walker visits everything below a path, or the path itself if it is a file. Directories come
// before their entries, which are sorted by name. It does not follow links.
type walker struct {
	*workspace
	all     bool             // also what is ignored
	visit   func(node) error // [fs.SkipDir] leaves out what is below
	unread  func(rel string, err error)
	ignored func(node) // is called for what a rule leaves out
	link    func(node) // is called for each other link, before its visit
}

// walk visits all that can be read at and below a path, including what is ignored.
func (w *workspace) walk(ctx context.Context, rel string, visit func(rel string, mode fs.FileMode) error) error {
	visitNode := func(n node) error { return visit(n.rel, n.mode) }
	all := walker{workspace: w, all: true, visit: visitNode, unread: func(string, error) {}, link: func(node) {}}
	return all.run(ctx, rel)
}

func (w walker) run(ctx context.Context, rel string) error {
	info, err := w.root.Lstat(rel)
	if err != nil {
		return err
	}
	parent, err := w.openDir(path.Dir(rel))
	if err != nil {
		return err
	}
	defer parent.close()
	start := node{rel, info.Mode(), parent}
	if !info.IsDir() {
		return w.visit(start)
	}
	var ignore ignorer
	if !w.all {
		ignore = w.ignorerAt(ctx, rel)
	}
	return w.enter(ctx, start, ignore)
}

// ignorerIn returns the ignorer for the entries of a directory. In a nested repository, the rules
// of the outer one end.
func (w walker) ignorerIn(ctx context.Context, dir string, entries []fs.DirEntry, outer ignorer) ignorer {
	has := func(name string) bool {
		return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return strings.EqualFold(e.Name(), name) })
	}
	ignore := outer
	if has(".git") && git.IsTop(w.absolute(dir)) {
		ignore = w.ignorerAt(ctx, dir)
	}
	if has(ignoreFile) {
		ignore.rules = w.withRules(ctx, ignore.rules, dir)
	}
	return ignore
}

func (w walker) enter(ctx context.Context, n node, ignore ignorer) error {
	var entries []fs.DirEntry
	dir, err := n.in.sub(path.Base(n.rel))
	if err == nil {
		defer dir.close()
		entries, err = dir.entries()
	}
	if err != nil {
		w.unread(n.rel, err)
		return nil
	}
	slices.SortFunc(entries, byName)
	if !w.all {
		ignore = w.ignorerIn(ctx, n.rel, entries, ignore)
	}
	prefix := strings.TrimPrefix(n.rel+"/", "./")
	for _, e := range entries {
		child := node{prefix + e.Name(), e.Type(), dir}
		if !w.all && e.Name() == ".git" {
			continue
		}
		skipped, inner := ignore.check(child.rel, e.IsDir())
		if skipped {
			w.ignored(child)
			continue
		}
		if w.isLink(child) {
			w.link(child)
		}
		err := ctx.Err()
		if err == nil {
			err = w.visit(child)
		}
		if err == nil && e.IsDir() {
			err = w.enter(ctx, child, inner)
		}
		if err != nil && err != fs.SkipDir {
			return err
		}
	}
	return nil
}

// isLink asks the system only about an irregular file, which is how Windows lists a junction.
func (w walker) isLink(n node) bool {
	if n.mode&fs.ModeIrregular == 0 {
		return n.mode&fs.ModeSymlink != 0
	}
	isJunction, _ := links.Is(w.root.Root, n.rel) // an error only leaves it out of a note
	return isJunction
}
