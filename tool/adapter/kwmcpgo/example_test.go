package kwmcpgo_test

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"net"

	"github.com/mark3labs/mcp-go/mcp"
	"github.com/mark3labs/mcp-go/server"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/kwmcpgo"
	"github.com/keywave-go/keywave/tool/rules"
)

type item struct {
	Name string `json:"name"`
}

// shop stands in for a client. It sends its second call before the first is answered.
func shop(conn net.Conn) {
	defer conn.Close()
	responses := bufio.NewScanner(conn)
	fmt.Fprintln(conn, `{"jsonrpc":"2.0","id":0,"method":"initialize","params":{"protocolVersion":"2025-06-18"}}`)
	responses.Scan()
	fmt.Fprintln(conn, `{"jsonrpc":"2.0","method":"notifications/initialized"}
{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"add","arguments":{"name":"milk"}}}
{"jsonrpc":"2.0","id":2,"method":"tools/call","params":{"name":"add","arguments":{"name":"eggs"}}}`)
	responses.Scan()
	responses.Scan()
}

// Two calls add to a cart that has no lock. Both arrive, in order.
func Example() {
	ctx := context.Background()
	var cart []string
	s := server.NewMCPServer("shop", "1")
	s.AddTool(mcp.NewTool("add", mcp.WithString("name", mcp.Required())),
		mcp.NewTypedToolHandler(func(_ context.Context, _ mcp.CallToolRequest, in item) (*mcp.CallToolResult, error) {
			cart = append(cart, in.Name)
			return mcp.NewToolResultText("added"), nil
		}))

	guard, err := adapter.New(adapter.Config{Rules: rules.Rules{"add": rules.WritesKey("cart", "")}})
	if err != nil {
		log.Fatal(err)
	}
	guarded := kwmcpgo.Install(guard, s)

	client, conn := net.Pipe()
	go shop(client)
	// Each waiting call occupies a worker, so the default of five can hold up an approved call.
	workers := server.WithWorkerPoolSize(100)
	err = guarded.Serve(ctx, conn, conn, workers) // a command calls guarded.ServeStdio(ctx, workers)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(cart)
	// Output: [milk eggs]
}
