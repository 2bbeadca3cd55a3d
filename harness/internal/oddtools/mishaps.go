package oddtools

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
)

// The names of the mishaps.
const (
	Cancel       = "cancel"
	Deadline     = "deadline"
	DeafTool     = "tool that ignores its context"
	EmptyIDs     = "empty IDs"
	RepeatedIDs  = "repeated IDs"
	Refusal      = "refusal"
	EmptyRefusal = "refusal without content"
	Fallback     = "fallback"
	HugeResult   = "huge result"
)

// A mishap is a first reply of the model, and what goes wrong with it.
type mishap struct {
	name    string
	calls   []string // each is an ID, a colon and a tool; or "fallback"
	refused bool
	paid    int32 // how many payments must be made
}

var mishaps = []mishap{
	{name: Cancel, calls: []string{"a:pay", "b:stop", "c:pay"}, paid: 1},
	{name: Deadline, calls: []string{"a:pay", "b:stay", "c:pay"}, paid: 1},
	{name: DeafTool, calls: []string{"a:pay", "b:hang", "c:pay"}, paid: 1},
	{name: EmptyIDs, calls: []string{":pay", ":pay"}, paid: 2},
	{name: RepeatedIDs, calls: []string{"a:pay", "a:pay"}, paid: 2},
	{name: Refusal, calls: []string{"a:pay", "b:pay"}, refused: true},
	{name: EmptyRefusal, refused: true},
	{name: Fallback, calls: []string{"a:pay", "fallback", "b:pay"}, paid: 1},
	{name: HugeResult, calls: []string{"a:pay", "b:dump"}, paid: 1},
}

// Say sends a message of the user, and returns when the turn has ended.
type Say func(ctx context.Context, text string) error

// A Host starts a conversation with the provider that the client reaches at [URL].
type Host func(t *testing.T, client *http.Client, tools tool.Tools) Say

// TestMishaps lets something go wrong in the first turn of a conversation. In the second turn, the
// provider must accept the history, and the model must read about all work that was done.
//
// leftToHost names the mishaps that the loop does not handle, as its docs must say. These are the
// control: they must still go wrong.
func (p Provider) TestMishaps(t *testing.T, host Host, leftToHost ...string) {
	for _, m := range mishaps {
		if m.name == Fallback && p.fallbackItem == "" {
			continue
		}
		t.Run(m.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				damage := p.play(t, m, host)
				if slices.Contains(leftToHost, m.name) {
					assert.NotEmpty(t, damage, "the loop handles this, so its docs need not leave it to the host")
				} else {
					assert.Empty(t, damage)
				}
			})
		})
	}
}

// play returns what is wrong after a mishap, or "".
func (p Provider) play(t *testing.T, m mishap, host Host) (damage string) {
	const hangTime = time.Hour
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var paid atomic.Int32
	tools := mishapTools(t, map[string]func(context.Context) string{
		"pay":  func(context.Context) string { return fmt.Sprint("receipt ", paid.Add(1)) },
		"stop": func(ctx context.Context) string { cancel(); <-ctx.Done(); return "stopped" },
		"stay": func(ctx context.Context) string { <-ctx.Done(); return "stopped" },
		"hang": func(context.Context) string { time.Sleep(hangTime); return "late" },
		"dump": func(context.Context) string { return strings.Repeat("row ", maxRequest) },
	})
	server := &mishapServer{Provider: p, t: t, script: []mishap{m}}
	say := host(t, Client(server), tools)

	start := time.Now()
	_ = say(ctx, "Go.") // an error is a right outcome here
	took := time.Since(start)
	time.Sleep(hangTime)
	err := say(t.Context(), "Go on.")

	switch {
	case took >= hangTime:
		return "the turn has waited for a tool that hangs"
	case err != nil:
		return fmt.Sprintf("the next turn fails: %v (%s)", err, server.lastRefusal)
	case !strings.Contains(server.history.parts().text(), "Go on."):
		return "the next message has not reached the model"
	case paid.Load() != m.paid:
		return fmt.Sprintf("%d payments were made, want %d", paid.Load(), m.paid)
	}
	for n := range m.paid {
		receipt := fmt.Sprint("receipt ", n+1)
		isShown := func(r result) bool { return strings.Contains(r.text, receipt) }
		if !slices.ContainsFunc(server.history.results(), isShown) {
			return "the history lacks " + receipt
		}
	}
	return ""
}

// mishapTools returns tools without claims, so their calls run one by one.
func mishapTools(t *testing.T, bodies map[string]func(context.Context) string) tool.Tools {
	tools := new(tool.Set)
	for name, body := range bodies {
		run := func(ctx context.Context, _ struct{}) (string, error) { return body(ctx), nil }
		made, err := tool.New(tool.Spec[struct{}, string]{Name: name, Run: run})
		require.NoError(t, err)
		require.NoError(t, tools.Swap(nil, made))
	}
	return tools
}

// maxRequest is the size in bytes from which the mock finds a request too long.
const maxRequest = 500_000

// A mishapServer replies to the first requests with the calls of its script, and then with the answer.
type mishapServer struct {
	Provider
	t      *testing.T
	script []mishap // the replies that it has not sent yet

	history     request          // the last request that was accepted, with what it refers to
	stored      map[string]parts // the conversation up to each response of the Responses API
	lastRefusal string
}

func (s *mishapServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	require.NoError(s.t, err)
	var sent request
	require.NoError(s.t, json.Unmarshal(body, &sent))
	sent.Input = slices.Concat(s.stored[sent.PreviousResponseID], sent.Input)

	s.lastRefusal = cmp.Or(s.refuse(sent), refuseHistory(sent))
	if len(body) > maxRequest {
		s.lastRefusal = "prompt is too long"
	}
	if s.lastRefusal != "" {
		writeRefusal(w, s.lastRefusal)
		return
	}
	next := s.answer
	if len(s.script) > 0 {
		next = s.replyTo(sent, s.script[0])
		s.script = s.script[1:]
	}
	if s.stored == nil {
		s.stored = map[string]parts{}
	}
	s.history = sent
	s.store(sent, next).write(w, sent.Stream || r.URL.Query().Get("alt") == "sse", "")
}

func (s *mishapServer) replyTo(sent request, m mishap) reply {
	var items []string
	for i, call := range m.calls {
		id, name, isCall := strings.Cut(call, ":")
		name, arguments, hasArguments := strings.Cut(name, ":")
		item := s.fallbackItem
		if isCall {
			item = fmt.Sprintf(s.callItem, i, id, name)
		}
		if hasArguments {
			item = strings.NewReplacer(`"{}"`, fmt.Sprintf("%q", arguments), "{}", arguments).Replace(item)
		}
		isAsync := slices.ContainsFunc(sent.Tools, func(d declaration) bool { return d.Async && d.Name == name })
		if isAsync {
			item = `{"async":true,` + item[1:]
		}
		items = append(items, item)
	}
	if m.refused {
		return s.replyWith(s.refusal, items)
	}
	return s.replyWith(s.toCalls, items)
}

// store remembers a conversation as the Responses API does, and gives the reply the ID for that.
func (s *mishapServer) store(sent request, next reply) reply {
	var response struct{ Output parts }
	require.NoError(s.t, json.Unmarshal([]byte(next.whole), &response))
	id := fmt.Sprint("r", len(s.stored))
	s.stored[id] = slices.Concat(sent.Input, response.Output)

	withID := strings.NewReplacer(`"id":"r"`, `"id":"`+id+`"`).Replace
	stored := reply{whole: withID(next.whole)}
	for _, event := range next.events {
		stored.events = append(stored.events, withID(event))
	}
	return stored
}
