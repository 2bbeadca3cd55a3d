package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness/internal/hooks"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// A step runs the calls of one message and records them.
type step struct {
	*turn
	at    string // see [session.Event]
	limit int    // see [Config.Limit]
	lane  *tool.Lane

	tenant string // set with grants
	grants *hooks.Grants
}

// A stepKey finds the step of an agent in a context. Each agent has its own, because the tools of one can ask another.
type stepKey struct{ *Agent }

// CallScoped makes [exec.Detach] hide the step, so that detached work can ask the agent.
func (stepKey) CallScoped() {}

// stepOf returns the step of the agent that a context belongs to, or nil.
func (a *Agent) stepOf(ctx context.Context) *step {
	s, _ := ctx.Value(stepKey{a}).(*step)
	return s
}

// run runs the calls of the model and returns their results. After an error, some calls have no result.
func (s *step) run(calls []tool.Call) ([]tool.Result, error) {
	if len(calls) == 0 {
		return nil, nil
	}
	return s.inLane(len(calls), func(lane *tool.Lane, done func(int, tool.Result)) error {
		_, err := lane.Submit(calls, done)
		return err
	})
}

// inLane opens a lane, lets submit add n calls to it, and waits for their results.
func (s *step) inLane(n int, submit func(lane *tool.Lane, done func(int, tool.Result)) error) ([]tool.Result, error) {
	ctx := context.WithValue(s.ctx, stepKey{s.Agent}, s)
	if err := s.findGrants(ctx); err != nil {
		return nil, err
	}
	lane, err := s.pipeline.Open(ctx, s.config.Tools, append([]exec.Option{exec.Limit(s.limit)}, s.options...)...)
	if err != nil {
		return nil, err
	}
	results := make([]tool.Result, 0, n)
	err = submit(lane, func(_ int, r tool.Result) { results = append(results, r) })
	s.mu.Lock()
	s.lane, s.turn.step = lane, s // for CancelCall
	s.mu.Unlock()
	err = cmp.Or(err, lane.Close())
	if errors.Is(err, tool.ErrPending) {
		s.wrongAnswer = err
	}
	if len(results) == n {
		return results, nil // after a cancel or an abandoned body as well
	}
	return nil, err
}

// observe records an event of a call, and then passes it to the observer of the host.
func (a *Agent) observe(ctx context.Context, e tool.Event) error {
	if err := a.stepOf(ctx).record(e); err != nil {
		return fmt.Errorf("session log: %w", err)
	}
	if p := a.config.Pipeline; p != nil && p.Observe != nil {
		return p.Observe(ctx, e)
	}
	return nil
}

// record adds an event of a call to the log.
func (s *step) record(e tool.Event) error {
	if s.ctx != nil && s.ctx.Err() != nil {
		s.recordCancel() // before the results that it changes
	}
	at := s.place(e.Call)
	if e.Call.Parent != nil {
		known := false
		s.log.View(func(v *session.View) { known = v.Call(at) != nil })
		if !known {
			if _, err := s.log.Append(session.Event{Type: session.Called, At: at, Time: e.Time, Call: &e.Call.Call}); err != nil {
				return err
			}
		}
	}
	record := session.Event{Type: session.Type(e.Stage), At: at, Time: e.Time}
	switch e.Stage {
	case tool.Waiting:
		record.Wait = wait(at, e.Wait)
	case tool.Asked:
		record.Text, record.External = e.Ask.Reason, e.Ask.External
	case tool.Answered:
		if s.refusalIsLogged(at) {
			return nil
		}
		s.describeAnswer(&record, e)
	case tool.Progressed:
		record.Text = e.Text
	case tool.Settled, tool.Committed:
		record.Result = &e.Result
		if e.Call.Parent != nil {
			r := shorten(e.Result)
			record.Result = &r
		}
	}
	_, err := s.log.Append(record)
	begins := e.Stage == tool.Started || record.External
	if err != nil || !begins || e.Call.Parent != nil { // after a crash, it is enough to know that the parent has started
		return err
	}
	return s.log.Sync()
}

// maxText is how many bytes the log keeps of each text in the result of a call that a body has made. The body gets all of it, and
// its own result says what matters.
const maxText = 64 << 10

func shorten(r tool.Result) tool.Result {
	if len(r.Value) > maxText {
		r.Value = nil
	}
	r.Content = slices.Clone(r.Content)
	for i, b := range r.Content {
		if text := b.Text + string(b.JSON); len(text) > maxText {
			r.Content[i] = tool.Block{Text: fmt.Sprintf("%s… (%d more bytes)", strings.ToValidUTF8(text[:maxText], ""), len(text)-maxText)}
		}
	}
	return r
}

// place returns the place of a call in the session.
func (s *step) place(c *tool.Invocation) string {
	parent := s.at
	if c.Parent != nil {
		parent = s.place(c.Parent)
	}
	return parent + "." + strconv.Itoa(c.Index+1)
}

// wait describes what the call at a place waits for.
func wait(at string, w exec.Wait) *session.Wait {
	out := &session.Wait{Text: w.String(), Permit: w.For == exec.WaitPermit}
	switch w.For {
	case exec.WaitCall:
		out.Call = at[:strings.LastIndexByte(at, '.')+1] + strconv.Itoa(w.Call.Call+1)
		out.Key = sharedKey(w.Call.Mine, w.Call.Other)
	case exec.WaitDomain:
		out.Key = sharedKey(w.Block.Mine, w.Block.Other)
		out.Process = w.Block.Process
	}
	return out
}

// sharedKey returns the key that two conflicting claims have in common. If one of them is for a tree, the other key is below it.
func sharedKey(a, b plan.Claim) string {
	if len(a.Key) > len(b.Key) {
		return a.Key
	}
	return b.Key
}
