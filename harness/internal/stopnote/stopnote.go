// Package stopnote has the note with which the commands tell a model that a person has stopped its
// task. That task stays in the conversation, so the model would otherwise do it with the next one.
//
// The commands store the note instead of cancelling with harness.ErrStopped, because their older
// logs have such notes, and need the answers to them too.
package stopnote

import (
	"slices"

	"github.com/keywave-go/keywave/harness/internal/stopwords"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// Text is the note.
const Text = stopwords.Note

// causes are what a log records for Ctrl+C, in a conversation and during a single task. A turn is
// also cancelled by a shutdown or an outage, which say nothing about the person's wishes.
var causes = []string{"the user pressed Ctrl+C", "interrupt signal received"}

// Is reports whether a message is the note, which a log stores as if the person had written it.
func Is(content []tool.Block) bool { return len(content) == 1 && content[0].Text == Text }

// IsDue reports whether a person has stopped the last turn, and the log has no note about it yet.
func IsDue(v *session.View) bool {
	if len(v.Turns) == 0 {
		return false
	}
	last := v.Turns[len(v.Turns)-1]
	isNote := func(m *session.UserMessage) bool { return Is(m.Content) }
	return slices.Contains(causes, last.Text) && !slices.ContainsFunc(v.Pending, isNote)
}
