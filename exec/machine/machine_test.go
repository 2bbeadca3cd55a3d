package machine

import (
	"flag"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/domaintest"
	"github.com/keywave-go/keywave/plan"
)

func open(t testing.TB, dir string, opts ...Option) *Domain {
	d, err := Open(append(opts, Dir(dir))...)
	require.NoError(t, err)
	return d
}

// as makes a domain that of another process.
func as(process string, parents ...string) Option {
	return func(d *Domain) { d.template.Process, d.template.Parents = process, parents }
}

func enqueue(t testing.TB, d exec.Domain, c plan.Call) exec.Lease {
	l, err := d.Enqueue(exec.Request{Call: c})
	require.NoError(t, err)
	t.Cleanup(l.Release)
	return l
}

func waits(l exec.Lease) bool {
	_, blocked := l.Blocked()
	return blocked
}

func files(t *testing.T, dir string) []os.DirEntry {
	all, err := os.ReadDir(filepath.Join(dir, "domain"))
	require.NoError(t, err)
	return all
}

// inTurn sends each request through another domain. They share nothing but their files.
type inTurn struct {
	domains []*Domain
	next    atomic.Uint64
}

func (c *inTurn) Enqueue(r exec.Request) (exec.Lease, error) {
	return c.domains[c.next.Add(1)%uint64(len(c.domains))].Enqueue(r)
}

func TestContract(t *testing.T) {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		require.NoError(t, flag.Set("rapid.checks", "8"))
	}
	dir := t.TempDir()
	domaintest.Test(t, func(t *testing.T) exec.Domain {
		return &inTurn{domains: []*Domain{open(t, dir, Scope("file/p")), open(t, dir, Scope("file/p"))}}
	})
	assert.Empty(t, files(t, dir))
}

func TestScopes(t *testing.T) {
	var exclusive plan.Call
	readsAll := plan.ReadsTree("file", "mcp")
	for _, c := range []struct {
		name           string
		scopeA, scopeB string
		a, b           plan.Call
		conflict       bool
	}{
		{"one directory", "file/p", "file/p", exclusive, plan.Free(), true},
		{"unrelated directories", "file/p", "file/pp", exclusive, exclusive, false},
		{"a subdirectory", "file/p", "file/p/sub", exclusive, exclusive, true},
		{"a file in the subdirectory", "file/p", "file/p/sub", plan.Reads("file/p/sub/a"), exclusive, true},
		{"a file beside the subdirectory", "file/p", "file/p/sub", plan.Writes("file/p/a"), exclusive, false},
		{"a server edits the directory", "file/p", "server/s", exclusive, plan.Writes("file/p/a"), true},
		{"a server's call without a rule", "file/p", "server/s", plan.Writes("file/p/a"), exclusive, false},
		{"one file from two scopes", "file/p", "file/q", plan.Writes("file/a"), plan.Reads("file/a"), true},
		{"a name in Latin-1", "file/p", "file/q", plan.Writes("file/\xe4"), plan.Reads("file/\xe4"), true},
		{"an unknown read elsewhere", "file/p", "file/q", readsAll, exclusive, false},
		{"an unknown read above", "file/p", "file/p/sub", readsAll, exclusive, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				a, b := open(t, dir, Scope(c.scopeA)), open(t, dir, Scope(c.scopeB))
				first := enqueue(t, a, c.a)
				assert.False(t, waits(first))
				assert.Equal(t, c.conflict, waits(enqueue(t, b, c.b)))
				first.Release()
				assert.Equal(t, c.conflict, waits(enqueue(t, a, c.a)), "in the other order")
			})
		})
	}
}

func TestChildPassesOnlyWhatWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		other, child := open(t, dir, as("other")), open(t, dir, as("child", "parent"))
		parent := enqueue(t, open(t, dir, as("parent")), plan.Writes("a"))
		queued := enqueue(t, other, plan.Writes("a"))
		enqueue(t, other, plan.Writes("b"))

		passing := enqueue(t, child, plan.Writes("a"))
		assert.False(t, waits(passing))
		assert.True(t, waits(enqueue(t, child, plan.Writes("b"))), "for a running call")
		assert.True(t, waits(enqueue(t, open(t, dir, as("sibling", "parent")), plan.Writes("a"))))

		parent.Release()
		time.Sleep(time.Second)
		assert.True(t, waits(queued), "for the child that outlives the call of its parent")
		passing.Release()
		assert.NoError(t, queued.Wait(t.Context()))
	})
}

func TestChildrenThatNeedEachOthersParent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		enqueue(t, open(t, dir, as("A")), plan.Writes("a"))
		b := enqueue(t, open(t, dir, as("B")), plan.Writes("b"))
		earlier := enqueue(t, open(t, dir, as("child of A", "A")), plan.Writes("b"))
		time.Sleep(time.Second)
		later := enqueue(t, open(t, dir, as("child of B", "B")), plan.Writes("a"))
		assert.ErrorContains(t, later.Wait(t.Context()), "deadlock: call 1 of process")
		b.Release()
		assert.NoError(t, earlier.Wait(t.Context()))
	})
}

func TestStateDirectory(t *testing.T) {
	dir := t.TempDir()
	d := open(t, dir)
	enqueue(t, d, plan.Writes("a"))
	if runtime.GOOS != "windows" { // it removes no open files
		require.NoError(t, os.RemoveAll(dir))
	}
	assert.False(t, waits(enqueue(t, d, plan.Writes("b"))), "it is created again")
	assert.True(t, waits(enqueue(t, d, plan.Writes("a"))))

	damaged, foreign := filepath.Join(dir, "domain", "x.call"), filepath.Join(dir, "domain", "notes")
	require.NoError(t, os.WriteFile(damaged, []byte("\x00\x00}"), 0o600))
	require.NoError(t, os.WriteFile(foreign, nil, 0o600))
	assert.False(t, waits(enqueue(t, d, plan.Writes("c"))))
	assert.NoFileExists(t, damaged)
	assert.FileExists(t, foreign)

	_, err := Open(Dir(foreign))
	assert.ErrorContains(t, err, "KEYWAVE_STATE_DIR")
	_, err = Open(Dir(dir), Scope(""))
	assert.ErrorIs(t, err, exec.ErrOption)
}

func TestDirectoryFailsLater(t *testing.T) {
	dir := t.TempDir()
	var warnings []string
	strict, d := open(t, dir), open(t, dir, Fallback(func(w string) { warnings = append(warnings, w) }))
	require.NoError(t, os.RemoveAll(dir))
	require.NoError(t, os.WriteFile(dir, nil, 0o600))
	_, err := strict.Enqueue(exec.Request{})
	assert.ErrorContains(t, err, "KEYWAVE_STATE_DIR")

	first, second := enqueue(t, d, plan.Writes("a")), enqueue(t, d, plan.Writes("a"))
	assert.False(t, waits(first))
	assert.True(t, waits(second))
	require.NoError(t, os.Remove(dir))
	first.Release()
	assert.False(t, waits(second))
	assert.True(t, waits(enqueue(t, strict, plan.Writes("a"))), "the directory works again")
	require.Len(t, warnings, 1)
	assert.Contains(t, warnings[0], "not kept apart")
}

// BenchmarkAcquireRelease takes one key while another domain holds eight others.
func BenchmarkAcquireRelease(b *testing.B) {
	dir := b.TempDir()
	d, other := open(b, dir, Scope("file/p")), open(b, dir, Scope("file/q"))
	for _, name := range "abcdefgh" {
		enqueue(b, other, plan.Writes("file/q/"+string(name)))
	}
	var times []time.Duration
	for b.Loop() {
		start := time.Now()
		l, err := d.Enqueue(exec.Request{Call: plan.Writes("file/p/a")})
		require.NoError(b, err)
		require.NoError(b, l.Wait(b.Context()))
		l.Release()
		times = append(times, time.Since(start))
	}
	slices.Sort(times)
	b.ReportMetric(times[len(times)/2].Seconds()*1e3, "median-ms")
}
