package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/examples/shop/internal/login"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// A service keeps nothing about a session between requests: all of it is in the session's log.
type service struct {
	config harness.Config
	lead   leadFunc
}

// A leadFunc calls f as the only writer of a session's log, like Lead of package postgres.
type leadFunc func(ctx context.Context, id string, f func(context.Context, *session.Log) error) error

// sessionsIn keeps each log in a file.
func sessionsIn(dir string) leadFunc {
	return func(ctx context.Context, id string, f func(context.Context, *session.Log) error) error {
		log, err := session.Open(filepath.Join(dir, id+".jsonl"))
		if err != nil {
			return err
		}
		err = f(ctx, log)
		return errors.Join(err, log.Close())
	}
}

func (s *service) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", showUsage)
	mux.Handle("POST /{tenant}/{session}", login.FromPath(s.ask))
	mux.Handle("POST /{tenant}/{session}/{question}", login.FromPath(s.answer))
	mux.Handle("GET /{tenant}/{session}", login.FromPath(s.listQuestions))
	return http.NewCrossOriginProtection().Handler(http.MaxBytesHandler(mux, 64<<10))
}

const usage = `POST /north/SESSION           message=refund 1, balance 7, reward 3
GET  /north/SESSION           lists the open questions
POST /north/SESSION/QUESTION  answer=yes, answer=always or answer=no
`

func showUsage(w http.ResponseWriter, _ *http.Request) {
	_, _ = io.WriteString(w, usage) // fails only if the client has gone
}

func (s *service) ask(w http.ResponseWriter, r *http.Request) {
	message := strings.TrimSpace(r.PostFormValue("message"))
	if message == "" {
		http.Error(w, "send a form of up to 64 KiB with the field message", http.StatusBadRequest)
		return
	}
	s.serve(w, r, func(ctx context.Context, agent *harness.Agent) (string, error) {
		return agent.Ask(ctx, message)
	})
}

var answers = map[string]tool.Answer{
	"yes":    {Allow: true},
	"always": {Allow: true, Session: true},
	"no":     {},
}

func (s *service) answer(w http.ResponseWriter, r *http.Request) {
	answer, ok := answers[r.PostFormValue("answer")]
	if !ok {
		http.Error(w, "send answer=yes, answer=always or answer=no", http.StatusBadRequest)
		return
	}
	s.serve(w, r, func(ctx context.Context, agent *harness.Agent) (string, error) {
		return agent.Answer(ctx, r.PathValue("question"), answer)
	})
}

func (s *service) listQuestions(w http.ResponseWriter, r *http.Request) {
	s.serve(w, r, func(context.Context, *harness.Agent) (string, error) { return "", nil })
}

// An action is what a request does with the agent of its session. It returns the model's text.
type action func(context.Context, *harness.Agent) (string, error)

type reply struct {
	Text      string             `json:"text,omitempty"`
	Questions []session.Question `json:"questions,omitempty"`
}

func (s *service) serve(w http.ResponseWriter, r *http.Request, act action) {
	// A client that hangs up must not cancel a refund halfway.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), 2*time.Minute)
	defer cancel()
	id := r.PathValue("tenant") + "." + r.PathValue("session")
	var out reply
	err := s.lead(ctx, id, func(ctx context.Context, log *session.Log) error {
		agent, err := harness.New(ctx, log, s.config)
		if err != nil {
			return err
		}
		out.Text, err = act(ctx, agent)
		log.View(func(v *session.View) { out.Questions = v.Questions() })
		if errors.Is(err, tool.ErrPending) {
			return nil
		}
		return err
	})
	switch {
	case errors.Is(err, tool.ErrNoQuestion):
		http.Error(w, "the session has no such open question", http.StatusNotFound)
	case errors.Is(err, session.ErrLocked):
		http.Error(w, "another request has the session", http.StatusConflict)
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	default:
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(out) // fails only if the client has gone
	}
}
