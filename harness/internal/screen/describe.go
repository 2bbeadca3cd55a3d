package screen

import (
	"fmt"
	"strings"

	"github.com/keywave-go/keywave/harness/internal/command"
	"github.com/keywave-go/keywave/harness/internal/outcome"
	"github.com/keywave-go/keywave/harness/session"
)

// status describes how long a call has run, or that it has failed.
func status(c *session.Call) string {
	o := outcome.Of(c)
	switch {
	case c.Result != nil && c.Result.Code != "":
		return "  " + command.Line(string(c.Result.Code))
	case c.Result != nil && c.Result.IsError:
		return "  failed"
	case o.Exit != "":
		return "  " + o.Exit + ", " + short(c.Settled.Sub(c.Started))
	case o.Change != nil:
		return "  " + o.Change.Size() + ", " + short(c.Settled.Sub(c.Started))
	case c.Result != nil && !c.Started.IsZero():
		return "  " + short(c.Settled.Sub(c.Started))
	case c.Result != nil && c.External:
		return "  " + short(c.Settled.Sub(c.Asked))
	case c.Progress != "" && len(o.Lines) == 0:
		return "  runs: " + command.Line(c.Progress)
	case !c.Started.IsZero():
		return "  runs"
	}
	return "  waits"
}

// failure returns the first line of an error result, which can be long.
func failure(c *session.Call) string {
	if c.Result == nil || !c.Result.IsError || c.Postponed() {
		return ""
	}
	text := strings.TrimSpace(c.Result.Text())
	first, _, _ := strings.Cut(text, "\n")
	isRefusal := !c.Result.Code.MayHaveRun() && strings.HasSuffix(text, refusalEnd)
	if isRefusal && strings.Contains(first, " (") {
		return shortRefusal(text)
	}
	return failureLine(strings.TrimSuffix(first, " It returned:"))
}

func failureLine(text string) string { return fmt.Sprintf("%.300s", command.Line(text)) }

// refusalEnd follows the reason why a call was not run. A log has that reason only within this text.
const refusalEnd = "). Nothing was done."

// shortRefusal cuts the reason in a refusal instead of its end, so that it remains a whole sentence.
func shortRefusal(text string) string {
	start := strings.TrimSuffix(text, refusalEnd)
	first, _, hasMoreLines := strings.Cut(start, "\n")
	first = strings.TrimSuffix(first, "\r")
	line := failureLine(first)
	switch {
	case hasMoreLines && strings.HasSuffix(line, "."):
		line = strings.TrimSuffix(line, ".")
	case hasMoreLines || line != command.Line(first):
		line += "…"
	}
	return line + refusalEnd
}

func failed(c *session.Call) bool {
	return c.Result != nil && c.Result.IsError || outcome.Of(c).Exit != ""
}

// output returns the error of a call, and the last lines of a command.
func output(c *session.Call) string {
	if reason := failure(c); reason != "" {
		return indent("error: "+reason) + lastLines(c)
	}
	return lastLines(c)
}

func lastLines(c *session.Call) (text string) {
	for _, line := range outcome.LastLines(c) {
		text += indent("│ " + line)
	}
	return text
}

// diff returns the change that a call has made to a file.
func diff(c *session.Call) string {
	if change := outcome.Of(c).Change; change != nil {
		return indent(change.Diff)
	}
	return ""
}

func details(c *session.Call) string { return output(c) + diff(c) }

// indent returns printable lines that cannot be taken for the row of a call.
func indent(text string) string {
	var b strings.Builder
	for line := range strings.Lines(command.Printable(text)) {
		b.WriteString("    " + strings.TrimSuffix(line, "\n") + "\n")
	}
	return b.String()
}

// Notice returns a line about something that an agent has decided or noticed.
func Notice(n session.Notice) string {
	if n.Type == session.Warned {
		return "warning: " + command.Line(n.Text)
	}
	return command.Line(n.Text)
}

// notices returns the lines about a step, or about the session if at is empty.
func notices(v *session.View, at string) (lines []string) {
	for _, n := range v.Notices {
		if n.At == at {
			lines = append(lines, Notice(n)+"\n")
		}
	}
	return lines
}

// openQuestions returns the calls that wait for a late approval, with the ids of their questions.
func openQuestions(v *session.View) string {
	var b strings.Builder
	for _, q := range v.Questions() {
		b.WriteString("waits for approval: " + labelIn(v.Dir, q.Call))
		if q.Reason != "" {
			b.WriteString(" (" + command.Line(q.Reason) + ")")
		}
		b.WriteString("\n" + indent("arguments "+exactLine(q.Call.Arguments)))
		b.WriteString(indent("question " + q.ID))
	}
	return b.String()
}

// Tokens says how many tokens a session has used. It is empty if the provider has counted none.
func Tokens(v *session.View) string {
	all, last := outcome.Tokens(v.Turns...)
	if all == (session.Usage{}) {
		return ""
	}
	return fmt.Sprintf("tokens: %d in, %d out; %d in the last request", all.Input, all.Output, last.Input)
}
