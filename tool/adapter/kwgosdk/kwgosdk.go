// Package kwgosdk keeps the tool calls of a server on the official MCP Go SDK safe.
//
//	err := kwgosdk.Install(guard, server).ServeStdio(ctx)
//
// It needs version 1.9 of the SDK, the first that shows middleware the id of a request.
//
// # What holds
//
// Conflicting calls never overlap, on any transport and among all clients.
//
// With [Server.ServeStdio] and [Server.Serve], they also run in the order in which the client
// wrote them. That takes one message in a line of at most 64 MiB, and no JSON-RPC batch. HTTP
// requests have no order: there, and on other transports, calls run as they reach the middleware.
//
// A call that answers input_required keeps its place in that order for two minutes, so that later
// calls of its client do not pass it. Other clients do not wait for it. A repeat that comes later,
// or over HTTP, is a new call. For a client with a protocol before 2026-07-28, the SDK asks while
// the call runs, so the call keeps its claims until the answer.
//
// With a stateless HTTP handler, set PropagateRequestCancellation in [mcp.StreamableHTTPOptions].
// Otherwise a waiting call still runs after its client has dropped the request. The SDK ignores
// that option for clients with a protocol before 2026-07-28. The option also cancels running calls,
// so let a tool that writes use [context.WithoutCancel], or its claims can end before its write.
//
// A call of an unknown tool, or with invalid arguments, lets other clients go first. With
// RefuseBadCalls in [adapter.Config], it fails instead of waiting for them. To recognize such a
// call, the adapter lists the server's tools: once a minute while calls come, and for each such
// call. Middleware that was added before [Install] sees these tools/list requests. If middleware
// serves a tool that is not listed, declare that tool by its exact name.
//
// # Results
//
// A tool can return its own state. The server encodes a result only after the call's claims have
// ended, so the guard first copies the plain data in StructuredContent and Meta: maps, slices,
// pointers and structs.
//
// Middleware around the guard gets the copy, which has the same Go types. Parts that overlap in the
// original, such as rows, rows[:1] and &rows[0], can be separate there. So middleware that masks a
// record must do so in each place where the JSON shows it, or run between the guard and the tool.
//
// The following are not copied. If a later call can change one of them, return a copy yourself:
//
//   - Content, and the other fields of the result.
//   - Values that encode themselves, such as a json.RawMessage, a big.Int or an ordered map.
//   - Structs that hold a lock or an atomic by value, such as protobuf messages, with all their
//     data. The same goes for slices and maps that hold such structs by value.
//   - Whatever a field refers to that JSON leaves out.
//
// # Tenants
//
// The guard sees the context values of middleware that is added after [Install]. Over HTTP, take
// the tenant there from the token or header in [mcp.RequestExtra].
package kwgosdk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/hint"
	"github.com/keywave-go/keywave/tool/adapter/internal/snapshot"
	"github.com/keywave-go/keywave/tool/adapter/internal/wire"
)

// A Server serves clients whose calls have an order.
type Server struct {
	guard  *adapter.Guard
	server *mcp.Server
}

// Install puts the guard before all tools of s, also those that are added later. Call it once,
// after adding middleware that retries or asks for approval: a call keeps its place while earlier
// added middleware runs. For HTTP, ignore the result and serve s as before.
func Install(guard *adapter.Guard, s *mcp.Server) *Server {
	guarded := &Server{guard, s}
	s.AddReceivingMiddleware(guarded.middleware)
	return guarded
}

func (s *Server) middleware(next mcp.MethodHandler) mcp.MethodHandler {
	tools := &catalog{next: next}
	return func(ctx context.Context, method string, req mcp.Request) (result mcp.Result, err error) {
		r, ok := req.(*mcp.CallToolRequest)
		if !ok || r.Params == nil {
			return next(ctx, method, req)
		}
		call := adapter.Call{ID: wire.ID(r.ID.Raw()), Name: r.Params.Name, Arguments: string(r.Params.Arguments)}
		facts := tools.facts(ctx, r)
		facts.Repeat = len(r.Params.InputResponses) > 0 || r.Params.RequestState != ""
		err = wire.Run(hint.With(ctx, facts), s.guard, call, func(ctx context.Context) error {
			result, err = next(ctx, method, req)
			result = detach(result)
			return outcome(result, err)
		})
		if hint.IsRefusal(err) {
			return refuse(call, err)
		}
		return result, err
	}
}

// detach returns a result that the next call cannot change while the server encodes it.
func detach(result mcp.Result) mcp.Result {
	r, _ := result.(*mcp.CallToolResult)
	if r == nil {
		return result
	}
	copied := *r // calls that overlap can return the same result
	copied.StructuredContent = snapshot.Of(r.StructuredContent)
	copied.Meta = snapshot.Of(r.Meta)
	return &copied
}

// outcome tells the guard how a call has ended.
func outcome(result mcp.Result, err error) error {
	r, _ := result.(*mcp.CallToolResult)
	switch {
	case err != nil || r == nil:
		return err
	case r.IsError:
		return adapter.ErrResult
	case len(r.InputRequests) > 0 || r.RequestState != "":
		return hint.ErrInputRequired
	}
	return nil
}

// refuse answers in the form in which the SDK refuses a call.
func refuse(call adapter.Call, refusal error) (mcp.Result, error) {
	if errors.Is(refusal, hint.ErrUnknownTool) {
		return nil, &jsonrpc.Error{Code: jsonrpc.CodeInvalidParams, Message: fmt.Sprintf("unknown tool %q", call.Name)}
	}
	result := new(mcp.CallToolResult)
	result.SetError(refusal)
	return result, nil
}

// ServeStdio takes the place of [mcp.Server.Run] with an [mcp.StdioTransport].
func (s *Server) ServeStdio(ctx context.Context) error {
	return s.Serve(ctx, &mcp.IOTransport{Reader: os.Stdin, Writer: writeCloser{os.Stdout, io.NopCloser(nil)}})
}

// Serve takes the place of [mcp.Server.Run] with t. It can serve several clients at once.
func (s *Server) Serve(ctx context.Context, t *mcp.IOTransport) error {
	// A wrapper of the Connection would hide the unexported methods by which the SDK tells it the
	// version of the protocol.
	ctx, in, out := wire.Tap(ctx, s.guard, t.Reader, t.Writer)
	tapped := *t
	tapped.Reader, tapped.Writer = readCloser{in, t.Reader}, writeCloser{out, t.Writer}
	return s.server.Run(ctx, &tapped)
}

type readCloser struct {
	io.Reader
	io.Closer
}

type writeCloser struct {
	io.Writer
	io.Closer
}
