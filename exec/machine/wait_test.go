package machine

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// runShell enqueues a command, and names its lane after the process.
func runShell(t *testing.T, d *Domain, command string, c plan.Call) exec.Lease {
	l, err := d.Enqueue(exec.Request{
		By: exec.Caller{Lane: d.template.Process}, Call: c,
		Tool: "shell", Arguments: fmt.Appendf(nil, `{"command":%q,"token":"secret"}`, command),
	})
	require.NoError(t, err)
	t.Cleanup(l.Release)
	return l
}

// suspend stops the timers of a domain, after its first heartbeat.
func suspend(d *Domain) {
	time.Sleep(heartbeatInterval)
	synctest.Wait()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.heartbeat.Stop()
	if d.timer != nil {
		d.timer.Stop()
	}
}

func TestWaitNamesTheRunningCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		a, c := open(t, dir, as("A"), Project(dir, "p")), open(t, dir, as("C"))
		runShell(t, a, "sleep 7", plan.Writes("a"))
		runShell(t, open(t, dir, as("B")), "cp a b", plan.Writes("a", "b"))
		want := fmt.Sprintf(`call 1 of A in process %d (write a): shell "sleep 7" in %s`, os.Getpid(), dir)
		var last exec.Lease
		for _, call := range []plan.Call{plan.Reads("a"), plan.Writes("b", "c"), plan.Reads("c")} {
			last = enqueue(t, c, call)
			block, _ := last.Blocked()
			assert.Equal(t, want, block.String(), call)
			assert.Equal(t, os.Getpid(), block.Process)
		}
		block, _ := enqueue(t, a, plan.Reads("b")).Blocked()
		assert.Equal(t, "call 1 of A (write a)", block.String(), "B only waits for A itself")

		suspend(a)
		time.Sleep(2 * maxSilence)
		block, _ = last.Blocked()
		assert.Equal(t, want+"; that process is suspended", block.String())

		calls, err := c.Calls()
		require.NoError(t, err)
		require.Len(t, calls, 6)
		assert.True(t, calls[0].Running && calls[0].Suspended)
		assert.False(t, calls[1].Running || calls[1].Suspended)
		assert.Equal(t, `shell "cp a b"`, calls[1].Summary)
		assert.Equal(t, block, calls[4].Block)
	})
}

func TestSummaryIsOneShortLine(t *testing.T) {
	for arguments, want := range map[string]string{
		`{"path":"a.go","content":"secret"}`:          `tool "a.go"`,
		`{"command":"a\nb\u001b"}`:                    `tool "a\nb\x1b"`,
		`{"command":["ls"]}`:                          "tool",
		`{"comm`:                                      "tool",
		`{"path":"` + strings.Repeat("ä", 161) + `"}`: `tool "` + strings.Repeat("ä", 160) + `…"`,
	} {
		assert.Equal(t, want, summarize(exec.Request{Tool: "tool", Arguments: []byte(arguments)}))
	}
}

func TestSuspendedWaiterHoldsUpNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		b, c := open(t, dir, as("B")), open(t, dir, as("C"))
		holder := enqueue(t, open(t, dir, as("A")), plan.Writes("a"))
		waiter := enqueue(t, b, plan.Call{})
		behind := enqueue(t, c, plan.Writes("b"))
		time.Sleep(2 * maxSilence)
		assert.True(t, waits(behind), "a waiter that is not suspended keeps its place")

		suspend(b)
		time.Sleep(maxSilence + time.Second)
		assert.False(t, waits(behind))
		holder.Release()

		b.beat()
		b.look()
		assert.True(t, waits(waiter), "for the call that has passed it")
		assert.True(t, waits(enqueue(t, c, plan.Writes("c"))), "it has its place back")
		behind.Release()
		assert.NoError(t, waiter.Wait(t.Context()))
	})
}

func TestLongQueueOfProcessesKeepsItsOrderAndPace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const processes, body = 24, 50 * time.Millisecond
		dir := t.TempDir()
		var leases []exec.Lease
		for i := range processes {
			leases = append(leases, enqueue(t, open(t, dir, as(fmt.Sprint(i))), plan.Writes("a")))
		}
		assert.False(t, waits(enqueue(t, open(t, dir), plan.Writes("b"))))
		began := time.Now()
		for i, l := range leases {
			require.NoError(t, l.Wait(t.Context()))
			time.Sleep(body)
			if i < processes-1 {
				assert.True(t, waits(leases[i+1]) && waits(leases[processes-1]))
			}
			l.Release()
		}
		assert.Less(t, time.Since(began), processes*body*5/4)
	})
}

func TestMaxWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit = 2 * time.Second
		dir := t.TempDir()
		d := open(t, dir, MaxWait(limit))
		runShell(t, open(t, dir, as("A")), "make", plan.Writes("a"))
		own := enqueue(t, d, plan.Writes("b"))
		time.AfterFunc(2*limit, own.Release)

		began := time.Now()
		err := enqueue(t, d, plan.Writes("a", "b")).Wait(t.Context())
		assert.ErrorIs(t, err, ErrMaxWait)
		assert.Regexp(t, `waited 2s for call 1 of A in process .*shell "make"`, err)
		assert.InDelta(t, 3*limit, time.Since(began), float64(maxPause), "its own calls do not count")
		assert.Len(t, files(t, dir), 1, "it leaves the queue")

		_, err = Open(Dir(dir), MaxWait(-1))
		assert.ErrorIs(t, err, exec.ErrOption)
	})
}

func TestFilesOfTheFirstRelease(t *testing.T) {
	const released = `{"By":{"Lane":"old","Call":0},` +
		`"Call":{"ConcurrencySafe":false,"Claims":null,"MakesCalls":false},` +
		`"Scope":["file/home/r"],"Place":1,"Runs":%t,"Process":"old","Parents":null,"PID":7}`
	in, dir := newProjects(t), t.TempDir()
	d := open(t, dir, in("r/w/a"))
	for _, runs := range []bool{true, false} {
		var old file
		require.NoError(t, d.store.create(&old, fmt.Appendf(nil, released, runs)))
		require.NoError(t, os.Chtimes(old.lock.Path(), time.Time{}, time.Now().Add(-time.Hour)))
		l := enqueue(t, d, plan.Call{})
		block, _ := l.Blocked()
		assert.Equal(t, 7, block.Process)
		discard(old.lock)
		require.NoError(t, l.Wait(t.Context()))
		l.Release()
	}

	runShell(t, open(t, dir, as("old"), in("r/api")), "make", plan.Call{})
	data, err := os.ReadFile(filepath.Join(dir, "domain", files(t, dir)[0].Name()))
	if runtime.GOOS == "windows" {
		return // the lock forbids reading the whole file
	}
	require.NoError(t, err)
	assert.NotContains(t, string(data), "secret")
	var want, got map[string]json.RawMessage
	require.NoError(t, json.Unmarshal(fmt.Appendf(nil, released, true), &want))
	require.NoError(t, json.Unmarshal(data[1:], &got))
	for member := range want {
		require.Contains(t, got, member)
		if member != "Place" && member != "PID" {
			assert.JSONEq(t, string(want[member]), string(got[member]))
		}
	}
}

// BenchmarkLongQueue reports how much more a call costs with 1,000 waiting calls than with 100.
func BenchmarkLongQueue(b *testing.B) {
	// Each case fills a queue, and returns a function that makes one call.
	bystander := func(b *testing.B, d, crowded *Domain, waiting int) func() {
		for range waiting + 1 {
			enqueue(b, crowded, plan.Writes("file/p/a"))
		}
		return func() { enqueue(b, d, plan.Writes("file/p/b")).Release() }
	}
	for _, c := range []struct {
		name string
		fill func(b *testing.B, dir string, waiting int) func()
	}{
		{"in the queue", func(b *testing.B, dir string, waiting int) func() {
			d := open(b, dir)
			var leases []exec.Lease
			for range waiting + 1 {
				leases = append(leases, enqueue(b, d, plan.Writes("file/p/a")))
			}
			return func() {
				last := enqueue(b, d, plan.Writes("file/p/a"))
				require.True(b, waits(last))
				leases[0].Release()
				leases = append(leases[1:], last)
				require.NoError(b, leases[0].Wait(b.Context()))
			}
		}},
		{"beside the queue", func(b *testing.B, dir string, waiting int) func() {
			d := open(b, dir)
			return bystander(b, d, d, waiting)
		}},
		{"in another process", func(b *testing.B, dir string, waiting int) func() {
			return bystander(b, open(b, dir), open(b, dir, as("other")), waiting)
		}},
	} {
		b.Run(c.name, func(b *testing.B) {
			calls := []func(){c.fill(b, b.TempDir(), 100), c.fill(b, b.TempDir(), 1000)}
			var took [2]time.Duration
			for b.Loop() {
				for i, call := range calls {
					began := time.Now()
					call()
					took[i] += time.Since(began)
				}
			}
			b.ReportMetric(float64(took[1])/float64(b.N), "ns/op")
			b.ReportMetric(float64(took[1])/float64(took[0]), "x-of-100")
		})
	}
}
