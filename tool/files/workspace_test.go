package files

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/ostest"
)

// restart replaces the tools with those of a new workspace.
func (w *world) restart() *Workspace {
	ws := NewWorkspace(w.root)
	all, err := ws.Tools()
	require.NoError(w.t, err)
	w.tools, err = tool.NewSet(all...)
	require.NoError(w.t, err)
	return ws
}

func TestRestore(t *testing.T) {
	w := newWorld(t, "read = 1", "edited = 1", "d/a = 1", "removed = 1", "same = 1", "unseen = 1")
	calls := []tool.Call{
		call("read", "path", "read"), call("edit", "path", "edited", "old", "1", "new", "2"),
		call("write", "path", "written", "content", "1"), call("read", "path", "d/a"), call("move", "from", "d", "to", "e"),
		call("remove", "path", "removed"), call("read", "path", "missing"), call("read", "path", "same"),
		call("grep", "pattern", "1", "path", "unseen"), call("edit", "path", "unseen", "old", "9", "new", "2"),
	}
	results, err := tool.Run(t.Context(), w.tools, calls) // with the error texts of this system
	require.NoError(t, err)
	ws := w.restart()
	changed := []string{"read", "edited", "written", "e/a", "d/a", "removed", "missing"}
	for _, name := range append(changed, "unseen") {
		fill(t, w.dir, name+" = mine")
	}
	for i, r := range results {
		ws.Restore(calls[i], r)
	}
	for _, name := range changed {
		assert.Contains(t, w.fails("write", "path", name, "content", "x"), "read it")
	}
	ok[writeValue](w, "write", "path", "same", "content", "x")
	ok[writeValue](w, "write", "path", "unseen", "content", "x")
}

// The value is as logs of versions 1 and 2 have it.
func TestRestoreFromAnEarlierRelease(t *testing.T) {
	w := newWorld(t, "list.txt = mine")
	w.restart().Restore(tool.Call{Name: "read"}, tool.Result{Value: json.RawMessage(
		`{"path":"list.txt","size":14,"version":"e96640709c38d809","lines":1,"from":1,"to":1,"text":"oat milk, tea\n"}`)})
	assert.Contains(t, w.fails("write", "path", "list.txt", "content", "x"), "has changed")
	fill(t, w.dir, "list.txt = oat milk, tea\n")
	ok[writeValue](w, "write", "path", "list.txt", "content", "x")
}

func TestPreview(t *testing.T) {
	ostest.NeedSymlinks(t)
	w := newWorld(t, "a = \uFEFFone\r\n", "b = two", "l -> a", "d/", "stale = 1", "bin = \x00")
	ws := w.restart()
	w.do("read", "path", "stale")
	fill(t, w.dir, "stale = mine")
	before := digest(t, w.dir)
	preview := func(c tool.Call) (*Change, error) {
		return ws.Preview(t.Context(), &tool.Invocation{Call: c, Arguments: json.RawMessage(c.Arguments)})
	}
	for c, want := range map[tool.Call]*Change{
		call("edit", "path", "l", "old", "one", "new", "1\n2"):  {Path: "a", Before: "one\r\n", After: "1\r\n2\r\n"},
		call("write", "path", "b", "content", "2"):              {Path: "b", Before: "two", After: "2"},
		call("write", "path", "bin", "content", "2"):            {Path: "bin", Before: "[not text: 1 byte, version 6e340b9cffb37a98]\n", After: "2"},
		call("write", "path", "new/c", "content", "3"):          {Path: "new/c", Created: true, After: "3"},
		call("remove", "path", "b"):                             {Path: "b", Removed: true, Before: "two"},
		call("move", "from", "a", "to", "b", "overwrite", true): {Path: "b", Before: "two", After: "one\r\n"},
		call("move", "from", "a", "to", "c", "overwrite", true): nil,
		call("remove", "path", "d"):                             nil,
		call("read", "path", "a"):                               nil,
	} {
		got, err := preview(c)
		assert.NoError(t, err, c)
		assert.Equal(t, want, got, c)
	}
	for _, c := range []tool.Call{
		call("write", "path", "stale", "content", "x"), call("edit", "path", "b", "old", "9", "new", "x"),
		call("write", "path", "d", "content", "x"), call("write", "path", "../x", "content", "x"), call("remove", "path", "c"),
	} {
		_, err := preview(c)
		require.Error(t, err)
		assert.Equal(t, w.run([]tool.Call{c})[0].Text(), ostest.InUnixWords(err.Error()))
	}
	assert.Equal(t, before, digest(t, w.dir))
}

func TestTheErrorForARemovedFileSaysHowToGoOn(t *testing.T) {
	w := newWorld(t, "a = 1")
	w.do("read", "path", "a")
	require.NoError(t, os.Remove(filepath.Join(w.dir, "a")))
	assert.Contains(t, w.fails("write", "path", "a", "content", "2"), `write it with version "none"`)
	assert.True(t, ok[writeValue](w, "write", "path", "a", "content", "2", "version", "none").Created)
}

// Of calls that would make a repository together, the last one fails, in whatever order they can run.
func TestThePartsOfARepositoryAreClaimed(t *testing.T) {
	write := func(path string) tool.Call { return call("write", "path", path, "content", "") }
	waves := newWorld(t).waves(write("d/objects/a"), write("d/objects/b"), write("d/HEAD"), call("make_directory", "path", "d/refs"))
	assert.Equal(t, [][]int{{0, 1}, {2}, {3}}, waves)
}

func TestOnlyAFailedChangeSkipsLaterWrites(t *testing.T) {
	w, p := newWorld(t), tool.Pipeline{SkipDependents: true}
	for name, skips := range map[string]bool{"read": false, "list": false, "grep": false, "glob": false, "remove": true} {
		// With an invalid path the call fails, and conflicts with everything.
		calls := []tool.Call{call(name, "path", "\x00"), call("write", "path", name, "content", "")}
		results, err := p.Run(t.Context(), w.tools, calls)
		require.NoError(t, err)
		assert.True(t, results[0].IsError, name)
		assert.Equal(t, !skips, w.exists(name), name)
	}
}
