package chat_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/chat"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// In these tests, whatever a watcher must not see has the word SECRET.

const (
	id       = "s"
	callTime = 3 * time.Second
)

var errDown = errors.New("SECRET host is down")

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err()
}

// model makes a call for each word such as work:key in the last text. Without any, it writes
// "one twö" in two seconds.
func model(ctx context.Context, r harness.Request) (m session.Message, err error) {
	text := r.Messages[len(r.Messages)-1].Text()
	for word := range strings.FieldsSeq(text[strings.LastIndex(text, "\n")+1:]) {
		name, key, isCall := strings.Cut(word, ":")
		switch {
		case isCall:
			m.Calls = append(m.Calls, tool.Call{ID: "same", Name: name, Arguments: fmt.Sprintf(`{"Key":%q}`, key)})
		case word == "fail":
			return m, errDown
		case word == "panic":
			panic("SECRET")
		case word == "cut":
			m.CutOff = true
		}
	}
	if len(m.Calls) > 0 {
		return m, nil
	}
	for _, piece := range []string{"one tw\xc3", "\xb6"} {
		r.Stream(piece)
		if err := sleep(ctx, time.Second); err != nil {
			return session.Message{}, err
		}
	}
	m.Content = tool.Text("one twö").Content
	return m, nil
}

type keyed struct{ Key string }

// A host is one process. Its tool refund needs an approval, crash fails, and print is external.
type host struct {
	*chat.Sessions
	t         *testing.T
	dir       chat.Dir
	config    harness.Config
	configErr error
	onCall    func(name, key string)

	mu   sync.Mutex
	keys []string // of the calls that have started
}

func newHost(t *testing.T, dir chat.Dir) *host {
	h := &host{t: t, dir: dir, onCall: func(_, _ string) {}}
	tools := new(tool.Set)
	for _, name := range []string{"work", "refund", "crash", "print"} {
		spec := tool.Spec[keyed, string]{
			Name:     name,
			Classify: func(in keyed) (plan.Call, error) { return plan.Writes("SECRET/" + in.Key[:1]), nil },
			Run: func(ctx context.Context, in keyed) (string, error) {
				h.mu.Lock()
				h.keys = append(h.keys, in.Key)
				h.mu.Unlock()
				h.onCall(name, in.Key)
				if name == "crash" {
					return "", errDown
				}
				tool.Report(ctx, "half")
				return "SECRET", sleep(ctx, callTime)
			},
		}
		if name == "print" {
			spec.External, spec.Run = true, nil
		}
		made, err := tool.New(spec)
		require.NoError(t, err)
		require.NoError(t, tools.Swap(nil, made))
	}
	h.config = harness.Config{Model: model, Tools: tools, Domain: exec.NewDomain(), Pipeline: &tool.Pipeline{
		Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			if c.Tool.Name == "refund" {
				return tool.Verdict{Action: tool.Ask}, nil
			}
			return tool.Verdict{Action: tool.Allow}, nil
		},
		Approve: func(context.Context, tool.Question) (tool.Answer, error) { return tool.Answer{}, tool.ErrPending },
	}}
	h.Sessions = &chat.Sessions{Logs: dir, Config: func(context.Context, string) (harness.Config, error) { return h.config, h.configErr }}
	return h
}

func inBubble(t *testing.T, f func(t *testing.T, h *host)) {
	dir := chat.Dir(filepath.Join(t.TempDir(), "logs"))
	synctest.Test(t, func(t *testing.T) { f(t, newHost(t, dir)) })
}

func (h *host) replica() *host { return newHost(h.t, h.dir) }

func (h *host) ran() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return strings.Join(h.keys, " ")
}

type outcome struct {
	chat.Reply
	err error
}

// start makes a request whose client has hung up. The function waits for its outcome.
func start(request func(context.Context) (chat.Reply, error)) func() outcome {
	gone, hangUp := context.WithCancel(context.Background())
	hangUp()
	wait := make(chan outcome, 1)
	go func() {
		reply, err := request(gone)
		wait <- outcome{reply, err}
	}()
	synctest.Wait()
	return sync.OnceValue(func() outcome { return <-wait })
}

// ask and note use the text as the ID too.
func (h *host) ask(text string) func() outcome {
	return start(func(ctx context.Context) (chat.Reply, error) {
		return h.Ask(ctx, id, chat.Message{ID: text, Text: text})
	})
}

func (h *host) note(text string) func() outcome {
	return start(func(ctx context.Context) (chat.Reply, error) {
		return h.Note(ctx, id, chat.Message{ID: text, Text: text})
	})
}

func (h *host) do(act func(context.Context, *harness.Agent) (string, error)) func() outcome {
	return start(func(ctx context.Context) (chat.Reply, error) {
		return h.Do(ctx, id, func(ctx context.Context, a *harness.Agent, _ *session.Log) (string, error) { return act(ctx, a) })
	})
}

func (h *host) answer(q session.Question, allow bool) func() outcome {
	return h.do(func(ctx context.Context, a *harness.Agent) (string, error) {
		return a.Answer(ctx, q.ID, tool.Answer{Allow: allow})
	})
}

func (h *host) stop() func() outcome {
	return start(func(ctx context.Context) (chat.Reply, error) { return chat.Reply{}, h.Stop(ctx, id) })
}

// told returns what the model has read, or will read, in the role of the user.
func (h *host) told() string {
	var v session.View
	for e, err := range h.dir.Read(h.t.Context(), id) {
		require.NoError(h.t, err)
		require.NoError(h.t, v.Add(e))
	}
	var texts []string
	for _, m := range v.Messages() {
		if m.Role == session.RoleUser {
			texts = append(texts, m.Text())
		}
	}
	for _, m := range v.Pending {
		texts = append(texts, m.Content[0].Text)
	}
	return strings.Join(texts, "\n")
}

// snapshot returns the first update of a new watcher.
func (h *host) snapshot() chat.Update {
	for u, err := range h.Watch(h.t.Context(), id) {
		require.NoError(h.t, err)
		return u
	}
	panic("no update")
}

func (h *host) shown() string { return describe(h.snapshot()) }

func describe(u chat.Update) string {
	var parts []string
	for _, item := range u.Items {
		words := fmt.Sprintln(item.Call.Name, item.State, item.Text, string(item.Data))
		parts = append(parts, strings.Join(strings.Fields(words), " "))
	}
	if u.Running {
		parts = append(parts, "…")
	}
	return strings.Join(parts, "|") + strings.Repeat("?", len(u.Questions))
}

// A tab keeps the updates of a watcher.
type tab struct {
	mu      sync.Mutex
	updates []chat.Update
	err     error
}

// watch opens a tab that needs some time for each update.
func (h *host) watch(delay time.Duration) *tab {
	w := new(tab)
	go func() {
		for u, err := range h.Watch(h.t.Context(), id) {
			data, _ := json.Marshal(u)
			assert.NotContains(h.t, string(data), "SECRET")
			w.mu.Lock()
			w.updates, w.err = append(w.updates, u), err
			w.mu.Unlock()
			_ = sleep(h.t.Context(), delay)
		}
	}()
	synctest.Wait()
	return w
}

func (w *tab) received() ([]chat.Update, error) {
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.updates), w.err
}

func (w *tab) sum() (all chat.Update) {
	updates, _ := w.received()
	for _, u := range updates {
		all = chat.Update{Items: append(all.Items[:u.Keep], u.Items...), Running: u.Running, Questions: u.Questions}
		if u.More != "" {
			all.Items[u.Keep-1].Text += u.More
		}
	}
	return all
}
