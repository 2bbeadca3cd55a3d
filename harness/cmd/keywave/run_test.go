package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/text"
)

// onMessage runs a command line on a message, in a directory.
func onMessage(t *testing.T, dir, message string, args ...string) (string, error) {
	file := filepath.Join(dirWith(t, map[string]string{"m": message}), "m")
	var out strings.Builder
	err := run(t.Context(), append(args, "--dir", dir, file), output{&out, 100})
	return out.String(), err
}

func TestRunKeepsTheOrderBehindAMovedLink(t *testing.T) {
	for _, admission := range []string{"waves", "keyed"} {
		dir := dirWith(t, map[string]string{"draft": "old", "v1/other": ""})
		symlink(t, "v1", filepath.Join(dir, "next"))
		out, err := onMessage(t, dir, `{"calls": [
			{"name": "move",  "arguments": {"from": "next", "to": "cur"}},
			{"name": "read",  "arguments": {"path": "draft"}},
			{"name": "move",  "arguments": {"from": "draft", "to": "cur/a", "overwrite": true}},
			{"name": "write", "arguments": {"path": "v1/a", "content": "new"}}]}`, "run", "--admission", admission)
		require.NoError(t, err, out)
		assert.Equal(t, "new", contentOf(t, dir, "v1/a"), admission)
	}
}

func TestRunSkipsDependentsIfAsked(t *testing.T) {
	dir := dirWith(t, map[string]string{"old/notes": "only copy", "taken": ""})
	const message = `{"calls": [{"name": "move", "arguments": {"from": "old/notes", "to": "taken"}},
		{"name": "remove", "arguments": {"path": "old", "recursive": true}}]}`
	_, err := onMessage(t, dir, message, "run", "--skip-dependents")
	assert.ErrorIs(t, err, errCalls)
	assert.Equal(t, "only copy", contentOf(t, dir, "old/notes"))
	_, err = onMessage(t, dir, message, "run")
	assert.ErrorIs(t, err, errCalls)
	assert.NoDirExists(t, filepath.Join(dir, "old"))
}

func TestMessagesAreDecodedAndRepaired(t *testing.T) {
	dir := dirWith(t, map[string]string{"a": "first\nsecond\n"})
	message := asPowerShellSaves(`{"calls": [{"name": "read", "arguments": {"path": "a", "offset": "2", "limit": null}}]}` + "\n")
	out, err := onMessage(t, dir, message, "run")
	require.NoError(t, err)
	assert.Contains(t, out, "second")
	assert.NotContains(t, out, "first")
	out, err = onMessage(t, dir, message, "plan")
	require.NoError(t, err)
	assert.Equal(t, "wave 1  1  read a  read a\n", out)
}

func TestFilesPastTheirLimitAreRefused(t *testing.T) {
	huge := filepath.Join(dirWith(t, map[string]string{"huge": ""}), "huge")
	require.NoError(t, os.Truncate(huge, tool.MaxMessage+1))
	agent := "agent Work. --model m --base-url " + serveModel(t)
	for _, args := range []string{"plan", "run --dir .", agent + " --key-file", agent + " --instructions", agent + " --mcp"} {
		_, err := keywave(t, append(strings.Fields(args), huge)...)
		assert.ErrorIs(t, err, text.ErrTooLarge, args)
	}
}
