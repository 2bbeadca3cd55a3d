package claims

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/rules"
)

// The reference servers are known by what a description starts. If it is not certain where their relative paths start, calls with
// such a path run alone.
func TestKnownServers(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "src"), 0o700))
	const unknown = ""
	for command, want := range map[string]struct{ rules, dir string }{
		"npx -y @modelcontextprotocol/server-filesystem src":                          {"filesystem", "src"},
		"npx -y @modelcontextprotocol/server-filesystem none src":                     {"filesystem", "src"},
		"npx -y @modelcontextprotocol/server-filesystem ~/src src":                    {"filesystem", "src"},
		"npx @modelcontextprotocol/server-memory@2026.8.31":                           {"memory", "."},
		"node node_modules/@modelcontextprotocol/server-filesystem/dist/index.js src": {"filesystem", "src"},
		"uvx mcp-server-git --repository src":                                         {"git", "src ."},
		"uvx mcp-server-git==2026.1.1":                                                {"git", "."},
		"uvx --from mcp-server-fetch@latest mcp-server-fetch":                         {"fetch", "."},
		"python -m mcp_server_sqlite --db-path a.db":                                  {"sqlite", "."},
		"/usr/bin/mcp-server-filesystem src":                                          {"filesystem", "src"},
		"/usr/bin/mcp-server-filesystem":                                              {"filesystem", "."},
		"npx @playwright/mcp@latest":                                                  {"playwright", "."},
		"npx -y @wonderwhy-er/desktop-commander":                                      {"desktop-commander", "."},

		"npx @somebody/mcp-server-memory":                         {"", "."},
		"npx mcp-server-memory-bank":                              {"", "."},
		"docker run mcp-server-git":                               {"", unknown}, // its paths are not of this machine
		"node server.js":                                          {"", "."},
		"npx @somebody/proxy/@modelcontextprotocol/server-gitlab": {"", "."},
	} {
		words := strings.Fields(command)
		s := open(t, Config{Command: words, Dir: dir, Home: dir})
		var known rules.Rules
		if want.rules != "" {
			var err error
			known, err = rules.Server(want.rules)
			require.NoError(t, err)
		}
		assert.Equal(t, known, Shipped(words), command)
		bases, certain := s.dirs.current()
		require.Equal(t, want.dir != unknown, certain, command)
		if certain {
			var dirs []string
			for name := range strings.FieldsSeq(want.dir) {
				dirs = append(dirs, filepath.Join(dir, name))
			}
			assert.Equal(t, dirs, bases, command)
		}
	}
}
