package harness_test

import (
	"context"
	"fmt"
	"log"
	"slices"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// forgetful returns a model that reads only the latest turns, of up to limit tokens together.
// Leave room in the context for the system prompt, the tools and the answer.
//
// It keeps no state, so all conversations can share it, and a restart changes nothing.
func forgetful(model harness.Model, limit int) harness.Model {
	return func(ctx context.Context, r harness.Request) (session.Message, error) {
		var kept [][]session.Message
		size := 0
		for _, turn := range turnsOf(r.Messages) {
			kept = append(kept, turn)
			size += estimateTokens(turn...)
			if size <= limit {
				continue
			}
			// Each drop costs the provider's cache, so it must make room for many turns.
			// The last two stay, because the user may be answering a question of the model.
			for size > limit/2 && len(kept) > 2 {
				size -= estimateTokens(kept[0]...)
				kept = kept[1:]
			}
		}
		r.Messages = slices.Concat(kept...)
		r.Messages[0] = withoutOldParts(r.Messages[0], limit)
		return model(ctx, r)
	}
}

// turnsOf splits a conversation after each answer of the model. It does not split after results,
// where a message of the user can be a note about the current task. So a turn that a tool has
// ended stays with the next one.
func turnsOf(messages []session.Message) [][]session.Message {
	var turns [][]session.Message
	start := 0
	for i := 1; i < len(messages); i++ {
		if messages[i-1].Role == session.RoleAssistant && messages[i].Role == session.RoleUser {
			turns = append(turns, messages[start:i])
			start = i
		}
	}
	return append(turns, messages[start:])
}

// withoutOldParts is for a conversation in which the agent has left out old steps. The user's
// messages between those then arrive as one, which has no turns to drop.
func withoutOldParts(m session.Message, limit int) session.Message {
	const keep = 20 // enough for the current question, with its notes and attachments
	if len(m.Content) <= keep || estimateTokens(m) <= limit {
		return m
	}
	gap := tool.Text("[Earlier messages are left out.]").Content
	m.Content = append(gap, m.Content[len(m.Content)-keep:]...)
	return m
}

// estimateTokens errs on the high side for English. Use your model's tokenizer if you have it.
func estimateTokens(messages ...session.Message) int {
	const bytesPerToken, perMessage, perFile = 3, 10, 1500
	total := 0
	for _, m := range messages {
		total += perMessage + len(m.Native)/bytesPerToken
		for _, call := range m.Calls {
			total += perMessage + len(call.Arguments)/bytesPerToken
		}
		blocks := slices.Clone(m.Content)
		for _, result := range m.Results {
			blocks = append(blocks, result.Content...)
		}
		for _, b := range blocks {
			total += (len(b.Text) + len(b.JSON)) / bytesPerToken
			if b.File != nil {
				total += perFile
			}
		}
	}
	return total
}

// A chat can last for ever if its model forgets old turns. Leave Config.Window at 0, because the
// agent would measure the whole conversation. This has a price:
//
//   - The model also forgets what the user has asked for or refused in those turns.
//   - Each drop costs the provider's cache, and the thinking that Claude has stored.
//   - The log keeps growing, and gets warnings that the server seems to cut the input.
//   - The last two turns can exceed the limit, and so can a series of turns that tools have ended.
//     The agent shortens those only if the server refuses them, so set a Budget for results.
func Example_endlessChat() {
	model := func(_ context.Context, r harness.Request) (session.Message, error) {
		return session.Message{Content: tool.Text("I recall " + r.Messages[0].Text()).Content}, nil
	}
	ctx := context.Background()
	agent, err := harness.New(ctx, session.OpenMemory(), harness.Config{Model: forgetful(model, 80)})
	if err != nil {
		log.Fatal(err)
	}
	for _, day := range []string{"Monday", "Tuesday", "Wednesday", "Thursday", "Friday"} {
		fmt.Println(agent.Ask(ctx, day))
	}
	// Output:
	// I recall Monday <nil>
	// I recall Monday <nil>
	// I recall Monday <nil>
	// I recall Tuesday <nil>
	// I recall Wednesday <nil>
}
