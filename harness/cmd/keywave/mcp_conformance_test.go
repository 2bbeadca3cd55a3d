//go:build unix

package main

import (
	"bufio"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The official suite tests the Go SDK's conformance server: directly, and behind both relays.
func TestPublishedConformanceSuite(t *testing.T) {
	suite := published(t, "conformance")
	server := filepath.Join(t.TempDir(), "server")
	const source = "github.com/modelcontextprotocol/go-sdk/conformance/everything-server"
	built, err := exec.Command("go", "build", "-o", server, source).CombinedOutput()
	require.NoError(t, err, "%s", built)
	url := serveOnFreePort(t, server)

	passed := func(url string) (scenarios []string, report string) {
		cmd := exec.Command(suite, "server", "--url", url)
		cmd.Dir = t.TempDir()
		out, _ := cmd.CombinedOutput() // it fails if one scenario does
		return regexp.MustCompile(`(?m)^✓ [\w-]+`).FindAllString(string(out), -1), string(out)
	}
	direct, report := passed(url)
	require.GreaterOrEqual(t, len(direct), 30, report)
	for _, args := range [][]string{{"--", server}, {"--url", url}} {
		front := httptest.NewServer(&bridge{t: t, command: func() *exec.Cmd { return relayCommand(t, args...) }})
		relayed, report := passed(front.URL)
		front.Close()
		t.Logf("%d scenarios pass directly, and %d through keywave mcp %s", len(direct), len(relayed), args[0])
		assert.Subset(t, relayed, direct, report)
	}
}

func serveOnFreePort(t *testing.T, server string) (url string) {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	address := free.Addr().String()
	free.Close()
	cmd := exec.CommandContext(t.Context(), server, "-stateless=false", "-http", address)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { cmd.Wait() })
	require.Eventually(t, func() bool {
		c, err := net.Dial("tcp", address)
		return err == nil && c.Close() == nil
	}, time.Minute, 20*time.Millisecond)
	return "http://" + address
}

// A bridge lets the suite, which only speaks HTTP, be the client of a relay for each session. The
// two scenarios about HTTP itself (DNS rebinding, several streams) mostly test the bridge.
type bridge struct {
	t        *testing.T
	command  func() *exec.Cmd
	sessions sync.Map
}

type bridged struct {
	input  io.Writer
	output *bufio.Scanner
	turn   sync.Mutex // one request at a time, so that all output belongs to it
}

func (b *bridge) start() (id string) {
	cmd := b.command()
	input, _ := cmd.StdinPipe()
	output, _ := cmd.StdoutPipe()
	assert.NoError(b.t, cmd.Start())
	b.t.Cleanup(func() { input.Close(); cmd.Wait() })
	id = rand.Text()
	b.sessions.Store(id, &bridged{input: input, output: bufio.NewScanner(output)})
	return id
}

func (b *bridge) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodPost || !strings.HasPrefix(r.Host, "127.0.0.1:") {
		w.WriteHeader(http.StatusMethodNotAllowed)
		return
	}
	id := r.Header.Get("Mcp-Session-Id")
	if id == "" {
		id = b.start()
	}
	found, _ := b.sessions.Load(id)
	s := found.(*bridged)
	has := func(message []byte, name string) bool {
		var members map[string]json.RawMessage
		return json.Unmarshal(message, &members) == nil && members[name] != nil
	}
	body, _ := io.ReadAll(r.Body)
	if !has(body, "id") || !has(body, "method") {
		fmt.Fprintf(s.input, "%s\n", body)
		w.WriteHeader(http.StatusAccepted)
		return
	}
	s.turn.Lock()
	defer s.turn.Unlock()
	fmt.Fprintf(s.input, "%s\n", body)
	w.Header().Set("Mcp-Session-Id", id)
	w.Header().Set("Content-Type", "text/event-stream")
	for more := true; more && s.output.Scan(); more = has(s.output.Bytes(), "method") {
		fmt.Fprintf(w, "data: %s\n\n", s.output.Bytes())
		w.(http.Flusher).Flush()
	}
}
