package mcp

import (
	"context"
	"fmt"
	"net/http"
	"strings"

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
		LoginAdvice: passToken, Warn: s.logProblem, Renewed: s.toolsChanged,
	}
}

func (s *server) logProblem(problem string) { s.Log.Info(problem) }

func (s *server) toolsChanged() {
	select {
	case s.changed <- struct{}{}:
	default: // the list is about to be read anyway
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
