package files

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/internal/ostest"
)

// newRepository is newWorld with a git repository, whose user ignores *.mine.
func newRepository(t *testing.T, entries ...string) *world {
	settings := t.TempDir()
	fill(t, settings, "git/ignore = *.mine")
	t.Setenv("XDG_CONFIG_HOME", settings)
	t.Setenv("GIT_CONFIG_GLOBAL", filepath.Join(settings, "config"))
	t.Setenv("GIT_CONFIG_NOSYSTEM", "1")
	ostest.NeedPrograms(t, "git")
	w := newWorld(t, entries...)
	w.git("", "init", "-q")
	w.git("", "config", "core.ignoreCase", "false")
	return w
}

// git runs git and returns the parts of its output between zero bytes.
func (w *world) git(input string, args ...string) []string {
	cmd := exec.Command("git", args...)
	cmd.Dir, cmd.Stdin = w.dir, strings.NewReader(input)
	out, err := cmd.Output()
	require.NoError(w.t, err, args)
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == 0 })
}

func (w *world) below(t *testing.T, dir string) *world {
	inner := open(t, filepath.Join(w.dir, dir))
	t.Cleanup(func() { inner.root.Close() })
	return inner
}

func (w *world) searched(dir string) []string {
	paths := ok[globValue](w, "glob", "pattern", "**", "path", dir).Paths
	return slices.DeleteFunc(paths, func(p string) bool { return strings.HasSuffix(p, "/") })
}

func TestSearchesFindTheFilesThatGitLists(t *testing.T) {
	top := newRepository(t, ".gitignore = node_modules/\n*.log\n/a.js\n/apps/web/src/made\ndist", "a.js = ",
		"apps/.gitignore = !kept.log\nweb/*.tmp", ".git/info/exclude = *.local")
	for name := range strings.FieldsSeq(`a.js a.log kept.log tracked.log a.tmp a.local a.mine node_modules/x
		src/a.tmp src/made src/tracked.log dist/deep/tracked dist/deep/kept.log dist/other`) {
		fill(t, top.dir, "apps/web/"+name+" = ")
	}
	top.git("", "add", "-f", "*tracked*")
	for root, dir := range map[string]string{".": "apps/web", "apps": "web/src", "apps/web": "src"} {
		w := top.below(t, root)
		for _, dir := range []string{".", dir} {
			want := w.git("", "ls-files", "-zco", "--exclude-standard", dir)
			assert.ElementsMatch(t, want, w.searched(dir), "%s in %s", dir, root)
		}
	}
}

func TestOuterRulesEndAtAnotherProject(t *testing.T) {
	w := newRepository(t, ".gitignore = *.log\n/plain", "nested/d/a.log = ", "plain/a.log = ")
	w.git("", "init", "-q", "nested")
	assert.Equal(t, []string{".gitignore", "nested/d/a.log"}, w.searched("."))
	assert.Equal(t, []string{"nested/d/a.log"}, w.searched("nested/d"))
	assert.Equal(t, []string{"a.log"}, w.below(t, "plain").searched("."))
	t.Setenv("PATH", "")
	assert.Equal(t, []string{".gitignore", "nested/d/a.log"}, w.another().searched("."), "without git")
}

func TestAnEmptyResultNamesWhatWasIgnored(t *testing.T) {
	w := newWorld(t, ".gitignore = .env\nbuild", ".env = KEY", "build/a.go = ", "a = one")
	assert.Contains(t, w.do("glob", "pattern", ".env").Text(), "0 paths; skipped 1 path that git ignores (.env): set ignored")
	assert.Contains(t, w.do("glob", "pattern", "**/*.go").Text(), "(build/)")
	assert.Contains(t, w.do("grep", "pattern", "KEY").Text(), "(.env, build/)")
	assert.NotContains(t, w.do("glob", "pattern", "*.go").Text(), "ignore")
	assert.NotContains(t, w.do("grep", "pattern", "one").Text(), "ignore")
}

func TestBracketsMatchAsInGit(t *testing.T) {
	brackets := strings.Fields(`[]a] [!]a] []-a] [a-] [-a] [^a-c] [c-a] [a-c-e] [\]] [\\-^] [A-\\] [+-9] [/] [!/]
		[[] [[:] [[::]] [[:digit] [[:nothing:]a] [![:digit:]x] [[:digit:]-z] [[:upper:][:digit:]] [{,}] [] [!] [a`)
	for name := range namedClasses {
		brackets = append(brackets, "[[:"+name+":]]")
	}
	var rules string
	var paths []string
	for i, pattern := range brackets {
		prefix := "p" + strconv.Itoa(i) + "_"
		rules += prefix + pattern + "x\n"
		for r := rune(1); r < 128; r++ {
			if r != '\\' || filepath.Separator == '/' {
				paths = append(paths, prefix+string(r)+"x")
			}
		}
	}
	w := newRepository(t, ".gitignore = "+rules)
	want := w.git(strings.Join(paths, "\x00"), "check-ignore", "-z", "--stdin")
	parsed := parseIgnore(".", rules)
	assert.Equal(t, want, slices.DeleteFunc(paths, func(p string) bool { return !isIgnored(parsed, p, false) }))
}
