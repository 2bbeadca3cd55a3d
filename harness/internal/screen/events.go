package screen

import (
	"fmt"
	"io"
	"iter"
	"strings"
	"time"

	"github.com/keywave-go/keywave/harness/internal/command"
	"github.com/keywave-go/keywave/harness/internal/stopnote"
	"github.com/keywave-go/keywave/harness/session"
)

// A Printer prints the events of a session one by one.
type Printer struct {
	After     uint64 // the events up to this one are not printed
	JSON      bool
	Arguments bool // print the arguments of each call when it starts
	ForLog    bool // name the calls as [Draw] does
}

// Print prints events, which begin with the first one of a log, and returns how many it has read.
func (p Printer) Print(w io.Writer, events iter.Seq2[session.Event, error]) (uint64, error) {
	var v session.View
	for e, err := range events {
		if err == nil {
			err = v.Add(e)
		}
		switch {
		case err != nil || e.Seq <= p.After:
		case p.JSON:
			err = command.WriteJSON(w, e)
		default:
			err = printAt(w, e.Time, p.describe(&v, e))
			if err == nil && e.Damage != "" {
				err = printAt(w, e.Time, "warning: "+e.Damage)
			}
		}
		if err != nil {
			return v.Seq, err
		}
	}
	return v.Seq, nil
}

func printAt(w io.Writer, t time.Time, text string) (err error) {
	if text != "" {
		_, err = fmt.Fprintln(w, t.Local().Format(time.TimeOnly), command.Printable(strings.TrimSuffix(text, "\n")))
	}
	return err
}

// describe returns a line about an event, with details below it, or "" if people need not know.
func (p Printer) describe(v *session.View, e session.Event) string {
	switch {
	case e.Type == session.Told && !stopnote.Is(e.Message.Content):
		return "user: " + e.Message.Text()
	case e.Type == session.Responded && e.Message.Text() != "":
		return "model: " + e.Message.Text()
	case e.Type == session.Warned || e.Type == session.Shortened:
		return Notice(session.Notice{Type: e.Type, Text: e.Text})
	case e.Type == session.Paused:
		return openQuestions(v)
	case e.Type == session.Ended:
		return turnEnded(e.Reason, e.Text) + "\n" + indent(Tokens(v))
	}
	call := v.Call(e.At)
	if call == nil {
		return ""
	}
	label := labelIn
	if p.ForLog {
		label = logLabel
	}
	name := e.At + " " + label(v.Dir, call.Call)
	switch e.Type {
	case session.Waiting:
		if e.Wait != nil && e.Wait.Permit { // most often for microseconds
			return ""
		}
		return name + " waits" + waited(call)
	case session.Started:
		if p.Arguments {
			return command.Line(e.At + " " + call.Name + " " + string(call.Arguments))
		}
		return name + " runs"
	case session.Progressed:
		if lines := lastLines(call); lines != "" {
			return name + ":\n" + lines
		}
		return name + ": " + command.Line(e.Text)
	case session.Settled:
		if call.Postponed() {
			return name + " is pending"
		}
		text := name + " has returned" + status(call)
		if reason := failure(call); reason != "" {
			text += ": " + reason
		}
		return text + "\n" + lastLines(call) + diff(call)
	}
	return ""
}
