package files

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/tool"
)

const threeLines = "one\ntwo\nthree\n"

// protectNow restarts the tools in a session that is younger than all files.
func (w *world) protectNow() *Workspace {
	ws := w.restart()
	ws.ProtectUnseen(time.Now().Add(time.Hour))
	return ws
}

func TestAWriteDoesNotLoseTheUnreadPagesOfAnOlderFile(t *testing.T) {
	first, rest := call("read", "path", "a", "limit", 1), call("read", "path", "a", "offset", 2)
	edit := call("edit", "path", "a", "old", "one", "new", "1")
	addLine := call("edit", "path", "a", "old", "one", "new", "0\n1")
	for name, tt := range map[string]struct {
		earlier, same []tool.Call // messages
		refused       bool
	}{
		"no read":                        {},
		"all pages":                      {earlier: []tool.Call{first, rest}},
		"one page":                       {earlier: []tool.Call{first}, refused: true},
		"a page that has not come":       {same: []tool.Call{first}},
		"the rest has not come":          {earlier: []tool.Call{first}, same: []tool.Call{rest}, refused: true},
		"only edited":                    {earlier: []tool.Call{edit}},
		"one page, edited":               {earlier: []tool.Call{first, edit}, refused: true},
		"edited, one page":               {earlier: []tool.Call{edit, first}, refused: true},
		"all pages, edited":              {earlier: []tool.Call{first, rest, addLine}},
		"an edit between the pages":      {earlier: []tool.Call{first, edit, rest}},
		"shifted, and the rest":          {earlier: []tool.Call{first, addLine, rest}, refused: true},
		"shifted, the rest has not come": {earlier: []tool.Call{first, addLine}, same: []tool.Call{rest}, refused: true},
		"edited, a page has not come":    {earlier: []tool.Call{addLine}, same: []tool.Call{first}},
		"all pages after an edit":        {earlier: []tool.Call{first, addLine, first, rest}},
		"one page, and then removed":     {earlier: []tool.Call{first}, same: []tool.Call{call("remove", "path", "a")}},
	} {
		for _, content := range []string{"one\n", strings.Repeat("longer than the file\n", 3)} {
			w := newWorld(t, "a = "+threeLines)
			w.protectNow()
			w.run(tt.earlier)
			result := w.run(append(tt.same, call("write", "path", "a", "content", content)))[len(tt.same)]
			assert.Equal(t, tt.refused, result.IsError, "%s: %s", name, result.Text())
			if tt.refused {
				assert.Contains(t, result.Text(), "use edit, or first read on from offset", name)
				assert.Contains(t, w.text("a"), "three", name)
			}
		}
	}
}

func TestAPartialReadRefusesNothingButAWriteThatChangesThatVersion(t *testing.T) {
	w := newWorld(t, "a = "+threeLines, "b = "+threeLines, "c = "+threeLines)
	w.do("read", "path", "a", "limit", 1)
	ok[writeValue](w, "write", "path", "a", "content", "without ProtectUnseen")

	w.protectNow()
	w.do("read", "path", "b", "limit", 1)
	ok[writeValue](w, "write", "path", "b", "content", threeLines)

	w.do("read", "path", "c", "limit", 1)
	fill(t, w.dir, "c = other")
	ok[writeValue](w, "write", "path", "c", "content", "x", "version", versionOf([]byte("other")))
}

func TestAnOlderFileCanBeRemovedAfterAPartialReadAndAnEdit(t *testing.T) {
	w := newWorld(t, "a = "+threeLines)
	ws := w.protectNow()
	w.do("read", "path", "a", "limit", 1)
	ok[writeValue](w, "edit", "path", "a", "old", "one", "new", "0\n1")
	ws.ProtectUnseen(time.Now().Add(-time.Hour)) // the edit has made it newer than the session
	w.do("read", "path", "a", "limit", 1)
	assert.Contains(t, w.fails("write", "path", "a", "content", "0\n"), "only a part")
	ok[treeValue](w, "remove", "path", "a")
}

func TestAPartialReadIsRememberedAfterARestart(t *testing.T) {
	w := newWorld(t, "a = "+threeLines)
	read := call("read", "path", "a", "limit", 1)
	result := w.run([]tool.Call{read})[0]
	w.protectNow().Restore(read, result)
	assert.Contains(t, w.fails("write", "path", "a", "content", "one\n"), "only a part")
}

func TestTheRefusalSaysWhereToReadOn(t *testing.T) {
	w := newWorld(t, "a = one\n"+strings.Repeat("x", 5000)+"\nthree\n")
	w.protectNow()
	w.do("read", "path", "a", "limit", 1)
	assert.Contains(t, w.fails("write", "path", "a", "content", "x"), "from offset 2;")
	w.do("read", "path", "a", "offset", 2)
	assert.Contains(t, w.fails("write", "path", "a", "content", "x"), "from offset 2, column 4097;")
	w.do("read", "path", "a", "offset", 2, "column", 4097)
	ok[writeValue](w, "write", "path", "a", "content", "x")
}

func TestAPageOfAnotherVersionDoesNotCountAfterAnEdit(t *testing.T) {
	w := newWorld(t, "a = "+threeLines)
	w.protectNow()
	w.do("read", "path", "a", "limit", 1)
	fill(t, w.dir, "a = other")
	ok[writeValue](w, "edit", "path", "a", "old", "other", "new", "new", "version", versionOf([]byte("other")))
	ok[writeValue](w, "write", "path", "a", "content", "x")
}
