package transcript

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestARecordAboveTheLimitIsNamedAndSkipped(t *testing.T) {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("it reads 512 MiB; set KEYWAVE_EXHAUSTIVE=1")
	}
	good, err := os.ReadFile("testdata/pi_session.jsonl")
	require.NoError(t, err)
	for name, separator := range map[string]string{"one line": `","`, "many lines": "\",\n\""} {
		// The file has holes, so that little is written.
		file, err := os.Create(filepath.Join(t.TempDir(), "log.jsonl"))
		require.NoError(t, err)
		writeAt := func(offset int64, text string) {
			_, err := file.WriteAt([]byte(text), offset)
			require.NoError(t, err)
		}
		writeAt(0, "\n[\"")
		for offset := int64(1 << 20); offset <= maxRecord; offset += 1 << 20 {
			writeAt(offset, separator)
		}
		writeAt(maxRecord+1<<20, "\"]\n"+string(good))
		require.NoError(t, file.Close())

		log, err := Read(file.Name())
		require.NoError(t, err, name)
		assert.Equal(t, []string{"line 2 begins a record that is too large: the limit is 256 MiB"}, log.Problems, name)
		assert.Len(t, log.Messages, 1, name)
	}
}
