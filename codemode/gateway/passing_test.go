package gateway_test

//lint:file-ignore SA1019 Roots are deprecated in the protocol, but they limit what servers may do.

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/mcp"
)

// addWeb adds the server web, with a prompt and the tool look, which says that it only reads.
func (s *site) addWeb(o *sdk.ServerOptions, look sdk.ToolHandler) *mcp.Server {
	server := sdk.NewServer(&sdk.Implementation{Name: "web"}, o)
	server.AddPrompt(&sdk.Prompt{Name: "greeting"}, nil)
	server.AddTool(&sdk.Tool{
		Name: "look", Annotations: &sdk.ToolAnnotations{ReadOnlyHint: true},
		InputSchema: json.RawMessage(`{"type":"object","properties":{"n":{"type":"number"}}}`),
	}, look)
	web := httptest.NewServer(sdk.NewStreamableHTTPHandler(func(*http.Request) *sdk.Server { return server }, nil))
	s.t.Cleanup(web.Close)
	s.config.Servers = append(s.config.Servers, mcp.Server{Name: "web", URL: web.URL})
	return &s.config.Servers[1]
}

func TestProgramKeepsItsPlace(t *testing.T) {
	s := newSite(t)
	const request = `{"jsonrpc":"2.0","id":"program","method":"tools/call",` +
		`"params":{"name":"run_code","arguments":{"description":"a test","code":%q}}}`
	c := s.raw()
	require.NoError(t, c.call("1", "notes__add", "a", "before"))
	c.send(request, `return await tools.notes__read({file: "a"})`)
	require.NoError(t, c.call("3", "notes__add", "a", "after"))
	results := c.receive() + c.receive() + c.receive()
	assert.Contains(t, results, "before")
	assert.NotContains(t, results, "after")

	s.config.Allow, s.config.Deny = []string{"notes__add"}, []string{"notes__read"}
	c = s.raw()
	c.send(request, `await tools.notes__add({file: "b", text: "written"})`)
	require.NoError(t, c.call("2", "notes__read", "b", ""))
	assert.Contains(t, c.receive()+c.receive(), "written")
}

func TestSlowCallHoldsUpNoOtherServer(t *testing.T) {
	for _, trust := range []bool{false, true} {
		t.Run(fmt.Sprint("trustHints ", trust), func(t *testing.T) {
			s := newSite(t)
			started, finish := make(chan struct{}), make(chan struct{})
			defer close(finish)
			s.addWeb(nil, func(context.Context, *sdk.CallToolRequest) (*sdk.CallToolResult, error) {
				close(started)
				<-finish
				return new(sdk.CallToolResult), nil
			}).TrustHints = trust
			s.config.Deny = []string{"web__look"}
			require.NoError(t, s.raw().call("1", "web__look", "", ""))
			<-started
			assert.Equal(t, "added", s.call(s.connect("other", nil), "notes__add", note{File: "a"}))
		})
	}
}

func TestPlainCallsArriveUnchanged(t *testing.T) {
	const result = `{"_meta":{"a":"b"},"content":[` +
		`{"type":"text","text":"t","annotations":{"audience":["user"],"priority":0.5}},` +
		`{"type":"resource_link","uri":"x://1","name":"First","description":"d"},` +
		`{"type":"resource","resource":{"uri":"x://2","mimeType":"text/plain","text":"t"}}],"structuredContent":{"n":9007199254740993}}`
	const steps = 20
	s := newSite(t)
	s.addWeb(nil, func(ctx context.Context, r *sdk.CallToolRequest) (out *sdk.CallToolResult, err error) {
		if string(r.Params.Arguments) != `{"n":"5"}` || r.Params.Meta["trace"] != "t" {
			return nil, &jsonrpc.Error{Code: 7, Message: "no", Data: []byte(`[1]`)}
		}
		for i := range steps {
			_ = r.Session.NotifyProgress(ctx, &sdk.ProgressNotificationParams{ProgressToken: r.Params.GetProgressToken(), Progress: float64(5 * i), Total: 100})
		}
		err = json.Unmarshal([]byte(result), &out)
		out.StructuredContent = json.RawMessage(`{"n":9007199254740993}`)
		return out, err
	})
	c := s.raw()
	c.send(`{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"web__look","arguments":{"n":"5"},"_meta":{"progressToken":9,"trace":"t"}}}`)
	for i := range steps {
		line, err := c.lines.ReadString('\n')
		require.NoError(t, err)
		require.JSONEq(t, fmt.Sprintf(`{"jsonrpc":"2.0","method":"notifications/progress","params":{"progressToken":9,"progress":%d,"total":100}}`, 5*i), line)
	}
	response := c.receive()
	assert.JSONEq(t, `{"jsonrpc":"2.0","id":1,"result":`+result+`}`, response)
	assert.Contains(t, response, "9007199254740993")
	require.NoError(t, c.call("2", "web__look", "", ""))
	assert.JSONEq(t, `{"jsonrpc":"2.0","id":"2","error":{"code":7,"message":"no","data":[1]}}`, c.receive())
}

