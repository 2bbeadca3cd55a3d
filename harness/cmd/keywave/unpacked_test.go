package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/keywave-go/keywave/tool"
)

// unpackedDir returns the directory with the binary of a release and the published filesystem server.
func unpackedDir(t *testing.T) string {
	dir := os.Getenv("KEYWAVE_UNPACKED")
	if dir == "" {
		t.Skip("make archives builds the binary that this test needs")
	}
	return dir
}

// unpacked runs that binary without Go on the PATH.
func unpacked(t *testing.T, dir string, args ...string) *exec.Cmd {
	path := slices.DeleteFunc(filepath.SplitList(os.Getenv("PATH")), func(dir string) bool {
		_, err := exec.LookPath(filepath.Join(dir, "go"))
		return err == nil
	})
	cmd := exec.Command(filepath.Join(unpackedDir(t), "keywave"), args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "OPENAI_API_KEY=", "PATH="+strings.Join(path, string(os.PathListSeparator)))
	return cmd
}

func TestUnpackedBinaryRunsAMessage(t *testing.T) {
	dir := dirWith(t, map[string]string{"message": `{"calls": [
		{"name": "write", "arguments": {"path": "a", "content": "one"}},
		{"name": "edit", "arguments": {"path": "a", "old": "one", "new": "two"}},
		{"name": "move", "arguments": {"from": "a", "to": "d/b"}}]}`})
	assert.Regexp(t, `^keywave v\d+\.\d+\.\d+`, outputOf(t, unpacked(t, dir, "--version")))
	outputOf(t, unpacked(t, dir, "run", "--dir", ".", "message"))
	assert.Equal(t, "two", contentOf(t, dir, "d/b"))
}

func TestUnpackedManualsHaveNoDeadLinks(t *testing.T) {
	link := regexp.MustCompile(`(?:\]\(|src="|srcset=")([^)"#]+)`)
	inRepository := regexp.MustCompile(`^https://github.com/keywave-go/keywave/(?:blob|raw)/\w+/(.*)`)
	pages, err := filepath.Glob("*.md")
	require.NoError(t, err)
	require.NotEmpty(t, pages)
	for _, page := range pages {
		for _, found := range link.FindAllStringSubmatch(contentOf(t, unpackedDir(t), page), -1) {
			target := found[1]
			if path := inRepository.FindStringSubmatch(target); path != nil {
				assert.NotContains(t, target, "..")
				assert.FileExists(t, filepath.Join("../../..", path[1]), page)
			} else if !strings.HasPrefix(target, "https://") {
				assert.FileExists(t, filepath.Join(unpackedDir(t), target), page)
			}
		}
	}
}

func TestUnpackedBinaryRunsBash(t *testing.T) {
	dir := t.TempDir()
	url := serveModel(t, []tool.Call{{Name: "shell", Arguments: `{"command": "echo 'a\\\\b' >out"}`}})
	out := outputOf(t, unpacked(t, dir, "agent", "--model", "m", "--base-url", url, "--yes", "Write."))
	assert.Equal(t, `a\\b`+"\n", contentOf(t, dir, "out"), out)
}

// filesystemServer returns the command of the server. On Windows it is a batch file, as npm's are.
func filesystemServer(t *testing.T) []string {
	script := filepath.Join(unpackedDir(t), "node_modules/@modelcontextprotocol/server-filesystem/dist/index.js")
	node, err := exec.LookPath("node")
	require.NoError(t, err)
	if runtime.GOOS != "windows" {
		return []string{node, script}
	}
	dir := dirWith(t, map[string]string{"Program Files/server.cmd": `@"` + node + `" "` + script + "\" %*\r\n"})
	return []string{filepath.Join(dir, "Program Files/server")}
}

func TestUnpackedBinaryRelaysWithoutLosingAnEdit(t *testing.T) {
	const edits = 400
	var before strings.Builder
	for i := range edits {
		fmt.Fprintf(&before, "old %d.\n", i)
	}
	dir := filepath.Join(dirWith(t, map[string]string{"R&D files/list": before.String()}), "R&D files")
	args := slices.Concat([]string{"mcp", "--"}, filesystemServer(t), []string{dir})
	clients := []*sdk.ClientSession{connectTo(t, unpacked(t, dir, args...)), connectTo(t, unpacked(t, dir, args...))}

	var calls errgroup.Group
	calls.SetLimit(10 * len(clients))
	for i := range edits {
		calls.Go(func() error {
			edit := map[string]string{"oldText": fmt.Sprintf("old %d.", i), "newText": fmt.Sprintf("new %d.", i)}
			result, err := clients[i%len(clients)].CallTool(t.Context(), &sdk.CallToolParams{
				Name:      "edit_file",
				Arguments: map[string]any{"path": filepath.Join(dir, "list"), "edits": []any{edit}},
			})
			if err == nil && result.IsError {
				return fmt.Errorf("edit %d: %+v", i, result.Content[0])
			}
			return err
		})
	}
	assert.NoError(t, calls.Wait())
	assert.Equal(t, edits, strings.Count(contentOf(t, dir, "list"), "new"))
}
