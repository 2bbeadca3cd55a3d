package link

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// A stream is server-sent events, which can go on in another response after a break.
type stream struct {
	limit  int // bytes of an event
	lastID string
	retry  time.Duration
}

type event struct {
	name, id string
	data     frame
}

func (e event) isMessage() bool { return e.name == "" || e.name == "message" }

func (s *stream) nextEvent() event { return event{id: s.lastID, data: frame{limit: s.limit}} }

// read visits the events with data, until the visitor returns false.
func (s *stream) read(body io.Reader, visit func(event) bool) error {
	buffered := bufio.NewReader(body)
	current := s.nextEvent()
	for {
		line, err := readLine(buffered, s.limit)
		complete := len(bytes.TrimRight(line.data, "\r\n")) == 0
		s.addField(&current, line)
		if err != nil { // some servers leave out the empty line after their last message
			_, bad := current.data.parse()
			complete = bad == nil
		}
		if complete {
			s.lastID = current.id
			if current.data.size > 0 && !visit(current) {
				return nil
			}
			current = s.nextEvent()
		}
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

func (s *stream) addField(e *event, line frame) {
	name, value, _ := bytes.Cut(bytes.TrimRight(line.data, "\r\n"), []byte(":"))
	value = bytes.TrimPrefix(value, []byte(" "))
	switch string(name) {
	case "data":
		_, _ = e.data.Write(value)
		if line.tooLarge() {
			e.data.size += line.size - len(value)
		}
	case "event":
		e.name = string(value)
	case "id":
		e.id = string(value)
	case "retry":
		ms, _ := strconv.Atoi(string(value))
		s.retry = time.Duration(ms) * time.Millisecond
	}
}

// pause waits until the stream may be opened again.
func (s *stream) pause(ctx context.Context) {
	select {
	case <-time.After(max(cmp.Or(s.retry, time.Second), 10*time.Millisecond)):
	case <-ctx.Done():
	}
}

func isStream(r *http.Response) bool {
	return strings.HasPrefix(strings.ToLower(r.Header.Get("Content-Type")), "text/event-stream")
}

var errNoStream = errors.New("the server offers no stream")

// openStream opens a stream, after the event with an id if that is not empty.
func (r *Remote) openStream(ctx context.Context, s *session, lastID string) (io.ReadCloser, error) {
	header := map[string]string{"Accept": "text/event-stream"}
	if lastID != "" {
		header["Last-Event-ID"] = lastID
	}
	response, err := r.do(ctx, http.MethodGet, s, header, nil)
	if err != nil {
		return nil, err
	}
	status := response.StatusCode
	if status == http.StatusOK && isStream(response) {
		return response.Body, nil
	}
	response.Body.Close()
	if isFromProxy(status) || status == http.StatusConflict { // a later attempt can succeed
		return nil, fmt.Errorf("the server answers %s", response.Status)
	}
	return nil, errNoStream
}

// receiveEvent is the visitor for the stream of a session. It always wants more.
func (r *Remote) receiveEvent(e event) bool {
	if e.isMessage() {
		r.receive(e.data, nil)
	}
	return true
}

// listen passes on the messages of a session that belong to no request. It waits a moment for the
// stream, and reports false if the server has refused it.
func (r *Remote) listen(s *session) (offered bool) {
	firstAttempt := make(chan error, 1)
	go func() {
		events := stream{limit: r.address.Limit}
		body, err := r.openStream(s.ctx, s, "")
		firstAttempt <- err
		for err != errNoStream && s.ctx.Err() == nil {
			if err == nil {
				_ = events.read(body, r.receiveEvent)
				body.Close()
				s.suspect.Store(true)
			}
			events.pause(s.ctx)
			body, err = r.openStream(s.ctx, s, events.lastID)
		}
	}()
	select {
	case err := <-firstAttempt:
		return err != errNoStream
	case <-time.After(time.Second):
		return true
	}
}

// openEndpoint tries the transport HTTP+SSE of 2024, and sets s.endpoint if the server has it. Its
// one stream first names the URL for posts, and then has all messages. The session ends with it.
func (r *Remote) openEndpoint(s *session) {
	ctx, cancel := context.WithCancel(s.ctx)
	defer time.AfterFunc(ownTime, cancel).Stop()
	body, err := r.openStream(ctx, s, "")
	if err != nil {
		cancel()
		return
	}
	buffered := bufio.NewReader(body) // both reads below use this one buffer
	events := stream{limit: r.address.Limit}
	_ = events.read(buffered, func(first event) bool {
		u, err := r.url.Parse(string(first.data.data))
		if first.name == "endpoint" && err == nil && (r.address.SSE || origin(u) == origin(r.url)) {
			s.endpoint = u.String()
		}
		return false
	})
	if s.endpoint == "" {
		body.Close()
		return
	}
	go func() {
		defer body.Close()
		_ = events.read(buffered, r.receiveEvent)
		s.suspect.Store(true)
		s.end()
	}()
}
