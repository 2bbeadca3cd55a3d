package mcp_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/mcp"
)

// A carelessServer answers each call after 10 seconds, with an error that has its order and no ID.
type carelessServer struct {
	form    string // where that error comes
	session *io.PipeWriter

	refusesCancels bool
}

func (s *carelessServer) RoundTrip(r *http.Request) (*http.Response, error) {
	body, own := io.Pipe()
	context.AfterFunc(r.Context(), func() { own.Close() })
	response := &http.Response{StatusCode: 200, Header: http.Header{"Content-Type": {"text/event-stream"}}, Body: body}
	if r.Method == http.MethodGet {
		s.session = own
		go io.WriteString(own, "event: endpoint\ndata: /post\n\n")
		return response, nil
	}
	var q struct {
		ID     json.RawMessage
		Method string
		Params struct{ Arguments struct{ Order string } }
	}
	_ = json.NewDecoder(r.Body).Decode(&q)
	out, order := own, q.Params.Arguments.Order
	if s.form == "sse" || (s.form == "session stream" && order != "") {
		out = s.session
	}
	switch {
	case q.Method == "notifications/cancelled" && s.refusesCancels:
		go io.WriteString(s.session, `data: {"jsonrpc":"2.0","id":null,"error":{"code":-32600,"message":"invalid"}}`+"\n\n")
	case order == "refused":
		response.StatusCode, response.Body = http.StatusTooManyRequests, http.NoBody
	case order != "":
		time.AfterFunc(10*time.Second, func() {
			fmt.Fprintf(out, `data: {"jsonrpc":"2.0","id":null,"error":{"message":"private-%s"}}`+"\n\n", order)
			if s.form == "closed response" {
				own.Close()
			}
		})
	case q.ID != nil:
		const result = `{"protocolVersion":"2025-06-18","capabilities":{"tools":{}},"serverInfo":{"name":"s"},` +
			`"tools":[{"name":"find","inputSchema":{"type":"object"}}]}`
		go fmt.Fprintf(out, `data: {"jsonrpc":"2.0","id":%s,"result":%s}`+"\n\n", q.ID, result)
	}
	return response, nil
}

func TestAnErrorWithoutAnIDStaysInItsConversation(t *testing.T) {
	usual := http.DefaultTransport
	defer func() { http.DefaultTransport = usual }()
	for _, form := range []string{"open response", "closed response", "session stream", "sse"} {
		for _, other := range []string{"earlier", "refused", "parallel", "cancelled"} {
			t.Run(form+"/"+other, func(t *testing.T) {
				http.DefaultTransport = &carelessServer{form: form, refusesCancels: other == "cancelled"}
				synctest.Test(t, func(t *testing.T) { testTwoConversations(t, form, other) })
			})
		}
	}
}

func testTwoConversations(t *testing.T, form, other string) {
	var log strings.Builder
	server := mcp.Server{Name: "s", URL: "http://server.invalid/mcp", Log: slog.New(slog.NewTextHandler(&log, nil))}
	server.CancelWait = 2 * time.Second
	if form == "sse" {
		server.Type = "sse"
	}
	tools, _, err := start(t, server)
	require.NoError(t, err)
	find := func(order string, patience time.Duration) (quoted []string) {
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		results, _ := tool.Run(ctx, tools, []tool.Call{{Name: "s__find", Arguments: `{"order":"` + order + `"}`}})
		return regexp.MustCompile(`private-\w+`).FindAllString(results[0].Text(), -1)
	}
	var others sync.WaitGroup
	want := []string{"private-own"}
	switch other {
	case "parallel":
		others.Go(func() { assert.NotContains(t, find(other, time.Hour), "private-own") })
	case "cancelled":
		find(other, time.Second)
	default:
		find(other, time.Hour)
	}
	isAmbiguous := other == "parallel" || other == "cancelled"
	if isAmbiguous && !strings.HasSuffix(form, "response") {
		want = nil
	}
	assert.Equal(t, want, find("own", time.Hour))
	others.Wait()
	synctest.Wait()
	assert.Equal(t, want == nil, regexp.MustCompile("WARN.*private-own").MatchString(log.String()), log.String())
}
