package link

import (
	"fmt"
	"maps"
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

// maxUnanswered bounds the memory for cancelled requests, which most servers never answer.
const maxUnanswered = 1000

// Strays assigns a server's errors that have no id, or the id null, to requests. Such an error ends
// no request, but if one then gets no answer, it is often all that tells why.
//
// Requests can come from different conversations, and an error can contain their data. So it is
// dropped if it can be about several of them. The zero value is ready to use, and safe for
// concurrent use.
type Strays struct {
	// Withheld gets the errors that are dropped for that reason. It can be nil, and must be set
	// before the first request.
	Withheld func(text string)

	redact func(text []byte) string // can be nil

	mu         sync.Mutex
	unanswered map[string]*Quotes // by the id of a request
	isOverfull bool               // an unanswered request is missing there
}

// Quotes are the errors without an id for one request. They are nil for one that was not sent.
type Quotes struct {
	strays   *Strays
	id       string
	isUpkeep bool // see [upkeep]

	// Strays.mu guards these.
	texts       []string // the latest different ones
	isGivenUp   bool
	isExplained bool // one of the texts has taken the place of the answer
}

// upkeep has the methods that serve the connection. They carry nothing of a conversation and no
// model reads their errors, so they do not count as a second request. They can stay open for long.
var upkeep = []string{"ping", "server/discover", "subscriptions/listen"}

// WatchStrays returns the Strays of the server whose output r is going to read.
func (r *Reader) WatchStrays(server Server) *Strays {
	if remote, ok := server.(*Remote); ok { // only it knows in which HTTP response an error came
		return &remote.strays
	}
	r.Strays = new(Strays)
	return r.Strays
}

// Expect returns the quotes for a request. Call it before the request is sent, or an error about it
// could go to another one. All layers that send the same request get the same Quotes.
func (s *Strays) Expect(id, method string) *Quotes {
	s.mu.Lock()
	defer s.mu.Unlock()
	if known := s.unanswered[id]; known != nil {
		return known
	}
	if s.unanswered == nil {
		s.unanswered = map[string]*Quotes{}
	}
	q := &Quotes{strays: s, id: id, isUpkeep: slices.Contains(upkeep, method)}
	s.unanswered[id] = q
	return q
}

// GiveUp is called before the cancel of a request is sent. Some servers answer a cancel with an
// error, which must not be taken for their last word on the request.
func (s *Strays) GiveUp(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if q := s.unanswered[id]; q != nil {
		q.isGivenUp = true
	}
}

// note reads messages of the server. If they came in an HTTP response, posted has its requests.
func (s *Strays) note(packet Packet, posted []*Quotes) {
	for _, m := range packet.Messages {
		switch {
		case m.Method == "" && m.ID == "" && m.Error != nil:
			s.add(m, posted)
		case m.IsResponse() && !leavesWorkRunning(m):
			s.forget(m.ID)
		}
	}
}

// leavesWorkRunning reports whether the server may still work on a request after this response.
func leavesWorkRunning(response Message) bool {
	if failure := FailureIn(Raw(response.Error, "data")); failure != nil {
		return failure.Outcome == Unknown
	}
	return OnlyConfirmsCancel(Member[string](response.Error, "message"))
}

// forget says that no more errors are expected about a request.
func (s *Strays) forget(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.unanswered, id)
}

func (s *Strays) add(m Message, posted []*Quotes) {
	text := errorText(m.Error)
	if s.redact != nil {
		text = s.redact([]byte(text))
	}
	text = fmt.Sprintf("%.*s", maxStrayRunes, text)
	isWithheld := s.assign(text, Member[int](m.Error, "code"), posted)
	if isWithheld && s.Withheld != nil {
		s.Withheld(text)
	}
}

// assign adds a text to the quotes of the posted requests, or else to those of the unanswered ones.
func (s *Strays) assign(text string, code int, posted []*Quotes) (isWithheld bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	recipients := posted
	if posted == nil {
		if s.isAmbiguous() {
			return true
		}
		recipients = slices.Collect(maps.Values(s.unanswered))
	}
	for _, q := range recipients {
		q.texts = slices.DeleteFunc(q.texts, func(old string) bool { return old == text })
		q.texts = append(q.texts, text)
		if len(q.texts) > maxStrays {
			q.texts = q.texts[1:]
		}
		// "Unknown method" can also answer the cancel of an earlier request.
		mayAnswerCancel := q.isGivenUp || code == codeNoMethod
		if !mayAnswerCancel {
			q.isExplained = true
		}
	}
	return false
}

// isAmbiguous reports whether the unanswered requests can be of different conversations. The caller
// holds s.mu.
func (s *Strays) isAmbiguous() bool {
	requests := 0
	for _, q := range s.unanswered {
		if !q.isUpkeep {
			requests++
		}
	}
	return requests > 1 || s.isOverfull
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

// Close says that nobody waits for the request any more. If it has got neither an answer nor an
// error, one can still come, so it continues to keep errors from being quoted to other requests.
func (q *Quotes) Close() {
	if q == nil {
		return
	}
	s := q.strays
	s.mu.Lock()
	defer s.mu.Unlock()
	q.isGivenUp = true
	switch {
	case s.unanswered[q.id] != q: // after an answer, the id can be in use again
	case q.isExplained, q.isUpkeep:
		delete(s.unanswered, q.id)
	case len(s.unanswered) > maxUnanswered:
		delete(s.unanswered, q.id)
		s.isOverfull = true
	}
}

// Mention adds the quotes to the error of the request. It does not call them the cause, which is
// not known.
func (q *Quotes) Mention(err error) error {
	if q == nil {
		return err
	}
	q.strays.mu.Lock()
	defer q.strays.mu.Unlock()
	var quotes []string
	for _, text := range q.texts {
		isQuoted := strings.Contains(err.Error(), text) // as part of a body over HTTP
		if !isQuoted {
			quotes = append(quotes, strconv.Quote(text))
		}
	}
	if len(quotes) == 0 {
		return err
	}
	const format = "%w; meanwhile the server reported, without saying about which request: %s"
	return fmt.Errorf(format, err, strings.Join(quotes, ", "))
}
