package web

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/keywave-go/keywave/harness/internal/outcome"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// An update contains the beginnings of texts, up to so many bytes.
const (
	maxText    = 200
	maxMessage = 4000 // for messages of the user or the model
)

// A node describes a turn, a step or a call in an update, without the nodes below it. Its long texts come from serveDetails when
// the user opens it.
type node struct {
	At       string            `json:"at"`                // see [session.Event]
	Name     string            `json:"name,omitempty"`    // of the tool
	Text     string            `json:"text,omitempty"`    // of the user, of the model, or the subject of a call
	Args     string            `json:"args,omitempty"`    // of a call without a subject; not for the title, which browsers keep
	Waiting  int64             `json:"waiting,omitempty"` // since when
	Wait     *session.Wait     `json:"wait,omitempty"`    // the last one
	Asked    int64             `json:"asked,omitempty"`
	Question string            `json:"question,omitempty"`
	Answered int64             `json:"answered,omitempty"`
	Started  int64             `json:"started,omitempty"`
	Settled  int64             `json:"settled,omitempty"` // also: the turn ended, or the model answered
	Outcome  string            `json:"outcome,omitempty"` // of a step or a call: done, returned (not committed yet), failed or stopped
	Reason   session.EndReason `json:"reason,omitempty"`  // of a turn
	Error    string            `json:"error,omitempty"`
	Exit     string            `json:"exit,omitempty"`   // of a command that has failed, such as "exit code 1"
	Lines    string            `json:"lines,omitempty"`  // the last ones of a command, or a tool's last report
	Size     string            `json:"size,omitempty"`   // of the change to a file, whose diff serveDiff sends
	Notice   string            `json:"notice,omitempty"` // about a step
}

// newNode returns the node of a turn, a step or a call.
func newNode(part any) node {
	switch part := part.(type) {
	case *session.Turn:
		n := node{At: part.At, Started: ms(part.Started), Settled: ms(part.Ended), Reason: part.Reason}
		n.Error = cut(part.Text, maxMessage)
		if all := part.Steps[0].Told; len(all) > 0 {
			n.Text = cut(content(all[len(all)-1].Content), maxMessage)
		}
		return n
	case *session.Step:
		n := node{At: part.At, Started: ms(part.Requested), Settled: ms(part.Responded)}
		if part.Message != nil {
			n.Text, n.Outcome = cut(content(part.Message.Content), maxMessage), "done"
		}
		return n
	case *session.Call:
		return callNode(part)
	}
	return node{}
}

func callNode(c *session.Call) node {
	n := node{
		At: c.At, Name: cut(c.Name, maxText), Text: cut(session.Subject(c.Call), maxText), Question: cut(c.Question, maxText),
		Asked: ms(c.Asked), Answered: ms(c.Answered), Started: ms(c.Started), Settled: ms(c.Settled),
	}
	if n.Text == "" {
		n.Args = outcome.ShortArguments(c.Arguments)
	}
	if len(c.Waits) > 0 {
		last := c.Waits[len(c.Waits)-1]
		n.Waiting = ms(c.Waits[0].From)
		n.Wait = &session.Wait{Text: cut(last.Text, maxText), Call: last.Call, Key: cut(last.Key, maxText)}
	}
	if n.Asked != 0 && n.Answered == 0 {
		n.Answered = n.Started // "always" for another call can make a postponed question needless
	}
	if c.Postponed() {
		n.Settled = 0
		n.Wait = &session.Wait{Text: "the approval of an earlier call"} // unless it has a question
		return n
	}
	if c.External && n.Started == 0 && c.Result != nil && c.Result.Code.MayHaveRun() {
		n.Started = n.Asked // it has no body, and its work began when it was handed out
	}
	o := outcome.Of(c)
	n.Exit, n.Lines = o.Exit, strings.Join(o.Lines, "\n")
	if o.Change != nil {
		n.Size = o.Change.Size()
	}
	if c.Result == nil {
		n.Lines = cmp.Or(n.Lines, cut(c.Progress, maxText))
		return n
	}
	n.Outcome = "done"
	if c.Committed.IsZero() {
		n.Outcome = "returned"
	}
	if o.Exit != "" {
		n.Outcome = "failed"
	}
	if c.Result.IsError {
		n.Outcome, n.Error = "failed", cut(content(c.Result.Content), maxText)
	}
	if slices.Contains([]tool.Code{tool.Interrupted, tool.Cancelled, tool.NotRun}, c.Result.Code) {
		n.Outcome = "stopped"
	}
	return n
}

func ms(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}

func content(blocks []tool.Block) string { return tool.Result{Content: blocks}.Text() }

// cut returns the beginning of a long text.
func cut(s string, most int) string {
	if len(s) <= most {
		return s
	}
	return strings.ToValidUTF8(s[:most], "") + "…"
}
