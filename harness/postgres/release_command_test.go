package postgres_test

import (
	"bufio"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The lines use every command and flag of the released keywave-cluster. Never change one.
func TestReleasedCommandLinesWork(t *testing.T) {
	binary := filepath.Join(t.TempDir(), "keywave-cluster")
	built, err := exec.Command("go", "build", "-o", binary, "./cmd/keywave-cluster").CombinedOutput()
	require.NoError(t, err, string(built))
	dir, database := t.TempDir(), newDatabase(t)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "count"), []byte("0"), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "key"), []byte("secret\n"), 0o600))
	servers := []byte(`{"mcpServers": {}}`)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "mcp.json"), servers, 0o600))
	agent := "agent --dir . --workspace shop --model test --base-url " + serveModel(t)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()

	for _, tt := range []struct {
		line, want string
		stays      bool   // it runs until it is interrupted
		complaint  string // in standard error, if it must fail
	}{
		{line: agent + " --yes one Count!", want: "I have read"},
		{line: "tell one Thanks."},
		{line: agent + " one", want: "Thanks."},
		{line: "log one", want: "user: Count!"},
		{line: "log one --follow", want: "user: Count!", stays: true},
		{line: "log one -f", want: "user: Count!", stays: true},
		{line: "log one --json", want: `"type":"told"`},
		{line: "list", want: "one "},
		{line: "list --json", want: `"one"`},
		{line: "export one", want: `"type":"created"`},
		{line: "remove one"},
		{line: "--version", want: "keywave"},
		{line: "agent --help-all", want: "--max-steps"},
		{line: agent + " --key-file key --instructions key --json two Hi.", want: `"type":"ended"`},
		{line: agent + " --code --mcp mcp.json --moved two Hi.", want: "I have read"},
		{line: agent + " --allow make --overlap make --max-wait 1m two Hi.", want: "I have read"},
		{line: agent + " --admission waves --limit 2 --max-steps 9 two Hi.", want: "I have read"},
		{line: agent + ` --api chat --request {"seed":1} two Hi.`, want: "I have read"},
		{line: agent + " --window 100000 --silence 1m two Hi.", want: "I have read"},
		{line: agent + " --web two Hi.", want: "Ctrl+C", stays: true},
		{line: agent + " --chat two Hi.", complaint: "terminal"},
	} {
		cmd := exec.CommandContext(ctx, binary, append(strings.Fields(tt.line), "--cluster", database)...)
		var stderr strings.Builder
		cmd.Dir, cmd.Stderr = dir, &stderr
		cmd.Env = append(os.Environ(), "OPENAI_API_KEY=secret", "KEYWAVE_STATE_DIR="+t.TempDir())
		pipe, err := cmd.StdoutPipe()
		require.NoError(t, err)
		require.NoError(t, cmd.Start())
		out := ""
		for lines := bufio.NewScanner(pipe); lines.Scan(); {
			if out += lines.Text() + "\n"; tt.stays && strings.Contains(out, tt.want) {
				tt.stays = false
				require.NoError(t, cmd.Process.Signal(os.Interrupt))
			}
		}
		err = cmd.Wait()
		if tt.complaint != "" {
			assert.Error(t, err, tt.line)
			assert.Contains(t, stderr.String(), tt.complaint, tt.line)
			continue
		}
		assert.NoError(t, err, "%s\n%s", tt.line, &stderr)
		assert.Contains(t, out, tt.want, tt.line)
	}
	count, err := os.ReadFile(filepath.Join(dir, "count"))
	require.NoError(t, err)
	assert.Equal(t, "4\n", string(count))
}
