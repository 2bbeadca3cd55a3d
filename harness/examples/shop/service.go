package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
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
	config   harness.Config
	lead     leadFunc
	requests requests // for the stop button
}

// A leadFunc calls f as the only writer of a session's log, like Lead of package postgres.
type leadFunc func(ctx context.Context, id string, f func(context.Context, *session.Log) error) error

// sessionsIn keeps each log in a file.
func sessionsIn(dir string) leadFunc {
	return func(ctx context.Context, id string, f func(context.Context, *session.Log) error) error {
		return session.Lead(ctx, filepath.Join(dir, id+".jsonl"), f)
	}
}

const maxBody = 64 << 10 // bytes of a request

func (s *service) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", showUsage)
	mux.Handle("POST /{tenant}/{session}", login.FromPath(s.ask))
	mux.Handle("POST /{tenant}/{session}/stop", login.FromPath(s.serveStop))
	mux.Handle("POST /{tenant}/{session}/answers", login.FromPath(s.answerAll))
	mux.Handle("POST /{tenant}/{session}/{question}", login.FromPath(s.answer))
	mux.Handle("GET /{tenant}/{session}", login.FromPath(s.listQuestions))
	return http.NewCrossOriginProtection().Handler(http.MaxBytesHandler(mux, maxBody))
}

const usage = `POST /north/SESSION           message=refund 1, balance 7, reward 3, print 2
GET  /north/SESSION           lists the open questions
POST /north/SESSION/QUESTION  answer=yes, answer=always, answer=no or result=TEXT
POST /north/SESSION/answers   the same for several questions: QUESTION.answer=yes&OTHER.result=TEXT
POST /north/SESSION/stop      stops the turn, and closes its questions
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

func (s *service) listQuestions(w http.ResponseWriter, r *http.Request) {
	s.serve(w, r, func(context.Context, *harness.Agent) (string, error) { return "", nil })
}

// An action is what a request does with the agent of its session. It returns the model's text.
type action func(context.Context, *harness.Agent) (string, error)

type reply struct {
	Text      string             `json:"text,omitempty"`
	Questions []session.Question `json:"questions,omitempty"`
}

// run acts on a session until the action is done, or the user stops it.
func (s *service) run(ctx context.Context, id string, act action) (reply, error) {
	// A client that hangs up must not cancel a refund halfway, or cause its result to be lost.
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	defer cancel(nil)
	// This comes before the wait for the log, so that a stop also reaches a request that is waiting.
	remove := s.requests.add(id, cancel)
	defer remove()
	return s.withAgent(ctx, id, act)
}

// withAgent waits until no other request works on the session, and acts with a new agent for its log.
func (s *service) withAgent(ctx context.Context, id string, act action) (out reply, err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	err = s.lead(ctx, id, func(ctx context.Context, log *session.Log) error {
		ctx, stop := context.WithTimeout(ctx, 2*time.Minute) // for the turn, without the wait
		defer stop()
		agent, err := harness.New(ctx, log, s.config)
		if err != nil {
			return err
		}
		out.Text, err = act(ctx, agent)
		log.View(func(v *session.View) { out.Questions = v.Questions() })
		if errors.Is(err, tool.ErrPending) { // the turn is paused, and the reply has its questions
			return nil
		}
		return err
	})
	return out, err
}

func (s *service) serve(w http.ResponseWriter, r *http.Request, act action) {
	out, err := s.run(r.Context(), sessionOf(r), act)
	respond(w, out, err)
}

func sessionOf(r *http.Request) string { return r.PathValue("tenant") + "." + r.PathValue("session") }

func respond(w http.ResponseWriter, out reply, err error) {
	switch {
	case errors.Is(err, harness.ErrStopped):
		http.Error(w, harness.ErrStopped.Error(), http.StatusConflict)
	case errors.Is(err, tool.ErrNoQuestion):
		http.Error(w, "the session has no such open question", http.StatusNotFound)
	case errors.Is(err, session.ErrLocked):
		http.Error(w, "another request has the session", http.StatusConflict)
	case err != nil:
		// The error can name the database's host and user, which clients must not learn.
		slog.Error("a request has failed", "error", err)
		http.Error(w, "the request has failed, and the shop's log says why", http.StatusInternalServerError)
	default:
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(out) // fails only if the client has gone
	}
}
