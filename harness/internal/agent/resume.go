package agent

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/harness/internal/screen"
	"github.com/keywave-go/keywave/harness/internal/stopnote"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// view returns what f finds in a log.
func view[T any](log *session.Log, f func(*session.View) T) (found T) {
	log.View(func(v *session.View) { found = f(v) })
	return found
}

func lastSeq(v *session.View) uint64 { return v.Seq }

// Empty reports whether nothing was ever said in a session.
func Empty(log *session.Log) bool {
	return view(log, func(v *session.View) bool { return len(v.Turns)+len(v.Pending) == 0 })
}

// enter records the directory in the log. If the session has worked in another one, what the model
// knows of the files is wrong, so a person must agree. An old log records no directory, and then
// the person only gets a note.
func (h *Host) enter(ctx context.Context, log *session.Log) error {
	here, there := h.setup.Place, view(log, func(v *session.View) string { return v.Dir })
	switch {
	case here == there:
		return nil
	case view(log, func(v *session.View) bool { return len(v.Turns) == 0 }):
	case there == "":
		h.Screen.Note("The log does not say where the session has worked. It continues in " + here + ".")
	case h.flags.Moved:
		h.Screen.Note(fmt.Sprintf("The session has worked in %s, and continues in %s.", there, here))
	case !h.Screen.Confirm(ctx, fmt.Sprintf("The session has worked in %s. Continue it in %s?", there, here)):
		return fmt.Errorf("the session has worked in %s; to continue it in %s, add --moved", there, here)
	}
	_, err := log.Append(session.Event{Type: session.Entered, Dir: here})
	return err
}

// restore tells the file tools which versions of files the model has seen, so that it cannot
// overwrite what a person has changed since.
func (h *Host) restore(v *session.View) {
	began := h.created
	if len(v.Turns) > 0 && v.Turns[0].Started.Before(began) {
		began = v.Turns[0].Started
	}
	h.files.ProtectUnseen(began)
	var restore func(calls []*session.Call)
	restore = func(calls []*session.Call) {
		for _, c := range calls {
			restore(c.Calls)
			if c.Result != nil {
				h.files.Restore(c.Call, *c.Result)
			}
		}
	}
	for _, t := range v.Turns {
		for _, s := range t.Steps {
			restore(s.Calls)
		}
	}
}

// recap says which session is continued, and what was noticed when its log was opened.
func (h *Host) recap(v *session.View) (notes []string) {
	for _, n := range v.Notices {
		if n.At == "" && !n.Time.Before(h.created) {
			notes = append(notes, screen.Notice(n))
		}
	}
	if len(v.Turns) == 0 {
		return notes
	}
	task := ""
	for _, turn := range slices.Backward(v.Turns) { // a turn that was continued has no task of its own
		for _, told := range turn.Steps[0].Told {
			if stopnote.Is(told.Content) {
				continue
			}
			task += " " + strings.Join(strings.Fields(tool.Result{Content: told.Content}.Text()), " ")
		}
		if task != "" {
			break
		}
	}
	last := v.Turns[len(v.Turns)-1]
	return append(notes, fmt.Sprintf("Continues the session of %s. Its last turn (%s):%.200s",
		last.Started.Local().Format("2 January 15:04"), cmp.Or(last.Reason, session.EndInterrupted), task))
}

// A task is the work of one turn. It stays until that has ended, also if the log is opened again.
type task struct {
	text  string // empty: continue the last turn
	after uint64 // the last event before it
}

// needsTelling reports whether the log lacks the message. After an outage, only the log knows
// whether it was saved.
func (t *task) needsTelling(v *session.View) bool {
	told := slices.Clone(v.Pending)
	for _, turn := range v.Turns {
		told = append(told, turn.Steps[0].Told...)
	}
	return t.text != "" && !slices.ContainsFunc(told, func(m *session.UserMessage) bool {
		return m.Seq > t.after && tool.Result{Content: m.Content}.Text() == t.text
	})
}
