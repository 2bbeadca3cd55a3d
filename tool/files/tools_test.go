package files

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/ostest"
)

func TestRead(t *testing.T) {
	w := newWorld(t, "s = 1\n2\n3\n4", "empty = ", "d/", "zero = a\x00b", "wide = "+strings.Repeat("é", 40_000)+"\n")
	version := versionOf([]byte("1\n2\n3\n4"))
	assert.Equal(t, readValue{Path: "s", Size: 7, Version: version, Lines: 4, From: 1, To: 4, Text: "1\n2\n3\n4"}, ok[readValue](w, "read", "path", "s"))
	assert.Equal(t, "s: 7 bytes, version "+version+", lines 2-3 of 4; continue with offset 4\n2\n3\n", w.do("read", "path", "s", "offset", 2, "limit", 2).Text())
	assert.Equal(t, "4", ok[readValue](w, "read", "path", "./s/", "offset", 4).Text)
	assert.Equal(t, readValue{Path: "empty", Version: versionOf(nil)}, ok[readValue](w, "read", "path", "empty"))
	wide := ok[readValue](w, "read", "path", "wide")
	assert.Equal(t, strings.Repeat("é", maxLine/2)+" [cut]\n", wide.Text)
	assert.True(t, wide.Cut)
	for path, want := range map[string]string{
		"missing": "missing: no such file or directory", "d": "d: it is a directory", "s/below": "s/below: " + ostest.NotADirectory,
		"zero": "zero: it is not text",
	} {
		assert.Equal(t, want, w.fails("read", "path", path))
	}
	assert.Equal(t, "s: it has only 4 lines", w.fails("read", "path", "s", "offset", 5))
	assert.Contains(t, w.fails("read", "path", "s", "offset", -1), "negative")
}

// A long file is read in pieces that fit together.
func TestReadIsBounded(t *testing.T) {
	var b strings.Builder
	for i := range 5000 {
		fmt.Fprintf(&b, "line %d %s\n", i, strings.Repeat("x", i%300))
	}
	w := newWorld(t, "big = "+b.String())
	got := ""
	for offset := 1; ; {
		v := ok[readValue](w, "read", "path", "big", "offset", offset, "limit", 100_000)
		require.LessOrEqual(t, len(v.Text), maxText)
		require.Equal(t, offset, v.From)
		got += v.Text
		if !v.Cut {
			break
		}
		offset = v.To + 1
	}
	assert.True(t, b.String() == got)
	require.NoError(t, os.Truncate(filepath.Join(w.dir, "big"), maxStream+1))
	assert.Contains(t, w.fails("read", "path", "big"), "too large")
}

func TestWrite(t *testing.T) {
	w := newWorld(t, "a = old", "d/", "ro = x", "exec = #!", "l -> a", "dangling -> new/deep")
	require.NoError(t, os.Chmod(filepath.Join(w.dir, "exec"), 0o754))
	require.NoError(t, os.Chmod(filepath.Join(w.dir, "ro"), 0o444))
	mode := func(name string) os.FileMode {
		info, err := os.Lstat(filepath.Join(w.dir, name))
		require.NoError(t, err)
		return info.Mode()
	}
	assert.Equal(t, writeValue{Path: "a", Size: 3, Version: versionOf([]byte("new"))}, ok[writeValue](w, "write", "path", "a", "content", "new"))
	assert.Equal(t, writeValue{Path: "x/y/z", Version: versionOf(nil), Created: true}, ok[writeValue](w, "write", "path", "x/y/z", "content", ""))
	ok[writeValue](w, "write", "path", "exec", "content", "#!/bin/sh")
	if runtime.GOOS != "windows" {
		assert.Equal(t, os.FileMode(0o754), mode("exec"))
	}
	if ostest.HasSymlinks() {
		ok[writeValue](w, "write", "path", "l", "content", "through the link")
		assert.Equal(t, "through the link", w.text("a"))
		assert.Equal(t, os.ModeSymlink, mode("l").Type())
		assert.Equal(t, "new/deep", ok[writeValue](w, "write", "path", "dangling", "content", "x").Path)
	}

	before := digest(t, w.dir)
	for path, want := range map[string]string{
		"d": "d: it is a directory", ".": ".: it is a directory", "ro": "ro: it is read-only",
		"a/b": "a/b: " + ostest.NotADirectory, "a/b/c": "a/b/c: " + ostest.NotADirectory,
		"a\x00": "want a path", "": "want a path",
	} {
		assert.Contains(t, w.fails("write", "path", path, "content", ""), want)
	}
	tooLong := w.fails("write", "path", strings.Repeat("n", 300), "content", "")
	if runtime.GOOS != "windows" {
		assert.Contains(t, tooLong, "file name too long")
	}
	assert.Equal(t, before, digest(t, w.dir), "no temporary files, no directories")
}

