package shell

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/internal/ostest"
	"github.com/keywave-go/keywave/tool/keys"
)

// newRepository returns a repository in which only the folder sub is free of the word SECRET. The
// user's settings have it too.
func newRepository(t *testing.T, script string) *keys.Root {
	ostest.NeedPrograms(t, "git")
	t.Setenv("GIT_CONFIG_GLOBAL", filepath.Join(t.TempDir(), "config"))
	t.Setenv("GIT_CONFIG_NOSYSTEM", "1")
	root := openRoot(t, t.TempDir())
	setUp := exec.Command("bash", "-ec", `
		git config --global user.name a; git config --global user.email a@example.com
		git config --global test.token SECRET
		mkdir sub; echo one >sub/a; echo SECRET >top; touch -t 202001010000 top sub/a
		git init -q; git add .; git commit -qm first
		`+script)
	setUp.Dir = root.Name()
	out, err := setUp.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return root
}

func openRoot(t *testing.T, names ...string) *keys.Root {
	root, err := keys.OpenRoot(filepath.Join(names...))
	require.NoError(t, err)
	t.Cleanup(func() { root.Close() })
	return root
}

func TestGitDoesNotReportAFileThatWasOnlyTouched(t *testing.T) {
	root := newRepository(t, "touch -t 202101010000 top")
	for _, command := range []string{
		"git diff --name-only; git diff --quiet",
		"touch -t 202201010000 top; git diff --name-status --exit-code HEAD",
		"touch -t 202301010000 top; git status -s; git diff-index --quiet HEAD",
	} {
		result := runCommand(t, t.Context(), root, arguments{Command: command})
		assert.Equal(t, "[no output]", result.Text(), command)
	}
}

func TestGitShowsNothingFromOutsideUnasked(t *testing.T) {
	top := newRepository(t, "echo two >>top; git add top; echo three | tee -a top sub/a SECRET")
	root := openRoot(t, top.Name(), "sub")
	show := func(command string) string {
		return runCommand(t, t.Context(), root, arguments{Command: command}).Text()
	}
	hash := show("git rev-parse HEAD:top")[:8]
	revealing := []string{
		"git config --list", "git config test.token", "git config --get-regexp .", "git status",
		"git status -v .", "git diff", "git diff HEAD --", "git log -p", "git log -L1,1:../top",
		"git show HEAD:top -- .", "git show " + hash + " -- .", "git grep S " + hash,
		"git grep --no-index S -- :/", "git ls-files -o ':(top)'", "git diff -- . ..",
		"git log -p --author . ", "echo HEAD:top | git cat-file --batch", "env git show",
	}
	if _, err := exec.LookPath("timeout"); err == nil { // macOS has none
		revealing = append(revealing, "timeout 60 git show")
	}
	for _, command := range revealing {
		assert.Contains(t, show(command), "SECRET", command)
		assert.True(t, asks(t, root, command), command)
	}
	for _, command := range []string{
		"git config user.name", "git config --get user.email", "git status -sb .", "git diff HEAD -- a",
		"git log --oneline -3", "git log -p .", "git show -- .", "git grep .", "git ls-files -o", "git branch",
	} {
		assert.NotRegexp(t, "SECRET|exit code", show(command), command)
		assert.False(t, asks(t, root, command), command)
	}
	assert.Contains(t, show("git show HEAD^{tree} ."), "top")
	assert.True(t, asks(t, root, "git show HEAD^{tree} ."))
	assert.False(t, asks(t, root, "git diff --stat", Allow("git diff")))
	assert.False(t, asks(t, top, "git -C sub diff; git config --local -l"))
	assert.True(t, asks(t, top, "git config -l"))
	t.Setenv("GIT_DIR", t.TempDir())
	assert.True(t, asks(t, top, "git log"))
}

func TestGitConfigWithAValueRunsAlone(t *testing.T) {
	root := newRoot(t)
	for _, rest := range []string{"edit", "a.b --local", "a.b --", "a.b --get a.b", "a.b ''", `a.b "$x"`} {
		_, err := Classify(root, "git config "+rest)
		assert.Error(t, err, rest)
	}
}

func TestReadsDoNotClaimNeighbouringProjects(t *testing.T) {
	top := newRepository(t, "git worktree add -q trees/a; git init -q trees/b")
	build, err := top.Writes("trees/c")
	require.NoError(t, err)
	for _, project := range []string{"a", "b"} {
		root := openRoot(t, top.Name(), "trees", project)
		edit, err := root.Writes("file")
		require.NoError(t, err)
		for command, waits := range map[string]bool{
			"git status": false, "rg x": false, "ls ..": false, "cd .. && ls -la": false, "stat ../..": false,
			"ls -lR ..": true, "ls ../c": true, "du ..": true, "git -C .. status": true,
		} {
			class, err := Classify(root, command)
			require.NoError(t, err)
			assert.Equal(t, waits, plan.Conflict(class, build), command)
			assert.Equal(t, command != "ls ../c", plan.Conflict(class, edit), command)
		}
	}
}

func TestURLsAreAskedAboutIfTheUsersSettingsRewriteThem(t *testing.T) {
	const addRemote = "git remote add origin https://example.com/a; "
	assert.False(t, asks(t, newRepository(t, addRemote), "git remote -v"))
	root := newRepository(t, addRemote+"git config --global url.https://SECRET@example.com.insteadOf https://example.com")
	for _, command := range []string{"git remote -v", "git remote get-url origin"} {
		assert.Contains(t, runCommand(t, t.Context(), root, arguments{Command: command}).Text(), "SECRET")
		assert.True(t, asks(t, root, command), command)
	}
	assert.False(t, asks(t, root, "git remote"))
}
