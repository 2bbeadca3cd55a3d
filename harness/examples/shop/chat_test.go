package main

import (
	"context"
	"encoding/json"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// A chat is the service of SERVICES.md with two users, whose calls all conflict.
type chat struct {
	t         *testing.T
	dir       string
	model     harness.Model
	streaming bool
	users     map[string]*user
	routes    http.Handler
	observe   func(context.Context, tool.Event) error
	ran       []string
}

func inChat(t *testing.T, streaming bool, model harness.Model, test func(*testing.T, *chat)) {
	synctest.Test(t, func(t *testing.T) {
		c := &chat{t: t, dir: t.TempDir(), model: model, streaming: streaming, users: map[string]*user{}}
		for _, id := range []string{"a", "b"} {
			c.users[id] = &user{id: id}
			c.users[id].tokensLeft.Store(100_000)
		}
		c.restart()
		test(t, c)
	})
}

func (c *chat) restart() {
	var all []*tool.Tool
	for _, name := range []string{"reward", "refund"} {
		made, err := tool.New(tool.Spec[byID, string]{Name: name, Run: func(ctx context.Context, _ byID) (string, error) {
			tool.Report(ctx, "paying")
			c.ran = append(c.ran, name+" for "+userOf(ctx).id)
			return "Paid " + userOf(ctx).id + ".", nil
		}})
		require.NoError(c.t, err)
		all = append(all, made)
	}
	tools, err := tool.NewSet(all...)
	require.NoError(c.t, err)
	s := newChat(c.dir, c.model, tools)
	s.config.Pipeline.Observe = c.observe
	c.routes = s.chatRoutes(s.serveJSON)
	if c.streaming {
		c.routes = s.streamingRoutes()
	}
}

// request takes a line such as "POST /ask message=hello".
func (c *chat) request(ctx context.Context, who, line string) *http.Request {
	parts := append(strings.SplitN(line, " ", 3), "")
	r := httptest.NewRequestWithContext(context.WithValue(ctx, userKey{}, c.users[who]), parts[0], parts[1], strings.NewReader(parts[2]))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return r
}

func (c *chat) send(who, line string) *httptest.ResponseRecorder {
	ctx, cancel := context.WithCancel(c.t.Context())
	defer cancel() // as a server does
	w := httptest.NewRecorder()
	c.routes.ServeHTTP(w, c.request(ctx, who, line))
	return w
}

// begin returns the request for the feed of a new turn.
func (c *chat) begin(who, line string) string {
	w := c.send(who, line)
	require.Equal(c.t, http.StatusAccepted, w.Code)
	return "GET " + w.Header().Get("Location")
}

func (c *chat) stream(who, line string) string { return c.send(who, c.begin(who, line)).Body.String() }

func (c *chat) question(who string) string {
	var out reply
	require.NoError(c.t, json.Unmarshal(c.send(who, "GET /questions").Body.Bytes(), &out))
	require.Len(c.t, out.Questions, 1)
	return out.Questions[0].ID
}

// typing streams a word of the stand-in's answer each second. It repeats what follows "say ".
func typing(ctx context.Context, r harness.Request) (session.Message, error) {
	m, err := standInModel(ctx, r)
	if text, ok := strings.CutPrefix(r.Messages[len(r.Messages)-1].Text(), "say "); ok {
		m.Content = tool.Text(text).Content
	}
	for word := range strings.SplitAfterSeq(m.Text(), " ") {
		select {
		case <-time.After(time.Second):
			r.Stream(word)
		case <-ctx.Done():
			return session.Message{}, ctx.Err()
		}
	}
	m.Usage = session.Usage{Input: 90, Output: 10}
	return m, err
}

func textIn(t *testing.T, events string) (text string) {
	for _, found := range regexp.MustCompile("event: text\ndata: ([^\r\n]*)\n\n").FindAllStringSubmatch(events, -1) {
		var piece string
		require.NoError(t, json.Unmarshal([]byte(found[1]), &piece))
		text += piece
	}
	return text
}

func TestChatTakesOnlyTheOwnersAnswerAlsoAfterARestart(t *testing.T) {
	inChat(t, false, typing, func(t *testing.T, c *chat) {
		assert.Equal(t, http.StatusBadRequest, c.send("a", "POST /ask message=+").Code)
		assert.Contains(t, c.send("a", "POST /ask message=refund 1").Body.String(), "a refund needs approval")
		c.send("b", "POST /ask message=refund 1")
		c.restart()
		answer := "POST /answer question=" + c.question("a") + "&answer="
		assert.Equal(t, http.StatusNotFound, c.send("b", answer+"yes").Code)
		assert.Equal(t, http.StatusBadRequest, c.send("a", answer+"yse").Code)
		assert.JSONEq(t, `{"text":"Paid a."}`, c.send("a", answer+"yes").Body.String())
		assert.Equal(t, http.StatusNotFound, c.send("a", answer+"yes").Code)
		assert.Equal(t, http.StatusOK, c.send("b", "POST /answer answer=no&question="+c.question("b")).Code)
		assert.Equal(t, []string{"refund for a"}, c.ran)
	})
}

func TestAStopReachesAStreamedTurn(t *testing.T) {
	for _, delay := range []time.Duration{0, time.Second / 2} {
		inChat(t, true, typing, func(t *testing.T, c *chat) {
			other, stopped := c.begin("b", "POST /ask message=reward 1"), c.begin("a", "POST /ask message=reward 1")
			time.Sleep(delay)
			assert.Equal(t, http.StatusOK, c.send("a", "POST /stop").Code)
			assert.Contains(t, c.send("a", stopped).Body.String(), harness.ErrStopped.Error())
			assert.Equal(t, "Paid b.", textIn(t, c.send("b", other).Body.String()))
			assert.Equal(t, []string{"reward for b"}, c.ran)
		})
	}
}

func TestAStreamedTurnLogsItsPanicAndKeepsItFromTheUser(t *testing.T) {
	var logged strings.Builder
	log.SetOutput(&logged)
	defer log.SetOutput(os.Stderr)
	panicking := func(ctx context.Context, r harness.Request) (session.Message, error) {
		if r.Messages[0].Text() == "crash" {
			panic("secret.example.com")
		}
		return typing(ctx, r)
	}
	inChat(t, true, panicking, func(t *testing.T, c *chat) {
		assert.Equal(t, "id: 1\nevent: end\ndata: {\"error\":\"the turn has failed\"}\n\n", c.stream("a", "POST /ask message=crash"))
		assert.Contains(t, logged.String(), "secret.example.com")
		assert.Equal(t, "Paid a.", textIn(t, c.stream("a", "POST /ask message=reward 1")))
	})
}

func TestAFeedShowsAnUnapprovedCallAsPending(t *testing.T) {
	inChat(t, true, typing, func(t *testing.T, c *chat) {
		feed := c.begin("a", "POST /ask message=refund 1")
		events := c.send("a", feed).Body.String()
		assert.Contains(t, events, `"stage":"committed","code":"PENDING"}`)
		assert.Contains(t, events, `data: {"questions":[{"id":"`+c.question("a"))
		c.restart()
		assert.Equal(t, http.StatusNotFound, c.send("a", feed).Code)
		events = c.stream("a", "POST /answer answer=yes&question="+c.question("a"))
		assert.Regexp(t, `(?s)"text":"paying".*"stage":"committed"}`, events)
		assert.Equal(t, "Paid a.", textIn(t, events))

		c.stream("b", "POST /ask message=refund 1")
		assert.Contains(t, c.stream("b", "POST /answer answer=no&question="+c.question("b")), `"APPROVAL_REJECTED","failed":true`)
	})
}

func TestStreamingKeepsAnEarlierObserver(t *testing.T) {
	inChat(t, true, typing, func(t *testing.T, c *chat) {
		var observed atomic.Int64
		c.observe = func(context.Context, tool.Event) error { observed.Add(1); return nil }
		c.restart()
		shown := strings.Count(c.stream("a", "POST /ask message=reward 1"), "event: call")
		assert.Positive(t, shown)
		assert.EqualValues(t, shown, observed.Load())
	})
}

func TestAFeedOutlastsAVanishedAndAReloadedPage(t *testing.T) {
	inChat(t, true, typing, func(t *testing.T, c *chat) {
		const text = "Do not <b>pay</b>\r\n\nevent: end\n\nnow"
		feed := c.begin("a", "POST /ask message=say "+url.QueryEscape(text))
		brief, cancel := context.WithTimeout(t.Context(), 2500*time.Millisecond)
		defer cancel()
		page := httptest.NewRecorder()
		c.routes.ServeHTTP(page, c.request(brief, "a", feed))
		assert.Equal(t, "Do not ", textIn(t, page.Body.String()))

		assert.Equal(t, "the next turn", textIn(t, c.stream("a", "POST /ask message=say the next turn")))
		again := c.request(t.Context(), "a", feed)
		again.Header.Set("Last-Event-ID", "2")
		c.routes.ServeHTTP(page, again)
		assert.Equal(t, text, textIn(t, page.Body.String()))
		assert.Equal(t, page.Body.String(), c.send("a", feed).Body.String(), "a reload")

		assert.Equal(t, http.StatusNotFound, c.send("b", feed).Code)
		time.Sleep(10 * time.Minute)
		assert.Equal(t, http.StatusNotFound, c.send("a", feed).Code)
	})
}

// A stalled browser never reads its end of the connection.
type stalled struct {
	net.Conn
	err error
}

func (*stalled) Header() http.Header { return http.Header{} }
func (*stalled) WriteHeader(int)     {}
func (s *stalled) FlushError() error { return s.err }
func (s *stalled) Write(p []byte) (n int, err error) {
	n, s.err = s.Conn.Write(p)
	return n, s.err
}

func TestAStalledBrowserDelaysNobodyAndIsDropped(t *testing.T) {
	inChat(t, true, typing, func(t *testing.T, c *chat) {
		start := time.Now()
		feed := c.begin("a", "POST /ask message=reward 1")
		connection, _ := net.Pipe()
		var browser sync.WaitGroup
		browser.Go(func() { c.routes.ServeHTTP(&stalled{Conn: connection}, c.request(t.Context(), "a", feed)) })
		assert.Equal(t, "Paid b.", textIn(t, c.stream("b", "POST /ask message=reward 1")))
		assert.Equal(t, "Paid a.", textIn(t, c.send("a", feed).Body.String()))
		assert.Less(t, time.Since(start), 4*time.Second)
		browser.Wait()
	})
}

func TestTheCapChargesStoppedAnswersAndStoresNoRefusedMessage(t *testing.T) {
	inChat(t, true, typing, func(t *testing.T, c *chat) {
		left := &c.users["a"].tokensLeft
		left.Store(5101)
		c.stream("a", "POST /ask message=say hello")
		assert.EqualValues(t, 5001, left.Load())
		c.begin("a", "POST /ask message=say a long answer")
		time.Sleep(1500 * time.Millisecond)
		c.send("a", "POST /stop")
		assert.EqualValues(t, 1, left.Load())

		assert.Contains(t, c.stream("a", "POST /ask message=reward 1"), errNoTokens.Error())
		assert.Equal(t, []string{"reward for a"}, c.ran, "the calls of the last request run")
		assert.Equal(t, http.StatusTooManyRequests, c.send("a", "POST /ask message=cancel my order").Code)
		stored, err := os.ReadFile(filepath.Join(c.dir, "a.jsonl"))
		require.NoError(t, err)
		assert.NotContains(t, string(stored), "cancel my order")
		assert.Equal(t, "hello", textIn(t, c.stream("b", "POST /ask message=say hello")))
	})
}
