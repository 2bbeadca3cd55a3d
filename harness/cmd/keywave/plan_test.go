package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPlanShowsRelativePathsInADeepDirectory(t *testing.T) {
	deep := strings.Repeat("d", 120)
	dir := dirWith(t, map[string]string{deep + "/a": "", "message": `{"calls": [
		{"name": "write", "arguments": {"path": "a", "content": ""}},
		{"name": "list", "arguments": {"path": "."}}]}`})
	out := outputOf(t, inDir(t, dir, "plan", "message", "--json", "--dir", deep))
	assert.Contains(t, out, `"uses":"write a"`)
	assert.Contains(t, out, `"uses":"read .","after":"after call 1 (write a)"`)
}