// Calls that write side by side in a new directory overlap.
func TestSiblingsInANewDirectory(t *testing.T) {
	calls := []tool.Call{call("make_directory", "path", "new/deep/6/7"), call("move", "from", "a", "to", "new/deep/7")}
	for i := range 6 {
		calls = append(calls, call("write", "path", fmt.Sprintf("new/deep/%d", i), "content", "x"))
	}
	for range 10 {
		w := newWorld(t, "a = A")
		require.Len(t, w.waves(calls...), 1)
		for _, r := range w.run(calls) {
			require.False(t, r.IsError, r.Text())
		}
	}
}

func TestVersions(t *testing.T) {
	w := newWorld(t, "a = one")
	v1 := ok[readValue](w, "read", "path", "a").Version
	v2 := ok[writeValue](w, "write", "path", "a", "content", "two", "version", v1).Version
	assert.Equal(t, "a: it has changed since it was read: it has version "+v2+" now, not "+v1+"; read it again", w.fails("write", "path", "a", "content", "three", "version", v1))
	assert.Contains(t, w.fails("edit", "path", "a", "old", "two", "new", "three", "version", v1), "has changed since")
	ok[writeValue](w, "edit", "path", "a", "old", "two", "new", "three", "version", v2)

	assert.Contains(t, w.fails("write", "path", "a", "content", "x", "version", absent), "exists already")
	assert.True(t, ok[writeValue](w, "write", "path", "new/b", "content", "x", "version", absent).Created)
	assert.Contains(t, w.fails("write", "path", "gone/c", "content", "x", "version", v1), "removed since")
	assert.False(t, w.exists("gone"), "a call that is refused makes no directory")
}

func TestEdit(t *testing.T) {
	w := newWorld(t, "a = x y x", "bytes = \xff x \x00", "d/")
	assert.Contains(t, w.fails("edit", "path", "a", "old", "x", "new", "z"), "a: it has the text to replace 2 times")
	assert.Contains(t, w.fails("edit", "path", "a", "old", "w", "new", "z"), "does not have the text")
	assert.Contains(t, w.fails("edit", "path", "a", "old", "", "new", "z"), "nothing to change")
	assert.Contains(t, w.fails("edit", "path", "a", "old", "x", "new", "x"), "nothing to change")
	assert.Contains(t, w.fails("edit", "path", "missing", "old", "x", "new", "y"), "no such file")
	assert.Contains(t, w.fails("edit", "path", "d", "old", "x", "new", "y"), "directory")
	assert.Equal(t, 2, ok[writeValue](w, "edit", "path", "a", "old", "x", "new", "$1", "replace_all", true).Replaced)
	assert.Equal(t, "$1 y $1", w.text("a"))
	ok[writeValue](w, "edit", "path", "bytes", "old", "x", "new", "é")
	assert.Equal(t, "\xff é \x00", w.text("bytes"), "other bytes stay as they are")
}

// The package documentation lists the arguments that the schemas have.
func TestDocListsTheArguments(t *testing.T) {
	source, err := os.ReadFile("doc.go")
	require.NoError(t, err)
	documented, defined := map[string][]string{}, map[string][]string{}
	for _, m := range regexp.MustCompile(`(?m)^//\t(\w+) +(.+)$`).FindAllStringSubmatch(string(source), -1) {
		documented[m[1]] = strings.Fields(m[2])
		slices.Sort(documented[m[1]])
	}
	for _, d := range newWorld(t).tools.List() {
		var schema struct {
			Properties map[string]any
			Required   []string
		}
		require.NoError(t, json.Unmarshal(d.Parameters, &schema))
		for name := range schema.Properties {
			if !slices.Contains(schema.Required, name) {
				name = "[" + name + "]"
			}
			defined[d.Name] = append(defined[d.Name], name)
		}
		slices.Sort(defined[d.Name])
	}
	assert.Equal(t, defined, documented)
}

