package mcp_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/mcp"
)

const strayError = `{"jsonrpc":"2.0","id":null,"error":{"code":-32603,"message":"the shelf is full at /path-key"}}`

func init() {
	children["careless"] = func(rwc io.ReadWriteCloser) {
		s := &script{tools: []any{definition("fail")}}
		s.call = func(c *scripted, _, params json.RawMessage) {
			c.send(strayError)
			c.progress(params, "the error is sent")
		}
		s.serve(rwc)
	}
	children["stray"] = func(rwc io.ReadWriteCloser) {
		s := &script{tools: []any{definition("fail")}}
		s.call = func(c *scripted, _, _ json.RawMessage) {
			c.send(strayError)
			os.Exit(1)
		}
		s.serve(rwc)
	}
}

func TestAnErrorWithoutAnIDIsQuotedWhenTheServerEnds(t *testing.T) {
	tools, _, err := start(t, child(t, "stray"))
	require.NoError(t, err)
	assert.Regexp(t, `was lost.*may have had an effect.*meanwhile.*"the shelf is full`, run(t, tools, "stray__fail"))
}

func TestEachOfSeveralCallsInARowQuotesItsError(t *testing.T) {
	_, client, err := start(t, child(t, "careless"))
	require.NoError(t, err)
	for range 2 {
		ctx, cancel := context.WithCancel(t.Context())
		_, err := client.Call(ctx, sdk.CallToolParams{Name: "careless__fail"}, func(*sdk.ProgressNotificationParams) { cancel() })
		assert.ErrorContains(t, err, "the shelf is full")
	}
}

func TestAnErrorWithoutAnIDIsQuotedOnceOverHTTP(t *testing.T) {
	stream := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		fmt.Fprintf(w, "data: %s\n\n", strayError)
	}
	for name, fail := range map[string]http.HandlerFunc{
		"stream":    stream,
		"body":      func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, strayError) },
		"long body": func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, strings.Repeat(" ", 200), strayError) },
		"status":    func(w http.ResponseWriter, _ *http.Request) { http.Error(w, strayError, 500) },
	} {
		t.Run(name, func(t *testing.T) {
			calls := make(chan http.HandlerFunc, 2)
			calls <- fail
			calls <- func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Content-Type", "text/event-stream") }
			web := serveWeb(t, func(w http.ResponseWriter, r *http.Request) { (<-calls)(w, r) })
			tools, _, err := start(t, mcp.Server{Name: "web", URL: web.URL + "/path-key"})
			require.NoError(t, err)
			text := run(t, tools, "web__pay")
			assert.Equal(t, 1, strings.Count(text, "the shelf is full"), text)
			assert.Contains(t, text, "may have had an effect")
			assert.NotContains(t, text, "path-key")
			assert.NotContains(t, run(t, tools, "web__pay"), "shelf", "it came before this call")
		})
	}
}

func TestAnErrorWithoutAnIDIsQuotedAtATimeout(t *testing.T) {
	web := serveWeb(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		fmt.Fprintf(w, "data: %s\n\n", strayError)
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	})
	// The end of the test can break off the cancel's request, which serveWeb would take for a fault.
	tolerant := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err == nil {
			r.Body = io.NopCloser(bytes.NewReader(body))
			web.Config.Handler.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(tolerant.Close)
	tools, _, err := start(t, mcp.Server{Name: "web", URL: tolerant.URL, Timeout: 100 * time.Millisecond})
	require.NoError(t, err)
	var text string
	eventually(t, func() bool { // on a busy machine, the timeout can come before the error
		text = run(t, tools, "web__pay")
		return strings.Contains(text, "shelf")
	})
	assert.Regexp(t, `neither a result nor progress.*may have had an effect.*meanwhile.*"the shelf is full`, text)
}
