package keys

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
)

func TestAtMovesTheBaseButNotTheBoundary(t *testing.T) {
	dir := tree(t, "a/b/f", "g")
	root := open(t, dir)
	for _, base := range []string{"a/b", dir + "/a/b"} {
		view, err := root.At(base)
		require.NoError(t, err)
		for path, rel := range map[string]string{".": "a/b", "f": "a/b/f", "../../g": "g", dir + "/g": "g"} {
			assert.Equal(t, follow(t, root, rel), follow(t, view, path), path)
		}
		_, err = view.Follow("../../../g")
		assert.ErrorIs(t, err, ErrOutside)

		sibling, err := view.At("../new")
		require.NoError(t, err)
		assert.Equal(t, "a/new/f", follow(t, sibling, "f").Rel)
	}
	for _, base := range []string{"", "..", tree(t)} {
		_, err := root.At(base)
		assert.Error(t, err, base)
	}
}

func TestAtClaimsTheLinksInTheBase(t *testing.T) {
	root := open(t, tree(t, "a/f", "alias -> a"))
	view, err := root.At("alias")
	require.NoError(t, err)
	read, err := view.Reads("f")
	require.NoError(t, err)
	link, err := root.NoFollow("alias")
	require.NoError(t, err)
	assert.True(t, plan.Conflict(read, plan.Writes(link.Key)))
	assert.Equal(t, "a/f", follow(t, view, "f").Rel)
}
