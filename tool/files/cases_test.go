package files

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/ostest"
)

// admissions are those that give the results of running the calls one by one.
var admissions = map[string]func() plan.Admission{"waves": plan.NewWaves, "keyed": plan.NewKeyed, "rolling": plan.NewRolling, "serial": plan.NewSerial}

// An edit tool that reads the whole file, waits and writes the whole file loses nothing, although it has no lock.
func TestCase_lost_update_1(t *testing.T) {
	for name, admission := range admissions {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "p.md = A B C D E F")
			var inside atomic.Int32
			slow, err := tool.New(tool.Spec[editArgs, string]{
				Name:     "edit",
				Classify: func(in editArgs) (plan.Call, error) { return w.root.Writes(in.Path) },
				Run: func(_ context.Context, in editArgs) (string, error) {
					assert.EqualValues(t, 1, inside.Add(1), "edits that run at once")
					defer inside.Add(-1)
					data, err := w.root.ReadFile(in.Path)
					<-time.After(5 * time.Millisecond)
					return "edited", errors.Join(err, w.root.WriteFile(in.Path, []byte(strings.Replace(string(data), in.Old, in.New, 1)), 0o644))
				},
			})
			require.NoError(t, err)
			require.NoError(t, w.tools.Swap([]string{"edit"}, slow))
			var calls []tool.Call
			for _, letter := range "ABCDEF" {
				calls = append(calls, call("edit", "path", "p.md", "old", string(letter), "new", string(letter)+"1"))
			}
			assert.Equal(t, [][]int{{0}, {1}, {2}, {3}, {4}, {5}}, w.waves(calls...))
			synctest.Test(t, func(t *testing.T) { w.run(calls, exec.Admit(admission)) })
			assert.Equal(t, "A1 B1 C1 D1 E1 F1", w.text("p.md"))
		})
	}
}

// A text that was written with an older version in mind does not replace what another agent has written since.
func TestCase_lost_update_2(t *testing.T) {
	one := newWorld(t, "a = from v1")
	two := one.another()
	v1 := ok[readValue](one, "read", "path", "a").Version
	ok[writeValue](two, "edit", "path", "a", "old", "v1", "new", "v2")
	for _, args := range [][]any{{"path", "a", "content", "built from v1"}, {"path", "a", "content", "built from v1", "version", v1}} {
		assert.Contains(t, one.fails("write", args...), "changed since it was read")
	}
	assert.Contains(t, one.fails("edit", "path", "a", "old", "from", "new", "of"), "changed since it was read")
	assert.Equal(t, "from v2", one.text("a"))

	ok[readValue](one, "read", "path", "a")
	ok[writeValue](one, "write", "path", "a", "content", "v3")
	ok[writeValue](one, "write", "path", "a", "content", "v4") // it has written v3 itself
	ok[treeValue](one, "move", "from", "a", "to", "b")
	ok[writeValue](one, "write", "path", "a", "content", "another file")
	ok[writeValue](two, "write", "path", "b", "content", "theirs")
	assert.Contains(t, one.fails("write", "path", "b", "content", "v5"), "changed since it was read")
	ok[treeValue](one, "remove", "path", "b")
	ok[writeValue](one, "write", "path", "b", "content", "new")
	ok[treeValue](two, "remove", "path", "b")
	assert.Contains(t, one.fails("write", "path", "b", "content", "v6"), "removed since it was read")
	assert.Contains(t, one.fails("read", "path", "b"), "no such file")
	ok[writeValue](one, "write", "path", "b", "content", "v6")
}

// Of several calls that change the same version of a file at the same time, exactly one succeeds.
func TestOneVersionIsChangedOnce(t *testing.T) {
	w := newWorld(t, "a = v1 A B")
	agents := []*world{w, w.another(), w.another(), w.another()}
	for range 50 {
		fill(t, w.dir, "a = v1")
		version := versionOf([]byte("v1"))
		var done atomic.Int32
		var all sync.WaitGroup
		for i, agent := range agents {
			c := call("edit", "path", "a", "old", "v1", "new", fmt.Sprint("by ", i), "version", version)
			if i%2 == 0 {
				c = call("write", "path", "a", "content", fmt.Sprint("by ", i), "version", version)
			}
			all.Go(func() {
				if !agent.run([]tool.Call{c})[0].IsError {
					done.Add(1)
				}
			})
		}
		all.Wait()
		require.EqualValues(t, 1, done.Load())
	}
}

// Two writes of one file at the same time leave the content of one of them.
func TestCase_lost_update_5(t *testing.T) {
	w := newWorld(t, "a = ")
	payloads := []string{strings.Repeat("A", 2<<20), strings.Repeat("B", 50<<10)}
	for range 5 {
		var both sync.WaitGroup
		for _, payload := range payloads {
			agent := w.another()
			both.Go(func() { agent.run([]tool.Call{call("write", "path", "a", "content", payload)}) })
		}
		both.Wait()
		require.Contains(t, payloads, w.text("a"))
		require.Equal(t, 2, strings.Count(digest(t, w.dir), "\n"), "no temporary files")
	}
}

func TestCase_path_alias_1(t *testing.T) {
	ostest.NeedSymlinks(t)
	for _, name := range []string{"new.txt", "not/yet/there/new.txt"} {
		w := newWorld(t, "target/", "alias -> target")
		c := []tool.Call{call("write", "path", "target/"+name, "content", "first"), call("edit", "path", "alias/"+name, "old", "first", "new", "second")}
		assert.Equal(t, [][]int{{0}, {1}}, w.waves(c...))
		w.run(c)
		assert.Equal(t, "second", w.text("target/"+name))
	}
}

