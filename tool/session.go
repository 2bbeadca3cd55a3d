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
	allowed   sync.Map // keys are of type scope
}

// Allow has the effect of an [Answer] that allows the calls of a tool with this [Verdict.Scope] for
// the whole session. A Session lives in memory: use Allow to restore answers that you have stored.
func (s *Session) Allow(t *Tool, scopeName string) { s.allowed.Store(scope{t, scopeName}, nil) }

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
