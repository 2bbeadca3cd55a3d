package files

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/ostest"
)

// The tests of this file check the claims: in every order that an admission allows, the results and the files are those
// of running the calls one by one.

var start = []string{
	"a = one\ntwo\none\n", "b = two\n", "bin = \x00\x01", "d/x = one\n", "d/y = y\n", "d/.gitignore = y\n*.log\n", "d/e/z = z one\n", "d/n.log = one\n",
	".gitignore = ignored\n", "ignored/i = one\n", "empty/", "l -> d", "ll -> l/e", "dangling -> new/f", "d2/in = in one\n", "up -> d2/../d",
	"deep/out -> ../d/e", "deep/up -> out/../c", "deep/c -> ../b",
}

var paths = []string{
	"a", "b", "bin", "d", "d/x", "d/y", "d/e", "d/e/z", "d/.gitignore", ".gitignore", "ignored/i", "ignored", "empty", "l/x",
	"l/e/z", "l", "ll/z", "ll", "up/x",
	"dangling", "new", "new/f", "new/f/g", "new/h", "d2", "d2/in", "./a", "l/../a", "l/new/deep", "d/new/deep/er", "a/below", ".", "dangling/x", "..", "../up",
	"deep/out", "deep/out/z", "deep/up", "deep/.gitignore",
}

// genCall draws a call of any tool.
func genCall(paths []string) *rapid.Generator[tool.Call] {
	return rapid.Custom(func(t *rapid.T) tool.Call {
		path := rapid.SampledFrom(paths).Draw(t, "path")
		text := rapid.SampledFrom([]string{"one", "two", "y", "three\n", "*.log\n", "d\n", ""})
		flag := rapid.Bool().Draw(t, "flag")
		version := rapid.SampledFrom([]string{"", "", "", absent, versionOf([]byte("two\n"))})
		switch name := rapid.SampledFrom([]string{"read", "write", "write", "edit", "edit", "list", "grep", "glob", "move", "move", "remove", "make_directory"}).Draw(t, "tool"); name {
		case "write":
			return call(name, "path", path, "content", text.Draw(t, "content"), "version", version.Draw(t, "version"))
		case "edit":
			return call(name, "path", path, "old", text.Draw(t, "old"), "new", text.Draw(t, "new"), "replace_all", flag, "version", version.Draw(t, "version"))
		case "grep":
			return call(name, "path", path, "pattern", rapid.SampledFrom([]string{"one", "^y", "."}).Draw(t, "pattern"), "ignored", flag)
		case "glob":
			return call(name, "path", path, "pattern", rapid.SampledFrom([]string{"**", "*", "**/*.log", "{a,b}"}).Draw(t, "pattern"), "ignored", flag)
		case "move":
			if slices.Contains([]string{"l", "ll", "dangling", "deep/out", "deep/up"}, path) {
				path = "a" // a call through a link that was moved can start after a later one
			}
			return call(name, "from", path, "to", rapid.SampledFrom(paths).Draw(t, "to"), "overwrite", flag)
		case "remove":
			return call(name, "path", path, "recursive", flag)
		default:
			return call(name, "path", path)
		}
	})
}

// genMessage draws calls that meet at a few paths.
func genMessage(least, most int) *rapid.Generator[[]tool.Call] {
	return rapid.Custom(func(t *rapid.T) []tool.Call {
		few := rapid.SliceOfN(rapid.SampledFrom(paths), 2, 6).Draw(t, "paths")
		return rapid.SliceOfN(genCall(few), least, most).Draw(t, "calls")
	})
}

// An order runs a message in an order that an admission allows.
type order struct {
	name string
	run  func(w *world, calls []tool.Call) []tool.Result
}

func inLane(name string, opts ...exec.Option) order {
	return order{name, func(w *world, calls []tool.Call) []tool.Result { return w.run(calls, opts...) }}
}

// oneByOne starts all calls that may start, and then runs the body that choose picks.
func oneByOne(name string, admission func() plan.Admission, choose func(n int) int) order {
	return order{name, func(w *world, calls []tool.Call) []tool.Result {
		a, results, settled := admission(), make([]tool.Result, len(calls)), make([]bool, len(calls))
		a.Submit(w.classify(calls...)...)
		var started []int
		for committed := 0; committed < len(calls); {
			for i, ok := a.Next(); ok; i, ok = a.Next() {
				if a.Start(i, w.classify(calls[i])[0]) {
					started = append(started, i)
				}
			}
			at := choose(len(started))
			i := started[at]
			started = slices.Delete(started, at, at+1)
			results[i], settled[i] = w.run(calls[i : i+1])[0], true
			a.Settle(i)
			for ; committed < len(calls) && settled[committed]; committed++ {
				a.Commit(committed)
			}
		}
		return results
	}}
}

func last(n int) int { return n - 1 }

var orders = []order{
	inLane("waves"), inLane("keyed", exec.Admit(plan.NewKeyed)),
	oneByOne("waves, the last call first", plan.NewWaves, last), oneByOne("keyed, the last call first", plan.NewKeyed, last),
}