// A tool that changes a directory conflicts with one that changes a file in it.
func TestCase_dir_vs_file_1(t *testing.T) {
	for _, dir := range []string{"root", "root/", "."} {
		w := newWorld(t, "root/a.go = a")
		patch, err := tool.New(tool.Spec[listArgs, string]{
			Name:     "apply_patch",
			Classify: func(in listArgs) (plan.Call, error) { return w.root.Writes(in.Path) },
			Run: func(context.Context, listArgs) (string, error) {
				return "patched", w.root.WriteFile("root/a.go", []byte("patched"), 0o644)
			},
		})
		require.NoError(t, err)
		require.NoError(t, w.tools.Swap(nil, patch))
		c := []tool.Call{call("apply_patch", "path", dir), call("edit", "path", "root/a.go", "old", "patched", "new", "edited")}
		assert.Equal(t, [][]int{{0}, {1}}, w.waves(c...))
		w.run(c)
		assert.Equal(t, "edited", w.text("root/a.go"))
	}
}

// One path as a file and as a directory: the error is an ordinary result of the second call.
func TestCase_dir_vs_file_4(t *testing.T) {
	for name, admission := range admissions {
		w := newWorld(t, "a = regular", "d/")
		c := []tool.Call{
			call("remove", "path", "a"), call("remove", "path", "a/b"),
			call("write", "path", "d/b", "content", "file"), call("write", "path", "d/b/c", "content", "below"),
		}
		assert.Equal(t, [][]int{{0, 2}, {1, 3}}, w.waves(c...))
		r := w.run(c, exec.Admit(admission))
		assert.Equal(t, []string{"a: removed", "a/b: no such file or directory"}, []string{r[0].Text(), r[1].Text()}, name)
		assert.False(t, r[2].IsError, name)
		assert.Equal(t, "d/b/c: "+ostest.NotADirectory, r[3].Text(), name)
		assert.Empty(t, r[3].Code)
	}
}

// Two agents move a file in opposite directions, on their own and in one domain: neither waits forever.
func TestCase_two_keys_1(t *testing.T) {
	rounds := 1000
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		rounds = 50
	}
	for name, opts := range map[string][]exec.Option{"alone": nil, "in a domain": {exec.In(exec.NewDomain())}} {
		w := newWorld(t, "a = moved")
		var both sync.WaitGroup
		for _, c := range []tool.Call{call("move", "from", "a", "to", "b"), call("move", "from", "b", "to", "a")} {
			agent := w.another()
			both.Go(func() {
				for range rounds {
					r := agent.run([]tool.Call{c}, opts...)[0]
					assert.Empty(t, r.Code, r.Text())
				}
			})
		}
		both.Wait()
		assert.NotEqual(t, w.exists("a"), w.exists("b"), name)
	}
}

func TestCase_two_keys_2(t *testing.T) {
	for _, to := range []string{"a", "./a", "x/../a"} {
		w := newWorld(t, "a = A")
		ok[treeValue](w, "move", "from", "a", "to", to)
		assert.Equal(t, "A", w.text("a"))
	}
}

// A move keeps the writers of both ends behind it, and no other call.
func TestCase_two_keys_4(t *testing.T) {
	for name, admission := range admissions {
		w := newWorld(t, "a = A", "c = C")
		c := []tool.Call{
			call("move", "from", "a", "to", "b"), call("write", "path", "b", "content", "c2"),
			call("edit", "path", "a", "old", "A", "new", "x"), call("read", "path", "c"),
		}
		assert.Equal(t, [][]int{{0, 3}, {1, 2}}, w.waves(c...))
		r := w.run(c, exec.Admit(admission))
		assert.False(t, r[0].IsError, name)
		assert.Equal(t, "c2", w.text("b"), name)
		assert.Equal(t, "a: no such file or directory", r[2].Text())
	}
}

// A read after a write sees what was written, and a read before it does not.
func TestCase_ordering_2(t *testing.T) {
	read := call("read", "path", "s")
	for name, admission := range admissions {
		w := newWorld(t, "s = old")
		r := w.run([]tool.Call{read, call("edit", "path", "s", "old", "old", "new", "new"), read, read}, exec.Admit(admission))
		for i, want := range []string{"\nold", "", "\nnew", "\nnew"} {
			assert.True(t, strings.HasSuffix(r[i].Text(), want), "%s: %s", name, r[i].Text())
		}
	}
}

// If the directory is replaced, the tools stay with the one that was opened.
func TestReplacedRoot(t *testing.T) {
	ostest.NeedUnix(t, "moving an open directory")
	w := newWorld(t, "p/a = old a", "p/b = old b")
	agent := open(t, w.dir+"/p")
	defer agent.root.Close()
	require.NoError(t, os.Rename(w.dir+"/p", w.dir+"/moved"))
	fill(t, w.dir, "p/a -> b")
	agent.run([]tool.Call{call("write", "path", "a", "content", "new")})
	assert.Equal(t, "new", w.text("moved/a"))
	assert.Equal(t, "old b", w.text("moved/b"))
	assert.NoFileExists(t, filepath.Join(w.dir, "p/b"))
}
