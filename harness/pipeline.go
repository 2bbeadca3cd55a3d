package harness

import (
	"context"
	"sync"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// newPipeline returns the pipeline of the host, with the agent's observer and session.
func (a *Agent) newPipeline() *tool.Pipeline {
	host := a.config.Pipeline
	if host == nil {
		return &tool.Pipeline{Observe: a.observe}
	}
	p := &tool.Pipeline{
		Policy:          host.Policy,
		Approve:         host.Approve,
		AskWhen:         host.AskWhen,
		Session:         host.Session,
		SkipDependents:  host.SkipDependents,
		RepairArguments: host.RepairArguments,
		Middleware:      host.Middleware,
		Review:          host.Review,
		Budget:          host.Budget,
		Observe:         a.observe,
	}
	if host.Policy == nil || host.Session != nil {
		return p
	}
	grants := readGrants(a.log)
	p.Session = func(context.Context) *tool.Session { return &grants.session }
	p.Policy = func(ctx context.Context, c *tool.Invocation) (tool.Verdict, error) {
		verdict, err := host.Policy(ctx, c)
		grants.restore(c.Tool, verdict.Scope)
		return verdict, err
	}
	return p
}

// A grant is what a person has allowed with "always".
type grant struct{ tool, scope string }

// loggedGrants restores the grants in a log. Each is restored at its first use, because its tool
// may not be known before: it can come later, or be one that only programs call.
type loggedGrants struct {
	session tool.Session

	mu     sync.Mutex
	unused map[grant]bool
}

func readGrants(log *session.Log) *loggedGrants {
	g := &loggedGrants{unused: map[grant]bool{}}
	log.View(func(v *session.View) {
		for _, t := range v.Turns {
			for _, s := range t.Steps {
				g.read(s.Calls)
			}
		}
	})
	return g
}

func (g *loggedGrants) read(calls []*session.Call) {
	for _, c := range calls {
		if c.Allowed && c.Always {
			g.unused[grant{c.Name, c.Scope}] = true
		}
		g.read(c.Calls)
	}
}

func (g *loggedGrants) restore(t *tool.Tool, scope string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	key := grant{t.Name, scope}
	if g.unused[key] {
		delete(g.unused, key)
		g.session.Allow(t, scope)
	}
}
