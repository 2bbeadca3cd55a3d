package files

import (
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/ostest"
)

// protect restarts the tools in a session that has begun before any of the files was written.
func (w *world) protect() *Workspace {
	ws := w.restart()
	ws.ProtectUnseen(time.Now().Add(-time.Hour))
	return ws
}

func TestOnlyWhatTheModelHasSeenIsDestroyed(t *testing.T) {
	const text = "one\nmine\n"
	read := func(args ...any) tool.Call { return call("read", append(args, "path", "d/a")...) }
	edit := call("edit", "path", "d/a", "old", "one", "new", "1")
	away, back := call("move", "from", "d", "to", "e"), call("move", "from", "e", "to", "d")
	changes := []tool.Call{
		call("write", "path", "d/a", "content", "x"), call("move", "from", "b", "to", "d/a", "overwrite", true),
		call("remove", "path", "d/a"), call("remove", "path", "d", "recursive", true),
	}
	for name, tt := range map[string]struct {
		earlier, same []tool.Call // messages
		seen          bool
	}{
		"no read":             {},
		"read":                {earlier: []tool.Call{read()}, seen: true},
		"in the same message": {same: []tool.Call{read()}},
		"in both messages":    {earlier: []tool.Call{read()}, same: []tool.Call{read()}, seen: true},
		"one line":            {earlier: []tool.Call{read("limit", 1)}},
		"all pages":           {earlier: []tool.Call{read("offset", 2), read("limit", 1)}, seen: true},
		"only edited":         {earlier: []tool.Call{edit}},
		"read and edited":     {earlier: []tool.Call{read(), edit}, seen: true},
		"only moved":          {earlier: []tool.Call{away, back}},
		"read and moved":      {earlier: []tool.Call{read(), away, back}, seen: true},
		"written":             {same: []tool.Call{call("write", "path", "d/a", "content", text)}, seen: true},
	} {
		for _, change := range changes {
			for _, resumes := range []bool{false, true} {
				w := newWorld(t, "d/a = "+text, "b = x")
				w.protect()
				results := w.run(tt.earlier)
				if resumes {
					ws := w.protect()
					for i, result := range results {
						ws.Restore(tt.earlier[i], result)
					}
				}
				result := w.run(append(tt.same, change))[len(tt.same)]
				require.Equal(t, tt.seen, !result.IsError, "%s, resumes %t, %v: %s", name, resumes, change, result.Text())
				if !tt.seen {
					assert.Contains(t, result.Text(), "changed during this session")
					assert.Contains(t, w.text("d/a"), "mine")
				}
			}
		}
	}
}

func TestFilesFromBeforeTheSessionNeedNoRead(t *testing.T) {
	w := newWorld(t, "a = 1", "b = 1")
	w.restart().ProtectUnseen(time.Now().Add(time.Hour))
	ok[writeValue](w, "write", "path", "a", "content", "2")
	ok[treeValue](w, "remove", "path", "b")
}

func TestNeitherAVersionNorAnOldTimeReplacesARead(t *testing.T) {
	w := newWorld(t, "a = mine")
	w.protect()
	if runtime.GOOS != "windows" {
		require.NoError(t, os.Chtimes(filepath.Join(w.dir, "a"), time.Time{}, time.Now().AddDate(-1, 0, 0)))
	}
	assert.Contains(t, w.fails("write", "path", "a", "content", "x", "version", versionOf([]byte("mine"))), "not seen")
}

func TestLinesThatABudgetHasCutAreNotSeen(t *testing.T) {
	w := newWorld(t, "a = "+strings.Repeat("line\n", 500))
	w.protect()
	pipeline, read := tool.Pipeline{Budget: tool.Budget{Result: 1000}}, call("read", "path", "a")
	results, err := pipeline.Run(t.Context(), w.tools, []tool.Call{read})
	require.NoError(t, err)
	assert.Contains(t, w.fails("remove", "path", "a"), "not seen")
	w.protect().Restore(read, results[0])
	assert.Contains(t, w.fails("remove", "path", "a"), "not seen")
	w.do("read", "path", "a", "offset", 100)
	ok[treeValue](w, "remove", "path", "a")
}

func TestRestoreNeedsNoValueOfARead(t *testing.T) {
	w := newWorld(t, "a = 1")
	result := w.do("read", "path", "a")
	result.Value = nil // as in the log of a program that has read a large file
	w.restart().Restore(tool.Call{Name: "read"}, result)
	fill(t, w.dir, "a = mine")
	assert.Contains(t, w.fails("write", "path", "a", "content", "2"), "has changed")
}

