package harness_test

import (
	"bytes"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAStoredPauseGoesOnOnlyInItsTenant(t *testing.T) {
	data, err := os.ReadFile("session/testdata/v2-paused-origin.jsonl")
	require.NoError(t, err)
	store := &records{all: slices.Collect(bytes.Lines(data))}
	s := newShop(t)
	c := &logged{shop: s, log: openLog(t, store)}
	open := c.questions()
	require.Len(t, open, 1)

	_, err = c.agent(south).Answer(south, open[0], yes)
	require.ErrorContains(t, err, "different tenants")

	reply, err := c.agent(north).Answer(north, open[0], yes)
	require.NoError(t, err)
	assert.Equal(t, "done", reply)
	assert.Equal(t, []string{"north: refund 1", "north: close 1"}, s.ran, "close 2 has run before")
	assert.Empty(t, c.questions())
}
