package main

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestReplay(t *testing.T) {
	logs, err := filepath.Abs("../../../bench/transcript/testdata")
	require.NoError(t, err)
	out, err := keywave(t, "replay", logs, "--html", "page.html")
	require.NoError(t, err)
	assert.Contains(t, out, "Conflicting calls overlapped in 1 message.")
	assert.Contains(t, out, "of 15 messages with several calls.")
	assert.Contains(t, out, "1 × mcp__files__edit_file and mcp__files__edit_file overlapped, although they share a file")
	assert.Contains(t, out, "1 program of Codex made 2 calls.\n")
	assert.FileExists(t, "page.html")
}

// A log with calls that nobody can read is not a log without calls.
func TestReplaySaysWhatItCannotRead(t *testing.T) {
	_, err := keywave(t, "replay", "message.json")
	require.ErrorContains(t, err, "not the log of a known agent")
	require.NoError(t, os.WriteFile("new.jsonl", []byte(`{"type": "assistant", "content": [{"type": "tool_use"}]}`), 0o600))
	err = run(t.Context(), []string{"replay", "."}, output{nil, 100})
	require.ErrorContains(t, err, "no tool calls could be read: new.jsonl: records in an unknown form that can have calls: 1")
}

func TestReplayFollowsALinkToADirectory(t *testing.T) {
	log, err := os.ReadFile("../../session/testdata/v1-finished.jsonl")
	require.NoError(t, err)
	dir, link := t.TempDir(), filepath.Join(t.TempDir(), "link")
	require.NoError(t, os.WriteFile(filepath.Join(dir, "log.jsonl"), log, 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "old.jsonl.zst"), nil, 0o600))
	symlink(t, dir, link)
	symlink(t, dir, filepath.Join(dir, "loop"))
	out, err := keywave(t, "replay", link)
	require.NoError(t, err)
	assert.Contains(t, out, "In 1 message, keywave ran calls together")
	assert.Contains(t, out, "old.jsonl.zst: it is compressed")
}

func TestReplayNamesDamage(t *testing.T) {
	data, err := os.ReadFile("../../session/testdata/v2-finished.jsonl")
	require.NoError(t, err)
	log, file := string(data), filepath.Join(t.TempDir(), "log.jsonl")
	for text, want := range map[string]string{
		log[:len(log)-30]:         "line 18 is damaged or not JSON",
		"\nstart\n" + log + "end": "line 2 is damaged or not JSON (the first of 2 such places)",
		log + log:                 "the log is damaged after event 18; the rest is left out",
		strings.Replace(log, `"seq":16`, "\x00", 1): "line 16 is damaged or not JSON; " +
			"the log is damaged after event 15; the rest is left out",
	} {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		out, err := keywave(t, "replay", file)
		require.NoError(t, err)
		assert.Contains(t, out, "log.jsonl: "+want+"\n")
	}
}

func TestReplayOverwritesNoLog(t *testing.T) {
	log, err := filepath.Abs("testdata/session.jsonl")
	require.NoError(t, err)
	_, err = keywave(t, "replay", "--html", "message.json", log)
	assert.ErrorContains(t, err, "would overwrite the log message.json")
}

func TestReplayRefusesItsOwnLogInAPipe(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("this system lacks /dev/fd")
	}
	r, w, err := os.Pipe()
	require.NoError(t, err)
	defer r.Close()
	fmt.Fprintln(w, `{"seq":1,"writer":1}`)
	w.Close()
	_, err = keywave(t, "replay", fmt.Sprint("/dev/fd/", r.Fd()))
	assert.ErrorContains(t, err, "save it to a file")
}

func TestReplayWithRules(t *testing.T) {
	// One message of Claude Code cancels three orders, one after another, in 10 s each.
	var calls, results string
	for i := 1; i <= 3; i++ {
		calls += fmt.Sprintf(`{"type":"assistant","sessionId":"s","uuid":"a%d","timestamp":"2026-01-01T00:00:00Z","message":{"id":"m",`+
			`"role":"assistant","content":[{"type":"tool_use","id":"c%[1]d","name":"mcp__shop__cancel","input":{"order":%[1]d}}]}}`+"\n", i)
		results += fmt.Sprintf(`{"type":"user","sessionId":"s","uuid":"u%d","timestamp":"2026-01-01T00:00:%[1]d0Z","message":{`+
			`"role":"user","content":[{"type":"tool_result","tool_use_id":"c%[1]d","content":"done"}]}}`+"\n", i)
	}
	dir := t.TempDir()
	log, rules := filepath.Join(dir, "log.jsonl"), filepath.Join(dir, "rules.json")
	require.NoError(t, os.WriteFile(log, []byte(calls+results), 0o600))
	require.NoError(t, os.WriteFile(rules, []byte(`{"cancel": {"writes": [{"key": "orders", "of": "order"}]}}`), 0o600))

	out, err := keywave(t, "replay", log)
	require.NoError(t, err)
	assert.NotContains(t, out, "no gain")
	assert.Contains(t, out, "no rule fits them: mcp__shop__cancel.")

	out, err = keywave(t, "replay", "--rules", rules, dir)
	require.NoError(t, err)
	assert.Contains(t, out, "only conflicting calls, would have taken 10s.")
	assert.NotContains(t, out, "--rules")

	_, err = keywave(t, "replay", "--rules", log, log)
	assert.ErrorContains(t, err, "log.jsonl: rules: ")
}

func TestReplayCallsACompressedLogCompressed(t *testing.T) {
	for _, name := range []string{"log.jsonl.zst", "log.JSON.GZ"} {
		file := filepath.Join(t.TempDir(), name)
		require.NoError(t, os.WriteFile(file, []byte("\x28\xb5\x2f\xfd"), 0o600))
		for _, path := range []string{file, filepath.Dir(file)} {
			_, err := keywave(t, "replay", path)
			assert.ErrorContains(t, err, name+": it is compressed; unpack it first")
		}
	}
}

func TestReplayNamesAFewOfManyUnreadFiles(t *testing.T) {
	dir := t.TempDir()
	for i := range 20 {
		list := `[{"role": "assistant", "tool_calls": []}]`
		require.NoError(t, os.WriteFile(filepath.Join(dir, fmt.Sprint(i, ".json")), []byte(list), 0o600))
	}
	_, err := keywave(t, "replay", dir)
	require.ErrorContains(t, err, "; and 17 more")
	assert.Equal(t, 3, strings.Count(err.Error(), dir))
}
