package files

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/ostest"
)

func TestNoFileIsChangedUnderThePathOfADirectory(t *testing.T) {
	write := func(path string) tool.Call { return call("write", "path", path, "content", "x") }
	edit := func(path string) tool.Call { return call("edit", "path", path, "old", "1", "new", "x") }
	remove := func(path string) tool.Call { return call("remove", "path", path, "recursive", true) }
	moveFrom := func(path string) tool.Call { return call("move", "from", path, "to", "new") }
	moveTo := func(path string) tool.Call { return call("move", "from", "d/b", "to", path, "overwrite", true) }
	for _, c := range []struct {
		call         func(string) tool.Call
		given, meant string
	}{
		{write, "new/", "new"}, {write, "new/.", "new/NAME"}, {write, "a//", "a"}, {write, "d/", "d/NAME"},
		{write, "./~/", "./~"}, {edit, "a/", "a"}, {remove, "a/", "a"}, {remove, "link/", "link"},
		{moveFrom, "a/", "a"}, {moveFrom, "link/", "link"},
		{moveTo, "new/", "new/b"}, {moveTo, "e/", "e/b"}, {moveTo, "a/", "a"}, {moveTo, "./", "./b"},
		{moveTo, "link/", "link/b"},
	} {
		if c.given == "link/" && !ostest.HasSymlinks() {
			continue
		}
		w := newWorld(t, "a = 1", "d/b = 2", "e/", "link -> e")
		ws, before, wrong := w.restart(), digest(t, w.dir), c.call(c.given)
		refusal := w.run([]tool.Call{wrong})[0]
		assert.True(t, refusal.IsError, wrong)
		assert.Contains(t, refusal.Text(), `"`+c.meant+`"`)
		assert.Equal(t, before, digest(t, w.dir), wrong)
		_, err := ws.Preview(t.Context(), &tool.Invocation{Call: wrong, Arguments: []byte(wrong.Arguments)})
		assert.EqualError(t, err, refusal.Text())

		advised := w.run([]tool.Call{c.call(c.meant)})[0]
		assert.False(t, advised.IsError, advised.Text())
	}
}

func TestThePathOfADirectoryCanEndWithASlash(t *testing.T) {
	w := newWorld(t, "d/a = 1")
	ok[treeValue](w, "make_directory", "path", "e/")
	ok[treeValue](w, "move", "from", "d/", "to", "e/d/")
	assert.Equal(t, "1", w.text("e/d/a"))
	ok[treeValue](w, "remove", "path", "e/", "recursive", true)
	assert.Contains(t, w.fails("remove", "path", "e/"), "no such file")
}
