//go:build unix

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The other tests have go-sdk at both ends, which accepts what stricter clients reject.
func TestPublishedClientsOfBothRevisions(t *testing.T) {
	modules := filepath.Dir(published(t, ""))
	dir := t.TempDir()
	require.NoError(t, os.Symlink(modules, filepath.Join(dir, "node_modules")))
	source, err := os.ReadFile("testdata/revisions.mjs")
	require.NoError(t, err)
	script := filepath.Join(dir, "revisions.mjs") // where node finds the SDKs
	require.NoError(t, os.WriteFile(script, source, 0o600))

	keywave := relayCommand(t)
	cmd := exec.Command("node", script, keywave.Path, dir)
	var stderr bytes.Buffer
	cmd.Env, cmd.Stderr = keywave.Env, &stderr
	out, err := cmd.Output()
	require.NoError(t, err, stderr.String())

	var direct json.RawMessage
	equal := map[string]int{}
	for line := range bytes.Lines(out) {
		var c struct {
			Client, Form, Error string
			WithArray           bool
			Results             json.RawMessage
		}
		require.NoError(t, json.Unmarshal(line, &c))
		name := fmt.Sprintf("%s, %s, with an array: %t", c.Client, c.Form, c.WithArray)
		require.Empty(t, c.Error, name)
		if c.Form == "direct" { // it comes before the other forms
			direct = c.Results
			require.Contains(t, string(direct), `"structuredContent":{"n":2}`, name)
		} else if assert.JSONEq(t, string(direct), string(c.Results), name) {
			equal[c.Form]++
		}
	}
	t.Logf("of 12 connections, these many give the results of a direct one: %v", equal)
	assert.Equal(t, map[string]int{"--": 12, "--url": 12, "--config": 12}, equal)
}
