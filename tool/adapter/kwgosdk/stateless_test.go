package kwgosdk_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/tool/adapter/internal/scenario"
	"github.com/keywave-go/keywave/tool/adapter/kwgosdk"
)

func editRequest(ctx context.Context, revision string) *http.Request {
	meta := "{}"
	if revision == "2026-07-28" {
		meta = `{"io.modelcontextprotocol/protocolVersion": "2026-07-28", "io.modelcontextprotocol/clientCapabilities": {}}`
	}
	const call = `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"edit","arguments":{"file":"a"},"_meta":%s}}`
	request := httptest.NewRequestWithContext(ctx, "POST", "/", strings.NewReader(fmt.Sprintf(call, meta)))
	request.Header = http.Header{
		"Content-Type": {"application/json"}, "Accept": {"application/json, text/event-stream"},
		"Mcp-Protocol-Version": {revision}, "Mcp-Method": {"tools/call"}, "Mcp-Name": {"edit"},
	}
	return request
}

func TestWhenAStatelessHandlerRunsACallThatItsClientHasDropped(t *testing.T) {
	for _, tt := range []struct {
		revision  string
		propagate bool
		runs      int64
	}{
		{"2026-07-28", true, 1},
		{"2026-07-28", false, 2},
		{"2025-06-18", true, 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			var runs atomic.Int64
			s := newService(func(ctx context.Context, name string, in scenario.Args) (string, error) {
				runs.Add(1)
				return oneSecond(ctx, name, in)
			})
			kwgosdk.Install(guardOfOneKey(t), s)
			options := &mcp.StreamableHTTPOptions{Stateless: true, PropagateRequestCancellation: tt.propagate}
			handler := mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return s }, options)

			dropped, drop := context.WithCancel(t.Context())
			for _, ctx := range []context.Context{t.Context(), dropped} {
				go handler.ServeHTTP(httptest.NewRecorder(), editRequest(ctx, tt.revision))
				synctest.Wait()
			}
			drop()
			time.Sleep(time.Minute)
			assert.Equal(t, tt.runs, runs.Load(), tt)
		})
	}
}