// try returns the results of a message and the files that it leaves. The tools can be changed before.
func try(t require.TestingT, base string, o order, calls []tool.Call, change func(*world)) []string {
	dir := filepath.Join(base, "try")
	require.NoError(t, os.RemoveAll(dir))
	require.NoError(t, os.Mkdir(dir, 0o755))
	fill(t, dir, start...)
	w := open(t, dir)
	defer w.root.Close()
	change(w)
	var out []string
	for i, r := range o.run(w, calls) {
		out = append(out, fmt.Sprintf("%v: %s %s %s", calls[i], r.Code, r.Text(), r.Value))
	}
	return append(out, digest(t, dir))
}

func honest(*world) {}

func TestSerialEquivalence(t *testing.T) {
	base := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		calls := genMessage(2, 8).Draw(t, "message")
		any := oneByOne("keyed, in any order", plan.NewKeyed, func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "next") })
		o := rapid.SampledFrom(append(orders, any)).Draw(t, "order")
		require.Equal(t, try(t, base, inLane("serial", exec.Limit(1)), calls, honest), try(t, base, o, calls, honest), o.name)
	})
}

// A directory can take the place of a link that a path crossed when it was classified. The call claims what it uses then
// as well.
func TestLinksReplacedByDirectories(t *testing.T) {
	ostest.NeedSymlinks(t)
	base := t.TempDir()
	replace := []tool.Call{call("remove", "path", "deep/out"), call("write", "path", "deep/out/z/f", "content", "one\n")}
	for _, calls := range [][]tool.Call{
		{call("grep", "pattern", "one", "path", "deep/out/z"), call("write", "path", "deep/.gitignore", "content", "f\n")},
		{call("glob", "pattern", "*", "path", "deep/out/z"), call("write", "path", "deep/.gitignore", "content", "f\n")},
		{call("read", "path", "deep/up"), call("write", "path", "b", "content", "new")},
		{call("edit", "path", "deep/up", "old", "two", "new", "2"), call("read", "path", "b")},
	} {
		calls = append(replace[:2:2], calls...)
		for _, o := range orders {
			require.Equal(t, try(t, base, inLane("serial", exec.Limit(1)), calls, honest), try(t, base, o, calls, honest), o.name)
		}
	}
}

// What another process changes after a call has started does not lead its body to another place.
func TestABodyWorksAtWhatItsCallHasClaimed(t *testing.T) {
	ostest.NeedSymlinks(t)
	calls := []tool.Call{
		call("read", "path", "l/x"), call("list", "path", "l"),
		call("grep", "path", "l", "pattern", "."), call("glob", "path", "l", "pattern", "*"),
		call("edit", "path", "l/x", "old", "X", "new", "X2"), call("write", "path", "l/x", "content", "X3"),
		call("make_directory", "path", "l/d"), call("move", "from", "l/y", "to", "l/z"), call("remove", "path", "l/x"),
	}
	// run changes the directory between the start and the body of each call, and undoes that when the call has ended.
	run := func(w *world, change, undo func(dir string) error) (texts []string) {
		p := &tool.Pipeline{Middleware: []tool.Middleware{func(next tool.Handler) tool.Handler {
			return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
				require.NoError(t, change(w.dir))
				defer func() { require.NoError(t, undo(w.dir)) }()
				return next(ctx, c)
			}
		}}}
		for _, c := range calls {
			results, err := p.Run(t.Context(), w.tools, []tool.Call{c})
			require.NoError(t, err)
			texts = append(texts, results[0].Text())
		}
		return texts
	}
	link := func(target string) func(string) error {
		return func(dir string) error { return errors.Join(os.Remove(dir+"/l"), os.Symlink(target, dir+"/l")) }
	}
	newTree := func() *world { return newWorld(t, "l -> a", "a/x = X", "a/y = Y", "b/x = other", "b/y = other") }
	untouched := newTree()
	nothing := func(string) error { return nil }
	want := run(untouched, nothing, nothing)

	t.Run("a link is replaced", func(t *testing.T) {
		w := newTree()
		assert.Equal(t, want, run(w, link("b"), link("a")))
		assert.Equal(t, digest(t, untouched.dir), digest(t, w.dir))
	})
	t.Run("the root is replaced", func(t *testing.T) {
		w := newTree()
		assert.Equal(t, want, run(w,
			func(dir string) error {
				return errors.Join(os.Rename(dir, dir+".moved"), os.Mkdir(dir, 0o755), os.Symlink("/", dir+"/a"))
			},
			func(dir string) error { return errors.Join(os.RemoveAll(dir), os.Rename(dir+".moved", dir)) }))
		assert.Equal(t, digest(t, untouched.dir), digest(t, w.dir))
	})
	t.Run("a directory is replaced by a link", func(t *testing.T) {
		w := newTree()
		before := digest(t, w.dir)
		for i, text := range run(w,
			func(dir string) error {
				return errors.Join(os.Rename(dir+"/a", dir+"/moved"), os.Symlink("b", dir+"/a"))
			},
			func(dir string) error { return errors.Join(os.Remove(dir+"/a"), os.Rename(dir+"/moved", dir+"/a")) }) {
			assert.Contains(t, text, errLink.Error(), calls[i].Name)
		}
		assert.Equal(t, before, digest(t, w.dir))
	})
}

