//go:build unix

package main

import (
	"os"
	"os/exec"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
)

// followRecipe runs the block of the manual that begins with some words, in a new repository.
func followRecipe(t *testing.T, before, words, after string) string {
	page, err := os.ReadFile("README.md")
	require.NoError(t, err)
	recipe := regexp.MustCompile("```sh\n(" + words + "[^`]*)").FindSubmatch(page)
	require.NotNil(t, recipe)
	self, err := os.Executable()
	require.NoError(t, err)
	cmd := exec.Command("bash", "-ec", `
		keywave() { KEYWAVE_TEST_COMMAND=1 "$0" "$@"; }
		commit() { git add .; git -c user.name=a -c user.email=a@example.com commit -qm change; }
		git init -q; echo old >a; echo TOKEN >.env; echo .env >.gitignore; commit
		`+before+"\n"+string(recipe[1])+after, self)
	model := serveModel(t, []tool.Call{{Name: "shell", Arguments: `{"command":"cat .env"}`}})
	cmd.Dir = t.TempDir()
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "TMPDIR=" + t.TempDir(), "GORACE=atexit_sleep_ms=0",
		"OPENAI_MODEL=m", "OPENAI_BASE_URL=" + model, "OPENAI_API_KEY=secret",
	}
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return string(out)
}

func TestTheRecipeForUndoShowsAllChangesAndDeletesNothing(t *testing.T) {
	t.Parallel()
	const changes = "echo edited >a; : >.gitignore; git add .; mkdir sub; cd sub; echo new >b"
	out := followRecipe(t, changes, "git status", "cat ../a ../.env b")
	assert.Regexp(t, `(?s)\?\? b\n.*\+edited\nold\nTOKEN\nnew\n$`, out)
}

func TestTheRecipeForCIPrintsOnlyTheAnswer(t *testing.T) {
	if _, err := exec.LookPath("jq"); err != nil {
		t.Skip("jq is not installed")
	}
	t.Parallel()
	const branch = "git branch origin/main; echo edited >a; commit"
	assert.Equal(t, "Done.\n", followRecipe(t, branch, "set -o pipefail", `grep -q TOKEN "$transcript"; git status -s`))
}
