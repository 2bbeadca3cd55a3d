package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	osexec "os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/machine"
)

// BenchmarkWaitingAgents reports how many cores 50 agents use while they wait for one call.
func BenchmarkWaitingAgents(b *testing.B) {
	const agents = 50
	model := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		const call = `{"index":0,"id":"c","function":{"name":"shell","arguments":"{\"command\":\"touch a\"}"}}`
		fmt.Fprintf(w, `data: {"choices":[{"delta":{"tool_calls":[%s]},"finish_reason":"stop"}]}`, call)
		fmt.Fprint(w, "\n\ndata: [DONE]\n\n")
	}))
	defer model.Close()
	dir, state := b.TempDir(), b.TempDir()
	domain, err := machine.Open(machine.Dir(state))
	require.NoError(b, err)
	holder, err := domain.Enqueue(exec.Request{})
	require.NoError(b, err)
	b.Cleanup(holder.Release)

	executable, err := os.Executable()
	require.NoError(b, err)
	var pids []int
	for range agents {
		cmd := osexec.CommandContext(b.Context(), executable,
			"agent", "--model", "m", "--base-url", model.URL, "--dir", dir, "--yes", "Work.")
		cmd.Env = append(os.Environ(), "KEYWAVE_TEST_COMMAND=1", "OPENAI_API_KEY=", "KEYWAVE_STATE_DIR="+state)
		require.NoError(b, cmd.Start())
		b.Cleanup(func() { cmd.Wait() })
		pids = append(pids, cmd.Process.Pid)
	}
	require.Eventually(b, func() bool {
		calls, _ := domain.Calls()
		return len(calls) == agents+1
	}, time.Minute, 100*time.Millisecond)
	time.Sleep(time.Second) // the last one has only just begun to wait

	before := processorTime(b, pids)
	for b.Loop() {
		time.Sleep(4 * time.Second)
	}
	used := processorTime(b, pids) - before
	b.ReportMetric(used.Seconds()/b.Elapsed().Seconds(), "cores")
	b.ReportMetric(0, "ns/op")
}

func processorTime(b *testing.B, pids []int) (sum time.Duration) {
	for _, pid := range pids {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))
		if len(threads) == 0 {
			b.Skip("this kernel does not report the processor time of threads")
		}
		for _, thread := range threads {
			text, err := os.ReadFile(thread)
			require.NoError(b, err)
			var used time.Duration
			_, err = fmt.Sscan(string(text), &used)
			require.NoError(b, err)
			sum += used
		}
	}
	return sum
}
