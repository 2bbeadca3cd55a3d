package shell

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/internal/ostest"
)

func TestCdThroughMoreLinksThanTheSystemFollowsIsAskedAbout(t *testing.T) {
	ostest.NeedUnix(t, "a limit of at most 40 links")
	root, target := newRoot(t), "src"
	for i := 1; i <= 46; i++ {
		name := fmt.Sprint("link", i)
		require.NoError(t, root.Symlink(target, name))
		target = name
	}
	assert.False(t, asks(t, root, "cd link5; cat out"))
	assert.True(t, asks(t, root, "cd link46; cat out"))
}
