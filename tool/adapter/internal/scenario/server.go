package scenario

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/rules"
)

// A Server serves [ServiceTools] on conn until that is closed. It calls before with the name of each
// call's tool, in middleware outside of the guard. If the text of a call is "ask", the tool answers
// input_required with the request state "asked", and calls body only when it gets that state back.
type Server func(ctx context.Context, conn net.Conn, guard *adapter.Guard, body Body, before func(tool string))

// Request returns a call in the protocol of 2026-07-28, which needs no initialization.
func Request(id int, c adapter.Call, state string) []byte {
	return fmt.Appendf(nil, `{"jsonrpc":"2.0","id":%d,"method":"tools/call","params":{"name":%q,"arguments":%s,`+
		`"requestState":%q,"_meta":{"io.modelcontextprotocol/protocolVersion":"2026-07-28",`+
		`"io.modelcontextprotocol/clientInfo":{"name":"test","version":"1"},`+
		`"io.modelcontextprotocol/clientCapabilities":{}}}}`+"\n", id, c.Name, c.Arguments, state)
}

// A rawClient writes requests without waiting for their responses.
type rawClient struct {
	t         testing.TB
	conn      net.Conn
	responses *json.Decoder
	served    chan struct{}
	lastID    int
}

func (serve Server) connect(ctx context.Context, t testing.TB, guard *adapter.Guard, body Body, before func(string)) *rawClient {
	conn, far := net.Pipe()
	c := &rawClient{t: t, conn: conn, responses: json.NewDecoder(conn), served: make(chan struct{})}
	go func() {
		defer close(c.served)
		serve(ctx, far, guard, body, before)
	}()
	return c
}

func (c *rawClient) close() {
	c.conn.Close()
	<-c.served
}

func (c *rawClient) send(call adapter.Call, state string) {
	c.lastID++
	_, err := c.conn.Write(Request(c.lastID, call, state))
	assert.NoError(c.t, err)
}

func (c *rawClient) receive() string {
	var response json.RawMessage
	assert.NoError(c.t, c.responses.Decode(&response))
	return string(response)
}

// Session is a [Session] that sends all calls of a message on one connection, in their order.
func (serve Server) Session(ctx context.Context, t testing.TB, guard *adapter.Guard, body Body, calls []adapter.Call) (text string) {
	client := serve.connect(ctx, t, guard, body, func(string) {})
	defer client.close()
	for _, call := range calls {
		client.send(call, "")
	}
	for range calls {
		text += client.receive()
	}
	return text
}

// TestServer runs the scenarios that need a connection to an MCP server. They run in real time,
// because mcp-go's stdio server uses a global channel.
func TestServer(t *testing.T, serve Server) {
	t.Run("input required", serve.testInputRequired)
	t.Run("overtaken", serve.testOvertaken)
}

// recorder returns a guard under which all calls conflict, and a body that records their tools.
func recorder(t *testing.T, opts ...exec.Option) (*adapter.Guard, Body, *[]string) {
	guard, err := adapter.New(adapter.Config{Rules: rules.Rules{"*": rules.WritesKey("all", "")}, Options: opts})
	require.NoError(t, err)
	var ran []string
	body := func(_ context.Context, tool string, _ Args) (string, error) {
		ran = append(ran, tool)
		return "did " + tool, nil
	}
	return guard, body, &ran
}

func (serve Server) testInputRequired(t *testing.T) {
	guard, body, ran := recorder(t)
	client := serve.connect(t.Context(), t, guard, body, func(string) {})
	defer client.close()
	client.send(adapter.Call{Name: "refund", Arguments: `{"file":"a","text":"ask"}`}, "")
	client.send(call("edit", "a", 0), "")
	require.Contains(t, client.receive(), "input_required")

	err := guard.NewOrder().Run(t.Context(), call("read", "a", 0), func(ctx context.Context) error {
		_, err := body(ctx, "another session", Args{})
		return err
	})
	require.NoError(t, err)

	client.send(adapter.Call{Name: "refund", Arguments: `{"text": "ask", "file": "a"}`}, "asked")
	client.receive()
	client.receive()
	require.Equal(t, []string{"another session", "refund", "edit"}, *ran)
}

func (serve Server) testOvertaken(t *testing.T) {
	guard, body, ran := recorder(t, exec.Patience(10*time.Millisecond))
	delayed, proceed := context.WithCancel(t.Context())
	client := serve.connect(t.Context(), t, guard, body, func(tool string) {
		if tool == "refund" {
			<-delayed.Done()
		}
	})
	defer client.close()
	defer proceed()
	client.send(call("refund", "a", 0), "")
	client.send(call("edit", "a", 0), "")
	require.Contains(t, client.receive(), exec.ErrAbsent.Error())
	client.send(call("edit", "a", 0), "")
	require.Contains(t, client.receive(), "did edit")
	proceed()
	require.Contains(t, client.receive(), exec.ErrOvertaken.Error())
	require.Equal(t, []string{"edit"}, *ran)
}