func TestList(t *testing.T) {
	if !ostest.HasRawNames(t) {
		t.Skip("this system lacks names of files that are any bytes")
	}
	w := newWorld(t, "b = 12345", "d/x = 1", "l -> d", "line\nbreak = ", "\xff/in = ", "empty/", "links/in -> ../d/x", "links/out -> ../../secret", "links/odd -> x/../../../secret")
	fill(t, w.dir, "abs -> "+w.dir)
	assert.Equal(t, ".: 8 names\nabs (link)\nb  5 bytes\nd/\nempty/\nl -> d\n\"line\\nbreak\"  0 bytes\nlinks/\n\"\\xff\"/", w.do("list").Text())
	assert.Equal(t, "links: 3 names\nin -> ../d/x\nodd (link)\nout (link)", w.do("list", "path", "links").Text(), "nothing outside of the root")
	assert.Equal(t, listValue{Path: "d", Entries: []entry{{Name: "x", Kind: "file", Size: 1}}}, ok[listValue](w, "list", "path", "l"))
	assert.Equal(t, listValue{Path: "empty", Entries: []entry{}}, ok[listValue](w, "list", "path", "empty"))
	assert.Contains(t, w.fails("list", "path", "b"), "not a directory")
	assert.Contains(t, w.fails("list", "path", "missing"), "no such file")
	for i := range maxEntries + 5 {
		fill(t, w.dir, fmt.Sprintf("many/%04d = ", i))
	}
	assert.Equal(t, 5, ok[listValue](w, "list", "path", "many").More)
	assert.Contains(t, w.do("list", "path", "many").Text(), "many: 1005 names, the first 1000 of them\n")
}

func TestGrep(t *testing.T) {
	w := newWorld(t, "a.go = func A\nfunc b\r\n", "d/b.go = FUNC\n", "d/c.txt = func c\n", "bin = func\x00", "latin = func \xe9", "l -> d",
		".gitignore = ignored/\n*.log\n", "ignored/x.go = func\n", "d/x.log = func\n", "d/.gitignore = !x.log\n",
		".git/config = func\n", "long = "+strings.Repeat("é", 1000)+" func\n")
	lines := func(args ...any) []string { return strings.Split(w.do("grep", args...).Text(), "\n")[1:] }
	assert.Equal(t, []string{"a.go:1:func A", "a.go:2:func b", "d/c.txt:1:func c", "d/x.log:1:func", "latin:1:func \uFFFDE9",
		"long:1:[from column 1805] " + strings.Repeat("é", 98) + " func"}, lines("pattern", "func"))
	assert.Equal(t, []string{"a.go:1:func A", "a.go:2:func b"}, lines("pattern", "func .$", "glob", "*.go"))
	assert.Equal(t, []string{"d/b.go:1:FUNC"}, lines("pattern", "func", "ignore_case", true, "glob", "d/*.go"))
	if ostest.HasSymlinks() {
		assert.Equal(t, []string{"d/c.txt:1:func c"}, lines("pattern", " c$", "path", "l"))
	}
	assert.Equal(t, []string{"ignored/x.go:1:func"}, lines("pattern", "func", "path", "ignored"), "an ignored directory can be searched by its name")
	assert.Subset(t, lines("pattern", "func", "ignored", true), []string{"ignored/x.go:1:func", ".git/config:1:func"})
	assert.Contains(t, w.do("grep", "pattern", "func").Text(), ".: 6 matching lines; skipped 1 ")
	assert.Equal(t, []match{{"a.go", 1, "func A"}}, ok[grepValue](w, "grep", "pattern", "A", "path", "a.go").Matches)
	assert.Contains(t, w.fails("grep", "pattern", "("), "missing closing )")
	assert.Contains(t, w.fails("grep", "pattern", "x", "glob", "["), "not valid")
	assert.Contains(t, w.fails("grep", "pattern", "x", "path", "missing"), "no such file")

	fill(t, w.dir, "many = "+strings.Repeat("hit\n", maxMatches+1))
	many := ok[grepValue](w, "grep", "pattern", "hit", "path", "many")
	assert.Len(t, many.Matches, maxMatches)
	assert.True(t, many.More)
}

