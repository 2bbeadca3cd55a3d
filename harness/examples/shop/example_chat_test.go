package main

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// This file and example_stream_test.go are the chat of SERVICES.md. It has one conversation for
// each user, and shares the shop's run, stop and respond.

// A user is what your login knows about a person. All their requests must share one value.
type user struct {
	id         string
	tokensLeft atomic.Int64
}

type userKey struct{}

func userOf(ctx context.Context) *user { return ctx.Value(userKey{}).(*user) }

// A serveFunc runs an action in the user's conversation, and responds.
type serveFunc func(http.ResponseWriter, *http.Request, action)

func (s *service) chatRoutes(serve serveFunc) *http.ServeMux {
	mux := http.NewServeMux()
	mux.HandleFunc("POST /ask", func(w http.ResponseWriter, r *http.Request) {
		message := strings.TrimSpace(r.PostFormValue("message"))
		switch {
		case message == "":
			http.Error(w, "send a message", http.StatusBadRequest)
		case userOf(r.Context()).tokensLeft.Load() <= 0:
			http.Error(w, "no tokens are left", http.StatusTooManyRequests)
		default:
			serve(w, r, func(ctx context.Context, agent *harness.Agent) (string, error) {
				return agent.Ask(ctx, message)
			})
		}
	})
	mux.HandleFunc("POST /answer", func(w http.ResponseWriter, r *http.Request) {
		question, word := r.PostFormValue("question"), r.PostFormValue("answer")
		if word != "yes" && word != "no" {
			http.Error(w, "answer yes or no", http.StatusBadRequest)
			return
		}
		serve(w, r, func(ctx context.Context, agent *harness.Agent) (string, error) {
			return agent.Answer(ctx, question, tool.Answer{Allow: word == "yes"})
		})
	})
	mux.HandleFunc("POST /stop", func(w http.ResponseWriter, r *http.Request) {
		respond(w, reply{}, s.stop(r.Context(), userOf(r.Context()).id))
	})
	mux.HandleFunc("GET /questions", func(w http.ResponseWriter, r *http.Request) {
		s.serveJSON(w, r, func(context.Context, *harness.Agent) (string, error) { return "", nil })
	})
	return mux
}

// serveJSON responds when the turn has ended or paused.
func (s *service) serveJSON(w http.ResponseWriter, r *http.Request, act action) {
	out, err := s.run(r.Context(), userOf(r.Context()).id, act)
	respond(w, out, err)
}

var errNoTokens = errors.New("no tokens are left")

func metered(model harness.Model) harness.Model {
	const estimate = 5000 // stopped and broken answers often have no usage, but are billed
	return func(ctx context.Context, r harness.Request) (session.Message, error) {
		left := &userOf(ctx).tokensLeft
		if left.Load() <= 0 {
			return session.Message{}, errNoTokens
		}
		m, err := model(ctx, r)
		used := cmp.Or(m.Usage.Input+m.Usage.Output, estimate)
		left.Add(-int64(used))
		return m, err
	}
}

func newChat(dir string, model harness.Model, tools tool.Tools) *service {
	pipeline := &tool.Pipeline{
		Policy:  askAboutRefunds,
		Approve: answerLater, // returns tool.ErrPending, which pauses the turn
		Budget:  tool.Budget{Result: 50_000, Files: 5 << 20},
	}
	config := harness.Config{
		Model:    metered(model),
		Tools:    tools,
		Pipeline: pipeline,
		Domain:   exec.NewDomain(),
		MaxSteps: 50,
	}
	s := &service{config: config, lead: sessionsIn(dir)}
	return s
}
