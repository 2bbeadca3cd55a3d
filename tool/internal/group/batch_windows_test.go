package group

import (
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// newLauncher returns a batch file that passes its arguments to this program, as npx.cmd does.
func newLauncher(t *testing.T) string {
	dir := filepath.Join(t.TempDir(), "Program Files (x86)")
	require.NoError(t, os.Mkdir(dir, 0o700))
	launcher := filepath.Join(dir, "launch.cmd")
	require.NoError(t, os.WriteFile(launcher, []byte("@echo off\r\n\""+self+"\" %*\r\n"), 0o700))
	return launcher
}

func arrivedArguments(t *testing.T, cmd *exec.Cmd) (args []string) {
	cmd.Env = play("print arguments").Env
	_, output := startWithOutput(t, cmd)
	printed, _ := io.ReadAll(output)
	assert.NoError(t, cmd.Wait())
	assert.NoError(t, json.Unmarshal(printed, &args), "%s", printed)
	return args
}

func TestArgumentsPassABatchFileUnchanged(t *testing.T) {
	launcher := newLauncher(t)
	for _, args := range [][]string{
		{"-y", "", `C:\My Project\`, `a\\b`, "a\tb", "é界", "a=b,c;d"},
		{"db?a=1&b=2", "a|b", "<a>", "(a)", "last"},
		{"pkg@^1.2", "^"},
		{"!OS!"},
		{`{"key": "a b"}`, `\"a\\"`, `""`, `"a"&echo b`},
	} {
		assert.Equal(t, args, arrivedArguments(t, exec.Command(launcher, args...)))
	}
}

func TestEverySpellingOfABatchFileIsQuoted(t *testing.T) {
	launcher := newLauncher(t)
	dir := filepath.Dir(launcher)
	t.Setenv("PATH", dir)
	for _, name := range []string{"launch", "./launch", dir + "/launch", dir + `\LAUNCH.CMD`, launcher + "."} {
		cmd := exec.Command(name, "a&b")
		cmd.Dir = dir
		assert.Equal(t, []string{"a&b"}, arrivedArguments(t, cmd), name)
	}
}

func TestArgumentsThatCannotPassABatchFileAreRefused(t *testing.T) {
	launcher := newLauncher(t)
	for arg, want := range map[string]string{
		"a\necho b":               "argument 2, which has a line break",
		"%OS%":                    "a percent sign",
		`a"`:                      "odd number of quotes",
		`"&echo b&"`:              "between quotes",
		strings.Repeat("a", 9000): "at most 8191",
	} {
		_, err := Start(exec.Command(launcher, "first", arg), Detached)
		assert.ErrorContains(t, err, want)
	}
}

func TestTheProgramBehindABatchFileEndsWithAKilledHost(t *testing.T) { killHostOf(t, newLauncher(t)) }
