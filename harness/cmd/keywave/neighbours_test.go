package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec/machine"
	"github.com/keywave-go/keywave/harness/internal/agenttest"
)

func TestAgentsInTwoFoldersMakeAllCommits(t *testing.T) {
	needProgram(t, "sleep")
	t.Parallel()
	commits := 4
	if os.Getenv("KEYWAVE_EXHAUSTIVE") != "" {
		commits = 20
	}
	dir, m := dirWith(t, map[string]string{"api/a": "", "web/a": ""}), agenttest.NewModel(t)
	git := func(args ...string) string {
		return outputOf(t, exec.Command("git", append([]string{"-C", dir}, args...)...))
	}
	git("init", "-q")
	var agents sync.WaitGroup
	for _, folder := range []string{"api", "web"} {
		cmd := agentIn(t, dir, m.URL, "--dir", folder, "--yes", "Commit.")
		cmd.Env = append(cmd.Env, "GIT_CONFIG_GLOBAL="+os.DevNull)
		agents.Go(func() { outputOf(t, cmd) })
	}
	var calls []string
	for i := range commits {
		const commit = "git add a && sleep 0.02 && git -c user.name=a -c user.email=a@example.com commit -qm a"
		calls = append(calls, fmt.Sprintf(`shell {"command":"echo %d >a && %s"}`, i, commit))
	}
	for _, r := range []*agenttest.Request{m.Next(), m.Next()} {
		r.Call(calls...)
	}
	m.Next().Say("Done.")
	m.Next().Say("Done.")
	agents.Wait()
	assert.Equal(t, fmt.Sprintln(2*commits), git("rev-list", "--count", "HEAD"))
}

func TestAWaitIsListedAndLimited(t *testing.T) {
	needProgram(t, "sleep")
	t.Parallel()
	dir, state, m := dirWith(t, map[string]string{"a": "text of a"}), t.TempDir(), agenttest.NewModel(t)
	apart := func(cmd *exec.Cmd) *exec.Cmd { // from the agents of other tests
		cmd.Env = append(cmd.Env, "KEYWAVE_STATE_DIR="+state)
		return cmd
	}
	status := func(args ...string) string {
		return outputOf(t, apart(inDir(t, dir, append([]string{"status"}, args...)...)))
	}
	domain, err := machine.Open(machine.Dir(state))
	require.NoError(t, err)
	start := func(maxWait, call string) *exec.Cmd {
		cmd := apart(agentIn(t, dir, m.URL, "--yes", "--max-wait", maxWait, "Work."))
		require.NoError(t, cmd.Start())
		m.Next().Call(call)
		return cmd
	}
	holder := start("0", `shell {"command":":>runs; until [ -e go ]; do sleep 0.05; done"}`)
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		assert.FileExists(t, filepath.Join(dir, "runs"))
	}, time.Minute, 10*time.Millisecond)
	waiter := start("0", `shell {"command":"touch b"}`)
	require.Eventually(t, func() bool {
		calls, _ := domain.Calls()
		return len(calls) == 2 && !calls[1].Running // it counts as running during its first try
	}, time.Minute, 10*time.Millisecond)
	impatient := start("50ms", `read {"path":"a"}`)

	pid := holder.Process.Pid
	told := m.Next("was not run", fmt.Sprint("waited 50ms for call 1 of keywave agent in process ", pid))
	assert.Regexp(t, `shell \\":.*runs; until.* in .*`+t.Name(), told.Body)
	told.Say("Later.")
	assert.NoError(t, impatient.Wait())

	table := status()
	assert.Regexp(t, fmt.Sprintf(`\n%d +keywave agent +runs alone.*%s.* shell ":>runs`, pid, t.Name()), table)
	assert.Regexp(t, fmt.Sprintf(`\n%d .* waits for %d\b.* shell "touch b"`, waiter.Process.Pid, pid), table)
	var rows []callStatus
	require.NoError(t, json.Unmarshal([]byte(status("--json")), &rows))
	require.Len(t, rows, 2)
	assert.Equal(t, pid, rows[1].WaitsFor)

	require.NoError(t, os.WriteFile(filepath.Join(dir, "go"), nil, 0o600))
	m.Next().Say("Done.")
	m.Next().Say("Done.")
	assert.NoError(t, holder.Wait())
	assert.NoError(t, waiter.Wait())
	assert.Equal(t, "No call is running or waiting.\n", status())
}

func TestMaxWaitMustBeADuration(t *testing.T) {
	for _, value := range []string{"-1s", "5"} {
		_, err := keywave(t, "agent", "--max-wait="+value)
		assert.ErrorContains(t, err, "--max-wait: want a duration")
	}
}
