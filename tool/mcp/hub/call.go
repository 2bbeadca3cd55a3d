package hub

import (
	"context"
	"encoding/json"
	"errors"
	"path"
	"strings"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/mcp/internal/order"
	"github.com/keywave-go/keywave/tool/mcp/internal/unread"
)

// A call is a call of the client.
type call struct {
	*session
	params   *sdk.CallToolParamsRaw
	caller   exec.Caller
	progress progress
}

// run runs a call of the client when its turn has come.
func (s *session) run(ctx context.Context, r *sdk.CallToolRequest) (sdk.Result, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.ctx, cancel)()
	s.roots.wait(ctx)
	open := s.conn.find(r)
	ticket := open.ticket // the connection leaves it, with the response
	c := &call{session: s, params: r.Params, caller: exec.Caller{Lane: clientName(r.Session), Call: ticket.Index()}}
	c.progress.start(ctx, r, c.isProgram())
	defer c.progress.end()
	// A client that does not read its results must not hold up other calls.
	defer ticket.Sent()
	defer ticket.Release()
	if err := ticket.Enter(ctx, c.hold(r.Params.Name, r.Params.Arguments)); err != nil {
		return nil, err
	}
	open.stopWaiting()
	if isSessionless(r.Params.Meta) && hasRoots(r.ClientCapabilities()) {
		return c.dispatchWithRoots(ctx, ticket)
	}
	return c.dispatch(ctx, ticket)
}

// dispatch passes the call to its server, or runs its program.
func (c *call) dispatch(ctx context.Context, ticket *order.Ticket) (sdk.Result, error) {
	if c.direct.Lookup(c.params.Name) != nil {
		return c.forward(order.OnSent(ctx, ticket.Sent))
	}
	ticket.Sent()
	if c.isProgram() {
		return c.runIn(ctx, c.programs)
	}
	return c.runIn(ctx, c.direct) // tells the model which tools there are
}

func (c *call) isProgram() bool { return c.programs != nil && c.params.Name == programTool }

func clientName(s *sdk.ServerSession) string {
	if p := s.InitializeParams(); p != nil && p.ClientInfo != nil {
		return p.ClientInfo.Name
	}
	return "another client"
}

// forward passes the call to its server, and the answer back.
func (c *call) forward(ctx context.Context) (sdk.Result, error) {
	defer c.outliveClient(c.params.Name)()
	params := sdk.CallToolParams{Name: c.params.Name, Meta: endToEnd(c.params.Meta)}
	if len(c.params.Arguments) > 0 {
		params.Arguments = c.params.Arguments
	}
	sent, err := c.upstream.Call(ctx, params, c.progress.forward)
	if _, answered := errors.AsType[*jsonrpc.Error](err); answered {
		return nil, err
	}
	if err != nil { // as a result, which the model gets to read
		r := new(sdk.CallToolResult)
		r.SetError(err)
		return r, nil
	}
	result, err := newForwarded(sent)
	if err != nil {
		return nil, err
	}
	if !isSessionless(c.params.Meta) {
		result.wrapStructuredContent()
	}
	return result, nil
}

// runIn runs the call in a pipeline.
func (c *call) runIn(ctx context.Context, tools tool.Tools) (sdk.Result, error) {
	pipeline := tool.Pipeline{RepairArguments: true, Observe: c.observe, Middleware: []tool.Middleware{c.holding}}
	ctx, innerResults := unread.Track(ctx)
	results, err := pipeline.Run(ctx, tools, []tool.Call{{Name: c.params.Name, Arguments: string(c.params.Arguments)}})
	if err != nil {
		innerResults.Drop() // before the program gives up its place to the next write
		return nil, err
	}
	return toMCP(results[0]), nil
}

// observe implements [tool.Pipeline.Observe].
func (c *call) observe(_ context.Context, e tool.Event) error {
	switch e.Stage {
	case tool.Waiting:
		c.tellWait(e.Call.Call.Name, "waits for "+e.Wait.String())
	case tool.Progressed:
		c.progress.say(e.Call.Call.Name + ": " + e.Text)
	}
	return nil
}

// tellWait tells the client what a call of the named tool waits for.
func (c *call) tellWait(name, text string) {
	if c.isProgram() {
		c.progress.say(name + ": " + text)
	} else {
		c.progress.notice(text)
	}
}

// toMCP converts a result.
func toMCP(r tool.Result) *sdk.CallToolResult {
	out := &sdk.CallToolResult{IsError: r.IsError, Content: []sdk.Content{}}
	for _, b := range r.Content {
		out.Content = append(out.Content, content(b))
	}
	for _, note := range r.Notes { // MCP has no other place for them
		for _, b := range note.Content {
			out.Content = append(out.Content, content(b))
		}
	}
	if len(r.Value) > 0 {
		out.StructuredContent = r.Value
	}
	if r.Code == "" && len(r.Meta) > 0 {
		_ = json.Unmarshal(r.Meta, &out.Meta) // it is an object, because it comes from an MCP server
	}
	return out
}

// content converts a part of a result.
func content(b tool.Block) sdk.Content {
	f := b.File
	switch {
	case f == nil && len(b.JSON) > 0:
		return &sdk.TextContent{Text: string(b.JSON)}
	case f == nil:
		return &sdk.TextContent{Text: b.Text}
	case f.Data == nil:
		return &sdk.ResourceLink{URI: f.URI, Name: path.Base(f.URI), MIMEType: f.MediaType}
	case f.URI == "" && strings.HasPrefix(f.MediaType, "audio/"):
		return &sdk.AudioContent{MIMEType: f.MediaType, Data: f.Data}
	case f.URI == "":
		return &sdk.ImageContent{MIMEType: f.MediaType, Data: f.Data}
	}
	return &sdk.EmbeddedResource{Resource: &sdk.ResourceContents{URI: f.URI, MIMEType: f.MediaType, Blob: f.Data}}
}