// The path of a call is followed when the call is planned and when it starts, and not again by its body.
func TestPathsAreFollowedTwice(t *testing.T) {
	ostest.NeedSymlinks(t)
	w := newWorld(t, "l -> a", "a = A")
	files := &workspace{root: w.root}
	n := 0
	counting, err := define("read", "", func(in *readArgs) (plan.Call, error) { n++; return files.find(&in.at, in.Path, plan.Read) }, files.read)
	require.NoError(t, err)
	require.NoError(t, w.tools.Swap([]string{"read"}, counting))
	ok[readValue](w, "read", "path", "l")
	assert.Equal(t, 2, n)
}

// The comparison finds a tool whose claims are wrong.
func TestDishonestClaimsAreFound(t *testing.T) {
	ostest.NeedSymlinks(t)
	base := t.TempDir()
	for name, tt := range map[string]struct {
		dishonest func(*workspace) (*tool.Tool, error)
		calls     []tool.Call
	}{
		"write claims a read": {func(w *workspace) (*tool.Tool, error) {
			return define("write", "", func(in *writeArgs) (plan.Call, error) { return w.find(&in.at, in.Path, plan.Read) }, w.write)
		}, []tool.Call{call("write", "path", "a", "content", "1"), call("read", "path", "a")}},
		"move claims one end": {func(w *workspace) (*tool.Tool, error) {
			return define("move", "", func(in *moveArgs) (plan.Call, error) {
				_, err := w.moves(in)
				return plan.Call{ConcurrencySafe: true, Claims: in.from.Claims(plan.Write)}, err
			}, w.move)
		}, []tool.Call{call("move", "from", "a", "to", "new"), call("read", "path", "new")}},
		"remove claims what the link leads to": {func(w *workspace) (*tool.Tool, error) {
			return define("remove", "", func(in *removeArgs) (plan.Call, error) {
				_, err := w.removes(in)
				p, _ := w.root.Follow(in.Path)
				return plan.Writes(p.Key), err
			}, w.remove)
		}, []tool.Call{call("remove", "path", "dangling"), call("move", "from", "a", "to", "dangling")}},
		"grep claims no ignore files": {func(w *workspace) (*tool.Tool, error) {
			return define("grep", "", func(in *grepArgs) (plan.Call, error) { return w.find(&in.at, in.Path, plan.Read) }, w.grep)
		}, []tool.Call{call("write", "path", ".gitignore", "content", "x\n"), call("grep", "pattern", "one", "path", "d")}},
		"read claims no links": {func(w *workspace) (*tool.Tool, error) {
			return define("read", "", func(in *readArgs) (plan.Call, error) {
				_, err := w.find(&in.at, in.Path, plan.Read)
				return plan.Reads(in.at.Key), err
			}, w.read)
		}, []tool.Call{call("remove", "path", "l"), call("read", "path", "l/x")}},
		"make_directory claims nothing": {func(w *workspace) (*tool.Tool, error) {
			return define("make_directory", "", func(in *makeArgs) (plan.Call, error) {
				_, err := w.find(&in.at, in.Path, plan.Write)
				return plan.Free(), err
			}, w.makeDirectory)
		}, []tool.Call{call("make_directory", "path", "empty/x"), call("list", "path", "empty")}},
	} {
		dishonest := func(w *world) {
			wrong, err := tt.dishonest(&workspace{root: w.root})
			require.NoError(t, err)
			require.NoError(t, w.tools.Swap([]string{wrong.Name}, wrong))
		}
		o := orders[3]
		assert.NotEqual(t, try(t, base, inLane("serial", exec.Limit(1)), tt.calls, dishonest), try(t, base, o, tt.calls, dishonest), name)
		assert.Equal(t, try(t, base, inLane("serial", exec.Limit(1)), tt.calls, honest), try(t, base, o, tt.calls, honest), name)
	}
}

// A call that moves a link, or a directory that can contain one, runs alone. Later calls see what the link means then.
func TestMovingALinkIsExclusive(t *testing.T) {
	ostest.NeedSymlinks(t)
	w := newWorld(t, start...)
	for from, exclusive := range map[string]bool{"l": true, "dangling": true, ".": true, "d": true, "a": false, "missing": false} {
		assert.Equal(t, exclusive, w.classify(call("move", "from", from, "to", "to"))[0].Exclusive(), from)
	}
	calls := []tool.Call{
		call("move", "from", "l", "to", "l2"), call("read", "path", "l2/x"), call("write", "path", "d/x", "content", "new"),
		call("read", "path", "l/x"), call("read", "path", "l2/x"),
	}
	for _, o := range orders {
		require.Equal(t, try(t, t.TempDir(), inLane("serial", exec.Limit(1)), calls, honest), try(t, t.TempDir(), o, calls, honest), o.name)
	}
}
