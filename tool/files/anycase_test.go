package files

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/tool"
)

func TestSpellingsOfOneFileKeepTheirOrder(t *testing.T) {
	w := newWorld(t, "d/list = 0")
	if !w.exists("D") {
		t.Skip("this system lacks a temporary folder that ignores letter case; see make anycase")
	}
	calls := []tool.Call{
		call("edit", "path", "d/list", "old", "0", "new", "1"),
		call("edit", "path", "d/LIST", "old", "1", "new", "2"),
		call("read", "path", "D/List"),
	}
	assert.Equal(t, [][]int{{0}, {1}, {2}}, w.waves(calls...))
	assert.Contains(t, w.run(calls)[2].Text(), "\n2")
	assert.Contains(t, w.fails("write", "path", ".GIT/config", "content", ""), "git")

	ok[treeValue](w, "move", "from", "d/List", "to", "d/lisT")
	assert.Equal(t, "2", w.text("d/lisT"), "a move to another spelling keeps the file")
}
