package harness

import (
	"context"
	"crypto/sha256"
	"fmt"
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
		if verdict.Action == tool.Ask {
			grants.restore(grant{a.fingerprint(c.Tool), verdict.Scope}, c.Tool)
		}
		return verdict, err
	}
	return p
}

// A grant is what a person has allowed with "always".
type grant struct{ fingerprint, scope string }

// fingerprint identifies a tool across processes. Its name is not enough: a server can redefine
// the tool, and in another directory the same definition reaches other files.
func (a *Agent) fingerprint(t *tool.Tool) string {
	dir := ""
	a.log.View(func(v *session.View) { dir = v.Dir })
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %s", dir, t.Name, t.Description, t.Parameters))
	return fmt.Sprintf("%x", sum[:16])
}

// describeAnswer fills in the record of an answer. If the host has a session of its own, the host
// decides when "always" ends, so the record gets no fingerprint and no agent restores it.
func (a *Agent) describeAnswer(record *session.Event, e tool.Event) {
	record.Allowed, record.Text = e.Answer.Allow, e.Answer.Text
	if !e.Answer.Allow || !e.Answer.Session {
		return
	}
	record.Always, record.Scope = true, e.Ask.Scope
	if a.config.Pipeline.Session == nil {
		record.Fingerprint = a.fingerprint(e.Call.Tool)
	}
}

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
			g.unused[grant{c.Fingerprint, c.Scope}] = true
		}
		g.read(c.Calls)
	}
}

func (g *loggedGrants) restore(key grant, t *tool.Tool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.unused[key] {
		delete(g.unused, key)
		g.session.Allow(t, key.scope)
	}
}
