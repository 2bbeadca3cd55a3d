package files

import (
	"context"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/keywave-go/keywave/tool/internal/git"
)

// An ignorer decides which entries of a directory a search skips. Its paths are relative to the
// root.
type ignorer struct {
	rules []rule

	// tracked returns the sorted files of the repository, to which no rule applies. Outside of a
	// repository it is nil.
	tracked func() []string

	// inIgnored says that the directory is ignored, and was entered only for its tracked files.
	inIgnored bool
}

// check reports whether an entry is skipped, and returns the ignorer for what is in it.
func (g ignorer) check(rel string, isDir bool) (skipped bool, inner ignorer) {
	g.inIgnored = g.inIgnored || isIgnored(g.rules, rel, isDir)
	return g.inIgnored && !g.tracks(rel), g
}

// tracks reports whether git tracks a path or something below it.
func (g ignorer) tracks(rel string) bool {
	if g.tracked == nil {
		return false
	}
	paths := g.tracked()
	_, found := slices.BinarySearch(paths, rel)
	next, _ := slices.BinarySearch(paths, rel+"/")
	return found || next < len(paths) && strings.HasPrefix(paths[next], rel+"/")
}

func (w *workspace) absolute(rel string) string {
	return filepath.Join(w.root.Name(), filepath.FromSlash(rel))
}

// ignorerAt returns the ignorer for a search that starts in a directory, without the rules of that
// directory's own .gitignore. Rules count from the top of the nearest repository, or from the root.
func (w *workspace) ignorerAt(ctx context.Context, start string) ignorer {
	var g ignorer
	dir := "."
	if top, found := git.Top(w.absolute(start)); found {
		g, dir = w.ignorerOfRepository(ctx, top, start)
	}
	for dir != start {
		g.rules = w.withRules(ctx, g.rules, dir)
		name, _, _ := strings.Cut(below(dir, start), "/")
		dir = path.Join(dir, name)
	}
	return g
}

// ignorerOfRepository returns an ignorer with the rules that are in no .gitignore of the root, and
// the highest directory of the root that belongs to the repository.
func (w *workspace) ignorerOfRepository(ctx context.Context, top, start string) (g ignorer, dir string) {
	g.tracked = sync.OnceValue(func() []string {
		inRepository := relative(top, w.absolute(start))
		paths := git.Tracked(ctx, top, inRepository)
		for i, p := range paths {
			paths[i] = path.Join(start, below(inRepository, p))
		}
		return paths
	})
	var excludes string
	for _, file := range w.excludeFiles(ctx, top) {
		excludes += readRules(file, os.Stat) + "\n"
	}
	dir = relative(w.root.Name(), top)
	if filepath.IsLocal(dir) {
		g.rules = parseIgnore(dir, excludes)
		return g, dir
	}
	g.rules = rulesAbove(top, relative(top, w.root.Name()), parseIgnore(".", excludes))
	return g, "."
}

// excludeFiles is [git.ExcludeFiles], which takes longer than a small search, with a cache.
func (w *workspace) excludeFiles(ctx context.Context, top string) []string {
	if paths, ok := w.excludes.Load(top); ok {
		return paths.([]string)
	}
	paths := git.ExcludeFiles(ctx, top)
	if ctx.Err() == nil {
		w.excludes.Store(top, paths)
	}
	return paths
}

// rulesAbove adds the rules of the directories between the top of a repository and the root, which
// is relative to top. If they ignore the root itself, it is no part of the repository, and none of
// them apply: a repository in the home directory often ignores "*".
func rulesAbove(top, root string, rules []rule) []rule {
	dir := "."
	for name := range strings.SplitSeq(root, "/") {
		text := readRules(filepath.Join(top, dir, ignoreFile), os.Lstat)
		rules = append(rules, parseIgnore(dir, text)...)
		dir = path.Join(dir, name)
		if isIgnored(rules, dir, true) {
			return nil
		}
	}
	for i, r := range rules {
		rules[i].dir, rules[i].toRoot = ".", below(r.dir, root)+"/"
	}
	return rules
}

// readRules returns the text of an ignore file that can be outside of the root, or "".
func readRules(file string, stat func(string) (fs.FileInfo, error)) string {
	info, err := stat(file)
	if err != nil || !info.Mode().IsRegular() || info.Size() > maxIgnore {
		return ""
	}
	data, _ := os.ReadFile(file) // git also goes on without a file that it cannot read
	return strings.TrimPrefix(string(data), "\ufeff")
}

// relative returns the path from one directory to another, with slashes. One contains the other.
func relative(from, to string) string {
	rel, _ := filepath.Rel(from, to)
	return filepath.ToSlash(rel)
}
