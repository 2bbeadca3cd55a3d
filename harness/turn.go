package harness

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// A Model returns the next message of a conversation, usually from a provider. Package openai has one. To write another:
//
//   - The message needs Content, Calls, or both. The calls have the order and the arguments of the model, also if the arguments are
//     not valid. [tool.ParseCalls] finds the calls in the response of a provider.
//   - If the provider has stopped before the message was complete, for example at its limit of tokens, return what there is, set
//     CutOff and StopReason, and return no error. The last call does not run then, nor does one
//     whose arguments are not a whole object. Without calls, the turn ends with [ErrCutOff].
//   - Set Usage if the provider counts tokens. Its Input includes those from a cache.
//   - If the conversation is too long, return an error that wraps [ErrTooLong]. Do so also if
//     that is only a likely cause: the agent keeps a cut only if the shorter request succeeds.
//   - Any other error ends the turn. So first repeat a request that can succeed later: the provider
//     is busy, has failed, or cannot be reached. Do not repeat it after the first call of Stream,
//     because the user would see the text twice.
//   - Return soon after ctx is done.
type Model func(ctx context.Context, r Request) (session.Message, error)

// A Request is what a [Model] is asked. It must not be changed.
type Request struct {
	Messages []session.Message // the conversation so far, see [session.View.Messages]
	Tools    []*tool.Tool
	Stream   func(text string) // can be called with each piece of text as it comes; never nil
}

// A turn is the current turn of an agent.
type turn struct {
	*Agent
	at     string // see [session.Event]
	ctx    context.Context
	cancel context.CancelCauseFunc

	once sync.Once // for recordCancel
	step *step     // whose calls run; guarded by the lock of the agent

	last   count // of the last request, unless the conversation was shortened since
	warned bool  // that the server cuts the input
}

// run runs a turn that delivers a message. 0 is none.
func (a *Agent) run(ctx context.Context, message uint64) (answer string, err error) {
	if a.turns.Acquire(ctx, 1) == nil {
		defer a.turns.Release(1)
	}
	if ctx.Err() != nil {
		return "", errors.Join(context.Cause(ctx), a.withdraw(message))
	}
	if message == 0 {
		m, err := a.answered()
		if err != nil {
			return "", err
		}
		if m != nil {
			return m.Text(), cutOff(*m)
		}
	}
	if err := a.end(ctx, session.EndFailed, "the turn has panicked"); err != nil {
		return "", err
	}
	t := &turn{Agent: a}
	a.log.View(func(v *session.View) { t.at, _, _ = strings.Cut(v.NextStep(), ".") })
	t.ctx, t.cancel = context.WithCancelCause(ctx)
	defer t.cancel(nil)
	stop := context.AfterFunc(t.ctx, t.recordCancel)
	defer stop()
	defer func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.turn = nil
	}()
	answer, reason, err := t.steps(message)
	if t.ctx.Err() != nil {
		t.recordCancel()
		reason, err = session.EndCancelled, context.Cause(t.ctx)
	}
	text := ""
	if err != nil {
		text = err.Error()
	}
	return answer, errors.Join(err, a.end(ctx, reason, text))
}

// withdraw removes a message that was not delivered.
func (a *Agent) withdraw(message uint64) error {
	if message == 0 {
		return nil
	}
	a.mu.Lock()
	delete(a.asked, message)
	_, err := a.log.Append(session.Event{Type: session.Cancelled, Messages: []uint64{message}})
	a.mu.Unlock()
	return cmp.Or(err, a.log.Sync()) // otherwise a crash could bring it back
}

// answered returns the last answer of the model, or nil if there is something else to answer. Messages that wait for a turn of
// their own do not count.
func (a *Agent) answered() (answer *session.Message, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.log.View(func(v *session.View) {
		messages := v.Messages()
		n := len(messages)
		switch {
		case slices.ContainsFunc(v.Pending, func(m *session.UserMessage) bool { return !a.asked[m.Seq] }):
		case n == 0:
			err = errNothing
		case messages[n-1].Role == session.RoleAssistant:
			answer = &messages[n-1]
		}
	})
	return answer, err
}

