package gateway_test

import (
	"context"
	"testing"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
)

// A transport of the SDK cannot write NaN, and the server must get no other value in its place.
func TestNaNIsRefusedForAServerWithItsOwnTransport(t *testing.T) {
	server := sdk.NewServer(&sdk.Implementation{Name: "notes"}, nil)
	add := &sdk.Tool{Name: "add", InputSchema: map[string]any{"type": "object"}}
	server.AddTool(add, func(_ context.Context, r *sdk.CallToolRequest) (*sdk.CallToolResult, error) {
		t.Errorf("the server got %s", r.Params.Arguments)
		return new(sdk.CallToolResult), nil
	})
	s := newSite(t)
	s.config.Warn = nil
	s.config.Servers[0].Command = ""
	s.config.Servers[0].Transport = func(ctx context.Context) (sdk.Transport, error) {
		here, there := sdk.NewInMemoryTransports()
		_, err := server.Connect(ctx, there, nil)
		return here, err
	}
	c := s.raw()
	c.send(`{"jsonrpc":"2.0","id":2,"method":"tools/call","params":{"name":"notes__add","arguments":{"n":NaN}}}`)
	assert.Contains(t, c.receive(), "cannot carry NaN")
}
