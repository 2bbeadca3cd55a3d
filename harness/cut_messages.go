package harness

import (
	"cmp"
	"maps"
	"slices"

	"github.com/keywave-go/keywave/harness/session"
)

// keptOfMessage is how many bytes stay of a user's message that does not fit. Keeping as much as
// fits would leave the rest of the session without room.
const keptOfMessage = 2000

// longMessages are the messages of the user that are still whole, and worth clipping.
type longMessages struct {
	answered   []*session.UserMessage // of earlier turns
	unanswered []*session.UserMessage // of earlier turns; the model has not answered since
	current    []*session.UserMessage // of the current turn
}

func (c cutter) longMessages() (long longMessages) {
	add := func(t *session.Turn, messages []*session.UserMessage) {
		for _, m := range messages {
			if c.now.Messages[m.Seq] > 0 || messageBytes(m) <= keptOfMessage+minResult {
				continue
			}
			if t.Ended.IsZero() {
				long.current = append(long.current, m)
			} else {
				long.unanswered = append(long.unanswered, m)
			}
		}
	}
	for _, t := range c.turns {
		for _, s := range t.Steps {
			add(t, s.Told)
			if s.Message != nil && !cutOffAtOnce(*s.Message) {
				long.answered = append(long.answered, long.unanswered...)
				long.unanswered = nil
			}
			add(t, refusals(s.Calls))
		}
	}
	return long
}

// refusals returns what a person has said when refusing these calls or their inner calls.
func refusals(calls []*session.Call) (messages []*session.UserMessage) {
	for _, c := range calls {
		if c.Refusal != nil {
			messages = append(messages, c.Refusal)
		}
		messages = append(messages, refusals(c.Calls)...)
	}
	return messages
}

// clipMessages returns a cut that clips messages of the user, or false if none may be clipped. It
// is the last resort. The cut brings back the steps and results, which may fit again.
func (c cutter) clipMessages() (session.Cut, bool) {
	long := c.longMessages()
	candidates := long.unanswered
	// A long new message gets an error instead of displacing what the user has said before.
	if len(candidates) == 0 && len(long.current) == 0 && !c.guessing {
		candidates = long.answered
	}
	if len(candidates) == 0 {
		return c.now, false
	}
	cut := c.logged
	cut.Messages = map[uint64]int{}
	maps.Copy(cut.Messages, c.now.Messages)
	for _, m := range largerHalf(candidates) {
		cut.Messages[m.Seq] = keptOfMessage
	}
	return cut, true
}

// largerHalf returns the fewest messages that have half of the bytes of all.
func largerHalf(messages []*session.UserMessage) []*session.UserMessage {
	slices.SortStableFunc(messages, func(a, b *session.UserMessage) int {
		return cmp.Compare(messageBytes(b), messageBytes(a))
	})
	total := 0
	for _, m := range messages {
		total += messageBytes(m)
	}
	n := 0
	for taken := 0; 2*taken < total; n++ {
		taken += messageBytes(messages[n])
	}
	return messages[:n]
}

func messageBytes(m *session.UserMessage) int {
	var s size
	s.add(m.Content)
	return s.bytes()
}
