package shell

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/internal/ostest"
	"github.com/keywave-go/keywave/tool/keys"
)

func TestCommandsThatANewFileCouldMakeWriteRunAlone(t *testing.T) {
	root := newRoot(t)
	for _, command := range []string{
		"sed -n p *.json", "uniq src/*.go", "cd sr*", "timeout 5* cat a", "git lo*g",
		`for f in *.json; do sort "$f" a; done`,
	} {
		c, _ := Classify(root, command)
		assert.True(t, c.Exclusive(), command)
		assert.Equal(t, command == "git lo*g", asks(t, root, command), command)
	}
}

func TestReadsAboveASharedRootCoverIt(t *testing.T) {
	ostest.NeedSymlinks(t)
	top := newRoot(t)
	require.NoError(t, top.Mkdir(".git", 0o755))
	require.NoError(t, top.Mkdir("src/sub", 0o755))
	require.NoError(t, top.Symlink("src/main.go", "into"))
	root, err := keys.OpenShared("project", top.Name()+"/src")
	require.NoError(t, err)
	defer root.Close()
	edit, err := root.Writes("main.go")
	require.NoError(t, err)
	for command, waits := range map[string]bool{
		"cd sub && git diff --stat": true, "grep -r . ..": true, "cat ../into": true, "cat ../a": false,
	} {
		c, err := Classify(root, command)
		require.NoError(t, err)
		assert.Equal(t, waits, plan.Conflict(c, edit), command)
	}
}

func TestVariablesOfBashAndOfTheEnvironmentCannotBeSet(t *testing.T) {
	t.Setenv("OUT", "exported")
	names, err := exec.Command("bash", "-p", "-c", "true; compgen -v").Output()
	require.NoError(t, err)
	require.Contains(t, strings.Fields(string(names)), "OUT")
	for name := range strings.FieldsSeq(string(names)) {
		assert.Equal(t, name == strings.ToLower(name), isOwn(name), name)
	}
}
