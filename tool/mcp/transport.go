package mcp

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/tool/mcp/internal/link"
)

// passToken is the advice for a server that wants a login.
const passToken = `keywave cannot log in, so pass a token with "headers": {"Authorization": "Bearer ${TOKEN}"}`

// openTransport starts or dials the server.
func (c *connection) openTransport() (_ sdk.Transport, err error) {
	s := c.server
	var lines link.Server
	switch {
	case s.Transport != nil:
		return s.Transport(c.ctx)
	case s.URL != "":
		c.remote, err = link.Dial(s.address())
		lines = c.remote
	default:
		c.process, err = startProcess(s)
		lines = c.process
	}
	if err != nil {
		return nil, err
	}
	reader := link.Reader{Peer: link.TheServer, Limit: link.MaxDecoded, Warn: s.logProblem}
	c.strays = reader.WatchStrays(lines)
	c.strays.Withheld = func(text string) {
		s.Log.Warn("an error does not say which of several requests it is about", "error", text)
	}
	end := func(error) { _ = lines.End() }
	return &link.Transport{In: lines, Out: lines, Reader: reader, Close: end}, nil
}

func (s *server) address() link.Address {
	header := http.Header{}
	for name, value := range s.Headers {
		header.Set(name, value)
	}
	return link.Address{
		URL: s.URL, Header: header, Limit: link.MaxDecoded, CancelWait: s.CancelWait,
		SSE:         s.Type == "sse" || s.Type == "" && strings.HasSuffix(s.URL, "/sse"),
		LoginAdvice: passToken, Warn: s.logProblem, Renewed: s.sessionRenewed,
	}
}

func (s *server) logProblem(problem string) { s.Log.Info(problem) }

func (s *server) sessionRenewed() {
	s.state.beginSession()
	s.toolsChanged()
}

func (s *server) toolsChanged() {
	s.mu.Lock() // or listed could end up as the older one of two channels
	defer s.mu.Unlock()
	s.announced.Add(1)
	listed := make(chan struct{})
	select {
	case s.changed <- listed:
		s.listed = listed
	default: // the list is about to be read anyway
	}
}

// listTime is how long the result of a call waits for a list of tools.
const listTime = 5 * time.Second

// awaitList waits until the Set has the changes that the server has announced during a call. The
// next request to the model then offers a tool that the call has unlocked. before is how many
// announcements there were at its start.
func (c *connection) awaitList(ctx context.Context, before int64) {
	if c.server.announced.Load() == before || c.changesInARow.Load() >= endless {
		return
	}
	c.server.mu.Lock() // toolsChanged counts with the lock held, so this is its channel or a later one
	listed := c.server.listed
	c.server.mu.Unlock()
	limit := listTime
	if deadline, ok := ctx.Deadline(); ok { // a slow list must not turn a success into a timeout
		limit = min(limit, time.Until(deadline)/2)
	}
	select {
	case <-listed:
	case <-time.After(limit):
	case <-c.current.Done():
	case <-ctx.Done():
	}
}

// withoutListCache keeps the SDK from answering tools/list itself. The list is read again only after
// a change, which the SDK does not learn if a tap has taken the notification.
func withoutListCache(next sdk.MethodHandler) sdk.MethodHandler {
	return func(ctx context.Context, method string, r sdk.Request) (sdk.Result, error) {
		result, err := next(ctx, method, r)
		if list, ok := result.(*sdk.ListToolsResult); ok && list != nil {
			list.TTLMs = 0
		}
		return result, err
	}
}

// newClient returns an MCP client that passes on what the server reports.
func (s *server) newClient() *sdk.Client {
	client := sdk.NewClient(&sdk.Implementation{Name: "keywave", Version: "1"}, &sdk.ClientOptions{
		Capabilities:           s.capabilities(),
		ToolListChangedHandler: func(context.Context, *sdk.ToolListChangedRequest) { s.toolsChanged() },
		ProgressNotificationHandler: func(_ context.Context, r *sdk.ProgressNotificationClientRequest) {
			s.report(r.Params)
		},
	})
	client.AddReceivingMiddleware(s.answerRoots)
	client.AddSendingMiddleware(withoutListCache)
	return client
}

// report passes progress to the call that it belongs to.
func (s *server) report(p *sdk.ProgressNotificationParams) {
	if report, ok := s.progress.Load(fmt.Sprint(p.ProgressToken)); ok {
		report.(func(*sdk.ProgressNotificationParams))(p)
	}
}

// A closing transport closes its connection when its owner ends. The SDK would wait for a server that does not answer.
type closing struct {
	sdk.Transport
	owner *connection
}

func (t *closing) Connect(ctx context.Context) (sdk.Connection, error) {
	c, err := t.Transport.Connect(ctx)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(t.owner.ctx, func() { c.Close() })
	if !t.owner.tapped {
		return c, nil
	}
	return &tap{Connection: c, owner: t.owner}, nil
}
