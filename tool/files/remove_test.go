package files

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/effect"
)

// stuckTree returns a world in which the files in d can be removed, but not d itself.
func stuckTree(t *testing.T) *world {
	w := newWorld(t, "d/a = A", "d/e/b = B")
	parent, err := w.root.Open(".")
	require.NoError(t, err)
	t.Cleanup(func() { parent.Close() })
	unlock, err := lockDir(parent)
	require.NoError(t, err)
	t.Cleanup(unlock)
	return w
}

var removeTree = []tool.Call{call("remove", "path", "d", "recursive", true)}

func TestAFailedRemoveSaysHowManyFilesAreGone(t *testing.T) {
	w := stuckTree(t)
	synctest.Test(t, func(t *testing.T) {
		for _, try := range []struct {
			text      string
			hasEffect bool
		}{
			{"removed 2 files, and then failed: d: another process keeps its directory locked", true},
			{"d: another process keeps its directory locked; nothing was changed", false},
		} {
			var reported atomic.Bool
			results, err := tool.Run(effect.Watch(t.Context(), &reported), w.tools, removeTree)
			require.NoError(t, err)
			assert.True(t, results[0].IsError)
			assert.Equal(t, try.text, results[0].Text())
			assert.Equal(t, try.hasEffect, reported.Load())
		}
	})
}

func TestACancelledRemoveSaysHowManyFilesAreGone(t *testing.T) {
	w := stuckTree(t)
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)
		results, _ := tool.Run(ctx, w.tools, removeTree)
		assert.Equal(t, tool.Cancelled, results[0].Code)
		assert.Contains(t, results[0].Text(), "removed 2 files")
	})
}
