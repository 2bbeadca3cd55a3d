package mcp

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/mcp/internal/claims"
)

// A Client is connected to servers and keeps their tools in a [tool.Set].
type Client struct {
	tools    *tool.Set
	servers  []*server
	refused  error    // servers that cannot be connected
	id       string   // for ScopeClient
	writable []string // see writable

	ctx     context.Context // until the Client is closed
	close   context.CancelCauseFunc
	running sync.WaitGroup
}

// Connect starts to connect to servers, and adds their tools to a Set when they answer. Every Client needs a [Client.Close].
func Connect(tools *tool.Set, servers ...Server) *Client {
	c := &Client{tools: tools, id: rand.Text()}
	c.ctx, c.close = context.WithCancelCause(context.Background())
	var errs []error
	for _, description := range servers {
		s, err := newServer(c, description)
		for _, other := range c.servers {
			if other.prefix() == s.prefix() {
				err = fmt.Errorf("its tools would have the same names as those of server %q: rename one of them", other.Name)
			}
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("server %q: %w", description.Name, err))
			continue
		}
		c.servers = append(c.servers, s)
	}
	c.refused, c.writable = errors.Join(errs...), writable(c.servers)
	for _, s := range c.servers {
		c.running.Go(s.run)
	}
	return c
}

// Ready waits until each server has answered or failed, or until ctx is done. The error says which servers are not connected, and
// why. The tools of the others can be called, and the Client goes on trying.
func (c *Client) Ready(ctx context.Context) error {
	errs := []error{c.refused}
	for _, s := range c.servers {
		select {
		case <-s.tried:
		case <-ctx.Done():
		}
		if _, err := s.connected(); err != nil {
			errs = append(errs, fmt.Errorf("server %q: %w", s.Name, err))
		}
	}
	return errors.Join(errs...)
}

// Close ends the connections and the servers that were started, and removes the tools from the Set.
// Calls that still run fail, and those that still wait are not sent.
//
// Close also ends [Server.CancelWait]. A server with a URL can then still be working on a write when
// a new Client sends the next one. So before you replace a Client, cancel its calls and wait for
// them to return. That helps only if CancelWait is set, and if no grace period, such as that of a
// program, abandons the calls sooner.
func (c *Client) Close() {
	c.close(errors.New("the client is closed"))
	c.running.Wait()
	for _, s := range c.servers {
		s.claims.Close()
	}
}

// An Origin says where a tool of a Set comes from.
type Origin struct {
	Server string    // its [Server.Name]
	Tool   *sdk.Tool // as the server describes it, with its own name and hints

	// OnlyReads says that all calls only read, according to the rules of the server, or to its hints if they are trusted.
	OnlyReads bool

	// HasRule says that the rules of the server have one for the tool.
	HasRule bool

	// Immediate says that the tool stops or answers another call, so a host should not hold it back.
	Immediate bool
}

// Origin returns where the tool with a name in the Set comes from. It reports false for tools that are not of this Client.
func (c *Client) Origin(name string) (Origin, bool) {
	s, origin := c.find(name)
	return origin, s != nil
}

// find returns the server that has the tool with a name in the Set, or nil.
func (c *Client) find(name string) (*server, Origin) {
	for _, s := range c.servers {
		s.mu.Lock()
		origin, ok := s.origins[name]
		s.mu.Unlock()
		if ok {
			return s, origin
		}
	}
	return nil, Origin{}
}

// Info returns what the server with a name has said about itself, or nil if it is not connected.
func (c *Client) Info(server string) *sdk.InitializeResult {
	for _, s := range c.servers {
		if conn, err := s.connected(); s.Name == server && err == nil {
			return conn.InitializeResult()
		}
	}
	return nil
}

// Instructions returns what the connected servers want the model to know, for its system prompt.
// Each text has a heading, and is cut after 32,000 characters. Servers without tools are left out.
func (c *Client) Instructions() string {
	var all []string
	for _, s := range c.servers {
		s.mu.Lock()
		hasTools := len(s.origins) > 0
		s.mu.Unlock()
		if info := c.Info(s.Name); hasTools && info != nil && info.Instructions != "" {
			const format = "Instructions of the MCP server %s, whose tools begin with %s:\n%.32000s"
			all = append(all, fmt.Sprintf(format, s.Name, s.prefix(), info.Instructions))
		}
	}
	return strings.Join(all, "\n\n")
}

// A server is a [Server] with its connection and its tools.
type server struct {
	Server
	client    *Client
	claims    *claims.Server
	tried     chan struct{}      // is closed after the first attempt to connect
	changed   chan chan struct{} // asks for the list of tools to be read, and the channel to be closed then
	announced atomic.Int64       // how often the server has said that its tools have changed
	progress  sync.Map           // func(*sdk.ProgressNotificationParams) for each call that runs, by its token
	state     stateWatch

	checkNames sync.Once // with the first list that has tools

	mu      sync.Mutex
	conn    *connection       // nil: there is no connection
	failure error             // why there is none
	origins map[string]Origin // of the tools in the Set, by their names there
	listed  chan struct{}     // the last channel that was sent to changed, or nil
}

func newServer(c *Client, description Server) (*server, error) {
	s := &server{Server: description, client: c, tried: make(chan struct{}), changed: make(chan chan struct{}, 1)}
	s.failure = errors.New("it has not answered yet")
	s.Timeout = cmp.Or(s.Timeout, 10*time.Minute)
	s.Log = cmp.Or(s.Log, slog.New(slog.DiscardHandler)).With("server", s.Name)
	if err := s.check(); err != nil {
		return s, err
	}
	return s, s.openClaims()
}

// connected returns the connection, or why there is none.
func (s *server) connected() (*connection, error) {
	// Close fails the running calls at once, but their connection can take a while to end. The calls
	// that have waited for them must not be sent over it.
	if closed := context.Cause(s.client.ctx); closed != nil {
		return nil, closed
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.conn, s.failure
}

// setConnected keeps a new connection, or why there is none. After the first time, Ready does not wait any more.
func (s *server) setConnected(c *connection, failure error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.conn != nil {
		s.conn.retire()
	}
	s.conn, s.failure = c, failure
	select {
	case <-s.tried:
	default:
		close(s.tried)
	}
}
