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

	"github.com/keywave-go/keywave/harness/internal/deadline"
	"github.com/keywave-go/keywave/harness/internal/malformed"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// A Model returns the next message of a conversation, usually from a provider. Package openai has one
// for OpenAI and compatible servers, and the module harness/kwanthropic/v2 has one for Claude.
//
// To write another, follow these rules for the message that it returns:
//
//   - The message needs Content, Calls, or both. The calls keep the model's order and arguments,
//     even if the arguments are not valid. [tool.ParseCalls] finds the calls in a response.
//   - If the provider has stopped before the message was complete, for example at its limit of
//     tokens, return what there is, set CutOff and StopReason, and return no error. The last call
//     does not run then, nor does one whose arguments are not a whole object. Without calls, the
//     turn ends with [ErrCutOff].
//   - After a refusal or a content filter, no call may run. Return an error, or set CutOff in every
//     call, as ParseCalls does.
//   - If the provider has only paused the turn, ask it to continue before you return, and limit how
//     often you do so. The agent would take the message for the answer, and [Config.MaxSteps] does
//     not count those requests.
//   - Set Usage if the provider counts tokens. Its Input includes the tokens that were read from a
//     cache or written to it, which CacheRead and CacheWrite also show separately.
//
// These rules are for the conversation that it gets:
//
//   - The Native of a message can be that of another provider, so mark your own and ignore the rest.
//   - The log repairs the IDs, names and arguments in Calls, but does not touch Native. So send the
//     calls from Calls. Their IDs can still have characters that your provider refuses.
//   - Earlier messages change when the agent shortens the conversation, and the tools can change too.
//     If the provider binds signed reasoning to what came before it, leave out reasoning that no
//     longer fits.
//   - Each request repeats the conversation. Some providers cache it only if you ask them to.
//
// And these are for errors:
//
//   - If the conversation is too long, return an error that wraps [ErrTooLong]. Do so also if
//     that is only a likely cause: the agent keeps a cut only if the shorter request succeeds.
//   - If the provider objects to the content, return an error that wraps [ErrFiltered].
//   - Any other error ends the turn. So first repeat a request that can succeed later: the provider
//     is busy, has failed, or cannot be reached. SDKs do not repeat a request whose stream has begun,
//     and some repeat none by default.
//   - After the first call of Stream, do not repeat the request, because the user would see the text
//     twice. Return the text so far as a message that is cut off.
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

	once         sync.Once   // for recordCancel
	stopWatching func() bool // undoes watchForCancel; false: the cancel has come first

	// The lock of the agent guards these.
	step    *step // whose calls run
	stopped bool  // by [Agent.Cancel], which also ends a turn that is still paused

	answer string // the last text of the model
	last   count  // of the last request, unless the conversation was shortened since
	warned bool   // that the server cuts the input

	wrongAnswer error // of Approve, which has paused the turn
	recoveries  int   // see [maxRecoveries]
}

// run runs a turn that delivers a message. 0 is none.
func (a *Agent) run(ctx context.Context, message uint64) (answer string, err error) {
	earlierStop := a.lastStop()
	if a.turns.Acquire(ctx, 1) == nil {
		defer a.turns.Release(1)
	}
	if ctx.Err() != nil {
		return "", errors.Join(context.Cause(ctx), a.withdraw(message))
	}
	if message == 0 {
		if a.paused() {
			return "", errPaused
		}
		if a.undoesStop(earlierStop) {
			return "", ErrStopped
		}
		m, err := a.answered()
		if err != nil {
			return "", err
		}
		if m != nil {
			return m.Text(), cutOff(*m)
		}
	}
	a.mu.Lock()
	a.cancelPaused(errors.New("a new message came before the approval"))
	a.mu.Unlock()
	if err := a.endCancelled(ctx); err != nil {
		return "", err
	}
	if err := a.end(ctx, session.EndFailed, "the turn has panicked"); err != nil {
		return "", err
	}
	t := a.newTurn(ctx)
	defer t.leave()
	t.watchForCancel()
	return t.run(func() (session.Message, []tool.Result, error) { return t.nextStep(message) })
}

