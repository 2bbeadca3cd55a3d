package harness_test

import (
	"bytes"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The release that wrote this log did not record the tenant of an answer.
func TestAnAlwaysStoredWithoutItsTenantStillHolds(t *testing.T) {
	data, err := os.ReadFile("session/testdata/v2-always-tenant.jsonl")
	require.NoError(t, err)
	store := &records{all: slices.Collect(bytes.Lines(data))}
	s := newShop(t)
	c := &logged{shop: s, log: openLog(t, store)}

	require.NoError(t, c.run(north, shopCalls("refund 2")))
	assert.Equal(t, []string{"north: refund 2"}, s.ran)
}
