package mcp_test

import (
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/mcp"
)

func TestANameThatMatchesNoToolIsReportedOnce(t *testing.T) {
	warning := regexp.MustCompile(`WARN.*matches no tool.* server=db list=(.*) name=(.*)`)
	for lists, want := range map[string]string{
		`"disabledTools": ["Drop", "drop ", "db__Drop"]`:         `disabledTools:Drop disabledTools:"drop " disabledTools:db__Drop `,
		`"excludeTools": ["x", "x"], "disabled_tools": ["x"]`:    "excludeTools:x ",
		`"includeTools": ["read(a)", "db__drop", "red"]`:         "includeTools:db__drop includeTools:red ",
		`"disabledTools": ["drop", "db__drop", "x*", "?"]`:       "",
		`"enabled_tools": ["read", "drop"], "tools": ["*", "y"]`: "tools:y ",
	} {
		servers, warnings, err := mcp.ReadConfigIn(project(t, "mcp.json", `{"db": {"command": "x", `+lists+`}}`))
		require.NoError(t, err)
		assert.Empty(t, warnings, "the tools are not known yet")
		synctest.Test(t, func(t *testing.T) {
			var log strings.Builder
			listings := 0
			s := &script{call: func(c *scripted, _, _ json.RawMessage) { c.Close() }}
			s.list = func() any {
				listings++
				if listings == 1 {
					return []any{} // which says nothing about the names
				}
				return []any{definition("read"), definition("drop")}
			}
			servers[0].Log = slog.New(slog.NewTextHandler(&log, nil))
			var first io.Closer
			servers[0].Transport = func(ctx context.Context) (sdk.Transport, error) {
				transport, err := s.transport(ctx)
				if first == nil {
					first = transport.(*sdk.IOTransport).Reader
				}
				return transport, err
			}
			tools, client, err := start(t, servers...)
			require.NoError(t, err)
			require.NoError(t, first.Close())
			time.Sleep(time.Minute)
			require.Contains(t, run(t, tools, "db__read"), "was lost", "the server has started")
			time.Sleep(time.Minute)
			client.Close()

			require.Equal(t, 3, listings)
			got := ""
			for _, match := range warning.FindAllStringSubmatch(log.String(), -1) {
				got += match[1] + ":" + match[2] + " "
			}
			assert.Equal(t, want, got, lists)
		})
	}
}
