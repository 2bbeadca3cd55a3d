package main

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/internal/agenttest"
	"github.com/keywave-go/keywave/tool"
)

// inDir runs this executable as the command, with the state directory of the tests.
func inDir(t *testing.T, dir string, args ...string) *exec.Cmd {
	executable, err := os.Executable()
	require.NoError(t, err)
	cmd := exec.CommandContext(t.Context(), executable, args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "KEYWAVE_TEST_COMMAND=1", "OPENAI_API_KEY=")
	return cmd
}

func agentIn(t *testing.T, dir, url string, args ...string) *exec.Cmd {
	return inDir(t, dir, append([]string{"agent", "--model", "m", "--base-url", url}, args...)...)
}

func outputOf(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	out, err := cmd.CombinedOutput()
	assert.NoError(t, err, string(out))
	return string(out)
}

func dirWith(t *testing.T, files map[string]string) string {
	dir := t.TempDir()
	for name, content := range files {
		path := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	}
	return dir
}

func contentOf(t *testing.T, dir, name string) string {
	content, err := os.ReadFile(filepath.Join(dir, name))
	require.NoError(t, err)
	return string(content)
}

// asPowerShellSaves returns ASCII text in UTF-16 with a BOM and CRLF.
func asPowerShellSaves(text string) string {
	return "\xff\xfe" + strings.Join(strings.Split(strings.ReplaceAll(text, "\n", "\r\n"), ""), "\x00") + "\x00"
}

func TestTwoAgentsCountTogether(t *testing.T) {
	needProgram(t, "sleep")
	t.Parallel()
	dir, m := dirWith(t, map[string]string{"count": "0\n"}), agenttest.NewModel(t)
	var agents sync.WaitGroup
	for range 2 {
		agents.Go(func() { outputOf(t, agentIn(t, dir, m.URL, "--yes", "Count.")) })
	}
	add := `shell {"command":"read n <count; sleep 0.005; echo $((n+1)) >count"}`
	for _, r := range []*agenttest.Request{m.Next(), m.Next()} { // both begin at the same moment
		r.Call(slices.Repeat([]string{add}, 40)...)
	}
	m.Next().Say("Done.")
	m.Next().Say("Done.")
	agents.Wait()
	assert.Equal(t, "80\n", contentOf(t, dir, "count"))
}

func TestRunWaitsForAnAgentUnlessToldNotTo(t *testing.T) {
	needProgram(t, "sleep")
	t.Parallel()
	dir := dirWith(t, map[string]string{"a": "before", "m": `{"calls":[{"name":"read","arguments":{"path":"a"}}]}`})
	url := serveModel(t, []tool.Call{{Name: "shell", Arguments: `{"command":":>runs; until [ -e go ]; do sleep 0.05; done; echo later >a"}`}})
	agent := agentIn(t, dir, url, "--yes", "Work.")
	require.NoError(t, agent.Start())
	require.EventuallyWithT(t, func(t *assert.CollectT) { assert.FileExists(t, filepath.Join(dir, "runs")) }, time.Minute, 10*time.Millisecond)
	assert.Contains(t, outputOf(t, inDir(t, dir, "run", "--dir", ".", "--no-domain", "m")), "before")

	var results strings.Builder
	run := inDir(t, dir, "run", "--dir", ".", "m")
	run.Stdout = &results
	notes, err := run.StderrPipe()
	require.NoError(t, err)
	require.NoError(t, run.Start())
	note, _ := bufio.NewReader(notes).ReadString('\n')
	assert.Contains(t, note, fmt.Sprint("read a waits for call 1 of keywave agent in process ", agent.Process.Pid))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go"), nil, 0o600))
	assert.NoError(t, run.Wait())
	assert.Contains(t, results.String(), "later")
	assert.NoError(t, agent.Wait())
}

func TestResumeKeepsWhatThePersonHasChanged(t *testing.T) {
	t.Parallel()
	dir, other := dirWith(t, map[string]string{"n.txt": "one\n"}), t.TempDir()
	outputOf(t, agentIn(t, dir, serveModel(t, []tool.Call{{Name: "read", Arguments: `{"path":"n.txt"}`}}), "Read."))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "n.txt"), []byte("one\nmine\n"), 0o600))
	url := serveModel(t, []tool.Call{{Name: "write", Arguments: `{"path":"n.txt","content":"two"}`}})
	assert.Contains(t, outputOf(t, agentIn(t, dir, url, "--yes", "--continue", "Write.")), "has changed since it was read")
	assert.Equal(t, "one\nmine\n", contentOf(t, dir, "n.txt"))

	log, _, _ := strings.Cut(outputOf(t, inDir(t, dir, "log")), "\n")
	for flag, want := range map[string]string{"--continue": "there is no session", "--log=" + log: "add --moved"} {
		out, err := agentIn(t, other, url, "--yes", flag, "Write.").CombinedOutput()
		assert.Error(t, err)
		assert.Contains(t, string(out), want)
	}
	assert.Contains(t, outputOf(t, agentIn(t, other, url, "--log", log, "--moved", "Write.")), "and continues in")
}

