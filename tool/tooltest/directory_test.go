package tooltest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/failing"
	"github.com/keywave-go/keywave/tool/internal/ostest"
	"github.com/keywave-go/keywave/tool/keys"
)

var project = fstest.MapFS{"a.txt": {}, "src/b.txt": {}}

type pathArgs struct {
	Path string `json:"path"`
}

func callWithPath(name string, elements ...string) tool.Call {
	return tool.Call{Name: name, Arguments: encode(pathArgs{filepath.Join(elements...)})}
}

// onAbsolutePath returns a tool that refuses relative paths.
func onAbsolutePath[Out any](name, dir string, claims func(...string) (plan.Call, error), run func(string) (Out, error)) (*tool.Tool, error) {
	return tool.New(tool.Spec[pathArgs, Out]{
		Name:     name,
		Classify: func(in pathArgs) (plan.Call, error) { return claims(in.Path) },
		Run: func(_ context.Context, in pathArgs) (out Out, err error) {
			relative, err := filepath.Rel(dir, in.Path)
			if err != nil {
				return out, err
			}
			return run(filepath.ToSlash(relative))
		},
	})
}

// shallowListing returns a write, and a listing that claims only its folder.
func shallowListing(root *keys.Root, dir string) ([]*tool.Tool, error) {
	withoutTree := func(paths ...string) (plan.Call, error) {
		call, err := root.Reads(paths...)
		for i := range call.Claims {
			call.Claims[i].Tree = false
		}
		return call, err
	}
	list, listErr := onAbsolutePath("list", dir, withoutTree, func(name string) (int, error) {
		entries, err := fs.ReadDir(root.FS(), name)
		return len(entries), err
	})
	write, writeErr := onAbsolutePath("write", dir, root.Writes, func(name string) (string, error) {
		return "done", root.WriteFile(name, []byte("text"), 0o600)
	})
	return []*tool.Tool{list, write}, errors.Join(listErr, writeErr)
}

func TestAbsoluteExamplesFindAListingThatClaimsOnlyItsFolder(t *testing.T) {
	for _, listed := range []string{".", "src"} {
		for _, written := range []string{"a.txt", "src/b.txt", "c.txt"} {
			world := Directory(project)
			dir := world.Spellings(".")[0]
			world.Examples = []tool.Call{callWithPath("list", dir, listed), callWithPath("write", dir, written)}
			report := failing.Report(t, func(t testing.TB) {
				Check(t, world, func(root *keys.Root) ([]*tool.Tool, error) { return shallowListing(root, dir) })
			})
			assert.Contains(t, report, "claims too little", "list %s, write %s", listed, written)
		}
	}
}

func TestAnExampleThatReadsABackupFindsItsMissingClaim(t *testing.T) {
	world := Directory(project)
	dir := world.Spellings(".")[0]
	world.Examples = []tool.Call{
		callWithPath("read", dir, "a.txt"), callWithPath("backup", dir, "a.txt"), callWithPath("read", dir, "a.txt.bak"),
	}
	tools := func(root *keys.Root) ([]*tool.Tool, error) {
		read, readErr := onAbsolutePath("read", dir, root.Reads, root.ReadFile)
		backup, backupErr := onAbsolutePath("backup", dir, root.Writes, func(name string) (string, error) {
			return "done", root.WriteFile(name+".bak", []byte("text"), 0o600)
		})
		return []*tool.Tool{read, backup}, errors.Join(readErr, backupErr)
	}
	report := failing.Report(t, func(t testing.TB) { Check(t, world, tools) })
	assert.Contains(t, report, "claims too little")
}

func TestAbsolutePathsDoNotDisplaceTheWords(t *testing.T) {
	type lintArgs struct {
		Path string `json:"path"`
		Mode string `json:"mode,omitempty"`
	}
	world := Directory(fstest.MapFS{"a.txt": {}, "b.txt": {}, "src/c.txt": {}})
	world.Words = append(world.Words, "fix")
	world.Examples = []tool.Call{callWithPath("lint", world.Spellings("a.txt")[0])}
	c := newChecker(t, world, func(*keys.Root) ([]*tool.Tool, error) {
		lint, err := tool.New(tool.Spec[lintArgs, string]{
			Name: "lint", Run: func(context.Context, lintArgs) (string, error) { return "done", nil },
		})
		return []*tool.Tool{lint}, err
	}, nil)
	assert.Contains(t, c.source.varier.vocabulary.guesses("mode"), "fix")
}

func TestOnlyAPathIntoTheDirectoryAddsAbsoluteWords(t *testing.T) {
	world := Directory(project)
	world.Words = []string{".", "a.txt"}
	dir := world.Spellings(".")[0]
	wordsFor := func(text string) []string { return world.absoluteWords([]tool.Call{callWithPath("read", text)}) }

	assert.Equal(t, []string{filepath.Join(dir, "src"), filepath.Join(dir, "a.txt")}, wordsFor(dir))
	for _, text := range []string{"a.txt", "// a comment", dir + "2", filepath.Dir(dir)} {
		assert.Empty(t, wordsFor(text), text)
	}
	for _, spellings := range []func(string) []string{
		nil, func(string) []string { return nil }, func(text string) []string { return []string{text} },
	} {
		world.Spellings = spellings
		assert.Empty(t, wordsFor(dir))
	}
	world.Spellings = func(string) []string { panic("it may expect only its own kind of text") }
	assert.Empty(t, wordsFor("a.txt"))
}

func TestAllWorldsStartWithTheSameTimes(t *testing.T) {
	world := Directory(project)
	var times []time.Time
	for range 2 {
		root, err := world.New()
		require.NoError(t, err)
		timeOf := func(name string) time.Time {
			info, err := root.Stat(name)
			require.NoError(t, err)
			return info.ModTime()
		}
		for _, name := range []string{".", "a.txt", "src", "src/b.txt"} {
			times = append(times, timeOf(name))
		}
		require.NoError(t, root.WriteFile("a.txt", []byte("text"), 0o600))
		assert.Greater(t, timeOf("a.txt").Unix(), times[0].Unix())
		require.NoError(t, world.Close(root))
	}
	assert.Len(t, distinct(times), 1)
}

func TestAToolThatShowsAgesPassesIfNormalizeRemovesThem(t *testing.T) {
	world := Directory(project)
	dir := world.Spellings(".")[0]
	world.Examples, world.Pairs = []tool.Call{callWithPath("age", dir, "a.txt")}, -1
	age := regexp.MustCompile(`\d+ ns ago`)
	world.Normalize = func(text string) string { return age.ReplaceAllString(text, "AGE") }
	Check(t, world, func(root *keys.Root) ([]*tool.Tool, error) {
		stat, err := onAbsolutePath("age", dir, root.Reads, func(name string) (string, error) {
			info, err := root.Stat(name)
			if err != nil {
				return "", err
			}
			return fmt.Sprintf("%d ns ago", time.Since(info.ModTime())), nil
		})
		return []*tool.Tool{stat}, err
	})
}

func TestTheTargetOfALinkKeepsItsTime(t *testing.T) {
	source, outside := t.TempDir(), t.TempDir()
	ostest.NeedSymlinks(t)
	require.NoError(t, os.Symlink(outside, filepath.Join(source, "link")))
	before, err := os.Stat(outside)
	require.NoError(t, err)
	world := Directory(os.DirFS(source))
	root, err := world.New()
	require.NoError(t, err)
	require.NoError(t, world.Close(root))
	after, err := os.Stat(outside)
	require.NoError(t, err)
	assert.Equal(t, before.ModTime(), after.ModTime())
}
