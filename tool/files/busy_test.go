package files

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAChangeOutlastsAShortReader(t *testing.T) {
	w := newWorld(t, "a = old")
	openBriefly := func() {
		file, err := os.Open(filepath.Join(w.dir, "a"))
		require.NoError(t, err)
		time.AfterFunc(200*time.Millisecond, func() { file.Close() })
	}
	openBriefly()
	result := w.do("write", "path", "a", "content", "new")
	assert.Equal(t, "new", w.text("a"), result.Text())
	openBriefly()
	result = w.do("remove", "path", "a")
	assert.False(t, w.exists("a"), result.Text())
}
