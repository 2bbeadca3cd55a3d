// Package kwmcpgo keeps the tool calls of a server on mark3labs/mcp-go safe.
//
//	err := kwmcpgo.Install(guard, s).ServeStdio(ctx, server.WithWorkerPoolSize(100))
//
// # What holds
//
// Conflicting calls never overlap, on any transport and among all clients. The exception is the
// tools of AddTaskTool, which mcp-go runs without middleware: they are not guarded.
//
// With [Server.ServeStdio] and [Server.Serve], conflicting calls also run in the order in which the
// client wrote them, in lines of at most 64 MiB. Calls over HTTP and calls that run as tasks run as
// they reach the middleware.
//
// A call that asks for input keeps its place in that order for two minutes, so that later calls of
// its client do not pass it. Other clients do not wait for it. A repeat that comes later, or over
// HTTP, is a new call.
//
// On stdio, mcp-go has five workers, and a call that waits occupies one of them. If all are taken,
// even an immediate call waits. So if five calls queue up after one that has asked for input, its
// repeat waits until the two minutes are over, and then runs after them, out of order. Pass
// [server.WithWorkerPoolSize] for more workers; mcp-go allows up to 100.
//
// The guard reads a call's RawArguments if there are any. So a hook or middleware that changes the
// map Params.Arguments must run before the guard, and also set Params.RawArguments to nil.
// Otherwise the guard claims the old path while the tool opens the new one, and edits can be lost.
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
// The guard sees the context values of [server.WithHTTPContextFunc], and of middleware that was
// added before [Install].
package kwmcpgo

import (
	"context"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"os"
	"os/signal"
	"syscall"

	"github.com/mark3labs/mcp-go/mcp"
	"github.com/mark3labs/mcp-go/server"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/hint"
	"github.com/keywave-go/keywave/tool/adapter/internal/snapshot"
	"github.com/keywave-go/keywave/tool/adapter/internal/validate"
	"github.com/keywave-go/keywave/tool/adapter/internal/wire"
)

// idHeader carries the id of a request from a hook, which sees it, to the middleware.
const idHeader = "Keywave-Request-Id"

// A Server serves a client whose calls have an order.
type Server struct {
	guard  *adapter.Guard
	server *server.MCPServer
}

// Install puts the guard before all tools of s, also those that are added later. Call it once,
// before adding middleware that retries or asks for approval: a call keeps its place while later
// added middleware runs. For HTTP, ignore the result and serve s as before.
func Install(guard *adapter.Guard, s *server.MCPServer) *Server {
	if s.GetHooks() == nil {
		server.WithHooks(new(server.Hooks))(s)
	}
	s.GetHooks().AddBeforeCallTool(func(_ context.Context, id any, r *mcp.CallToolRequest) {
		header := http.Header{}
		maps.Copy(header, r.Header)
		header.Set(idHeader, wire.ID(id))
		r.Header = header
	})
	guarded := &Server{guard, s}
	s.Use(guarded.middleware)
	return guarded
}

func (s *Server) middleware(next server.ToolHandlerFunc) server.ToolHandlerFunc {
	return func(ctx context.Context, r mcp.CallToolRequest) (result *mcp.CallToolResult, err error) {
		arguments, err := json.Marshal(r.GetRawArguments())
		if err != nil {
			return nil, err
		}
		call := adapter.Call{ID: r.Header.Get(idHeader), Name: r.Params.Name, Arguments: string(arguments)}
		r.Header = r.Header.Clone()
		r.Header.Del(idHeader)
		ctx = hint.With(ctx, hint.Facts{
			Validate: func() error { return s.schema(ctx, call.Name).Check(call.Arguments) },
			Repeat:   len(r.Params.InputResponses) > 0 || r.Params.RequestState != "",
		})
		err = wire.Run(ctx, s.guard, call, func(ctx context.Context) error {
			result, err = next(ctx, r)
			result = detach(result)
			return outcome(result, err)
		})
		if hint.IsRefusal(err) {
			return mcp.NewToolResultError(err.Error()), nil
		}
		return result, err
	}
}

// detach returns a result that the next call cannot change while the server encodes it.
func detach(r *mcp.CallToolResult) *mcp.CallToolResult {
	if r == nil {
		return nil
	}
	copied := *r // calls that overlap can return the same result
	copied.StructuredContent = snapshot.Of(r.StructuredContent)
	if r.Meta != nil { // it encodes itself, so a snapshot would share it
		meta := *r.Meta
		meta.AdditionalFields = snapshot.Of(meta.AdditionalFields)
		copied.Meta = &meta
	}
	return &copied
}

// outcome tells the guard how a call has ended.
func outcome(r *mcp.CallToolResult, err error) error {
	switch {
	case err != nil || r == nil:
		return err
	case r.IsError:
		return adapter.ErrResult
	case r.NeedsInput() && (len(r.InputRequests) > 0 || r.RequestState != ""):
		return hint.ErrInputRequired
	}
	return nil
}

// schema returns the schema of a tool. As in mcp-go, a tool of the session comes first.
func (s *Server) schema(ctx context.Context, name string) validate.Schema {
	found := s.server.GetTool(name)
	if session, ok := server.ClientSessionFromContext(ctx).(server.SessionWithTools); ok {
		if own, ok := session.GetSessionTools()[name]; ok {
			found = &own
		}
	}
	switch {
	case found == nil:
		return validate.Schema{}
	case found.Tool.RawInputSchema != nil:
		return validate.Lenient(found.Tool.RawInputSchema)
	}
	return validate.Lenient(found.Tool.InputSchema)
}

// ServeStdio takes the place of [server.ServeStdio], and like that ends on SIGINT and SIGTERM.
func (s *Server) ServeStdio(ctx context.Context, opts ...server.StdioOption) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	return s.Serve(ctx, os.Stdin, os.Stdout, opts...)
}

// Serve takes the place of [server.StdioServer.Listen].
func (s *Server) Serve(ctx context.Context, in io.Reader, out io.Writer, opts ...server.StdioOption) error {
	stdio := server.NewStdioServer(s.server)
	for _, opt := range opts {
		opt(stdio)
	}
	return stdio.Listen(wire.Tap(ctx, s.guard, in, out))
}