func TestAgentWorksWithoutAStateDirectory(t *testing.T) {
	t.Parallel()
	dir := dirWith(t, map[string]string{"file": ""})
	cmd := agentIn(t, dir, serveModel(t), "Work.")
	cmd.Env = append(cmd.Env, "KEYWAVE_STATE_DIR="+filepath.Join(dir, "file", "state"))
	out := outputOf(t, cmd)
	assert.Regexp(t, "(?s)not kept apart.*not saved.*Done", out)
	assert.NotRegexp(t, "STATE_DIR.*STATE_DIR", out, "the advice is given once")
}

func TestInstructionsAndSettingsReachTheProvider(t *testing.T) {
	t.Parallel()
	dir := dirWith(t, map[string]string{
		"secret": "password", "AGENTS.md": "outside the repository", "mine": "caf\xe9 rules",
		"top/.git": "", "top/AGENTS.md": asPowerShellSaves("one\ntwo\n"), "top/a/b/AGENTS.md": "\ufeffthree",
	})
	symlink(t, "../../secret", filepath.Join(dir, "top/a/AGENTS.md"))
	m := agenttest.NewModel(t)
	out := make(chan string, 1)
	go func() {
		out <- outputOf(t, agentIn(t, dir, m.URL, "--dir", "top/a/b", "--instructions", "mine", "--request", `{"seed":7,"stream_options":null}`, "Work."))
	}()
	r := m.Next(`"seed":7`)
	assert.Regexp(t, `:\\none\\ntwo\\n.*:\\nthree\\n.* rules`, r.Body)
	assert.NotRegexp(t, "password|outside the repository|stream_options", r.Body)
	r.Say("")
	assert.Regexp(t, "(?s)AGENTS.md is left out.*characters of mine are replaced.*empty answer", <-out)
}

func TestLogsOfVersion1AreShownAndContinued(t *testing.T) {
	t.Parallel()
	original := contentOf(t, "../../session/testdata", "v1-killed.jsonl")
	dir := dirWith(t, map[string]string{"log": original})
	assert.Regexp(t, "(?s)user: .*█.*The agent was interrupted", outputOf(t, inDir(t, dir, "log", "log")))
	assert.Equal(t, original, contentOf(t, dir, "log"))
	assert.Regexp(t, `(?s)log\.v1.*does not say where.*Done`, outputOf(t, agentIn(t, dir, serveModel(t), "--log", "log")))
	assert.Equal(t, original, contentOf(t, dir, "log.v1"))
	assert.Regexp(t, "(?s)user: .*█.*model: Done", outputOf(t, inDir(t, dir, "log", "log")))
}

func TestRefusalsForLackOfATerminalAreCounted(t *testing.T) {
	t.Parallel()
	url := serveModel(t, []tool.Call{{Name: "write", Arguments: `{"path":"a","content":""}`}})
	assert.Regexp(t, "(?s)Done.*nobody could be asked: 1;", outputOf(t, agentIn(t, t.TempDir(), url, "Work.")))
}

func TestDamageIsShown(t *testing.T) {
	t.Parallel()
	dir, url := t.TempDir(), serveModel(t)
	for _, task := range []string{"First.", "Second.", "Third."} {
		outputOf(t, agentIn(t, dir, url, "--log", "log", task))
	}
	log := contentOf(t, dir, "log")
	dir = dirWith(t, map[string]string{"middle": strings.Replace(log, "Second", "\x00", 1), "end": log[:len(log)-2] + "\x00\n"})
	out, err := inDir(t, dir, "log", "middle").CombinedOutput()
	assert.Error(t, err)
	assert.Regexp(t, "(?s)First.*is damaged", string(out))
	assert.Contains(t, outputOf(t, inDir(t, dir, "log", "end")), "is damaged")
	assert.Contains(t, outputOf(t, agentIn(t, dir, url, "--log", "end", "--moved", "Go on.")), "is damaged")
}

func TestAdviceContinuesTheAgentsOwnSession(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(dirWith(t, map[string]string{"my project/a": ""}), "my project")
	list := []tool.Call{{Name: "list", Arguments: `{}`}}
	advice := regexp.MustCompile(`again with --log ['"](.+)['"] (in place of --continue, )?and without a task`)
	log := ""
	for _, arg := range []string{"The first task.", "--continue"} {
		out, _ := agentIn(t, dir, serveModel(t, list, list), "--max-steps=1", arg).CombinedOutput()
		found := advice.FindStringSubmatch(string(out))
		require.NotNil(t, found, "%s", out)
		assert.Equal(t, arg == "--continue", found[2] != "")
		log = found[1]
	}
	outputOf(t, agentIn(t, dir, serveModel(t), "The second task."))
	assert.Regexp(t, "(?s)Continues the session.*The first task.*Done", outputOf(t, agentIn(t, dir, serveModel(t), "--log", log)))
}

func TestAgentEditsAfterItsOwnFormatter(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	url := serveModel(t,
		[]tool.Call{{Name: "write", Arguments: `{"path":"a","content":"x  y\nold\n"}`}},
		[]tool.Call{{Name: "shell", Arguments: `{"command":"printf 'x y\\nold\\n' >a"}`}},
		[]tool.Call{{Name: "edit", Arguments: `{"path":"a","old":"old","new":"new"}`}})
	outputOf(t, agentIn(t, dir, url, "--yes", "Work."))
	assert.Equal(t, "x y\nnew\n", contentOf(t, dir, "a"))
}
