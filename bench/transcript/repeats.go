package transcript

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// Each request repeats the messages before it. A copy is known by the IDs of its calls, but Gemini
// sends none, and some servers send call_0 every time. Such a call gets an ID that follows from what
// was said before it, and so is the same in each copy, also in another file.

// isRandom reports whether an ID has a part that no other call has. A counter is shorter, and a word
// such as "functions" or the name of the tool has no digit.
func isRandom(c *Call) bool {
	isSeparator := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	parts := strings.FieldsFunc(strings.ReplaceAll(c.ID, c.Name, " "), isSeparator)
	return slices.ContainsFunc(parts, func(part string) bool {
		return len(part) >= 16 || len(part) >= 8 && strings.ContainsFunc(part, unicode.IsDigit)
	})
}

// A digest stands for a text.
type digest [sha256.Size]byte

// callsOf returns the same digest for messages with the same calls.
func callsOf(m *Message) digest {
	var text []byte
	for _, c := range m.Calls {
		text = fmt.Appendf(text, "%q%q%q", c.ID, c.Name, c.Arguments)
	}
	return sha256.Sum256(text)
}

// histories returns, for each entry, a digest of the conversation up to its end. It leaves out the
// model's texts, which a response and its copy in a request hold in different ways.
func (c *conversation) histories() []digest {
	histories := make([]digest, len(c.entries))
	var last digest
	for i, e := range c.entries {
		switch {
		case e.message != nil:
			last = sha256.Sum256(fmt.Appendf(nil, "%s%s", last, callsOf(e.message)))
		case e.role == "user" && e.text != "":
			last = sha256.Sum256(fmt.Appendf(nil, "%s%q", last, e.text))
		}
		histories[i] = last
	}
	return histories
}

// A step is a message with the digest of the conversation up to it.
type step struct {
	*Message
	history digest
}

func (c *conversation) steps() (steps []step) {
	for i, history := range c.histories() {
		if m := c.entries[i].message; m != nil {
			steps = append(steps, step{m, history})
		}
	}
	return steps
}

// isRequest reports whether the model has yet to give its last answer.
func (c *conversation) isRequest() bool {
	last := c.entries[len(c.entries)-1]
	return last.role != "assistant" || last.message != nil
}

// isLog reports whether one conversation has all of another, and more. Otherwise equal conversations
// are those of different users.
func (s *saved) isLog() bool {
	longest := map[digest]int{} // the most entries of a conversation with each history
	for _, c := range s.conversations {
		for _, history := range c.histories() {
			longest[history] = max(longest[history], len(c.entries))
		}
	}
	return slices.ContainsFunc(s.conversations, func(c *conversation) bool {
		steps, histories := c.steps(), c.histories()
		end := histories[len(histories)-1]
		if c.isRequest() { // a host can end it with a reminder that the next one lacks
			end = steps[len(steps)-1].history
		}
		return longest[end] > len(c.entries)
	})
}

// changesHistory reports whether a request goes on after the last message of another one, but has
// something else before that message.
func (s *saved) changesHistory() bool {
	var continued []step
	lastCalls, lastHistories := map[digest]bool{}, map[digest]bool{}
	for _, c := range s.conversations {
		if !c.isRequest() {
			continue
		}
		steps := c.steps()
		last := steps[len(steps)-1]
		lastCalls[callsOf(last.Message)], lastHistories[last.history] = true, true
		if len(steps) > 1 && callsOf(steps[len(steps)-2].Message) != callsOf(last.Message) {
			continued = append(continued, steps[len(steps)-2])
		}
	}
	return slices.ContainsFunc(continued, func(st step) bool {
		return !hasUniqueIDs(st.Message) && lastCalls[callsOf(st.Message)] && !lastHistories[st.history]
	})
}

func hasUniqueIDs(m *Message) bool {
	return !slices.ContainsFunc(m.Calls, func(c *Call) bool { return !isRandom(c) })
}

// hasDistinctIDs reports whether each call has an ID that no other one of the conversation has.
func (c *conversation) hasDistinctIDs() bool {
	seen := map[string]bool{"": true}
	for _, m := range c.steps() {
		for _, call := range m.Calls {
			if seen[call.ID] {
				return false
			}
			seen[call.ID] = true
		}
	}
	return true
}

// identified returns all messages, with IDs that are equal in copies and only there.
func (s *saved) identified() (messages []*Message, err error) {
	isLog, changesHistory := s.isLog(), s.changesHistory()
	inConversations, times := map[digest]bool{}, map[digest]int{}
	for _, c := range s.conversations {
		if changesHistory && !c.hasDistinctIDs() {
			return nil, errors.New("its requests seem to change or leave out earlier messages, and their calls have " +
				"no unique IDs, so it does not show which ones are repeated: save the responses instead")
		}
		for _, st := range c.steps() {
			inConversations[callsOf(st.Message)] = true
			place := fmt.Sprint(st.history, times[st.history])
			if changesHistory { // the short IDs must do
				place = s.file
			}
			if !isLog {
				times[st.history]++
			}
			identify(st.Message, place)
			messages = append(messages, st.Message)
		}
	}
	for i, m := range s.responses {
		if !inConversations[callsOf(m)] { // a log can have each response, and then its copy in a request
			identify(m, fmt.Sprint(s.file, " ", i))
			messages = append(messages, m)
		}
	}
	return messages, nil
}

// identify adds to the IDs of a message what makes them unique: its place, unless they are random.
func identify(m *Message, place string) {
	if hasUniqueIDs(m) {
		place = ""
	}
	sum := sha256.Sum256([]byte(place))
	for _, c := range m.Calls {
		c.ID += fmt.Sprintf("#%x", sum[:8])
	}
}
