package hub

import (
	"cmp"
	"context"
	"log/slog"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/mcp/internal/order"
)

// A session is a client with its servers.
type session struct {
	Config
	ctx     context.Context // until the client has gone
	end     context.CancelCauseFunc
	conn    *connection
	server  *sdk.Server
	queue   *order.Queue // orders the calls of the client
	roots   rootSource
	warning sync.Mutex // Warn is called for one problem at a time

	remoteCalls *semaphore.Weighted // see outliveClient

	tools    tool.Set   // all tools of the servers
	programs tool.Tools // only run_code, whose programs call some of the tools
	direct   tool.Tools // the others, which the client calls itself

	// The first request sets these, because it says whether the client has roots.
	started      sync.Once
	capabilities *sdk.ClientCapabilities
	upstream     *mcp.Client
	connected    atomic.Bool            // upstream is set
	domains      map[string]exec.Domain // by server
	instructions string
}

func newSession(ctx context.Context, c Config) (s *session, err error) {
	s = &session{Config: c, remoteCalls: semaphore.NewWeighted(math.MaxInt64)}
	s.direct = tool.Filter(&s.tools, func(t *tool.Tool) bool { return !s.inPrograms(t) })
	if c.Programs != nil {
		s.programs, err = c.Programs(tool.Filter(&s.tools, s.inPrograms))
		if err != nil {
			return nil, err
		}
		s.instructions = "Where several calls are needed, run_code makes them in one program, at the same time where that is safe."
	}
	s.queue, err = order.NewQueue(s.warn, maxRunning)
	if err != nil {
		return nil, err
	}
	s.server = sdk.NewServer(&sdk.Implementation{Name: "keywave", Version: "1"}, &sdk.ServerOptions{
		Capabilities: &sdk.ServerCapabilities{Tools: &sdk.ToolCapabilities{ListChanged: true}},
	})
	s.server.AddReceivingMiddleware(s.handle)
	s.ctx, s.end = context.WithCancelCause(ctx)
	s.roots.initialized, s.roots.allow = context.WithCancel(s.ctx)
	return s, nil
}

// readyTime is how long a client waits for servers. Codex gives a server 10 seconds to list its
// tools, and does not notice when the list changes later.
const readyTime = 8 * time.Second

// start connects to the servers, and waits for them.
func (s *session) start(method string, r sdk.Request) {
	s.capabilities = capabilitiesOf(r)
	s.Servers = slices.Clone(s.Servers)
	client := r.GetSession().(*sdk.ServerSession)
	canInitialize := method == "initialize" || method == "server/discover"
	if canInitialize && hasRoots(s.capabilities) {
		s.roots.client = client
	}
	for i := range s.Servers {
		server := &s.Servers[i]
		server.CancelWait = cmp.Or(server.CancelWait, mcp.DefaultCancelWait)
		server.Scope = cmp.Or(server.Scope, mcp.ScopeMachine)
		server.Log = cmp.Or(server.Log, slog.Default())
		if hasRoots(s.capabilities) && server.Roots == nil {
			server.Roots = s.roots.list
		}
	}
	s.openDomains()
	s.upstream = mcp.Connect(&s.tools, s.Servers...)
	s.connected.Store(true)

	ctx, cancel := context.WithTimeout(s.ctx, readyTime)
	defer cancel()
	if err := s.ready(ctx); err != nil && s.ctx.Err() == nil {
		s.warn(err.Error())
		s.instructions += "\nSome tools are missing: " + err.Error() // many clients hide standard error
	}
	if problem := s.whyInitialize(); problem != "" && hasRoots(s.capabilities) && !canInitialize {
		s.warn(problem)
	}
	s.instructions = strings.TrimSpace(s.instructions + "\n\n" + s.upstream.Instructions())
	if s.Inform != nil {
		for _, note := range s.notes() {
			s.Inform(note)
		}
	}
	go s.watch(client, s.tools.Changed())
}

// capabilitiesOf returns those of the client that has sent a request, or nil.
func capabilitiesOf(r sdk.Request) *sdk.ClientCapabilities {
	if p, ok := r.GetParams().(*sdk.InitializeParams); ok && p != nil {
		return p.Capabilities
	}
	return r.(interface {
		ClientCapabilities() *sdk.ClientCapabilities
	}).ClientCapabilities()
}

// close ends the servers. Unless ctx is done, it lets them start first: npx breaks its cache if it
// ends while it installs a server.
func (s *session) close(ctx context.Context) {
	s.end(nil)
	s.conn.Close()
	s.started.Do(func() { s.upstream = mcp.Connect(&s.tools) })
	_ = s.upstream.Ready(ctx)
	_ = s.remoteCalls.Acquire(ctx, math.MaxInt64)
	s.upstream.Close()
}

func (s *session) warn(problem string) {
	s.warning.Lock()
	defer s.warning.Unlock()
	if s.Warn != nil {
		s.Warn(problem)
	}
}

// handle is the middleware that puts the servers behind the SDK's own.
func (s *session) handle(next sdk.MethodHandler) sdk.MethodHandler {
	return func(ctx context.Context, method string, r sdk.Request) (sdk.Result, error) {
		if err := s.prepare(method, r); err != nil {
			return nil, err
		}
		if call, ok := r.(*sdk.CallToolRequest); ok {
			return s.run(ctx, call)
		}
		if method == "server/discover" {
			keepRevisionOpen(r)
		}
		result, err := next(ctx, method, r)
		if err != nil {
			return nil, err
		}
		switch result := result.(type) {
		case *sdk.InitializeResult:
			result.Instructions = s.instructions
		case *sdk.DiscoverResult: // in newer versions of the protocol
			result.Instructions = s.instructions
		case *sdk.ListToolsResult:
			request := r.(*sdk.ListToolsRequest)
			result.Tools = s.list(clientName(request.Session))
			if request.Params == nil || !isSessionless(request.Params.Meta) {
				convertOutputSchemas(result.Tools)
			}
		}
		return result, nil
	}
}

// prepare does what the servers need before a message of the client is handled.
func (s *session) prepare(method string, r sdk.Request) error {
	// These must not start the servers, because they do not say whether the client has roots. A
	// cancel comes first if the client gave up on server/discover before keywave had started.
	if method == "ping" || method == "notifications/cancelled" {
		return nil
	}
	s.started.Do(func() { s.start(method, r) })
	switch {
	case s.roots.client == nil:
	case method == "server/discover":
		return s.checkDiscover()
	case method == "notifications/initialized":
		s.roots.expect()
		s.roots.allow()
	case method == "notifications/roots/list_changed":
		s.roots.expect()
		s.upstream.RootsChanged()
	}
	return nil
}
