package link

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
)

// These bound what the model reads of a server's errors without an id.
const (
	maxStrays     = 3
	maxStrayRunes = 500
)

// Strays are the latest errors of a server that have no id, or the id null. Such an error ends no
// request, because it can be about any message. But if a request then gets no answer, it is often
// all that tells why. The zero value is ready to use, and safe for concurrent use.
type Strays struct {
	redact func(text []byte) string // can be nil

	mu     sync.Mutex
	count  int      // of all so far
	latest []string // quoted
}

func (s *Strays) note(packet Packet) {
	for _, m := range packet.Messages {
		if m.Method == "" && m.ID == "" && m.Error != nil {
			s.add(m)
		}
	}
}

func (s *Strays) add(m Message) {
	text := cmp.Or(Member[string](m.Error, "message"), string(m.Error))
	data := Raw(m.Error, "data")
	if data != nil && data.Kind() != 'n' { // the message can be as vague as "Internal error"
		text += " " + string(data)
	}
	if s.redact != nil {
		text = s.redact([]byte(text))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.count++
	s.latest = append(s.latest, fmt.Sprintf("%.*q", maxStrayRunes, text))
	if len(s.latest) > maxStrays {
		s.latest = s.latest[1:]
	}
}

// Mark returns the present moment, for [Strays.Mention]. Call it before a request is sent.
func (s *Strays) Mark() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.count
}

// Mention adds to the error of an unanswered request what the server has sent since a mark. It does
// not call that the cause, which is not known.
func (s *Strays) Mention(err error, mark int) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := min(s.count-mark, len(s.latest))
	if n == 0 {
		return err
	}
	quotes := slices.Compact(slices.Clone(s.latest[len(s.latest)-n:]))
	const format = "%w; meanwhile the server reported, without saying about which request: %s"
	return fmt.Errorf(format, err, strings.Join(quotes, ", "))
}
