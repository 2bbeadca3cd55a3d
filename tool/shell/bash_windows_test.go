package shell

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/ostest"
)

func TestTheBashOfGitIsFound(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{`System32\bash.exe`, `WindowsApps\bash.exe`, `Git\cmd\git.exe`, `Git\bin\bash.exe`} {
		require.NoError(t, os.MkdirAll(filepath.Join(dir, name, ".."), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), nil, 0o700))
	}
	for _, name := range []string{"ProgramFiles", "LocalAppData", "UserProfile"} {
		t.Setenv(name, "")
	}
	wsl := dir + `\System32\;` + dir + `\WindowsApps`
	t.Setenv("PATH", wsl)
	_, err := findBash()
	assert.ErrorContains(t, err, "install Git for Windows")

	for name, value := range map[string]string{"PATH": wsl + ";" + dir + `\Git\cmd`, "ProgramFiles": dir} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(name, value)
			bash, err := findBash()
			require.NoError(t, err)
			assert.Equal(t, dir+`\Git\bin\bash.exe`, bash)
		})
	}
}

func TestEverySpellingThatBashReadsIsClaimed(t *testing.T) {
	root := newRoot(t)
	write, err := root.Writes("src/main.go")
	require.NoError(t, err)
	pwd := strings.TrimSpace(runCommand(t, t.Context(), root, arguments{Command: "pwd"}).Text())
	assert.Equal(t, bashPath(root.Name()), pwd)
	for _, command := range []string{
		`read -r l <'` + pwd + `/src/main.go'`,
		`read -r l <'` + strings.ToUpper(pwd) + `/SRC/Main.go'`,
		`read -r l <'` + root.Name() + `\src\main.go'`,
		`read -r l <'` + filepath.ToSlash(root.Name()) + `/src/main.go'`,
		`read -r l <"$PWD/src/main.go"`,
		`cd '` + pwd + `/src' && read -r l <main.go`,
		`for f in src/*.go; do read -r l <"$f"; done`,
		`for f in '` + pwd + `'/src/*.go; do read -r l <"$f"; done`,
	} {
		command += `; echo "$l"`
		a, err := analyze(root, command, nil)
		require.NoError(t, err, command)
		assert.Empty(t, a.ask, command)
		assert.False(t, a.call.Exclusive(), command)
		assert.True(t, plan.Conflict(a.call, write), command)
		assert.Equal(t, "package main\n", runCommand(t, t.Context(), root, arguments{Command: command}).Text(), command)
	}
}

func TestPathsThatOnlyBashKnowsRunAlone(t *testing.T) {
	root := newRoot(t)
	for _, path := range []string{"/", "/tmp/a", "/etc/*", "/*", "{/tmp,src}/*", `'\tmp'`, "C:a", `'src\..\a'`, "a:b", "NUL"} {
		a, err := analyze(root, "cat "+path, nil)
		assert.Error(t, err, path)
		assert.True(t, a.call.Exclusive(), path)
	}
	a, err := analyze(root, "cat '"+bashPath(t.TempDir())+"/secret'", nil)
	require.NoError(t, err)
	assert.Contains(t, a.ask, "outside of the working directory")
}

func TestReadingOutOfAJunctionIsAskedAbout(t *testing.T) {
	root := newRoot(t)
	ostest.Junction(t, newRoot(t).Name(), root.Name()+`\junction`)
	for _, command := range []string{"cat junction/a", "cat j*/a", "cd junction && cat a"} {
		a, err := analyze(root, command, nil)
		require.NoError(t, err, command)
		assert.Contains(t, a.ask, "outside of the working directory", command)
	}
}

func TestASubshellWritesNothingAfterItsCall(t *testing.T) {
	root := newRoot(t)
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		defer cancel()
		assert.EventuallyWithT(t, func(t *assert.CollectT) {
			assert.FileExists(t, root.Name()+`\late`)
		}, time.Minute, 20*time.Millisecond)
	}()
	result := runCommand(t, ctx, root, arguments{Command: "(while ((SECONDS < 90)); do :>late; done); true"})
	assert.Equal(t, tool.Cancelled, result.Code)
	require.NoError(t, root.WriteFile("late", []byte("next"), 0o600))
	result = runCommand(t, t.Context(), root, arguments{Command: `read -r l <late; echo "$l"`})
	assert.Equal(t, "next\n", result.Text())
}
