package keys_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/internal/ostest"
	"github.com/keywave-go/keywave/tool/keys"
)

func TestACleanedPathOpensTheFileThatIsClaimed(t *testing.T) {
	ostest.NeedUnix(t, `".." after a link`)
	root, err := keys.OpenRoot(t.TempDir())
	require.NoError(t, err)
	defer root.Close()
	require.NoError(t, root.MkdirAll("d/e", 0o700))
	require.NoError(t, root.Symlink("d/e", "link"))
	const path = "link/../a"
	require.NoError(t, root.WriteFile(filepath.Clean(path), []byte("cleaned"), 0o600))
	require.NoError(t, root.WriteFile(path, []byte("as it is"), 0o600))

	claimed, err := root.Follow(path)
	require.NoError(t, err)
	text, err := root.ReadFile(claimed.Rel)
	require.NoError(t, err)
	assert.Equal(t, "cleaned", string(text))
}