func TestPreviewHasTheErrorsOfAllTools(t *testing.T) {
	w := newWorld(t, "a = 1", "d/b = 1")
	ws := w.protect()
	for _, c := range []tool.Call{
		call("read", "path", "../x"), call("list", "path", ".."), call("glob", "pattern", "../*"),
		call("grep", "pattern", "x", "path", "~"), call("make_directory", "path", ".git"),
		call("move", "from", "missing", "to", "x"), call("move", "from", "a", "to", "d/b"),
		call("move", "from", "a", "to", "../x"), call("move", "from", "a", "to", "d/b", "overwrite", true),
		call("remove", "path", "d"), call("remove", "path", "."), call("write", "path", "a", "content", ""),
		call("make_directory", "path", "a/b"),
	} {
		_, err := ws.Preview(t.Context(), &tool.Invocation{Call: c, Arguments: json.RawMessage(c.Arguments)})
		require.Error(t, err, c)
		assert.Equal(t, w.run([]tool.Call{c})[0].Text(), ostest.InUnixWords(err.Error()), c)
	}
}

func TestALongLineIsSeenOnlyWithItsRest(t *testing.T) {
	start := call("read", "path", "a")
	rest := call("read", "path", "a", "offset", 2, "column", maxLine+1)
	for name, tt := range map[string]struct {
		reads  []tool.Call
		budget int
		seen   bool
	}{
		"the start":     {reads: []tool.Call{start}},
		"the rest":      {reads: []tool.Call{call("read", "path", "a", "limit", 1), rest}},
		"both":          {reads: []tool.Call{start, rest}, seen: true},
		"both, but cut": {reads: []tool.Call{start, rest}, budget: 2 * maxLine},
	} {
		for _, resumes := range []bool{false, true} {
			w := newWorld(t, "a = one\n"+strings.Repeat("x", 4*maxLine)+"\nthree\n")
			w.protect()
			pipeline := tool.Pipeline{Budget: tool.Budget{Result: tt.budget}}
			results, err := pipeline.Run(t.Context(), w.tools, tt.reads)
			require.NoError(t, err)
			if resumes {
				ws := w.protect()
				for i, result := range results {
					ws.Restore(tt.reads[i], result)
				}
			}
			assert.Equal(t, tt.seen, !w.do("remove", "path", "a").IsError, "%s, resumes %t", name, resumes)
		}
	}
}

func TestAProtectedEditReliesOnItsText(t *testing.T) {
	const changed = "one\nmine mine\n"
	edit := func(args ...any) tool.Call { return call("edit", append(args, "path", "a", "new", "1")...) }
	read := call("read", "path", "a")
	for name, tt := range map[string]struct {
		earlier, edit tool.Call
		succeeds      bool
	}{
		"after a read":    {read, edit("old", "one"), true},
		"after a write":   {call("write", "path", "a", "content", "one\n"), edit("old", "one"), true},
		"after a removal": {call("remove", "path", "a"), edit("old", "one"), true},
		"no match":        {read, edit("old", "two"), false},
		"two matches":     {read, edit("old", "mine", "replace_all", true), false},
		"with a version":  {read, edit("old", "one", "version", versionOf([]byte("one\n"))), false},
	} {
		for _, resumes := range []bool{false, true} {
			w := newWorld(t, "a = one\n")
			w.protect()
			calls := []tool.Call{read, tt.earlier, tt.edit}
			results := slices.Concat(w.run(calls[:1]), w.run(calls[1:2]))
			require.False(t, results[1].IsError, name)
			fill(t, w.dir, "a = "+changed)
			results = append(results, w.run(calls[2:])...)
			require.Equal(t, tt.succeeds, !results[2].IsError, "%s: %s", name, results[2].Text())
			if !tt.succeeds {
				assert.Contains(t, results[2].Text(), "has changed since it was read", name)
				assert.Equal(t, changed, w.text("a"), name)
				continue
			}
			if resumes {
				ws := w.protect()
				for i, result := range results {
					ws.Restore(calls[i], result)
				}
			}
			ok[writeValue](w, "edit", "path", "a", "old", "1", "new", "2")
			assert.Contains(t, w.fails("write", "path", "a", "content", "x"), "not seen", name)
			assert.Contains(t, w.fails("remove", "path", "a"), "remove it with a command", name)
			assert.Equal(t, "2\nmine mine\n", w.text("a"), name)
		}
	}
}

func TestAnEditNeedsItsVersionIfTheTimeHidesAChange(t *testing.T) {
	w := newWorld(t, "a = one")
	w.restart().ProtectUnseen(time.Now().Add(time.Hour))
	w.do("read", "path", "a")
	fill(t, w.dir, "a = one, mine")
	assert.Contains(t, w.fails("edit", "path", "a", "old", "one", "new", "1"), "has changed since it was read")
}
