package harness

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// end ends the last turn in the log, if it is open. Calls without a result get one, and none runs again.
func (a *Agent) end(ctx context.Context, reason session.EndReason, text string) error {
	at := ""
	a.log.View(func(v *session.View) {
		t := v.CurrentTurn()
		if t == nil {
			return
		}
		at = t.At
		if reason == session.EndInterrupted && !t.Cancelled.IsZero() {
			reason = session.EndCancelled
		}
	})
	if at == "" {
		return nil
	}
	if err := a.finishCalls(ctx); err != nil {
		return fmt.Errorf("results of turn %s: %w", at, err)
	}
	if _, err := a.log.Append(session.Event{Type: session.Ended, At: at, Reason: reason, Text: text}); err != nil {
		return err
	}
	return a.log.Sync()
}

// endCancelled ends the last turn in the log, if it is open and has been cancelled.
func (a *Agent) endCancelled(ctx context.Context) error {
	cancelled := false
	a.log.View(func(v *session.View) {
		t := v.CurrentTurn()
		cancelled = t != nil && !t.Cancelled.IsZero()
	})
	if !cancelled {
		return nil
	}
	return a.end(ctx, session.EndCancelled, "")
}

// finishCalls commits a final result for each call of the last step that lacks one.
func (a *Agent) finishCalls(ctx context.Context) error {
	s := &step{turn: &turn{Agent: a}}
	var (
		calls     []tool.Call
		results   []tool.Result
		final     []bool
		postponed bool
	)
	a.log.View(func(v *session.View) {
		last := lastStep(v)
		s.at = last.At
		for _, c := range last.Calls {
			calls = append(calls, c.Call)
			results = append(results, outcome(c, v.Damaged))
			final = append(final, !c.Committed.IsZero() && !c.Postponed())
			postponed = postponed || c.Postponed()
		}
	})
	if postponed {
		if err := s.take(); err != nil {
			return err
		}
	}
	// Final results can follow postponed ones, so each run of open calls is finished by itself.
	ctx = context.WithValue(ctx, stepKey{a}, s)
	for first := slices.Index(final, false); first >= 0; first = slices.Index(final, false) {
		end := first
		for ; end < len(calls) && !final[end]; end++ {
			final[end] = true
		}
		finished, err := a.pipeline.Finish(ctx, a.config.Tools, calls[:end], results[:end], first)
		if err != nil {
			return err
		}
		copy(results, finished)
	}
	return nil
}

// outcome returns the result of a call that nobody works on any more.
func outcome(c *session.Call, damaged bool) tool.Result {
	switch {
	case c.Result != nil && !c.Postponed():
		return *c.Result
	case c.External && c.Refusal == nil:
		return tool.Result{Code: tool.Interrupted}
	case c.Postponed() && c.Result.Pending.Question != "" && !damaged:
		return tool.Result{Code: tool.ApprovalUnavailable}
	case c.Started.IsZero() && !damaged: // a damaged log may have lost the start
		return tool.Result{Code: tool.NotRun}
	case len(c.Calls) == 0:
		return tool.Result{Code: tool.Interrupted}
	}
	const most = 100 // lines; a program can make thousands of calls
	lines := listCalls(c.Calls, "")
	if n := len(lines); n > most {
		lines = slices.Replace(lines, most/2, n-most/2, fmt.Sprintf("(%d calls are not listed)", n-most))
	}
	r := tool.Text(c.Name + " was interrupted while it ran. The log has these calls of it:\n" +
		strings.Join(lines, "\n") +
		"\nThere may be more. Any call that is not done may have had an effect: check before you try again.")
	r.Code = tool.Interrupted
	return r
}

// listCalls returns a line for each call that a body has made. Their starts are not saved before
// they run, so only a result proves that one has not run.
func listCalls(calls []*session.Call, indent string) (lines []string) {
	for i, c := range calls {
		state := "done"
		switch {
		case c.Result == nil && c.Started.IsZero():
			state = "may have started"
		case c.Result == nil:
			state = "started, no result"
		case !c.Result.Code.MayHaveRun():
			state = "not run"
		case c.Result.IsError:
			state = "failed"
		}
		subject := cmp.Or(session.Subject(c.Call), c.Arguments)
		lines = append(lines, fmt.Sprintf("%s%d. %.64s %.120q: %s", indent, i+1, c.Name, subject, state))
		lines = append(lines, listCalls(c.Calls, indent+"  ")...)
	}
	return lines
}
