package relay

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/mcp/internal/claims"
	"github.com/keywave-go/keywave/tool/mcp/internal/link"
	"github.com/keywave-go/keywave/tool/rules"
)

// A peer is the test's end of a connection to the relay.
type peer struct {
	*io.PipeReader // for the relay
	says           *io.PipeWriter
	heard          chan string
	deaf           chan struct{} // if not nil, Write blocks until it is closed
}

func newPeer() *peer {
	p := &peer{heard: make(chan string, 2*maxRequests)}
	p.PipeReader, p.says = io.Pipe()
	return p
}

func (p *peer) Write(line []byte) (int, error) {
	if p.deaf != nil {
		<-p.deaf
	}
	if text, whole := strings.CutSuffix(string(line), "\n"); whole {
		p.heard <- text
	}
	return len(line), nil
}

func (p *peer) Close() error { p.heard <- "EOF"; return nil }
func (p *peer) End() error   { return p.says.Close() }

func (p *peer) say(lines ...string) {
	for _, line := range lines {
		io.WriteString(p.says, line+"\n")
		synctest.Wait()
	}
}

// got returns the lines that have arrived since the last time.
func (p *peer) got() (lines []string) {
	for synctest.Wait(); len(p.heard) > 0; {
		lines = append(lines, <-p.heard)
	}
	return lines
}

func (p *peer) stopReading(t *testing.T) {
	p.deaf = make(chan struct{})
	t.Cleanup(func() { close(p.deaf) })
}

type world struct {
	*testing.T
	client, server *peer
	domain         exec.Domain
	result         chan error
	warnings       chan string
}

// inWorld runs a test with a relay. Afterwards the server ends, and no claim may be left.
func inWorld(t *testing.T, config Config, test func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{t, newPeer(), newPeer(), exec.NewDomain(), make(chan error, 1), make(chan string, 100)}
		config.Warn = func(s string) { w.warnings <- s }
		r := relay{config: config, server: w.server, claims: openClaims(t, config), domain: w.domain}
		go func() { w.result <- r.run(context.Background(), w.client, w.client) }()
		defer w.client.End()
		defer w.server.End()
		test(w)
		w.server.End()
		require.False(t, w.holdsClaims())
	})
}

func (w *world) holdsClaims() bool {
	synctest.Wait()
	lease, err := w.domain.Enqueue(exec.Request{Call: plan.Call{}})
	require.NoError(w, err)
	defer lease.Release()
	_, blocked := lease.Blocked()
	return blocked
}

func (w *world) serverGets(lines ...string) {
	w.Helper()
	require.ElementsMatch(w, lines, w.server.got())
}

// clientGetsErrors checks that the client gets an error with each text for its id, and no other.
func (w *world) clientGetsErrors(want map[int]string) {
	w.Helper()
	got := map[int]string{}
	for _, line := range w.client.got() {
		if text := link.Member[string]([]byte(line), "error", "message"); text != "" {
			got[link.Member[int]([]byte(line), "id")] = text
		}
	}
	require.Len(w, got, len(want))
	for id, text := range want {
		require.Contains(w, got[id], text)
	}
}

func noRules() Config { return Config{Command: []string{"test"}} }

func openClaims(t *testing.T, c Config) *claims.Server {
	classifier, err := c.openClaims()
	require.NoError(t, err)
	t.Cleanup(classifier.Close)
	return classifier
}

func parseRules(t *testing.T, text string) rules.Rules {
	r, err := rules.Parse([]byte(text))
	require.NoError(t, err)
	return r
}

func ask(id int, method string) string {
	return fmt.Sprintf(`{"jsonrpc":"2.0","id":%d,"method":%q}`, id, method)
}

func toolCall(id int, tool string, arguments ...string) string {
	const format = `{"jsonrpc":"2.0","id":%d,"method":"tools/call","params":{"name":%q,"arguments":{%s}}}`
	return fmt.Sprintf(format, id, tool, strings.Join(arguments, ","))
}

func answer(id int, members ...string) string {
	return fmt.Sprintf(`{"jsonrpc":"2.0","id":%d,"result":{%s}}`, id, strings.Join(members, ","))
}

func cancel(id int) string {
	return fmt.Sprintf(`{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":%d}}`, id)
}

const toolList = `"tools":[{"name":"look","annotations":{"readOnlyHint":true}},{"name":"put"}]`
