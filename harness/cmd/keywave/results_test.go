package main

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/internal/screen"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// loggedSteps returns the steps of the first turn in a log.
func loggedSteps(t *testing.T, file string) []*session.Step {
	data, err := os.ReadFile(file)
	require.NoError(t, err)
	var v session.View
	for line := range bytes.Lines(data) {
		var e session.Event
		require.NoError(t, json.Unmarshal(line, &e))
		require.NoError(t, v.Add(e))
	}
	return v.Turns[0].Steps
}

func programCall(code string) tool.Call {
	return tool.Call{Name: "run_code", Arguments: fmt.Sprintf(`{"description":"work","code":%q}`, code)}
}

// recordRequests puts a proxy before a server. It returns its URL, and the bodies that pass it.
func recordRequests(t *testing.T, server string) (string, <-chan string) {
	target, err := url.Parse(server)
	require.NoError(t, err)
	bodies := make(chan string, 10)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		bodies <- string(body)
		r.Body, r.ContentLength = http.NoBody, 0 // the scripted model does not read it
		httputil.NewSingleHostReverseProxy(target).ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	return proxy.URL, bodies
}

func TestAScreenshotReachesTheModel(t *testing.T) {
	image := bytes.Repeat([]byte("png"), 100_000)
	camera := sdk.NewServer(&sdk.Implementation{Name: "camera"}, nil)
	sdk.AddTool(camera, &sdk.Tool{Name: "shoot"}, func(context.Context, *sdk.CallToolRequest, struct{}) (*sdk.CallToolResult, any, error) {
		return &sdk.CallToolResult{Content: []sdk.Content{&sdk.ImageContent{MIMEType: "image/png", Data: image}}}, nil, nil
	})
	server := httptest.NewServer(sdk.NewStreamableHTTPHandler(func(*http.Request) *sdk.Server { return camera }, nil))
	defer server.Close()
	config := filepath.Join(t.TempDir(), "mcp.json")
	require.NoError(t, os.WriteFile(config, fmt.Appendf(nil, `{"mcpServers":{"camera":{"url":%q}}}`, server.URL), 0o600))

	for mode, call := range map[string]tool.Call{
		"--code=false": {Name: "camera__shoot", Arguments: "{}"},
		"--code":       programCall("return await tools.camera__shoot({})"),
	} {
		model, requests := recordRequests(t, serveModel(t, []tool.Call{call}))
		out, err := keywave(t, "agent", "--model", "m", "--base-url", model, "--mcp", config, "--yes", mode, "Look.")
		require.NoError(t, err)
		<-requests
		assert.Equal(t, 1, strings.Count(<-requests, "data:image/png;base64,"+base64.StdEncoding.EncodeToString(image)), out)
	}
}

func TestLimitAndAdmissionGovernPrograms(t *testing.T) {
	needProgram(t, "sleep")
	program := programCall(`await Promise.all([1, 2, 3].map(() => tools.shell({command: "sleep 0.1"})))`)
	for _, flag := range []string{"--limit=1", "--admission=serial"} {
		model := serveModel(t, []tool.Call{program})
		out, err := keywave(t, "agent", "--model", "m", "--base-url", model, "--log", "log.jsonl", "--yes", "--code", flag, "Go.")
		require.NoError(t, err)
		calls := loggedSteps(t, "log.jsonl")[0].Calls[0].Calls
		require.Len(t, calls, 3, out)
		for i, next := range calls[1:] {
			assert.False(t, next.Started.Before(calls[i].Settled), "%s\n%s", flag, out)
		}
	}
}

func TestTheAgentExplainsItsBarsOnceAndNumbersItsSteps(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	search := []tool.Call{{Name: "grep", Arguments: fmt.Sprintf(`{"pattern":"TODO","path":%q}`, dir)}}
	out, err := keywave(t, "agent", "--dir", dir, "--model", "m", "--base-url", serveModel(t, search, search), "Go.")
	require.NoError(t, err)
	assert.Equal(t, 1, strings.Count(out, screen.Legend))
	assert.Contains(t, out, "step 2\n  1 grep TODO in . ")
}
