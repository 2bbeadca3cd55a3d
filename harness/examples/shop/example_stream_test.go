package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"runtime/debug"
	"strconv"
	"sync"
	"time"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// streamingRoutes changes the configuration, so call it once, before the first request.
func (s *service) streamingRoutes() *http.ServeMux {
	s.config.Model = streamed(s.config.Model)
	observe := s.config.Pipeline.Observe // that of your logs or traces
	s.config.Pipeline.Observe = func(ctx context.Context, e tool.Event) error {
		showCall(ctx, e)
		if observe == nil {
			return nil
		}
		return observe(ctx, e)
	}
	feeds := &feeds{service: s}
	mux := s.chatRoutes(feeds.start)
	mux.HandleFunc("GET /feeds/{name}", feeds.read)
	return mux
}

type feedKey struct{}

// show adds an event to the feed of the request, if it has one.
func show[T any](ctx context.Context, kind string, data T) {
	if f, ok := ctx.Value(feedKey{}).(*feed); ok {
		encoded, _ := json.Marshal(data) // one line, so that a text cannot end its event
		f.add(kind, encoded)
	}
}

// streamed is needed because Config.Stream has no context, and so cannot tell users apart.
func streamed(model harness.Model) harness.Model {
	return func(ctx context.Context, r harness.Request) (session.Message, error) {
		next := r.Stream
		r.Stream = func(text string) {
			next(text)
			show(ctx, "text", text)
		}
		return model(ctx, r)
	}
}

// A callEvent has no result, which is written for the model and may not be for the user to see.
type callEvent struct {
	ID     string     `json:"id"` // within one feed
	Tool   string     `json:"tool"`
	Stage  tool.Stage `json:"stage"`
	Text   string     `json:"text,omitempty"` // of tool.Report
	Code   tool.Code  `json:"code,omitempty"` // with PENDING, even a committed call has not run
	Failed bool       `json:"failed,omitempty"`
}

func showCall(ctx context.Context, e tool.Event) {
	show(ctx, "call", callEvent{
		ID:     fmt.Sprintf("%d.%d", e.Message, e.Call.Index),
		Tool:   e.Call.Call.Name,
		Stage:  e.Stage,
		Text:   e.Text,
		Code:   e.Result.Code,
		Failed: e.Result.IsError && e.Result.Code != tool.Pending,
	})
}

type endEvent struct {
	Questions []session.Question `json:"questions,omitempty"`
	Error     string             `json:"error,omitempty"`
}

// forUser returns words of our own, because an error can name the provider's or database's host.
func forUser(err error) string {
	if err == nil {
		return ""
	}
	harmless := []error{
		harness.ErrStopped, harness.ErrCutOff, harness.ErrTooLong, tool.ErrNoQuestion, errNoTokens,
	}
	for _, known := range harmless {
		if errors.Is(err, known) {
			return known.Error()
		}
	}
	slog.Error("a turn has failed", "error", err)
	return "the turn has failed"
}

// feeds has a feed for each Ask or Answer that is running, or has ended in the last ten minutes.
type feeds struct {
	service *service
	byID    sync.Map // from feedID to *feed
}

// A feedID includes the user, so that nobody else can read the feed, even with its URL.
type feedID struct{ user, name string }

// start is a serveFunc that responds at once, with the URL of a new feed. The IDs of events begin
// again in each feed, so a browser that reconnected to a reused URL would skip some.
func (fs *feeds) start(w http.ResponseWriter, r *http.Request, act action) {
	id := feedID{user: userOf(r.Context()).id, name: rand.Text()}
	f := &feed{grown: make(chan struct{})}
	fs.byID.Store(id, f)
	ctx := context.WithValue(r.Context(), feedKey{}, f)

	// These are the steps of run. They come before the goroutine, or a quick stop could miss it.
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	remove := fs.service.requests.add(id.user, cancel)
	go func() {
		defer cancel(nil)
		defer remove()
		out, err := fs.service.withAgent(ctx, id.user, recovering(act))
		show(ctx, "end", endEvent{Questions: out.Questions, Error: forUser(err)})
		time.AfterFunc(10*time.Minute, func() { fs.byID.Delete(id) })
	}()
	w.Header().Set("Location", "/feeds/"+id.name)
	w.WriteHeader(http.StatusAccepted)
}

// recovering keeps a panic of the model from ending the server: net/http guards only handlers.
func recovering(act action) action {
	return func(ctx context.Context, agent *harness.Agent) (text string, err error) {
		defer func() {
			if value := recover(); value != nil {
				err = fmt.Errorf("panic: %v\n%s", value, debug.Stack())
			}
		}()
		return act(ctx, agent)
	}
}

func (fs *feeds) read(w http.ResponseWriter, r *http.Request) {
	found, ok := fs.byID.Load(feedID{user: userOf(r.Context()).id, name: r.PathValue("name")})
	if !ok {
		http.NotFound(w, r)
		return
	}
	found.(*feed).ServeHTTP(w, r)
}

// A feed keeps server-sent events, so that a turn never waits for a browser.
type feed struct {
	mu     sync.Mutex
	events []string
	ended  bool
	grown  chan struct{} // is closed and replaced with each event
}

func (f *feed) add(kind string, data []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ended { // work that outlives the turn can still have its context
		return
	}
	event := fmt.Sprintf("id: %d\nevent: %s\ndata: %s\n\n", len(f.events)+1, kind, data)
	f.events = append(f.events, event)
	f.ended = kind == "end"
	close(f.grown)
	f.grown = make(chan struct{})
}

func (f *feed) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Accel-Buffering", "no") // or nginx holds the events back
	connection := http.NewResponseController(w)
	sent, _ := strconv.Atoi(r.Header.Get("Last-Event-ID")) // a reloaded page sends none
	sent = max(sent, 0)
	for {
		// Taking all three under one lock ensures that each later event closes this channel.
		// The writes come after the unlock, or a stalled browser would block add.
		f.mu.Lock()
		events, ended, grown := f.events, f.ended, f.grown
		f.mu.Unlock()
		_ = connection.SetWriteDeadline(time.Now().Add(time.Minute)) // drops a stalled browser
		for ; sent < len(events); sent++ {
			_, _ = io.WriteString(w, events[sent]) // if it fails, so does Flush
		}
		err := connection.Flush()
		if err != nil || ended {
			return
		}
		select {
		case <-grown:
		case <-r.Context().Done():
			return
		}
	}
}
