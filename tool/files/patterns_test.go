package files

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/bmatcuk/doublestar/v4"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/tool/internal/ostest"
)

func (w *world) grepped(args ...any) (paths []string) {
	for _, m := range ok[grepValue](w, "grep", append(args, "pattern", "x")...).Matches {
		paths = append(paths, m.Path)
	}
	return paths
}

func TestAGlobTakesEverySpellingOfAPath(t *testing.T) {
	w := newWorld(t, "old/a.txt = x", "old/b.md = x", "new/c.txt = x", "l -> old")
	for _, glob := range []string{
		"./old/*.txt", "old//*.txt", "new/../old/*.txt", w.dir + "/old/*.txt", "l/*.txt", "./o*/./a.txt", "./old/a.txt",
	} {
		if glob == "l/*.txt" && !ostest.HasSymlinks() {
			continue
		}
		assert.Equal(t, []string{"old/a.txt"}, ok[globValue](w, "glob", "pattern", glob).Paths, glob)
		assert.Equal(t, []string{"old/a.txt"}, w.grepped("glob", glob), glob)
		assert.Len(t, w.waves(call("write", "path", "old/z", "content", ""), call("glob", "pattern", glob)), 2, glob)
	}
	assert.Equal(t, []string{"old/a.txt"}, w.grepped("path", "new", "glob", "../old/*.txt"))
	assert.Equal(t, []string{"old/a.txt"}, w.grepped("path", "old/a.txt", "glob", "old/*.txt"))
	assert.Equal(t, []string{"new/", "old/"}, ok[globValue](w, "glob", "pattern", "*/").Paths)
	assert.Len(t, w.waves(call("glob", "pattern", "old/*"), call("write", "path", "new/z", "content", "")), 1)
}

func TestTheGlobOfGrep(t *testing.T) {
	w := newWorld(t, "a,b = x", "b.md = x", "d/c.md = x", "d/e.txt = x")
	for glob, want := range map[string][]string{
		"!*.md": {"a,b", "d/e.txt"}, "!d": {"a,b", "b.md"}, "!d/": {"a,b", "b.md"}, "!./d/**": {"a,b", "b.md"},
		"./*.md": {"b.md"}, "d/": {"d/c.md", "d/e.txt"}, "a,b": {"a,b"}, "*.{c,h}": nil, "no such/*": nil,
	} {
		assert.Equal(t, want, w.grepped("glob", glob), glob)
	}
	assert.Contains(t, w.do("grep", "pattern", "x", "glob", "*.go").Text(), "the glob selects no file")
}

func TestAnUnsupportedPatternSaysWhatToWrite(t *testing.T) {
	w := newWorld(t, "d/a.txt = two\nthree\n", "[slug]/b.md = ")
	for glob, want := range map[string]string{
		"*.txt,*.md": "{*.txt,*.md}", "*.txt *.md": "braces", "*.@(txt|md)": "braces", "!*.c,!*.h": "braces",
		`d\*.txt`: "write /", "{1..3}": "[0-9]", `.*\.txt$`: "not a regular", "{./d,./e}/*": "without ./",
		"'*.txt'": "quotes", "../*": "out of the root", "/*": "out of the root", "~/*.txt": "~",
	} {
		assert.Contains(t, w.fails("glob", "pattern", glob), want)
		assert.Contains(t, w.fails("grep", "pattern", "two", "glob", glob), want)
	}
	assert.Contains(t, w.fails("glob", "pattern", "!*.md"), "name what to find")
	assert.Contains(t, w.fails("glob", "pattern", "**.txt"), "**/*.go")
	assert.Contains(t, w.do("glob", "pattern", "[slug]/*").Text(), `write \[`)
	assert.Equal(t, []string{"[slug]/b.md"}, ok[globValue](w, "glob", "pattern", `\[slug]/*`).Paths)
	for _, pattern := range []string{`two\nthree`, "two\nthree", `two\r?\n+three`} {
		assert.Contains(t, w.fails("grep", "pattern", pattern), "search for one of the lines")
	}
	assert.Contains(t, w.fails("grep", "pattern", "t(?!w)"), "without lookaround")
	for pattern, want := range map[string]string{`two\|three`: "a|b", "/TWO/i": "ignore_case", `\<two\>`: `\b`, `(?s)two.*three`: "one by one"} {
		assert.Contains(t, w.do("grep", "pattern", pattern).Text(), want)
	}
	w.fails("write", "path", "~/todo.txt", "content", "x")
	assert.False(t, w.exists("~"))
}

func TestAGlobThatCanMissFilesSaysSo(t *testing.T) {
	w := newWorld(t, "d/a.go = x", "d/e/b.go = x", "d/c.md = x")
	for glob, want := range map[string]string{
		"d/**.go": "as a whole name", "d/*.{go, md}": "without spaces", "{d,./d/e}/*.go": "without ./",
	} {
		assert.Equal(t, []string{"d/a.go"}, w.grepped("glob", glob), glob)
		assert.Contains(t, w.do("glob", "pattern", glob).Text(), want)
		assert.Contains(t, w.do("grep", "pattern", "x", "glob", glob).Text(), want)
	}
	assert.Contains(t, w.do("glob", "pattern", "*.go").Text(), "write **/ in front")
	assert.Contains(t, w.fails("grep", "pattern", "x", "path", "d/*.go"), "path takes no wildcards")
	for _, glob := range []string{"*.go", "!**/*.md", "{d,app,lib,test}/**/*.{js,jsx,ts,tsx,go,py,rs,c,h}"} {
		assert.Equal(t, ".: 2 matching lines\nd/a.go:1:x\nd/e/b.go:1:x", w.do("grep", "pattern", "x", "glob", glob).Text())
	}
}

// A walk that leaves out directories finds what matching every path finds.
func TestGlobsLeaveOutNoMatch(t *testing.T) {
	w := newWorld(t, "a/a/a/a/", "a/b/a/", "b/a/b/", "ab/b/")
	all := ok[globValue](w, "glob", "pattern", "**").Paths
	name := rapid.SampledFrom([]string{"a", "*", "**", "b", "?", "a*", "{a,b}", "{a/b,b}", "{**,b}", "[ab]"})
	rapid.Check(t, func(t *rapid.T) {
		glob := strings.Join(rapid.SliceOfN(name, 1, 4).Draw(t, "names"), "/")
		got := ok[globValue](w, "glob", "pattern", glob).Paths
		for _, path := range all {
			want := doublestar.MatchUnvalidated(glob, strings.TrimSuffix(path, "/"))
			require.Equal(t, want, slices.Contains(got, path), "%s by %s", path, glob)
		}
	})
}

func TestMatchesComeInTheOrderOfTheWalk(t *testing.T) {
	w := newWorld(t)
	var want []string
	for i := range 3 * maxBatches {
		name := fmt.Sprintf("%03d/a", i)
		fill(t, w.dir, name+" = x\nx\nx\nx\n", name+".bin = \x00")
		want = append(want, name, name, name, name)
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	for _, cores := range []int{1, 8} {
		runtime.GOMAXPROCS(cores)
		assert.Equal(t, want[:maxMatches], w.grepped())
		assert.Equal(t, maxMatches/4+1, ok[grepValue](w, "grep", "pattern", "x").Skipped)
	}
}
