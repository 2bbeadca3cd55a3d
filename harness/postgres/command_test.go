package postgres_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// serveModel serves a model that makes four calls if it is asked to count, and else repeats what it was told. It returns the URL.
func serveModel(t *testing.T) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request struct {
			Messages []struct{ Role, Content any }
		}
		assert.NoError(t, json.NewDecoder(r.Body).Decode(&request))
		last := request.Messages[len(request.Messages)-1]
		delta := map[string]any{"content": fmt.Sprint("I have read: ", last.Content)}
		if strings.Contains(fmt.Sprint(last.Content), "Count") {
			var calls []any
			for i := range 4 {
				const arguments = `{"command":"n=$(cat count); sleep 0.05; echo $((n+1)) > count"}`
				function := map[string]any{"name": "shell", "arguments": arguments}
				calls = append(calls, map[string]any{"index": i, "id": fmt.Sprint(i), "type": "function", "function": function})
			}
			delta = map[string]any{"tool_calls": calls}
		}
		data, err := json.Marshal(map[string]any{"choices": []any{map[string]any{"delta": delta, "finish_reason": "stop"}}})
		assert.NoError(t, err)
		fmt.Fprintf(w, "data: %s\n\ndata: [DONE]\n\n", data)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func commandPath() string { return filepath.Join(filepath.Dir(database.dir), "keywave-cluster") }

var buildOnce = sync.OnceValues(func() ([]byte, error) {
	build := exec.Command("go", "build", "-o", commandPath(), "./cmd/keywave-cluster")
	return build.CombinedOutput()
})

// buildCommand returns the path of keywave-cluster. It is built once for all tests.
func buildCommand(t *testing.T) string {
	out, err := buildOnce()
	require.NoError(t, err, string(out))
	return commandPath()
}

// The story in the package documentation: agents on two machines work in one directory, which has two paths. None of their
// changes is lost. Then the first machine continues the session of the second one.
func TestTwoMachines(t *testing.T) {
	binary := buildCommand(t)
	shared := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(shared, "count"), []byte("0"), 0o600))
	url, model := newDatabase(t), serveModel(t)

	run := map[string]func(args ...string) string{}
	for _, machine := range []string{"a", "b"} {
		n := newNetwork(t)
		dir := t.TempDir()
		env := append(os.Environ(), "KEYWAVE_CLUSTER="+n.reach(t, url), "KEYWAVE_STATE_DIR="+t.TempDir(),
			"OPENAI_BASE_URL="+n.reach(t, model), "OPENAI_MODEL=test", "OPENAI_API_KEY=secret")
		run[machine] = func(args ...string) string {
			// The directory is mounted for this program only.
			script := `mount --bind "$0" "$1" && cd "$1" && shift && exec "$@"`
			cmd := exec.Command(n.exec[0], append(n.exec[1:], append([]string{"sh", "-c", script, shared, dir, binary}, args...)...)...)
			cmd.Env, cmd.Stdin = env, strings.NewReader("yes, please\ny\nYes\ny\n")
			out, err := cmd.CombinedOutput()
			assert.NoError(t, err, string(out))
			return string(out)
		}
	}
	var machines sync.WaitGroup
	for machine, command := range run {
		machines.Go(func() { command("agent", "--workspace", "shop", "--dir", ".", "session-"+machine, "Count!") })
	}
	machines.Wait()
	count, err := os.ReadFile(filepath.Join(shared, "count"))
	require.NoError(t, err)
	assert.Equal(t, "8\n", string(count))

	run["a"]("tell", "session-b", "Well done.")
	assert.Regexp(t, "model: I have read: .*Well done", run["a"]("agent", "--workspace", "shop", "--dir", ".", "session-b"))
	log := run["b"]("log", "session-b")
	assert.Contains(t, log, "user: Count!")
	assert.Regexp(t, "model: I have read: .*Well done", log)
}
