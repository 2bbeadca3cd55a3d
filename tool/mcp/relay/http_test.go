package relay

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/mcp/internal/link"
)

// slowSSE is a server of the transport HTTP+SSE that needs 10 seconds for each answer.
type slowSSE struct{ events *io.PipeWriter }

func (s *slowSSE) RoundTrip(r *http.Request) (*http.Response, error) {
	response := &http.Response{StatusCode: 200, Header: http.Header{"Content-Type": {"text/event-stream"}}, Body: http.NoBody}
	switch {
	case r.Method == http.MethodGet:
		response.Body, s.events = io.Pipe()
		context.AfterFunc(r.Context(), func() { s.events.Close() })
		go io.WriteString(s.events, "event: endpoint\ndata: /post\n\n")
	case r.URL.Path == "/post":
		body, _ := io.ReadAll(r.Body)
		if link.Member[string](body, "method") == "subscriptions/listen" {
			break
		}
		time.AfterFunc(10*time.Second, func() { fmt.Fprintf(s.events, "data: %s\n\n", answer(link.Member[int](body, "id"))) })
	default:
		response.StatusCode = http.StatusNotFound
	}
	return response, nil
}

// An open subscription does not delay the end.
func TestAnswersOverHTTPArriveAfterTheEndOfInput(t *testing.T) {
	t.Setenv("KEYWAVE_STATE_DIR", t.TempDir())
	usual := http.DefaultTransport
	defer func() { http.DefaultTransport = usual }()
	http.DefaultTransport = new(slowSSE)
	synctest.Test(t, func(t *testing.T) {
		config := Config{URL: "http://server.invalid/sse", Warn: func(problem string) { t.Error(problem) }}
		input := strings.Join([]string{ask(0, "initialize"), toolCall(1, "put"), toolCall(2, "put"), ask(3, "subscriptions/listen")}, "\n")
		client, start := newPeer(), time.Now()
		require.NoError(t, Run(t.Context(), config, strings.NewReader(input), client))
		assert.Equal(t, []string{answer(0), answer(1), answer(2)}, client.got()[:3])
		assert.Equal(t, 30*time.Second, time.Since(start))
	})
}