// A fuse is a context that is cancelled after its error was read a number of times.
type fuse struct {
	context.Context
	left int
}

func (f *fuse) Err() error {
	if f.left--; f.left < 0 {
		return context.Canceled
	}
	return nil
}

func TestGrepLongLines(t *testing.T) {
	w := newWorld(t, "long = x"+strings.Repeat("ab", 32<<10)+"c\nshort\n")
	for pattern, found := range map[string]int{"bc$": 1, "^xab": 1, "c.": 0, "^ab": 0, "nowhere.*": 0, "^x(a|b|.)*c$": 1, "(?i)BC": 1, "": 2, "^short$": 1} {
		assert.Len(t, ok[grepValue](w, "grep", "pattern", pattern).Matches, found, pattern)
	}
}

// A search waits for calls that change the ignore files above it.
func TestSearchesClaimTheIgnoreFiles(t *testing.T) {
	w := newWorld(t, "d/e/f = x")
	for _, search := range []tool.Call{call("grep", "pattern", "x", "path", "d/e"), call("glob", "pattern", "*", "path", "d/e")} {
		for _, file := range []string{".gitignore", "d/.gitignore", "d/e/.gitignore"} {
			assert.Len(t, w.waves(call("write", "path", file, "content", ""), search), 2, file)
		}
		assert.Len(t, w.waves(call("write", "path", "d/other", "content", ""), search), 1)
	}
	assert.Len(t, w.waves(call("write", "path", ".gitignore", "content", ""), call("glob", "pattern", "*", "path", "d", "ignored", true)), 1)
}

func TestGlob(t *testing.T) {
	w := newWorld(t, "a.go = ", "d/b.go = ", "d/e/c.go = ", "l -> d", ".gitignore = *.log", "x.log = ")
	for pattern, want := range map[string][]string{
		"**/*.go": {"a.go", "d/b.go", "d/e/c.go"}, "{a,d/b}.go": {"a.go", "d/b.go"}, "d/*": {"d/b.go", "d/e/"}, "*.log": {},
		"{" + strings.Repeat("b.go,", 100) + "a.go}": {"a.go"},
	} {
		assert.Equal(t, want, ok[globValue](w, "glob", "pattern", pattern).Paths, pattern)
	}
	if ostest.HasSymlinks() {
		assert.Equal(t, []string{"d/b.go", "d/e/"}, ok[globValue](w, "glob", "pattern", "*", "path", "l").Paths)
	}
	assert.Equal(t, []string{"x.log"}, ok[globValue](w, "glob", "pattern", "*.log", "ignored", true).Paths)
	for _, pattern := range []string{"", "{", strings.Repeat("{a,b}", 11), strings.Repeat("{", 400) + strings.Repeat(",}", 400)} {
		assert.Contains(t, w.fails("glob", "pattern", pattern), "pattern")
	}
	for i := range maxEntries + 1 {
		fill(t, w.dir, fmt.Sprintf("many/%04d = ", i))
	}
	many := ok[globValue](w, "glob", "pattern", "many/*")
	assert.Len(t, many.Paths, maxEntries)
	assert.True(t, many.More)
}

