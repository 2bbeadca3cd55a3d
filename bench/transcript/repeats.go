package transcript

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
)

// Each request repeats the messages before it. A copy is known by the IDs of its calls, but Gemini
// sends none, and some servers send call_0 every time. Such a call gets an ID that follows from what
// was said before it, and so is the same in each copy, also in another file.

// uniqueID is the length from which an ID is taken for one that no other call has.
const uniqueID = 16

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

// histories returns, for each entry, a digest of the conversation up to its end.
func (c *conversation) histories() []digest {
	histories := make([]digest, len(c.entries))
	var last digest
	for i, e := range c.entries {
		var calls digest
		if e.message != nil {
			calls = callsOf(e.message)
		}
		last = sha256.Sum256(fmt.Appendf(nil, "%s%s%q%s", last[:], calls[:], e.role, e.text))
		histories[i] = last
	}
	return histories
}

// A repetition says how the conversations of a file follow from each other.
type repetition int

const (
	separate repetition = iota // none goes on where another one ends
	whole                      // one has all of another, and more
	trimmed                    // one goes on after another's last message, but with a changed history
)

func (s *saved) repetition() repetition {
	found := separate
	ends, inner := map[digest]bool{}, map[digest]bool{} // histories
	lastCalls := map[digest]bool{}                      // of the requests so far
	for _, c := range s.conversations {
		histories := c.histories()
		var withCalls []int
		for i, e := range c.entries {
			if e.message != nil {
				withCalls = append(withCalls, i)
			}
		}
		last := c.entries[len(c.entries)-1]
		isRequest := last.role != "assistant" && last.role != "model"
		if n := len(withCalls); isRequest && n > 1 {
			before := withCalls[n-2]
			m := c.entries[before].message
			if lastCalls[callsOf(m)] && !inner[histories[before]] && !hasUniqueIDs(m) {
				return trimmed
			}
		}
		if isRequest {
			lastCalls[callsOf(c.entries[withCalls[len(withCalls)-1]].message)] = true
		}
		ends[histories[len(histories)-1]] = true
		for _, history := range histories[:len(histories)-1] {
			inner[history] = true
		}
	}
	for end := range ends {
		if inner[end] {
			found = whole
		}
	}
	return found
}

func hasUniqueIDs(m *Message) bool {
	return !slices.ContainsFunc(m.Calls, func(c *Call) bool { return len(c.ID) < uniqueID })
}

// hasDistinctIDs reports whether each call has an ID that no other one of the conversation has.
func (c *conversation) hasDistinctIDs() bool {
	seen := map[string]bool{"": true}
	for _, m := range c.messages() {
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
	repeats := s.repetition()
	inConversations, times := map[digest]bool{}, map[digest]int{}
	for _, c := range s.conversations {
		if repeats == trimmed && !c.hasDistinctIDs() {
			return nil, errors.New("its requests change or leave out earlier messages, and their calls have " +
				"no unique IDs, so it does not show which ones are repeated: save the responses instead")
		}
		for i, history := range c.histories() {
			m := c.entries[i].message
			if m == nil {
				continue
			}
			inConversations[callsOf(m)] = true
			switch repeats {
			case trimmed:
				identify(m, s.file)
			case whole:
				identify(m, fmt.Sprint(history, 0))
			case separate: // equal conversations each count
				identify(m, fmt.Sprint(history, times[history]))
				times[history]++
			}
			messages = append(messages, m)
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

// identify makes the IDs of a message unique, unless they are.
func identify(m *Message, place string) {
	if hasUniqueIDs(m) {
		return
	}
	sum := sha256.Sum256([]byte(place))
	for _, c := range m.Calls {
		c.ID += fmt.Sprintf("#%x", sum[:uniqueID/2])
	}
}
