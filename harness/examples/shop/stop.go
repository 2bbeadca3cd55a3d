package main

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// errStopped is stored in the log by its text, where noteStop looks for it.
var errStopped = errors.New("the user has stopped the request")

// stop cancels all requests of a session in this process, and then ends its turn if that is paused.
func (s *service) stop(ctx context.Context, id string) error {
	s.requests.cancel(id)
	// This step is not registered, so a second click on stop cannot cancel it.
	_, err := s.withAgent(context.WithoutCancel(ctx), id, func(_ context.Context, agent *harness.Agent) (string, error) {
		agent.Cancel(errStopped) // the turn may have paused just before the cancel
		return "", nil
	})
	return err
}

const stoppedNote = "[The user has stopped the request above. " +
	"Do not continue it, unless the next message resumes or amends it.]"

// noteStop tells the model if the user has stopped the last turn. It goes by the log, so a second
// click adds no second note, and a click after the end of the turn adds none at all.
func noteStop(agent *harness.Agent, log *session.Log) error {
	isNote := func(m *session.UserMessage) bool { return len(m.Content) > 0 && m.Content[0].Text == stoppedNote }
	var wasStopped, isNoted bool
	log.View(func(v *session.View) {
		wasStopped = len(v.Turns) > 0 && v.Turns[len(v.Turns)-1].Text == errStopped.Error()
		isNoted = slices.ContainsFunc(v.Pending, isNote)
	})
	if !wasStopped || isNoted {
		return nil
	}
	return agent.Note(stoppedNote)
}

// answeringStops lets a model read an answer of its own after each note. The log joins the stopped
// request, the note and the next request into one message, and a model may act on all of it.
func answeringStops(model harness.Model) harness.Model {
	answer := session.Message{Role: session.RoleAssistant, Content: tool.Text("I have stopped that task.").Content}
	isNote := func(b tool.Block) bool { return b.Text == stoppedNote }
	return func(ctx context.Context, r harness.Request) (session.Message, error) {
		var messages []session.Message
		for _, m := range r.Messages {
			for m.Role == session.RoleUser {
				note := slices.IndexFunc(m.Content, isNote)
				if note < 0 || note == len(m.Content)-1 { // no request may end with the answer
					break
				}
				stopped := session.Message{Role: m.Role, Content: m.Content[:note+1]}
				messages = append(messages, stopped, answer)
				m.Content = m.Content[note+1:]
			}
			messages = append(messages, m)
		}
		r.Messages = messages
		return model(ctx, r)
	}
}

// requests are those that work on a session, or wait for its log. The zero value is ready to use.
type requests struct {
	mu        sync.Mutex
	sessionOf map[*context.CancelCauseFunc]string
}

// add registers a request until remove is called.
func (r *requests) add(id string, cancel context.CancelCauseFunc) (remove func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sessionOf == nil {
		r.sessionOf = map[*context.CancelCauseFunc]string{}
	}
	r.sessionOf[&cancel] = id
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.sessionOf, &cancel)
	}
}

// cancel cancels the requests of a session.
func (r *requests) cancel(id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for cancel, session := range r.sessionOf {
		if session == id {
			(*cancel)(errStopped)
		}
	}
}

func (s *service) serveStop(w http.ResponseWriter, r *http.Request) {
	respond(w, reply{}, s.stop(r.Context(), sessionOf(r)))
}
