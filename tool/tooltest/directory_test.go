package tooltest

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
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

// shallowListing returns tools that demand absolute paths. The listing claims only its folder.
func shallowListing(root *keys.Root, dir string) ([]*tool.Tool, error) {
	list, listErr := tool.New(tool.Spec[pathArgs, int]{
		Name: "list",
		Classify: func(in pathArgs) (plan.Call, error) {
			call, err := root.Reads(in.Path)
			for i := range call.Claims {
				call.Claims[i].Tree = false
			}
			return call, err
		},
		Run: func(_ context.Context, in pathArgs) (int, error) {
			name, err := filepath.Rel(dir, in.Path)
			if err != nil {
				return 0, err
			}
			entries, err := fs.ReadDir(root.FS(), filepath.ToSlash(name))
			return len(entries), err
		},
	})
	write, writeErr := tool.New(tool.Spec[pathArgs, string]{
		Name:     "write",
		Classify: func(in pathArgs) (plan.Call, error) { return root.Writes(in.Path) },
		Run: func(_ context.Context, in pathArgs) (string, error) {
			name, err := filepath.Rel(dir, in.Path)
			if err != nil {
				return "", err
			}
			return "done", root.WriteFile(name, []byte("text"), 0o600)
		},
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
		assert.Empty(t, wordsFor("a.txt"))
	}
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
