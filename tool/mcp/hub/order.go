package hub

import (
	"context"
	"crypto/rand"
	"net/url"
	"slices"
	"sync"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/mcp/internal/claims"
	"github.com/keywave-go/keywave/tool/mcp/internal/link"
	"github.com/keywave-go/keywave/tool/mcp/internal/order"
)

// changes is the key that orders programs among the calls of a client. What a program will read is
// not known, so it reads this tree, and each call that writes has a key of its own in it.
const changes = "changes of the client"

// reserve gives a call its place among those of the client.
func (s *session) reserve(params []byte) *order.Ticket {
	name, arguments := link.Member[string](params, "name"), link.Raw(params, "arguments")
	var origin mcp.Origin
	if s.connected.Load() {
		origin, _ = s.upstream.Origin(name)
	}
	change := plan.Writes(changes + "/" + rand.Text())
	classify := func() plan.Call {
		switch {
		case name == programTool && len(s.Allow) > 0:
			return plan.Call{}
		case name == programTool:
			return plan.ReadsTree(changes)
		}
		class := s.classify(name, arguments)
		if claims.Writes(class) {
			return plan.Join(class, change)
		}
		return class
	}
	return s.queue.Reserve(order.Call{Server: origin.Server, Tool: name, Immediate: origin.Immediate, Classify: classify})
}

func (s *session) classify(name string, arguments []byte) plan.Call {
	classes, errs := tool.Classify(&s.tools, []tool.Call{{Name: name, Arguments: string(arguments)}})
	if errs[0] != nil { // the server may accept the arguments all the same
		return plan.Call{}
	}
	return classes[0]
}

// openDomains opens a domain for each server. Its scope matters only to exclusive calls: those of a
// server with a Transport, and those of earlier releases.
func (s *session) openDomains() {
	s.domains = map[string]exec.Domain{}
	var warned sync.Once // all have the same directory
	warn := func(problem string) { warned.Do(func() { s.warn(problem) }) }
	for _, server := range s.Servers {
		scope := "server/" + url.PathEscape(server.Name+" "+s.Name)
		if server.Scope == mcp.ScopeClient {
			scope += rand.Text()
		}
		s.domains[server.Name] = order.OpenDomain(s.Dir, scope, warn)
	}
}

// hold returns what a call of the named tool holds against other clients. That is nothing for a
// program, whose calls hold their own claims.
func (c *call) hold(name string, arguments []byte) order.Hold {
	origin, _ := c.upstream.Origin(name)
	return order.Hold{
		Domain: c.domains[origin.Server], By: c.caller, Arguments: arguments,
		Claims: func() plan.Call { return c.upstream.Claims(name, arguments) },
		Waits:  func(text string) { c.tellWait(name, text) },
	}
}

// holding is the middleware that keeps the calls of a program apart from those of other clients.
func (c *call) holding(next tool.Handler) tool.Handler {
	return func(ctx context.Context, in *tool.Invocation) (tool.Result, error) {
		if in.Parent == nil {
			return next(ctx, in)
		}
		name := in.Tool.Name
		queue, err := order.NewQueue(c.warn, order.NoLimit) // the program has ordered its calls already
		if err != nil {
			return tool.Result{}, err
		}
		hold := c.hold(name, in.Arguments)
		ticket := queue.Reserve(order.Call{Tool: name, Classify: hold.Claims})
		defer ticket.Leave()
		if err := ticket.Enter(ctx, hold); err != nil {
			return tool.Result{}, err
		}
		defer c.outliveClient(name)()
		c.progress.say(name + ": runs")
		return next(ctx, in)
	}
}

// outliveClient keeps the session from closing until done, if the server of a tool cannot be ended
// from here. Otherwise the claims would end with this process while the server still writes.
func (s *session) outliveClient(name string) (done func()) {
	origin, _ := s.upstream.Origin(name)
	isRemote := slices.ContainsFunc(s.Servers, func(server mcp.Server) bool {
		return server.Name == origin.Server && server.URL != ""
	})
	if !isRemote || s.remoteCalls.Acquire(s.ctx, 1) != nil {
		return func() {}
	}
	return func() { s.remoteCalls.Release(1) }
}
