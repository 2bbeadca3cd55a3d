package keys

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/internal/ostest"
)

// tree returns the real path of a new directory with these entries: "d/" is a directory, "f" a file, "l -> t" a link.
func tree(t testing.TB, entries ...string) string {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	fill(t, dir, entries...)
	return dir
}

func fill(t testing.TB, dir string, entries ...string) {
	t.Helper()
	for _, e := range entries {
		name, target, link := strings.Cut(e, " -> ")
		path := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		switch {
		case link:
			ostest.NeedSymlinks(t)
			require.NoError(t, os.Symlink(target, path))
		case strings.HasSuffix(name, "/"):
			require.NoError(t, os.MkdirAll(path, 0o755))
		default:
			require.NoError(t, os.WriteFile(path, []byte(name), 0o644))
		}
	}
}

func open(t testing.TB, dir string) *Root {
	t.Helper()
	r, err := OpenRoot(dir)
	require.NoError(t, err)
	t.Cleanup(func() { r.Close() })
	return r
}

func follow(t testing.TB, r *Root, path string) Path {
	t.Helper()
	p, err := r.Follow(path)
	require.NoError(t, err, path)
	p.links = nil
	return p
}

func TestFollow(t *testing.T) {
	ostest.NeedUnix(t, "one root directory for all paths")
	dir := tree(t, "a/b/f", "alias -> a", "a/up -> ../a/b", "dangling -> a/new/deep", "link -> gone/../other", "other -> a")
	fill(t, dir, "abs -> "+dir+"/a/b", "far -> /", "out -> ../"+filepath.Base(dir)+"/a")
	r := open(t, dir)
	for path, rel := range map[string]string{
		".": ".", "./": ".", "a/..": ".", dir: ".",
		"a/b/f": "a/b/f", "./a//b/./f/": "a/b/f", "a/x/../b/f": "a/b/f", dir + "/a/b/f": "a/b/f",
		"alias/b/f": "a/b/f", "alias/up/f": "a/b/f", dir + "/alias/b/f": "a/b/f",
		"abs/f": "a/b/f", "far" + dir + "/a/b/f": "a/b/f", "out/b": "a/b", // out of the root and back
		"alias/new/deep/er": "a/new/deep/er", "dangling/x": "a/new/deep/x", "link": "a", "a/b/f/below": "a/b/f/below",
		`a\b`: `a\b`, "a/b c\n": "a/b c\n", "\xff": "\xff", "..x": "..x", "...": "...", "a~1": "a~1",
		"./~": "~", "a/~": "a/~", "~$a.docx": "~$a.docx",
	} {
		if path == "\xff" && !ostest.HasRawNames(t) {
			continue
		}
		p := follow(t, r, path)
		assert.Equal(t, rel, p.Rel, path)
		names := strings.Split(strings.TrimSuffix("file"+dir+"/"+rel, "/."), "/")
		for i, name := range names {
			if r.ignoresCase {
				names[i] = Fold(name)
			}
		}
		assert.Equal(t, strings.Join(names, "/"), p.Key, path)
	}
}

func TestPathsThatAreRefused(t *testing.T) {
	ostest.NeedUnix(t, "one root directory for all paths")
	outside := tree(t, "secret")
	dir := tree(t, "a/f", "loop -> loop2", "loop2 -> a/../loop", "self -> self/x", "a/rel -> ../../outside", "far -> /", "chain -> out")
	fill(t, dir, "out -> "+outside)
	r := open(t, dir)
	for want, paths := range map[string][]string{
		"it leads out of the root": {"..", "../x", "a/../../x", "/", "/etc/passwd", outside + "/secret", "out", "out/missing", "chain/secret",
			"a/rel/x", "far/etc", filepath.Dir(dir), dir + "x", "../" + filepath.Base(dir) + "/a/f"},
		"it has too many names or links": {"loop", "loop2/x", "self", strings.Repeat("d/", 300)},
		"~ is not expanded":              {"~", "~/todo.txt"},
		"want a path":                    {"", "a\x00"},
		"too long":                       {strings.Repeat("n", 300)},
	} {
		for _, path := range paths {
			c, err := r.Writes(path)
			require.ErrorContains(t, err, want, path)
			assert.NotContains(t, strings.ReplaceAll(err.Error(), path, ""), filepath.Dir(dir), "no other path in the error")
			assert.True(t, c.Exclusive())
		}
	}
	for _, dir := range []string{dir + "/missing", dir + "/a/f"} {
		_, err := OpenRoot(dir)
		require.Error(t, err)
	}
}

