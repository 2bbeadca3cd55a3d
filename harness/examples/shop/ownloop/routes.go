package main

import (
	"encoding/json"
	"errors"
	"net/http"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness/examples/shop/internal/login"
	"github.com/keywave-go/keywave/tool"
)

var errForm = errors.New("send message=refund 1, close 1, or answer=yes, always or no, or result=TEXT")

var answers = map[string]tool.Answer{
	"yes":    {Allow: true},
	"always": {Allow: true, Session: true},
	"no":     {},
}

func routes(l loop) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("POST /{tenant}/{session}", handler(func(r *http.Request) (reply, error) {
		text := r.PostFormValue("message")
		if text == "" {
			return reply{}, errForm
		}
		return l.ask(r.Context(), r.PathValue("session"), text)
	}))
	mux.Handle("POST /{tenant}/{session}/{question}", handler(func(r *http.Request) (reply, error) {
		answer, ok := answers[r.PostFormValue("answer")]
		if r.PostForm.Has("result") {
			answer.Result, ok = new(tool.Text(r.PostForm.Get("result"))), true
		}
		if !ok {
			return reply{}, errForm
		}
		return l.answer(r.Context(), r.PathValue("session"), r.PathValue("question"), answer)
	}))
	mux.Handle("GET /{tenant}/{session}", handler(func(r *http.Request) (reply, error) {
		return l.last(r.Context(), r.PathValue("session"))
	}))
	return http.NewCrossOriginProtection().Handler(http.MaxBytesHandler(mux, 64<<10))
}

func handler(serve func(*http.Request) (reply, error)) http.Handler {
	return login.FromPath(func(w http.ResponseWriter, r *http.Request) {
		out, err := serve(r)
		switch {
		case errors.Is(err, errForm):
			http.Error(w, err.Error(), http.StatusBadRequest)
		case errors.Is(err, tool.ErrNoQuestion):
			http.Error(w, "the conversation has no such open question", http.StatusNotFound)
		case errors.Is(err, exec.ErrBusy):
			http.Error(w, "another message of the conversation came first", http.StatusConflict)
		case err != nil:
			http.Error(w, err.Error(), http.StatusInternalServerError)
		default:
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(out) // fails only if the client has gone
		}
	})
}
