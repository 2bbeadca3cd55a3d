package kwgosdk_test

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/scenario"
	"github.com/keywave-go/keywave/tool/adapter/kwgosdk"
	"github.com/keywave-go/keywave/tool/rules"
)

func newService(body scenario.Body) *mcp.Server {
	s := mcp.NewServer(&mcp.Implementation{Name: "test"}, &mcp.ServerOptions{PageSize: 4})
	for _, name := range scenario.ServiceTools {
		mcp.AddTool(s, &mcp.Tool{Name: name}, func(ctx context.Context, r *mcp.CallToolRequest, in scenario.Args) (*mcp.CallToolResult, any, error) {
			if in.Text == "ask" && r.Params.RequestState == "" {
				return &mcp.CallToolResult{RequestState: "asked"}, nil, nil
			}
			text, err := body(ctx, name, in)
			return textResult(text), nil, err
		})
	}
	return s
}

func textResult(text string) *mcp.CallToolResult {
	return &mcp.CallToolResult{Content: []mcp.Content{&mcp.TextContent{Text: text}}}
}

// callTool makes a call as a new client, and returns its result or error.
func callTool(ctx context.Context, t testing.TB, s *mcp.Server, c adapter.Call) string {
	near, far := mcp.NewInMemoryTransports()
	served, err := s.Connect(ctx, far, nil)
	require.NoError(t, err)
	defer served.Wait()
	client, err := mcp.NewClient(&mcp.Implementation{Name: "test"}, nil).Connect(t.Context(), near, nil)
	require.NoError(t, err)
	defer client.Close()
	result, err := client.CallTool(t.Context(), &mcp.CallToolParams{Name: c.Name, Arguments: json.RawMessage(c.Arguments)})
	if err != nil {
		return err.Error()
	}
	return result.Content[0].(*mcp.TextContent).Text
}

func session(ctx context.Context, t testing.TB, guard *adapter.Guard, body scenario.Body, calls []adapter.Call) string {
	s := newService(body)
	kwgosdk.Install(guard, s)
	results := make([]string, len(calls))
	var wg sync.WaitGroup
	for i, c := range calls {
		wg.Go(func() { results[i] = callTool(ctx, t, s, c) })
	}
	wg.Wait()
	return fmt.Sprint(results)
}

func TestSessions(t *testing.T) { scenario.TestSessions(t, session) }

func TestSubAgents(t *testing.T) { scenario.TestSubAgents(t, scenario.Server(serveService).Session) }

func TestServer(t *testing.T) { scenario.TestServer(t, serveService) }

func serveService(ctx context.Context, conn net.Conn, guard *adapter.Guard, body scenario.Body, before func(string)) {
	s := newService(body)
	guarded := kwgosdk.Install(guard, s)
	s.AddReceivingMiddleware(func(next mcp.MethodHandler) mcp.MethodHandler {
		return func(ctx context.Context, method string, req mcp.Request) (mcp.Result, error) {
			before(req.(*mcp.CallToolRequest).Params.Name)
			return next(ctx, method, req)
		}
	})
	guarded.Serve(ctx, &mcp.IOTransport{Reader: conn, Writer: conn})
}

func guardOfOneKey(t *testing.T, opts ...exec.Option) *adapter.Guard {
	guard, err := adapter.New(adapter.Config{
		Rules: rules.Rules{"*": rules.WritesKey("all", "")}, RefuseBadCalls: true, Options: opts,
	})
	require.NoError(t, err)
	return guard
}

func oneSecond(context.Context, string, scenario.Args) (string, error) {
	time.Sleep(time.Second)
	return "done", nil
}

var editOfA = adapter.Call{Name: "edit", Arguments: `{"file": "a"}`}

func TestAgentCallsItsOwnServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, ofServer := newService(oneSecond), guardOfOneKey(t)
		kwgosdk.Install(ofServer, s)
		for ofAgent, want := range map[*adapter.Guard]string{ofServer: "a guard of its own", guardOfOneKey(t): "done"} {
			err := ofAgent.NewOrder().Run(t.Context(), editOfA, func(context.Context) error {
				require.Contains(t, callTool(t.Context(), t, s, editOfA), want)
				return nil
			})
			require.NoError(t, err)
		}
	})
}