// A call that removes a link conflicts with every call through it, whether it is classified before or after.
func TestCallsClaimTheLinksOnTheirWay(t *testing.T) {
	dir := tree(t, "target/", "alias -> target", "two -> alias", "in/out -> ../target", "in/up -> out/../next/f", "in/next -> ../other")
	r := open(t, dir)
	write := func(path string) plan.Call {
		c, err := r.Writes(path)
		require.NoError(t, err)
		return c
	}
	remove := func(path string) plan.Call {
		p, err := r.NoFollow(path)
		require.NoError(t, err)
		require.Equal(t, path, p.Rel)
		return plan.Call{ConcurrencySafe: true, Claims: p.Claims(plan.Write)}
	}
	assert.True(t, plan.Conflict(remove("alias"), write("alias/x")))
	assert.True(t, plan.Conflict(remove("alias"), write("two/x")))
	assert.False(t, plan.Conflict(remove("two"), write("alias/x")))
	assert.False(t, plan.Conflict(write("alias/x"), write("two/y")), "two files through one link")
	assert.True(t, plan.Conflict(write("other/f"), write("in/up")), "where in/next leads if a directory replaces in/out")

	before := write("alias/x")
	require.NoError(t, os.Remove(filepath.Join(dir, "alias")))
	assert.True(t, plan.Conflict(before, write("alias/x")))
}

func TestRootsAgree(t *testing.T) {
	ostest.NeedUnix(t, "one root directory for all paths")
	dir := tree(t, "a/b/f", "l -> a/b")
	want := follow(t, open(t, dir), "a/b/f").Key
	assert.Equal(t, want, follow(t, open(t, dir+"/a"), "b/f").Key)
	assert.Equal(t, want, follow(t, open(t, dir+"/l"), "f").Key)
	top := open(t, "/")
	if top.ignoresCase == open(t, dir).ignoresCase { // a limit that the package doc states
		assert.Equal(t, want, follow(t, top, dir+"/a/b/f").Key)
	}
	assert.Equal(t, Path{Rel: ".", Key: "file"}, follow(t, top, "/"))
}

// A root stays with its directory, as its files do.
func TestReplacedRoot(t *testing.T) {
	ostest.NeedUnix(t, "moving an open directory")
	dir := tree(t, "p/a", "p/b")
	r := open(t, dir+"/p")
	require.NoError(t, os.Rename(dir+"/p", dir+"/moved"))
	fill(t, dir, "p/a -> b")
	assert.Equal(t, "a", follow(t, r, "a").Rel)
	_, err := r.Follow(dir + "/p/a")
	require.ErrorIs(t, err, ErrOutside)
}

// anyCase finds a file by every spelling, without a common inode number, as exfat-fuse does.
type anyCase struct{ files fs.FS }

func (a anyCase) Open(name string) (fs.File, error) { return a.files.Open(strings.ToLower(name)) }

func TestCaseIsIgnoredIfANameIsFoundButNotListed(t *testing.T) {
	one := fstest.MapFS{"list.txt": {}}
	for i, dir := range []fs.FS{anyCase{one}, one, fstest.MapFS{"list.txt": {}, "LIST.TXT": {}}} {
		same, ok := sameInCapitals(dir, "list.txt")
		assert.True(t, ok, i)
		assert.Equal(t, i == 0, same, i)
	}
}

