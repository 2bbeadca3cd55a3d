package main

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestREADMEHasTheCurrentFigures(t *testing.T) {
	t.Chdir("../..")
	readme, err := os.ReadFile("../README.md")
	require.NoError(t, err)
	var summary strings.Builder
	printSummary(&summary)
	words := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	for paragraph := range strings.SplitSeq(summary.String(), "\n\n") {
		stated := strings.Contains(words(string(readme)), words(paragraph))
		assert.True(t, stated, "README.md lacks:\n%s", paragraph)
	}
}

// The rounds were counted by a separate program, which does not use package plan.
func TestBusinessMessagesTakeTheCountedRounds(t *testing.T) {
	t.Chdir("../..")
	want := map[string][4]time.Duration{ // serial, rolling pool, simple claims, exact claims
		"retail":    {6207, 2684, 2392, 2161},
		"telecom":   {29, 16, 15, 15},
		"agentdojo": {1449, 624, 593, 519},
	}
	for source, set := range readBusiness() {
		simple := compare(usual.limit, set.timed(businessCall.simple))
		exact := compare(usual.limit, set.timed(businessCall.exact))
		got := [4]time.Duration{exact[serial].Time, exact[waves].Rolling, simple[waves].Time, exact[waves].Time}
		assert.Equal(t, want[source], got, source)
		delete(want, source)
	}
	assert.Empty(t, want)
}

func TestThePageHasTheCurrentTables(t *testing.T) {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("takes some seconds: set KEYWAVE_EXHAUSTIVE=1")
	}
	t.Chdir("../..")
	page, err := os.ReadFile("README.md")
	require.NoError(t, err)
	var tables strings.Builder
	printTables(&tables)
	for table := range strings.SplitSeq(tables.String(), "\n\n") {
		require.Contains(t, string(page), table)
	}
}
