package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/bench"
)

func TestReplayComparesSavedResponses(t *testing.T) {
	dir, err := filepath.Abs("../../../bench")
	require.NoError(t, err)
	rules := filepath.Join(dir, "testdata/rules.json")
	responses := filepath.Join(dir, "testdata/responses.jsonl")

	t.Run("as the README shows", func(t *testing.T) {
		readme, err := os.ReadFile(filepath.Join(dir, "README.md"))
		require.NoError(t, err)
		out, err := keywave(t, "replay", "--rules", rules, "--html", "page.html", responses)
		require.NoError(t, err)
		assert.Contains(t, string(readme), "```\n"+out+"```")

		page, err := os.ReadFile("page.html")
		require.NoError(t, err)
		assert.Regexp(t, `keyed +0\.60 +0\.67</pre>`, string(page))
	})

	t.Run("without rules", func(t *testing.T) {
		out, err := keywave(t, "replay", "--json", responses)
		require.NoError(t, err)
		var report bench.Report
		err = json.Unmarshal([]byte(out), &report)
		require.NoError(t, err)
		assert.Equal(t, []string{"change_address", "get_order", "ship_order"}, report.NoRule)
		assert.Equal(t, 7*time.Second, report.Waits.Keyed)
	})

	t.Run("beside a log with times", func(t *testing.T) {
		log := filepath.Join(dir, "transcript/testdata/qwen.jsonl")
		out, err := keywave(t, "replay", "--rules", rules, responses, log)
		require.NoError(t, err)
		assert.Contains(t, out, "This leaves out 2 messages")
		assert.NotContains(t, out, "equally long")
	})
}