func TestFold(t *testing.T) {
	for want, names := range map[string][]string{
		".git":      {".git", ".GIT", ".g\u200cit", ".git. ."},
		"caf\u00e9": {"CAF\u00c9", "cafe\u0301"},
		"strasse":   {"STRASSE", "stra\u00dfe"},
		"...":       {"..."},
	} {
		for _, name := range names {
			assert.Equal(t, want, Fold(name), "%q", name)
		}
	}
}

// In random trees with links, paths to one file have one key. A path leads where the system follows it, and creating a
// file does not change its key.
func TestOneFileHasOneKey(t *testing.T) {
	base, n := tree(t), 0
	name := rapid.SampledFrom([]string{"a", "b", "A", "l", "m", "..", ".", "caf\u00e9", "cafe\u0301"})
	path := rapid.Custom(func(t *rapid.T) string { return strings.Join(rapid.SliceOfN(name, 1, 4).Draw(t, "names"), "/") })
	rapid.Check(t, func(rt *rapid.T) {
		n++
		dir := filepath.Join(base, fmt.Sprint(n))
		require.NoError(rt, os.Mkdir(dir, 0o755))
		defer os.RemoveAll(dir)
		for range rapid.IntRange(0, 12).Draw(rt, "entries") { // some of them fail, which is fine
			p := filepath.Join(dir, filepath.Join("/", path.Draw(rt, "entry")))
			switch target := path.Draw(rt, "target"); rapid.IntRange(0, 3).Draw(rt, "kind") {
			case 0:
				os.MkdirAll(p, 0o755)
			case 1:
				if f, err := os.OpenFile(p, os.O_CREATE|os.O_EXCL, 0o644); err == nil {
					f.Close()
				}
			case 2:
				os.Symlink(target, p)
			case 3:
				os.Symlink(filepath.Join(dir, filepath.Join("/", target)), p)
			}
		}
		r, err := OpenRoot(dir)
		require.NoError(rt, err)
		defer r.Close()
		keys := map[string]os.FileInfo{}
		for range 8 {
			p := path.Draw(rt, "path")
			got, err := r.Follow(p)
			if err != nil {
				continue
			}
			at := filepath.Join(dir, got.Rel)
			if _, err := os.Lstat(at); err != nil && (os.MkdirAll(filepath.Dir(at), 0o755) != nil || os.WriteFile(at, nil, 0o644) != nil) {
				continue
			}
			again, err := r.Follow(p)
			require.NoError(rt, err)
			require.Equal(rt, got.Key, again.Key, "%q after it was created", p)
			here, err := os.Stat(at)
			require.NoError(rt, err)
			if there, err := os.Stat(filepath.Join(dir, p)); err == nil { // else ".." follows a missing name
				require.True(rt, os.SameFile(here, there), "%q leads elsewhere than to %q", p, got.Rel)
			}
			for key, other := range keys {
				require.False(rt, key != got.Key && os.SameFile(here, other), "%q and %q", key, got.Key)
			}
			keys[got.Key] = here
		}
	})
}

// Any path is refused, or leads to a place below the root that it still names when it is spelled as the result says.
func FuzzFollow(f *testing.F) {
	dir := tree(f, "a/b/f", "c/", "alias -> a", "a/up -> ../c", "c/new -> ../a/missing", "dangling -> c/x", "loop -> loop", "out -> /", "rel -> ../..")
	r := open(f, dir)
	for _, s := range []string{"a/b/f", "alias/up/new/x", "out" + dir + "/a", "rel", "loop", "", "\x00", "a\\b", "dangling/..", "//a", "\xff/../a"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, path string) {
		p, err := r.Follow(path)
		if err != nil {
			require.Zero(t, p)
			return
		}
		require.True(t, filepath.IsLocal(p.Rel))
		require.Equal(t, Path{Rel: p.Rel, Key: p.Key}, follow(t, r, "./"+p.Rel))
		_, err = r.Lstat(p.Rel)
		require.NotErrorIs(t, err, ErrOutside)
	})
}
