package machine

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
)

// newProjects returns the option for each directory of a tree whose key is "file". The directories
// r, x, y and z are repositories, and r/w/a and r/w/b are worktrees.
func newProjects(t *testing.T) func(dir string) Option {
	top := t.TempDir()
	for _, file := range []string{
		"r/.git/HEAD", "x/.git/HEAD", "y/.git/HEAD", "z/.git/HEAD", "r/w/a/.git", "r/w/b/.git", "p/.git/stray",
	} {
		path := filepath.Join(top, "home", file)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, nil, 0o600))
	}
	return func(dir string) Option { return Project(filepath.Join(top, "home", dir), keyOf(dir)) }
}

func keyOf(path string) string { return filepath.ToSlash(filepath.Join("file/home", path)) }

func TestScopesFollowRepositories(t *testing.T) {
	in := newProjects(t)
	var build plan.Call
	reads := func(path string) plan.Call { return plan.ReadsTree(keyOf(path)) }
	writes := func(path string) plan.Call { return plan.WritesTree(keyOf(path)) }
	for _, c := range []struct {
		name     string
		inA, inB Option
		a, b     plan.Call
		conflict bool
	}{
		{"two folders of a repository", in("r/api"), in("r/web"), build, build, true},
		{"two folders without one", in("p/api"), in("p/web"), build, build, false},
		{"a folder and its subfolder", in("p"), in("p/web"), build, build, true},
		{"two worktrees", in("r/w/a"), in("r/w/b"), build, build, false},
		{"a nested worktree", in("r"), in("r/w/a/src"), build, build, false},
		{"an edit in a nested worktree", in("r"), in("r/w/a"), build, writes("r/w/a/f"), false},
		{"git status above a build", in("r"), in("r/w/a"), reads("r"), build, false},
		{"the home directory", in("."), in("x"), build, build, false},
		{"a read into the worktree", in("r"), in("r/w/a"), reads("r/w/a"), build, true},
		{"one file", in("r"), in("r/w/a"), writes("r/w/a/f"), writes("r/w/a/f"), true},
		{"a read out of the worktree", in("r"), in("r/w/a"), build, reads("r/f"), true},
		{"removing the worktree", in("r"), in("r/w/a"), writes("r/w"), build, true},
		{"a search from beside", in("y"), in("x"), reads("."), build, true},
		{"an exclusive call of a server", in("x"), Scope("server/s"), plan.Join(build, plan.Writes("server/s", "")), build, true},
		{"an unknown read of a server", in("x"), Scope("server/s"), plan.ReadsTree("file", "server/s"), build, true},
		{"a plain scope above", Scope(keyOf("r")), in("r/w/a"), build, build, true},
		{"a plain scope below", in("r"), Scope(keyOf("r/w/a")), build, build, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			a, b := open(t, dir, c.inA), open(t, dir, c.inB)
			first := enqueue(t, a, c.a)
			second := enqueue(t, b, c.b)
			assert.Equal(t, c.conflict, waits(second))
			first.Release()
			require.NoError(t, second.Wait(t.Context()))
			assert.Equal(t, c.conflict, waits(enqueue(t, a, c.a)), "in the other order")
		})
	}
}

func TestWaitingForTheParentDirectoryStopsNoThirdProject(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, dir := newProjects(t), t.TempDir()
		enqueue(t, open(t, dir, in("x")), plan.Call{})
		assert.True(t, waits(enqueue(t, open(t, dir, in("y")), plan.ReadsTree(keyOf(".")))))
		server := open(t, dir, Scope("server/s"))
		assert.True(t, waits(enqueue(t, server, plan.WritesTree(keyOf(".")))))
		assert.False(t, waits(enqueue(t, open(t, dir, in("z")), plan.Writes(keyOf("z/f")))))
		edit := enqueue(t, open(t, dir, in("y")), plan.Writes(keyOf("y/f")))
		assert.True(t, waits(edit), "its own project")
	})
}

// Two calls would overlap if the index hid a conflict, or if only one of them saw it.
func TestConflictsAreMutualAndIndexed(t *testing.T) {
	keys := rapid.SampledFrom([]string{"file", "file/r", "file/r/w", "file/r/w/f", "file/x", "server/s"})
	claims := rapid.Custom(func(t *rapid.T) plan.Claim {
		access := rapid.SampledFrom([]plan.Access{plan.Read, plan.Write}).Draw(t, "access")
		return plan.Claim{Key: keys.Draw(t, "key"), Access: access, Tree: rapid.Bool().Draw(t, "tree")}
	})
	entries := rapid.Custom(func(t *rapid.T) *entry {
		e := &entry{Runs: true, Scope: rapid.SliceOfN(keys, 0, 2).Draw(t, "scope")}
		e.Call.ConcurrencySafe = rapid.Bool().Draw(t, "safe")
		e.Call.Claims = rapid.SliceOfN(claims, 0, 2).Draw(t, "claims")
		e.Project = len(e.Scope) == 1 && rapid.Bool().Draw(t, "project")
		e.Repository = e.Project && rapid.Bool().Draw(t, "repository")
		e.DirKey = keys.Draw(t, "directory")
		return e
	})
	rapid.Check(t, func(t *rapid.T) {
		all := rapid.SliceOfN(entries, 30, 30).Draw(t, "entries")
		for i, a := range all {
			for _, b := range all[:i] {
				_, _, forth := a.conflict(b)
				_, _, back := b.conflict(a)
				if forth != back || forth && !plan.Conflict(a.widest(), b.widest()) {
					t.Fatalf("%+v and %+v: %v and %v", a, b, forth, back)
				}
			}
		}
	})
}
