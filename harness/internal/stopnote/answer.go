package stopnote

import (
	"context"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/stopwords"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// Answered returns a model whose requests have an answer of the assistant between each note and
// the user's next message. The log does not get these answers.
func Answered(model harness.Model) harness.Model {
	return func(ctx context.Context, r harness.Request) (session.Message, error) {
		var messages []session.Message
		for _, m := range r.Messages {
			messages = append(messages, splitAtNotes(m)...)
		}
		r.Messages = messages
		return model(ctx, r)
	}
}

// splitAtNotes takes apart what the log has joined into one message of the user.
func splitAtNotes(m session.Message) (parts []session.Message) {
	if m.Role != session.RoleUser {
		return []session.Message{m}
	}
	answer := session.Message{Role: session.RoleAssistant, Content: tool.Text(stopwords.Answer).Content}
	start := 0
	// A note at the end gets no answer: servers refuse a request that ends with one, or continue it.
	for next := 1; next < len(m.Content); next++ {
		if m.Content[next-1].Text == Text {
			stopped := session.Message{Role: m.Role, Content: m.Content[start:next]}
			parts = append(parts, stopped, answer)
			start = next
		}
	}
	m.Content = m.Content[start:]
	return append(parts, m)
}

// IsAnswer reports whether a message of the assistant was added by [Answered], by
// [session.View.Messages], or by a host that does the same. No server has sent it.
func IsAnswer(m session.Message) bool { return m.StopReason == "" && m.Text() == stopwords.Answer }
