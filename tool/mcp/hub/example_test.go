package hub_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/mcp/hub"
)

// How do I offer two servers as one?
func Example() {
	ctx := context.Background()
	config := hub.Config{Servers: []mcp.Server{{Name: "docs", Transport: searchServer}, {Name: "wiki", Transport: searchServer}}}
	here, there := sdk.NewInMemoryTransports() // or a StdioTransport
	config.Dir, _ = os.MkdirTemp("", "hub")    // usually empty
	defer os.RemoveAll(config.Dir)
	go hub.Run(ctx, config, there)

	client, err := sdk.NewClient(&sdk.Implementation{Name: "editor"}, nil).Connect(ctx, here, nil)
	if err != nil {
		fmt.Println(err)
		return
	}
	defer client.Close()
	for listed, err := range client.Tools(ctx, nil) {
		if err != nil {
			fmt.Println(err)
			return
		}
		fmt.Println(listed.Name)
	}
	// Output:
	// docs__search
	// wiki__search
}

func searchServer(ctx context.Context) (sdk.Transport, error) {
	server := sdk.NewServer(&sdk.Implementation{Name: "search"}, nil)
	server.AddTool(&sdk.Tool{Name: "search", InputSchema: json.RawMessage(`{"type":"object"}`)}, nil)
	here, there := sdk.NewInMemoryTransports()
	_, err := server.Connect(ctx, there, nil)
	return here, err
}
