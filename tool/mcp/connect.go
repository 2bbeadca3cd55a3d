package mcp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/tool/mcp/internal/link"
)

const (
	startTime  = time.Minute // for a server to answer; some are downloaded first
	firstPause = time.Second // before a new connection
	lastPause  = time.Minute

	refreshPause = 100 * time.Millisecond // for a server that says without end that its list has changed
	endless      = 10                     // so many changes in a row are taken for that
)

// A connection is a session with a server, or an attempt at one.
type connection struct {
	*sdk.ClientSession
	server  *server
	client  *sdk.Client
	process *process     // nil without a Command
	remote  *link.Remote // nil without a URL
	strays  *link.Strays // nil with a Transport
	tapped  bool
	schemas sync.Map // the json.RawMessage of each tool, while the list is read

	changesInARow atomic.Int32 // how often the list has changed again before refreshPause was over

	ctx context.Context // until it ends
	end context.CancelCauseFunc

	current context.Context // done when there is another connection, or none
	retire  context.CancelFunc
}

// run connects to the server, again and again, until the Client is closed.
func (s *server) run() {
	ctx := s.client.ctx
	for pause := firstPause; ctx.Err() == nil; {
		began := time.Now()
		c, err := s.connect()
		if err == nil {
			s.state.beginSession()
			s.setConnected(c, nil)
			err = c.close(s.follow(c))
		}
		if ctx.Err() != nil {
			break
		}
		if time.Since(began) > lastPause {
			pause = firstPause
		}
		s.setConnected(nil, err)
		s.Log.Warn("no connection", "error", err, "pause", pause)
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
		pause = min(2*pause, lastPause)
	}
	s.setConnected(nil, context.Cause(ctx))
	_ = s.replace(nil, nil)
}

// lastInitialize is the last version of the protocol that begins with initialize.
const lastInitialize = "2025-11-25"

// connect tries initialize first. A server that is too new for it says so at once, but servers on
// older SDKs exit or fall silent at server/discover, and silence cannot be told from a slow start.
func (s *server) connect() (_ *connection, first error) {
	const latest = "" // which begins with server/discover
	for _, version := range []string{lastInitialize, latest} {
		c, err := s.open(version)
		if err == nil {
			return c, nil
		}
		tryNext := c.wantsOtherVersion(err)
		explained := c.close(err)
		if !tryNext {
			return nil, explained
		}
		if err != errStateless {
			first = cmp.Or(first, explained)
		}
	}
	return nil, first
}

func (c *connection) wantsOtherVersion(err error) bool {
	// Without a session, a server with only the latest protocol can refuse a later request instead.
	sessionless := c.remote != nil && !c.remote.HasSession()
	if failure := failureOf(err); failure != nil {
		return failure.WantsOtherProtocol() && (sessionless || c.remote == nil)
	}
	_, answered := errors.AsType[*jsonrpc.Error](err)
	return err == errStateless || answered && !isLost(err) && (c.ClientSession == nil || sessionless)
}

// errStateless: without a session, only the latest protocol tells of changes to the list of tools.
var errStateless = errors.New("it has no sessions")

// open begins a session and reads the list of tools. The connection must also be closed after an
// error.
func (s *server) open(version string) (c *connection, err error) {
	c = &connection{server: s, client: s.newClient()}
	c.current, c.retire = context.WithCancel(context.Background())
	c.ctx, c.end = context.WithCancelCause(s.client.ctx)
	defer time.AfterFunc(startTime, func() { c.end(fmt.Errorf("it has not answered within %v", startTime)) }).Stop()
	transport, err := c.openTransport()
	if err != nil {
		return c, err
	}
	c.tapped = canTap(transport)
	c.ClientSession, err = c.client.Connect(c.ctx, &closing{transport, c}, &sdk.ClientSessionOptions{ProtocolVersion: version})
	if err != nil {
		return c, err
	}
	if r := c.InitializeResult(); c.remote != nil && !c.remote.HasSession() && r.ProtocolVersion == version &&
		r.Capabilities != nil && r.Capabilities.Tools != nil && r.Capabilities.Tools.ListChanged {
		return c, errStateless
	}
	return c, s.refresh(c.ctx, c)
}

// close ends the connection because of an error, and returns the error as a user should read it.
func (c *connection) close(err error) error {
	err = cmp.Or(context.Cause(c.ctx), err)
	c.end(nil)
	if c.ClientSession != nil {
		c.Close()
	}
	if failure := failureOf(err); failure != nil {
		err = errors.New(failure.Cause)
	}
	if c.process != nil {
		return c.process.explain(err)
	}
	return err
}

// follow keeps the tools of the server up to date, and returns why the connection has ended.
func (s *server) follow(c *connection) error {
	ended := make(chan error, 1)
	go func() { ended <- c.Wait() }()
	for {
		select {
		case err := <-ended:
			return cmp.Or(err, sdk.ErrConnectionClosed)
		case listed := <-s.changed:
			limited, cancel := context.WithTimeout(c.ctx, startTime)
			if err := s.refresh(limited, c); err != nil {
				s.Log.Warn("its new list of tools cannot be used, the old one stays", "error", err)
			}
			cancel()
			close(listed)
			time.Sleep(refreshPause)
			if len(s.changed) > 0 {
				c.changesInARow.Add(1)
			} else {
				c.changesInARow.Store(0)
			}
		}
	}
}
