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
	a.tenantGrants = map[string]*hooks.Grants{}
	p.Session = func(ctx context.Context) *tool.Session { return &a.stepOf(ctx).grants.Session }
	p.Policy = func(ctx context.Context, c *tool.Invocation) (tool.Verdict, error) {
		verdict, err := host.Policy(ctx, c)
		if verdict.Action == tool.Ask {
			a.stepOf(ctx).restoreGrant(c.Tool, verdict.Scope)
		}
		return verdict, err
	}
	return p
}

// findGrants gives the step the grants of its tenant, unless the host keeps the answers.
func (s *step) findGrants(ctx context.Context) (err error) {
	if s.tenantGrants == nil {
		return nil
	}
	s.tenant, err = hooks.Tenant(ctx, s.options)
	if err != nil {
		return err
	}
	if s.tenantGrants[s.tenant] == nil {
		s.tenantGrants[s.tenant] = hooks.NewGrants(readGrants(s.log))
	}
	s.grants = s.tenantGrants[s.tenant]
	return nil
}

// restoreGrant restores "always" for a tool, if the log has it. Earlier releases have recorded no
// tenant, so a grant without one counts for all.
func (s *step) restoreGrant(t *tool.Tool, scope string) {
	for _, tenant := range []string{s.tenant, ""} {
		s.grants.Restore(hooks.Grant{Fingerprint: s.fingerprint(t, tenant), Scope: scope}, t)
	}
}

// fingerprint identifies a tool in a tenant, and in the directory of the session.
func (a *Agent) fingerprint(t *tool.Tool, tenant string) string {
	place := ""
	a.log.View(func(v *session.View) { place = v.Dir })
	if tenant != "" {
		place += "\x00" + tenant
	}
	return hooks.Fingerprint(place, t)
}

// describeAnswer fills in the record of an answer. If the host has a session of its own, the host
// decides when "always" ends, so the record gets no fingerprint and no agent restores it.
func (s *step) describeAnswer(record *session.Event, e tool.Event) {
	record.Allowed, record.Text = e.Answer.Allow, e.Answer.Text
	if !e.Answer.Allow || !e.Answer.Session {
		return
	}
	record.Always, record.Scope = true, e.Ask.Scope
	if s.config.Pipeline.Session == nil {
		record.Fingerprint = s.fingerprint(e.Call.Tool, s.tenant)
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
		if c.Always && (c.Allowed || c.External) {
			grants = append(grants, hooks.Grant{Fingerprint: c.Fingerprint, Scope: c.Scope})
		}
		grants = appendGrants(grants, c.Calls)
	}
	return grants
}