// cutOff returns an error if an answer was cut off.
func cutOff(answer session.Message) error {
	if !answer.CutOff {
		return nil
	}
	return fmt.Errorf("%w (%s)", ErrCutOff, cmp.Or(answer.StopReason, "the provider does not say why"))
}

// steps runs one step after the other.
func (t *turn) steps(message uint64) (answer string, reason session.EndReason, err error) {
	failures := 0
	for n := 1; ; n++ {
		s, err := t.request(message)
		if err != nil || t.ctx.Err() != nil {
			return answer, session.EndFailed, err
		}
		m, err := t.generate(s)
		if err != nil {
			return answer, session.EndFailed, err
		}
		answer = m.Text()
		results, err := s.run(m.Calls)
		if err != nil {
			return answer, session.EndFailed, err
		}
		ends, failed := false, len(results) > 0
		for _, r := range results {
			ends = ends || r.EndsTurn
			failed = failed && r.IsError
		}
		if failures++; !failed {
			failures = 0
		}
		ends = (ends || len(m.Calls) == 0) && t.close()
		switch {
		case t.ctx.Err() != nil:
			return answer, session.EndCancelled, nil
		case ends && len(m.Calls) == 0 && m.CutOff:
			return answer, session.EndCutOff, cutOff(m)
		case ends:
			return answer, session.EndDone, nil
		case n == t.config.MaxSteps:
			return answer, session.EndLimit, fmt.Errorf("%w: %d steps", ErrLimit, n)
		case failures > 0 && failures == t.config.MaxFailures:
			return answer, session.EndLimit, fmt.Errorf("%w: every call of the last %d steps has failed", ErrLimit, failures)
		}
	}
}

// close makes [Agent.Steer] refuse messages, because the turn ends. It returns false if one already waits for the next request.
func (a *Agent) close() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.steered {
		return false
	}
	a.turn = nil
	return true
}

// request begins a step. It delivers what the agent was told, except for messages that wait for a turn of their own.
func (t *turn) request(message uint64) (*step, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.asked, message)
	t.turn, t.steered = t, false
	e := session.Event{Type: session.Requested}
	t.log.View(func(v *session.View) {
		e.At = v.NextStep()
		for _, m := range v.Pending {
			if !t.asked[m.Seq] {
				e.Messages = append(e.Messages, m.Seq)
			}
		}
	})
	_, err := t.log.Append(e)
	return &step{turn: t, at: e.At, limit: cmp.Or(t.limit, DefaultLimit)}, err
}

// generate asks the model.
func (t *turn) generate(s *step) (session.Message, error) {
	r := Request{Tools: t.config.Tools.List(), Stream: t.config.Stream}
	if r.Stream == nil {
		r.Stream = func(string) {}
	}
	m, err := s.ask(r)
	if err != nil {
		return m, err
	}
	m.Role, m.Results = session.RoleAssistant, nil
	if m.CutOff {
		m.Calls = slices.Clone(m.Calls)
		for i, c := range m.Calls {
			// A server can interleave the pieces of calls, so any of them can be incomplete.
			whole := strings.HasPrefix(strings.TrimSpace(c.Arguments), "{") && json.Valid([]byte(c.Arguments))
			m.Calls[i].CutOff = c.CutOff || !whole || i == len(m.Calls)-1
		}
	}
	_, err = t.log.Append(session.Event{Type: session.Responded, At: s.at, Message: &m})
	return m, err
}

// recordCancel adds the cancel of the turn to the log, unless it is there already or the turn is not open.
func (t *turn) recordCancel() {
	t.once.Do(func() {
		open := false
		t.log.View(func(v *session.View) { open = v.CurrentTurn() != nil && v.CurrentTurn().At == t.at })
		if open {
			_, _ = t.log.Append(session.Event{Type: session.Cancelled, At: t.at, Text: context.Cause(t.ctx).Error()}) // if it fails, so does the next one
		}
	})
}