// verbatim is a result that the SDK could not have made.
type verbatim struct {
	sdk.ResultBase
	json.RawMessage
}

func TestUnknownMembersOfResultsArrive(t *testing.T) {
	const result = `{"_meta":{"n":9007199254740993,"io.modelcontextprotocol/new":1},"isError":false,"cost":3,` +
		`"content":[{"type":"text","text":"t","language":"en"},{"type":"video","uri":"x://1"}]}`
	server := notesServer("")
	server.AddReceivingMiddleware(func(next sdk.MethodHandler) sdk.MethodHandler {
		return func(ctx context.Context, method string, r sdk.Request) (sdk.Result, error) {
			if method == "tools/call" {
				return &verbatim{RawMessage: []byte(result)}, nil
			}
			return next(ctx, method, r)
		}
	})
	get := func(*http.Request) *sdk.Server { return server }
	for name, handler := range map[string]http.Handler{
		"sse":       sdk.NewSSEHandler(get, nil),
		"events":    sdk.NewStreamableHTTPHandler(get, nil),
		"stateless": sdk.NewStreamableHTTPHandler(get, &sdk.StreamableHTTPOptions{JSONResponse: true, Stateless: true}),
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			web := httptest.NewServer(handler)
			t.Cleanup(web.Close)
			s.config.Servers = []mcp.Server{{Name: "web", URL: web.URL + "/" + name}}
			c := s.raw()
			require.NoError(t, c.call("1", "web__add", "", ""))
			response := c.receive()
			assert.JSONEq(t, `{"jsonrpc":"2.0","id":"1","result":`+result+`}`, response)
			assert.Contains(t, response, "9007199254740993")
		})
	}
}

func TestRootsReachTheServers(t *testing.T) {
	s := newSite(t)
	var known atomic.Int64
	ask := func(session *sdk.ServerSession) {
		if r, err := session.ListRoots(t.Context(), nil); assert.NoError(t, err) {
			assert.Equal(t, &sdk.Root{URI: "file:///a", Name: "A"}, r.Roots[0])
			known.Store(int64(len(r.Roots)))
		}
	}
	s.addWeb(&sdk.ServerOptions{
		InitializedHandler:      func(_ context.Context, r *sdk.InitializedRequest) { go ask(r.Session) },
		RootsListChangedHandler: func(_ context.Context, r *sdk.RootsListChangedRequest) { go ask(r.Session) },
	}, nil)
	client := sdk.NewClient(&sdk.Implementation{Name: "editor"}, nil)
	client.AddRoots(&sdk.Root{URI: "file:///a", Name: "A"})
	c := s.connectClient(client)
	s.eventually(func() bool { return known.Load() == 1 })
	client.AddRoots(&sdk.Root{URI: "file:///b"})
	s.eventually(func() bool { return known.Load() == 2 })
	assert.Equal(t, "added", s.call(c, "notes__add", note{File: "a"}))
}

func TestStartSaysWhatIsLost(t *testing.T) {
	s := newSite(t)
	s.addWeb(&sdk.ServerOptions{Instructions: "Look twice."}, nil)
	var notes []string
	s.config.Inform = func(note string) { notes = append(notes, note) }
	assert.Contains(t, s.connect("one", nil).InitializeResult().Instructions, "web__:\nLook twice.")
	all := strings.Join(notes, "\n")
	assert.Regexp(t, `server "web" loses its .*prompts.*keywave mcp -- COMMAND`, all)
	assert.Regexp(t, `server "web": tools without a rule run alone \(1\).*"trustHints": true.*"isolated": true`, all)
	assert.Regexp(t, `server "notes": tools without a rule run alone \(2\). If`, all)
}