// newTurn returns the turn that is open in the log, or else the next one. It needs a leave.
func (a *Agent) newTurn(ctx context.Context) *turn {
	t := &turn{Agent: a, stopWatching: func() bool { return true }}
	a.log.View(func(v *session.View) { t.at, _, _ = strings.Cut(v.NextStep(), ".") })
	t.ctx, t.cancel = a.turnContext(ctx)
	return t
}

// watchForCancel lets a cancel of the turn reach the log as soon as it comes.
func (t *turn) watchForCancel() {
	t.stopWatching = context.AfterFunc(t.ctx, func() {
		t.recordCancel()
		t.saveStop(context.Cause(t.ctx))
	})
}

func (t *turn) leave() {
	t.stopWatching() // the cancel below only releases the context
	t.mu.Lock()
	defer t.mu.Unlock()
	t.turn = nil
	t.cancel(nil)
}

// A stepFunc runs a step, and returns the message of the model and the results of its calls.
type stepFunc func() (session.Message, []tool.Result, error)

// run runs first and the steps after it, until the turn ends or pauses.
func (t *turn) run(first stepFunc) (answer string, err error) {
	reason, err := t.steps(first)
	if err == errPaused || t.paused() {
		paused, logErr := t.pause()
		if paused {
			if err != errPaused && t.ctx.Err() != nil { // cancelled before the answers were taken
				err = t.cause(err)
			}
			return t.answer, cmp.Or(logErr, t.log.Sync(), t.wrongAnswer, err)
		}
	}
	if t.ctx.Err() != nil {
		t.recordCancel()
		reason, err = session.EndCancelled, t.cause(err)
	}
	text := ""
	if err != nil {
		text = err.Error()
	}
	return t.answer, errors.Join(err, t.end(t.ctx, reason, text))
}

// cause returns why the turn was cancelled, given the error of its last step. That error counts
// only if it adds the model's last failure to the deadline of the turn.
func (t *turn) cause(stepErr error) error {
	cause := context.Cause(t.ctx)
	withFailure, ok := errors.AsType[*deadline.Error](stepErr)
	if ok && errors.Is(withFailure, cause) { // a model can also have a deadline of its own
		return withFailure
	}
	return cause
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
		case a.hasUndelivered(v):
		case n == 0:
			err = errNothing
		case messages[n-1].Role == session.RoleAssistant:
			answer = &messages[n-1]
		}
	})
	return answer, err
}

// hasUndelivered reports whether a message waits for the next request, and not for a turn of its
// own. It is called with the lock of the agent held.
func (a *Agent) hasUndelivered(v *session.View) bool {
	return slices.ContainsFunc(v.Pending, func(m *session.UserMessage) bool { return !a.asked[m.Seq] })
}

// cutOff returns an error if an answer was cut off.
func cutOff(answer session.Message) error {
	if !answer.CutOff {
		return nil
	}
	reason := cmp.Or(answer.StopReason, "the provider does not say why")
	err := fmt.Errorf("%w (%s)", ErrCutOff, reason)
	switch {
	case emptiedByFilter(answer):
		return fmt.Errorf("%w: %w", err, ErrFiltered)
	case isMalformed(answer):
		return malformed.Mark(err)
	}
	return err
}

