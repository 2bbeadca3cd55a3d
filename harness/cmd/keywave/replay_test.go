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
	assert.Contains(t, out, "1 × mcp__files__edit_file and mcp__files__edit_file of one file")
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
	assert.Contains(t, out, "enough detail for 1 of 1 message with several calls.")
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
