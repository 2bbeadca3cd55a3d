package tool

import (
	"context"
	"sync"
)

// A Session holds what belongs to one person's conversation: the questions that wait to be asked,
// and what answers have allowed for the whole session. See [Pipeline.Session].
//
// The zero Session is ready to use and needs no Close. It is safe for concurrent use, and must not
// be copied.
type Session struct {
	questions line
	allowed   sync.Map // keys are of type scope, or tenantScope
}

// Allow has the effect of an [Answer] that allows the calls of a tool with this [Verdict.Scope] for
// the whole session, whatever its tenant. A Session lives in memory: use Allow to restore answers
// that you have stored.
func (s *Session) Allow(t *Tool, scopeName string) { s.allowed.Store(scope{t, scopeName}, nil) }

// A tenantScope is what an answer has allowed. It counts only in the tenant that has asked, even if
// several tenants share the session.
type tenantScope struct {
	tenant string
	scope  scope
}

func (s *Session) allowInTenant(tenant string, allowed scope) {
	s.allowed.Store(tenantScope{tenant, allowed}, nil)
}

func (s *Session) allows(tenant string, wanted scope) bool {
	_, byHost := s.allowed.Load(wanted)
	_, byAnswer := s.allowed.Load(tenantScope{tenant, wanted})
	return byHost || byAnswer
}

// sessionOf returns the session of a message.
func (p *Pipeline) sessionOf(ctx context.Context) *Session {
	if p.Session == nil {
		return &p.session
	}
	s := p.Session(ctx)
	if s == nil {
		return new(Session)
	}
	return s
}
