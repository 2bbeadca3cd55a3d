package harness

import (
	"context"

	"github.com/keywave-go/keywave/harness/internal/hooks"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// newPipeline returns the pipeline of the host, with the agent's observer and session.
func (a *Agent) newPipeline() *tool.Pipeline {
	host := a.config.Pipeline
	p := hooks.Copy(host)
	p.Observe = a.observe
	if p.Policy == nil || p.Session != nil {
		return p
	}
	grants := hooks.NewGrants(readGrants(a.log))
	p.Session = func(context.Context) *tool.Session { return &grants.Session }
	p.Policy = func(ctx context.Context, c *tool.Invocation) (tool.Verdict, error) {
		verdict, err := host.Policy(ctx, c)
		if verdict.Action == tool.Ask {
			grants.Restore(hooks.Grant{Fingerprint: a.fingerprint(c.Tool), Scope: verdict.Scope}, c.Tool)
		}
		return verdict, err
	}
	return p
}

// fingerprint identifies a tool in the directory of the session.
func (a *Agent) fingerprint(t *tool.Tool) string {
	dir := ""
	a.log.View(func(v *session.View) { dir = v.Dir })
	return hooks.Fingerprint(dir, t)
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

// readGrants returns what has been allowed with "always" in a log.
func readGrants(log *session.Log) (grants []hooks.Grant) {
	log.View(func(v *session.View) {
		for _, t := range v.Turns {
			for _, s := range t.Steps {
				grants = appendGrants(grants, s.Calls)
			}
		}
	})
	return grants
}

func appendGrants(grants []hooks.Grant, calls []*session.Call) []hooks.Grant {
	for _, c := range calls {
		if c.Allowed && c.Always {
			grants = append(grants, hooks.Grant{Fingerprint: c.Fingerprint, Scope: c.Scope})
		}
		grants = appendGrants(grants, c.Calls)
	}
	return grants
}