// steps runs one step after the other.
func (t *turn) steps(first stepFunc) (session.EndReason, error) {
	m, results, err := first()
	for err == nil {
		steps, failures, postponed := t.progress()
		if postponed {
			return "", errPaused
		}
		ends := len(m.Calls) == 0 || slices.ContainsFunc(results, func(r tool.Result) bool { return r.EndsTurn })
		if ends {
			ends = t.close()
		}
		switch {
		case t.ctx.Err() != nil:
			return session.EndCancelled, nil
		case ends && len(m.Calls) == 0 && m.CutOff:
			return session.EndCutOff, cutOff(m)
		case ends:
			return session.EndDone, nil
		case t.config.MaxSteps > 0 && steps >= t.config.MaxSteps:
			return session.EndLimit, fmt.Errorf("%w: %d steps", ErrLimit, steps)
		case failures > 0 && failures == t.config.MaxFailures:
			return session.EndLimit, fmt.Errorf("%w: every call of the last %d steps has failed", ErrLimit, failures)
		}
		m, results, err = t.nextStep(0)
	}
	return session.EndFailed, err
}

// progress returns how many steps the turn has, in how many of the last ones every call has failed,
// and whether a call is postponed. It reads the log, so that the limits hold across a pause.
func (t *turn) progress() (steps, failures int, postponed bool) {
	succeeded := func(c *session.Call) bool { return !c.Result.IsError }
	t.log.View(func(v *session.View) {
		all := v.CurrentTurn().Steps
		steps = len(all)
		postponed = slices.ContainsFunc(lastStep(v).Calls, (*session.Call).Postponed)
		for _, s := range slices.Backward(all) {
			if failures >= t.config.MaxFailures || len(s.Calls) == 0 || slices.ContainsFunc(s.Calls, succeeded) {
				break
			}
			failures++
		}
	})
	return steps, failures, postponed
}

// nextStep asks the model and runs its calls. It delivers a message of [Agent.Ask]; 0 is none.
func (t *turn) nextStep(message uint64) (session.Message, []tool.Result, error) {
	s, err := t.request(message)
	if err != nil || t.ctx.Err() != nil {
		return session.Message{}, nil, cmp.Or(err, t.ctx.Err())
	}
	hasNewTask := message != 0
	m, err := t.generate(s, hasNewTask)
	if err != nil {
		return m, nil, err
	}
	t.answer = m.Text()
	results, err := s.run(m.Calls)
	return m, results, err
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
	return t.newStep(e.At), err
}

// newStep is called with the lock of the agent held.
func (t *turn) newStep(at string) *step {
	return &step{turn: t, at: at, limit: cmp.Or(t.limit, DefaultLimit)}
}

// generate asks the model.
func (t *turn) generate(s *step, hasNewTask bool) (session.Message, error) {
	r := Request{Tools: t.config.Tools.List(), Stream: t.config.Stream}
	if r.Stream == nil {
		r.Stream = func(string) {}
	}
	m, err := s.askOrRecover(r, hasNewTask)
	if err != nil {
		return m, err
	}
	m.Role, m.Results = session.RoleAssistant, nil
	if m.CutOff {
		m.Calls = slices.Clone(m.Calls)
		withdrawn := withdrawsCalls(m.StopReason)
		for i, c := range m.Calls {
			// A server can interleave the pieces of calls, so any of them can be incomplete.
			whole := strings.HasPrefix(strings.TrimSpace(c.Arguments), "{") && json.Valid([]byte(c.Arguments))
			m.Calls[i].CutOff = c.CutOff || withdrawn || !whole || i == len(m.Calls)-1
		}
	}
	_, err = t.log.Append(session.Event{Type: session.Responded, At: s.at, Message: &m})
	return m, err
}

// withdrawsCalls reports whether a message that ends for this reason is refused or filtered. Only
// [tool.ParseCalls] knows the reasons, so it is asked about the first of two whole calls.
func withdrawsCalls(reason string) bool {
	if strings.Contains(reason, " ") { // the text of an error can mention a filter for any reason
		return false
	}
	const call = `{"type":"tool_use","name":"f","input":{}}`
	calls, err := tool.ParseCalls(fmt.Appendf(nil, `{"stop_reason":%q,"content":[%s,%[2]s]}`, reason, call))
	return err == nil && calls[0].CutOff
}
