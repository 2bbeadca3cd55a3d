package session

import (
	"slices"

	"github.com/keywave-go/keywave/harness/internal/stopwords"
	"github.com/keywave-go/keywave/tool"
)

// nextTask returns the index of the message that begins a new task, among those that the first
// request after a stopped turn delivers. It returns -1 if there is no new task.
func nextTask(stopped *Turn, told []*UserMessage) int {
	isNewer := func(m *UserMessage) bool { return m.Seq > stopped.cancelSeq }
	note := slices.IndexFunc(told, isStopNote)
	first := slices.IndexFunc(told, isNewer)
	switch {
	case note >= 0:
		first = note + 1
	case first < 0: // the last one can be a new task that has waited for the stopped turn
		first = max(0, len(told)-1)
	}
	// Servers refuse a request that ends with an answer, or continue that answer.
	hasContent := func(m *UserMessage) bool { return len(withoutEmpty(m.Content)) > 0 }
	if !slices.ContainsFunc(told[first:], hasContent) {
		return -1
	}
	return first
}

// isStopNote reports whether a host has stored the note of a stop as a message of its own.
func isStopNote(m *UserMessage) bool {
	return len(m.Content) == 1 && m.Content[0].Text == stopwords.Note
}

// endStoppedTask adds the note of a stop and its answer, after the messages that were stopped too.
func (c *conversation) endStoppedTask(before []*UserMessage) {
	if !slices.ContainsFunc(before, isStopNote) {
		c.user(tool.Block{Text: stopwords.Note})
	}
	answer := Message{Role: RoleAssistant, Content: tool.Text(stopwords.Answer).Content}
	c.messages = append(c.messages, answer)
}
