package link

import (
	"fmt"
	"slices"
	"strconv"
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
	count  int     // of all so far
	latest []stray // with different texts
}

type stray struct {
	number int // counts from 1
	text   string
}

func (s *Strays) note(packet Packet) {
	for _, m := range packet.Messages {
		if m.Method == "" && m.ID == "" && m.Error != nil {
			s.add(m)
		}
	}
}

func (s *Strays) add(m Message) {
	text := errorText(m.Error)
	if s.redact != nil {
		text = s.redact([]byte(text))
	}
	text = fmt.Sprintf("%.*s", maxStrayRunes, text)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.count++
	s.latest = slices.DeleteFunc(s.latest, func(old stray) bool { return old.text == text })
	s.latest = append(s.latest, stray{s.count, text})
	if len(s.latest) > maxStrays {
		s.latest = s.latest[1:]
	}
}

// errorText includes the data of an error, because its message can be as vague as "Internal error".
func errorText(wire []byte) string {
	message, data := Member[string](wire, "message"), Raw(wire, "data")
	switch {
	case message == "":
		return string(wire)
	case data == nil || data.Kind() == 'n':
		return message
	}
	return message + " " + string(data)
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
	var quotes []string
	for _, stray := range s.latest {
		isQuoted := strings.Contains(err.Error(), stray.text) // as part of a body over HTTP
		if stray.number > mark && !isQuoted {
			quotes = append(quotes, strconv.Quote(stray.text))
		}
	}
	if len(quotes) == 0 {
		return err
	}
	const format = "%w; meanwhile the server reported, without saying about which request: %s"
	return fmt.Errorf(format, err, strings.Join(quotes, ", "))
}
