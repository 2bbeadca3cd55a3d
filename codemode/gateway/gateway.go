package gateway

import (
	"context"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/codemode"
	"github.com/keywave-go/keywave/codemode/js"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/mcp/hub"
)

// A Config says what a client is offered.
type Config struct {
	// Name identifies the configuration, for example by the path of its file. Clients with the same
	// Name share the servers that have a Transport. Others are known by their command or URL.
	Name string

	Servers []mcp.Server
	Allow   []string // tools that programs can call although they do not only read, such as files__edit_file
	Deny    []string // tools that programs cannot call although they only read

	// Daemon is ignored.
	//
	// Deprecated: [Run] keeps clients apart without a daemon.
	Daemon []string `json:"-"`

	// Dir takes the place of the state directory of package exec/machine. Only clients with the same
	// one are kept apart, so it is usually empty.
	Dir string `json:"-"`

	// Warn is called if something is wrong, such as servers that are not connected. It can be nil.
	Warn func(problem string) `json:"-"`

	// Inform is called at the start with what a server loses behind the gateway, or why its tools
	// run alone, and how to change that. It can be nil.
	Inform func(note string) `json:"-"`
}

// Run starts the servers and serves a client until it closes the connection.
func Run(ctx context.Context, c Config, client sdk.Transport) error {
	programs := func(callable tool.Tools) (tool.Tools, error) {
		return codemode.New(callable, js.New(), codemode.Options{})
	}
	return hub.Run(ctx, hub.Config{
		Name: c.Name, Servers: c.Servers, Allow: c.Allow, Deny: c.Deny, Dir: c.Dir,
		Warn: c.Warn, Inform: c.Inform, Programs: programs,
	}, client)
}

// Serve returns nil at once.
//
// Deprecated: [Run] keeps clients apart without a daemon.
func Serve(dir string) error { return nil }