func TestBusyServerRefusesOnlyWhatTheSDKWould(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService(oneSecond)
		kwgosdk.Install(guardOfOneKey(t), s)
		expect := func(tool, arguments, text string, wait time.Duration) {
			var busy sync.WaitGroup
			defer busy.Wait()
			busy.Go(func() { callTool(t.Context(), t, s, editOfA) })
			synctest.Wait()
			start := time.Now()
			require.Contains(t, callTool(t.Context(), t, s, adapter.Call{Name: tool, Arguments: arguments}), text)
			require.Equal(t, wait, time.Since(start))
		}
		expect("edit", `{"file": "a", "txet": ""}`, "txet", 0)
		expect("late", `{}`, `unknown tool "late"`, 0)

		unchecked := &mcp.Tool{Name: "late", InputSchema: json.RawMessage(`{"type": "object", "required": ["id"]}`)}
		s.AddTool(unchecked, func(context.Context, *mcp.CallToolRequest) (*mcp.CallToolResult, error) {
			return textResult("accepted"), nil
		})
		expect("late", `{}`, "accepted", time.Second)

		s.RemoveTools("late")
		time.Sleep(2 * time.Minute)
		expect("late", `{"id": 1}`, `unknown tool "late"`, 0)
	})
}

func TestTenantFromAnHTTPRequest(t *testing.T) {
	type tenantKey struct{}
	var seen string
	tenant := exec.Tenant(func(ctx context.Context) (string, error) {
		seen, _ = ctx.Value(tenantKey{}).(string)
		return seen, nil
	})
	s := newService(func(context.Context, string, scenario.Args) (string, error) { return "done", nil })
	kwgosdk.Install(guardOfOneKey(t, tenant), s)
	s.AddReceivingMiddleware(func(next mcp.MethodHandler) mcp.MethodHandler {
		return func(ctx context.Context, method string, req mcp.Request) (mcp.Result, error) {
			return next(context.WithValue(ctx, tenantKey{}, req.GetExtra().Header.Get("Tenant")), method, req)
		}
	})
	handler := mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return s }, &mcp.StreamableHTTPOptions{Stateless: true})
	const call = `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"edit","arguments":{"file":"a"}}}`
	request, response := httptest.NewRequest("POST", "/", strings.NewReader(call)), httptest.NewRecorder()
	request.Header = http.Header{"Tenant": {"A"}, "Content-Type": {"application/json"}, "Accept": {"application/json, text/event-stream"}}
	handler.ServeHTTP(response, request)
	require.Contains(t, response.Body.String(), "done")
	require.Equal(t, "A", seen)
}

var sessions = flag.Int("sessions", 1000, "how many sessions TestManySessions simulates")

func TestManySessions(t *testing.T) {
	waits := scenario.RunLoad(t, *sessions, func(t *testing.T, body scenario.Body) scenario.Caller {
		guard, err := adapter.New(scenario.LoadConfig())
		require.NoError(t, err)
		s := newService(body)
		kwgosdk.Install(guard, s)
		return func(ctx context.Context, c adapter.Call) string { return callTool(ctx, t, s, c) }
	})
	require.Zero(t, slices.Max(waits.NoConflict))
	require.Zero(t, slices.Max(waits.Bad))
	require.Positive(t, slices.Max(waits.Tenant0), "the undeclared tool runs alone")
}

func TestMiddlewareRepairsCallsOnABusyServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService(oneSecond)
		s.AddReceivingMiddleware(func(next mcp.MethodHandler) mcp.MethodHandler {
			return func(ctx context.Context, method string, req mcp.Request) (mcp.Result, error) {
				if r, ok := req.(*mcp.CallToolRequest); ok {
					r.Params.Name, r.Params.Arguments = editOfA.Name, json.RawMessage(editOfA.Arguments)
				}
				return next(ctx, method, req)
			}
		})
		guard, err := adapter.New(adapter.Config{})
		require.NoError(t, err)
		kwgosdk.Install(guard, s)
		var wg sync.WaitGroup
		for _, c := range []adapter.Call{editOfA, {Name: "hidden", Arguments: "{}"}, {Name: "edit", Arguments: "{}"}} {
			wg.Go(func() { assert.Equal(t, "done", callTool(t.Context(), t, s, c)) })
			synctest.Wait()
		}
		wg.Wait()
	})
}