func TestMove(t *testing.T) {
	w := newWorld(t, "a = A", "b = B", "d/x = X", "l -> d", "out -> /etc")
	assert.Equal(t, "new/dir/a2: moved from a", w.do("move", "from", "a", "to", "new/dir/a2").Text())
	assert.Equal(t, "b: it exists already", w.fails("move", "from", "new/dir/a2", "to", "b"))
	ok[treeValue](w, "move", "from", "new/dir/a2", "to", "b", "overwrite", true)
	assert.Equal(t, "A", w.text("b"))
	assert.Contains(t, w.fails("move", "from", "b", "to", "d", "overwrite", true), "it is a directory")
	assert.Contains(t, w.fails("move", "from", "d", "to", "b", "overwrite", true), "not a directory")
	assert.Contains(t, w.fails("move", "from", "d", "to", "d/sub/d"), "into itself")
	if ostest.HasSymlinks() {
		assert.Contains(t, w.fails("move", "from", "d", "to", "l/sub"), "into itself")
	}
	assert.Contains(t, w.fails("move", "from", ".", "to", "x"), "into itself")
	assert.Contains(t, w.fails("move", "from", "missing", "to", "far/away"), "missing: no such file")
	assert.False(t, w.exists("far"))
	ok[treeValue](w, "move", "from", "d", "to", "d2")
	if ostest.HasSymlinks() {
		ok[treeValue](w, "move", "from", "out", "to", "out2")
		assert.True(t, w.exists("out2"), "the link itself")
	}

	require.NoError(t, os.Link(filepath.Join(w.dir, "b"), filepath.Join(w.dir, "hard")))
	ok[treeValue](w, "move", "from", "b", "to", "hard", "overwrite", true)
	assert.False(t, w.exists("b"))
	assert.Equal(t, "A", w.text("hard"))
}

func TestRemoveAndMakeDirectory(t *testing.T) {
	w := newWorld(t, "a = A", "d/x = X", "empty/", "l -> d", "out -> /etc")
	assert.Equal(t, "a: removed", w.do("remove", "path", "a").Text())
	assert.Equal(t, "a: no such file or directory", w.fails("remove", "path", "a"))
	if ostest.HasSymlinks() {
		ok[treeValue](w, "remove", "path", "l", "recursive", true)
		ok[treeValue](w, "remove", "path", "out")
		assert.Equal(t, "X", w.text("d/x"), "the target of the link stays")
	}
	ok[treeValue](w, "remove", "path", "empty")
	assert.Equal(t, "d: directory not empty", w.fails("remove", "path", "d"))
	ok[treeValue](w, "remove", "path", "d", "recursive", true)
	assert.Contains(t, w.fails("remove", "path", ".", "recursive", true), "root itself")

	for range 2 {
		assert.Equal(t, "x/y: it is a directory now", w.do("make_directory", "path", "x/y").Text())
	}
	fill(t, w.dir, "a = A")
	assert.Equal(t, "a: file exists", w.fails("make_directory", "path", "a"))
	assert.Equal(t, "a/b: "+ostest.NotADirectory, w.fails("make_directory", "path", "a/b"))
}

// Whenever a call is cancelled, the file has its old content or the new one.
func TestCancelledWrites(t *testing.T) {
	w := newWorld(t, "a = A")
	before := digest(t, w.dir)
	x := &workspace{root: w.root}
	in := &editArgs{Path: "a", Old: "A", New: "B"}
	_, err := x.find(&in.at, in.Path, plan.Write)
	require.NoError(t, err)
	for at := 0; ; at++ {
		_, err := x.edit(&fuse{t.Context(), at}, in)
		if err == nil {
			break
		}
		require.ErrorIs(t, err, context.Canceled)
		require.Equal(t, before, digest(t, w.dir))
	}
	assert.Equal(t, "B", w.text("a"))
}

func TestAnEditWhoseMatchesOverlapIsAmbiguous(t *testing.T) {
	for _, end := range []string{"\n", "\r\n"} {
		rows := func(text string) string { return strings.ReplaceAll(text, " ", end) }
		w := newWorld(t, "a = "+rows("0 0 0 x"), "b = "+rows("0 0 0 x"))
		assert.Contains(t, w.fails("edit", "path", "a", "old", "0\n0\n", "new", "1\n"), "overlap: add some of the text")
		ok[writeValue](w, "edit", "path", "a", "old", "0\n0\nx", "new", "1\nx")
		assert.Equal(t, rows("0 1 x"), w.text("a"))
		ok[writeValue](w, "edit", "path", "b", "old", "0\n0\n", "new", "1\n", "replace_all", true)
		assert.Equal(t, rows("1 0 x"), w.text("b"))
	}
}
