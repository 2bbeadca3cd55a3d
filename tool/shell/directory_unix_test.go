//go:build unix

package shell_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/shell"
)

// Windows does not let an open root be removed.
func TestTheErrorNamesAWorkingDirectoryThatIsGone(t *testing.T) {
	root, err := keys.OpenRoot(t.TempDir())
	require.NoError(t, err)
	defer root.Close()
	bash, err := shell.New(root)
	require.NoError(t, err)
	tools, err := tool.NewSet(bash)
	require.NoError(t, err)
	require.NoError(t, os.Remove(root.Name()))

	results, err := tool.Run(t.Context(), tools, []tool.Call{{Name: bash.Name, Arguments: `{"command":"echo"}`}})
	require.NoError(t, err)
	assert.Contains(t, results[0].Text(), root.Name()+" no longer exists")
}
