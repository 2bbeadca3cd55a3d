package hub_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/mcp/hub"
)

// slowServer has a tool that reports progress and answers after 2 seconds, even after a cancel.
func slowServer(ctx context.Context) (sdk.Transport, error) {
	server := sdk.NewServer(&sdk.Implementation{Name: "s"}, nil)
	server.AddTool(&sdk.Tool{Name: "work", InputSchema: json.RawMessage(`{"type":"object"}`)},
		func(ctx context.Context, r *sdk.CallToolRequest) (*sdk.CallToolResult, error) {
			time.Sleep(2 * time.Second)
			progress := &sdk.ProgressNotificationParams{ProgressToken: r.Params.GetProgressToken(), Progress: 1}
			_ = r.Session.NotifyProgress(context.WithoutCancel(ctx), progress)
			return &sdk.CallToolResult{}, nil
		})
	here, there := sdk.NewInMemoryTransports()
	_, err := server.Connect(ctx, there, nil)
	return here, err
}

func TestOnlyOlderRevisionsHearOfACancelledRequest(t *testing.T) {
	const sessionless = `"io.modelcontextprotocol/protocolVersion":"2026-07-28","io.modelcontextprotocol/clientCapabilities":{},`
	for meta, want := range map[string]string{sessionless: "p3 3", "": "1 p2 2 p3 3"} {
		dir := t.TempDir()
		synctest.Test(t, func(t *testing.T) {
			here, there := net.Pipe()
			config := hub.Config{Dir: dir, Servers: []mcp.Server{{Name: "s", Transport: slowServer, Scope: mcp.ScopeClient}}}
			ended := make(chan error, 1)
			go func() { ended <- hub.Run(t.Context(), config, &sdk.IOTransport{Reader: there, Writer: there}) }()
			heard := make(chan []string)
			go func() {
				var all []string
				for lines := bufio.NewScanner(here); lines.Scan(); {
					var m struct {
						ID     json.RawMessage
						Params struct{ ProgressToken string }
					}
					_ = json.Unmarshal(lines.Bytes(), &m)
					all = append(all, string(m.ID)+m.Params.ProgressToken)
				}
				heard <- all
			}()
			request := func(id int, method, params string) {
				const format = `{"jsonrpc":"2.0","id":%d,"method":%q,"params":{%s"_meta":{%s"progressToken":"p%[1]d"}}}` + "\n"
				fmt.Fprintf(here, format, id, method, params, meta)
				time.Sleep(time.Second)
			}
			cancel := func(id int) {
				fmt.Fprintf(here, `{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":%d}}`+"\n", id)
				time.Sleep(time.Minute)
			}
			if meta == "" {
				request(1, "initialize", `"protocolVersion":"2025-11-25","capabilities":{},"clientInfo":{"name":"c"},`)
			} else {
				request(1, "subscriptions/listen", `"notifications":{"toolsListChanged":true},`)
			}
			cancel(1)
			request(2, "tools/call", `"name":"s__work",`)
			cancel(2)
			request(3, "tools/call", `"name":"s__work",`)
			time.Sleep(time.Minute)
			here.Close()
			assert.NoError(t, <-ended)
			assert.Equal(t, want, strings.TrimSpace(strings.Join(<-heard, " ")))
		})
	}
}
