package main

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestLogShowsAPendingCall(t *testing.T) {
	path, err := filepath.Abs("../../session/testdata/v2-paused.jsonl")
	require.NoError(t, err)
	out, err := keywave(t, "log", path)
	require.NoError(t, err)
	assert.Regexp(t, `refund a .*PENDING`, out)
	assert.Contains(t, out, "waits for approval: refund a (it cannot be undone)")
	assert.Contains(t, out, `arguments {"Key":"a"}`)
	assert.NotRegexp(t, "interrupted|error", out)
}
