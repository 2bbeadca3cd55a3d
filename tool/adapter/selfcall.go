package adapter

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/keywave-go/keywave/tool/adapter/internal/hint"
	"github.com/keywave-go/keywave/tool/internal/canonical"
)

const (
	// selfCallTimeout is how long a server's call may wait while the same call of an agent runs.
	selfCallTimeout = 10 * time.Second

	// maxForwardingTime is how soon an agent's call reaches a server in its own process. An equal
	// call that arrives later is taken for that of another client.
	maxForwardingTime = 2 * time.Second
)

// agentCalls are the running calls of a Guard that no MCP server has received.
//
// If an agent forwards a call to a server with the same Guard, the server waits for claims that the
// agent holds until the server answers. No context crosses the connection, so only name and
// arguments show that this is one call. That is enough for an error, but not to let the call pass:
// another client can have made an equal call.
type agentCalls struct{ running sync.Map } // from a *Call to the time.Time of its start

func (a *agentCalls) add(c *Call)    { a.running.Store(c, time.Now()) }
func (a *agentCalls) remove(c *Call) { a.running.Delete(c) }

// sendersOf returns the calls that may have sent c. Agents often prefix the names of MCP tools.
func (a *agentCalls) sendersOf(c Call) (senders []*Call) {
	for key, started := range a.running.Range {
		if time.Since(started.(time.Time)) > maxForwardingTime {
			continue
		}
		running := key.(*Call)
		if strings.HasSuffix(running.Name, c.Name) && canonical.Equal(running.Arguments, c.Arguments) {
			senders = append(senders, running)
		}
	}
	return senders
}

// enterFromClient is enter for a call that a server has received. It fails if the call seems to wait
// for its own sender. Call release when the call has ended, also after an error.
func (p *place) enterFromClient(ctx context.Context, facts hint.Facts) (body context.Context, release func(), err error) {
	agents := &p.order.guard.agents
	senders := agents.sendersOf(*p.call.Load())
	if len(senders) == 0 {
		body, err = p.enter(ctx, facts)
		return body, func() {}, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(selfCallTimeout, func() {
		for _, sender := range senders {
			if _, running := agents.running.Load(sender); running {
				cancel(fmt.Errorf("%.100q was not run: it has waited %v while an agent with the same guard "+
					"runs the same call; if that agent calls this server, give each a guard of its own",
					sender.Name, selfCallTimeout))
			}
		}
	})
	defer timer.Stop()
	body, err = p.enter(ctx, facts)
	return body, func() { cancel(nil) }, err
}
