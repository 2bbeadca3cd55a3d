package files

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/ostest"
	"github.com/keywave-go/keywave/tool/keys"
)

func TestMain(m *testing.M) {
	flag.Set("rapid.seed", "1") // unless the command line names another
	goleak.VerifyTestMain(m)
}

// A world is a directory with the tools of one agent.
type world struct {
	t     require.TestingT
	dir   string
	root  *keys.Root
	tools *tool.Set
}

// newWorld makes a directory with these entries: "d/" is a directory, "f = text" a file, "l -> t" a link.
func newWorld(t testing.TB, entries ...string) *world {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	fill(t, dir, entries...)
	w := open(t, dir)
	t.Cleanup(func() { w.root.Close() })
	return w
}

func open(t require.TestingT, dir string, opts ...Option) *world {
	root, err := keys.OpenRoot(dir)
	require.NoError(t, err)
	all, err := New(root, opts...)
	require.NoError(t, err)
	tools, err := tool.NewSet(all...)
	require.NoError(t, err)
	return &world{t, dir, root, tools}
}

// another returns the tools of another agent in the same directory.
func (w *world) another(opts ...Option) *world {
	other := open(w.t, w.dir, opts...)
	w.t.(testing.TB).Cleanup(func() { other.root.Close() })
	return other
}

func fill(t require.TestingT, dir string, entries ...string) {
	for _, e := range entries {
		name, text, isFile := strings.Cut(e, " = ")
		name, target, isLink := strings.Cut(name, " -> ")
		path := filepath.Join(dir, name)
		switch {
		case isLink && !ostest.HasSymlinks(): // a test that uses it checks this too
		case isLink:
			require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
			require.NoError(t, os.Symlink(target, path))
		case isFile:
			require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
			require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
		default:
			require.NoError(t, os.MkdirAll(path, 0o755))
		}
	}
}

// digest lists everything below a directory, with permissions and contents.
func digest(t require.TestingT, dir string) string {
	var b strings.Builder
	require.NoError(t, filepath.WalkDir(dir, func(path string, _ os.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := os.Lstat(path)
		content, _ := os.ReadFile(path)
		if info.Mode()&os.ModeSymlink != 0 {
			target, _ := os.Readlink(path)
			content = []byte(target)
		}
		fmt.Fprintf(&b, "%v %s %q\n", info.Mode(), strings.TrimPrefix(path, dir), content)
		return err
	}))
	return b.String()
}

// call returns a call with arguments that are given as names and values.
func call(name string, args ...any) tool.Call {
	m := map[string]any{}
	for pair := range slices.Chunk(args, 2) {
		m[pair[0].(string)] = pair[1]
	}
	raw, err := json.Marshal(m)
	if err != nil {
		panic(err)
	}
	return tool.Call{Name: name, Arguments: string(raw)}
}

func (w *world) run(calls []tool.Call, opts ...exec.Option) []tool.Result {
	results, err := tool.Run(context.Background(), w.tools, calls, opts...)
	require.NoError(w.t, err)
	for _, r := range results {
		if r.IsError {
			r.Content[0].Text = ostest.InUnixWords(r.Content[0].Text)
		}
	}
	return results
}

// do runs one call.
func (w *world) do(name string, args ...any) tool.Result {
	r := w.run([]tool.Call{call(name, args...)})[0]
	require.Empty(w.t, r.Code, r.Text())
	return r
}

// ok runs one call that must succeed, and returns its value.
func ok[V any](w *world, name string, args ...any) (v V) {
	r := w.do(name, args...)
	require.False(w.t, r.IsError, r.Text())
	require.NoError(w.t, json.Unmarshal(r.Value, &v))
	return v
}

// fails runs one call that must fail, and returns its text.
func (w *world) fails(name string, args ...any) string {
	r := w.do(name, args...)
	require.True(w.t, r.IsError, r.Text())
	require.NotContains(w.t, r.Text(), w.dir, "no other path in the error")
	return r.Text()
}

func (w *world) classify(calls ...tool.Call) []plan.Call {
	classes, _ := tool.Classify(w.tools, calls)
	return classes
}

func (w *world) waves(calls ...tool.Call) [][]int {
	return plan.Waves(plan.NewWaves(), w.classify(calls...)...)
}

func (w *world) text(name string) string {
	data, err := os.ReadFile(filepath.Join(w.dir, name))
	require.NoError(w.t, err)
	return string(data)
}

func (w *world) exists(name string) bool {
	_, err := os.Lstat(filepath.Join(w.dir, name))
	return err == nil
}
