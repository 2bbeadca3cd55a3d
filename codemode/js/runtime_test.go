package js_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/codemode"
	"github.com/keywave-go/keywave/codemode/js"
)

// nothing is a tool that does nothing.
func nothing(_ string, _ json.RawMessage, settle func(json.RawMessage, string)) {
	settle(json.RawMessage("null"), "")
}

// children returns the processes whose parent is pid, where /proc says it.
func children(t testing.TB, pid int) []int {
	stats, err := filepath.Glob("/proc/[0-9]*/stat")
	require.NoError(t, err)
	var all []int
	for _, name := range stats {
		text, _ := os.ReadFile(name) // it may have ended
		_, rest, _ := strings.Cut(string(text), ") ")
		if f := strings.Fields(rest); len(f) > 1 && f[1] == strconv.Itoa(pid) && f[0] != "Z" {
			id, err := strconv.Atoi(filepath.Base(filepath.Dir(name)))
			require.NoError(t, err)
			all = append(all, id)
		}
	}
	return all
}

// If the host is killed, its workers end: one that computes, and one that waits.
func TestHostIsKilled(t *testing.T) {
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), asHost+"=1")
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	lines := bufio.NewScanner(out)
	for range 2 {
		require.True(t, lines.Scan())
		require.Equal(t, "running", lines.Text())
	}
	workers := children(t, cmd.Process.Pid)
	if runtime.GOOS == "linux" {
		require.Len(t, workers, 2)
	}
	require.NoError(t, cmd.Process.Kill())
	require.Error(t, cmd.Wait())
	require.Eventually(t, func() bool {
		for _, w := range workers {
			if _, err := os.Stat("/proc/" + strconv.Itoa(w)); err == nil {
				return false
			}
		}
		return true
	}, time.Minute, 10*time.Millisecond)
}

// runUntilKilled runs two programs that do not end, until it is killed.
func runUntilKilled() {
	b := codemode.Bindings{Tools: []string{"running"}, Call: func(string, json.RawMessage, func(json.RawMessage, string)) { fmt.Println("running") }}
	limits := codemode.Limits{Wall: time.Hour, Compute: time.Hour}
	go js.New().Run(context.Background(), "tools.running(); for (;;);", b, limits)
	_, _ = js.New().Run(context.Background(), "await tools.running()", b, limits)
}

// A worker that does not react any more is killed, and the program has timed out.
func TestStoppedWorker(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("this system lacks /proc")
	}
	o, err := js.New().Run(t.Context(), "await tools.stop(); return 1", codemode.Bindings{Tools: []string{"stop"},
		Call: func(_ string, _ json.RawMessage, settle func(json.RawMessage, string)) {
			for _, w := range children(t, os.Getpid()) {
				require.NoError(t, exec.Command("sh", "-c", "kill -STOP "+strconv.Itoa(w)).Run())
				// Until each thread has got the signal, one of them could still finish the program.
				require.Eventually(t, func() bool { return isStopped(w) }, time.Minute, 10*time.Millisecond)
			}
			settle(json.RawMessage("1"), "")
		}}, codemode.Limits{Wall: time.Second})
	require.NoError(t, err)
	require.Equal(t, codemode.Timeout, o.Failure)
	require.Contains(t, o.Message, "killed")
	require.Empty(t, children(t, os.Getpid()))
}

// isStopped reports whether all threads of a process are stopped.
func isStopped(pid int) bool {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
	for _, thread := range threads {
		stat, _ := os.ReadFile(thread)
		if !strings.Contains(string(stat), ") T ") {
			return false
		}
	}
	return true
}

// A worker has nothing of its host: no environment, no open file but its pipes.
func TestWorkerIsBare(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("it looks at the worker in /proc")
	}
	held, err := os.Open("runtime_test.go")
	require.NoError(t, err)
	defer held.Close()
	t.Setenv("SECRET", "x")
	looked := false
	_, err = js.New().Run(t.Context(), "await tools.look()", codemode.Bindings{Tools: []string{"look"},
		Call: func(_ string, _ json.RawMessage, settle func(json.RawMessage, string)) {
			for _, w := range children(t, os.Getpid()) {
				looked = true
				dir := fmt.Sprintf("/proc/%d/", w)
				environ, err := os.ReadFile(dir + "environ")
				require.NoError(t, err)
				require.NotContains(t, string(environ), "SECRET")
				files, err := filepath.Glob(dir + "fd/*")
				require.NoError(t, err)
				for _, f := range files {
					target, _ := os.Readlink(f)
					require.NotContains(t, target, "runtime_test.go")
				}
				cwd, err := os.Readlink(dir + "cwd")
				require.NoError(t, err)
				require.Equal(t, "/", cwd)
			}
			settle(json.RawMessage("1"), "")
		}}, codemode.Limits{})
	require.NoError(t, err)
	require.True(t, looked)
}

func TestBindings(t *testing.T) {
	_, err := js.NewInProcess().Run(t.Context(), "", codemode.Bindings{Tools: []string{"a"}}, codemode.Limits{})
	require.Error(t, err)
}

// In-process, a program sleeps by the clock of the test that runs it.
func TestVirtualTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := js.NewInProcess()
		start := time.Now()
		o, err := r.Run(t.Context(), "await new Promise(r => setTimeout(r, 3600000)); return 1", codemode.Bindings{}, codemode.Limits{Wall: 2 * time.Hour})
		require.NoError(t, err)
		require.Empty(t, o.Failure, o.Message)
		require.Equal(t, time.Hour, time.Since(start))

		ctx, cancel := context.WithTimeoutCause(t.Context(), time.Minute, errors.New("too late"))
		defer cancel()
		o, err = r.Run(ctx, "await new Promise(r => setTimeout(r, 3600000))", codemode.Bindings{}, codemode.Limits{Wall: 2 * time.Hour})
		require.NoError(t, err)
		require.Equal(t, codemode.Abort, o.Failure)
		require.Contains(t, o.Message, "too late")
	})
}

// Programs of all kinds leave no goroutine, process or open file behind.
func TestNothingIsLeft(t *testing.T) {
	programs := []string{
		"return 1", "throw new Error('x')", "return await tools.echo({a: [1, 2]})", "console.log('x'.repeat(100)); return {a: 1n}",
		"await new Promise(() => {})", "const x: number = 1; return x", "Promise.reject(1); tools.slow(); return 2", "syntax error",
		"return await Promise.all([1, 2, 3].map(i => tools.echo(i)))", "const a = []; for (;;) a.push(new Array(1000).fill(1))",
	}
	for _, m := range modes {
		n := 20
		if exhaustive {
			n = 400
		}
		files := func() int { all, _ := os.ReadDir("/proc/self/fd"); return len(all) }
		before := files()
		var wait sync.WaitGroup
		for w := range 4 {
			wait.Go(func() {
				for i := w; i < n; i += 4 {
					_, err := m.Run(t.Context(), programs[i%len(programs)], codemode.Bindings{Tools: []string{"echo", "slow"},
						Call: func(name string, a json.RawMessage, settle func(json.RawMessage, string)) {
							if name == "echo" {
								go settle(a, "")
							}
						}}, codemode.Limits{Memory: 4 << 20})
					if err != nil {
						t.Error(err)
					}
				}
			})
		}
		wait.Wait()
		require.LessOrEqual(t, files(), before+4)
		require.Empty(t, children(t, os.Getpid()))
	}
}
