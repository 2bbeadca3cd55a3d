package web

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// add appends events to a log and saves them.
func add(t *testing.T, log *session.Log, events ...session.Event) {
	t.Helper()
	for _, e := range events {
		_, err := log.Append(e)
		require.NoError(t, err)
	}
	require.NoError(t, log.Sync())
}

// newSession returns a log in which the model has made one call, which runs.
func newSession(t *testing.T, log *session.Log) *session.Log {
	add(t, log,
		session.Event{Type: session.Told, Message: &session.Message{Content: tool.Text("Go on.").Content}},
		session.Event{Type: session.Requested, At: "1.1", Messages: []uint64{2}},
		session.Event{Type: session.Responded, At: "1.1", Message: &session.Message{Calls: []tool.Call{{Name: "edit", Arguments: `{"path":"a.go","old":"1"}`}}}},
		session.Event{Type: session.Started, At: "1.1.1"})
	return log
}

func openPage(t *testing.T, log *session.Log) *Page {
	p, err := OpenLog(log)
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, p.Close()) })
	return p
}

func request(t *testing.T, method, url string, change func(*http.Request)) (*http.Response, string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, url, nil)
	require.NoError(t, err)
	if change != nil {
		change(r)
	}
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	answer, err := client.Do(r)
	require.NoError(t, err)
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	return answer, string(body)
}

// updates returns a function that waits for the next update.
func updates(t *testing.T, p *Page, after string) func() map[string]any {
	r, err := http.NewRequestWithContext(t.Context(), "GET", p.URL+"updates?after="+after, nil)
	require.NoError(t, err)
	answer, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(r)
	require.NoError(t, err)
	t.Cleanup(func() { answer.Body.Close() })
	lines := bufio.NewReader(answer.Body)
	return func() (u map[string]any) {
		line, err := lines.ReadString('\n')
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal([]byte(strings.TrimPrefix(line, "data: ")), &u))
		_, err = lines.ReadString('\n')
		require.NoError(t, err)
		return u
	}
}

// places returns what an update has changed.
func places(u map[string]any) (all []string) {
	changes, _ := u["nodes"].([]any)
	for _, c := range changes {
		all = append(all, c.(map[string]any)["at"].(string))
	}
	return all
}

func TestOnlyTheLinkOpensThePage(t *testing.T) {
	p := openPage(t, session.OpenMemory())
	base := p.URL[:strings.LastIndex(strings.TrimSuffix(p.URL, "/"), "/")+1]
	for name, c := range map[string]struct {
		url    string
		change func(*http.Request)
	}{
		"no secret":        {base, nil},
		"wrong secret":     {base + strings.Repeat("A", 26) + "/", nil},
		"part of it":       {p.URL[:len(p.URL)-3] + "/", nil},
		"not at the start": {base + "x/" + p.URL[len(base):], nil},
		"style sheet":      {base + "page.css", nil},
		"DNS rebinding":    {p.URL, func(r *http.Request) { r.Host = "attacker.example:80" }},
		"other website":    {p.URL + "details?at=1.1", func(r *http.Request) { r.Header.Set("Origin", "https://attacker.example") }},
	} {
		answer, body := request(t, "GET", c.url, c.change)
		assert.Equal(t, http.StatusNotFound, answer.StatusCode, name)
		assert.Empty(t, body, name)
	}
	answer, body := request(t, "GET", p.URL, nil)
	assert.Equal(t, http.StatusOK, answer.StatusCode)
	assert.Contains(t, body, "<title>keywave</title>")
	assert.Contains(t, answer.Header.Get("Content-Security-Policy"), "default-src 'none'")
	assert.Equal(t, "no-referrer", answer.Header.Get("Referrer-Policy"))

	answer, _ = request(t, "GET", p.URL, func(r *http.Request) { r.Host = "localhost:8080" })
	assert.Equal(t, http.StatusOK, answer.StatusCode, "through a tunnel")
	answer, _ = request(t, "POST", p.URL+"details?at=1.1", nil)
	assert.Equal(t, http.StatusMethodNotAllowed, answer.StatusCode)
	assert.NotEqual(t, p.URL, openPage(t, session.OpenMemory()).URL)
}

func TestUpdatesHaveWhatHasChanged(t *testing.T) {
	log := newSession(t, session.OpenMemory())
	p := openPage(t, log)
	next := updates(t, p, "0")
	var u map[string]any
	for all := []string{}; len(all) < 3; all = append(all, places(u)...) {
		u = next()
	}
	assert.Equal(t, true, u["live"])
	seq := fmt.Sprint(u["seq"])

	add(t, log, session.Event{Type: session.Settled, At: "1.1.1", Result: new(tool.Text("long text"))})
	for u = next(); len(places(u)) == 0; {
		u = next()
	}
	assert.Equal(t, []string{"1.1.1"}, places(u))
	text, err := json.Marshal(u)
	require.NoError(t, err)
	assert.NotContains(t, string(text), "long text")

	assert.Equal(t, []string{"1.1.1"}, places(updates(t, p, seq)()), "a browser that comes back gets what it has missed")
	for _, wrong := range []string{"-1", "99", "x", ""} {
		assert.NotNil(t, updates(t, p, wrong)()["seq"])
	}

	next = updates(t, p, "0")
	add(t, log, session.Event{Type: session.Committed, At: "1.1.1"}, session.Event{Type: session.Ended, At: "1", Reason: session.EndDone})
	require.NoError(t, p.Close())
	for u = next(); u["live"] == true; u = next() {
	}
	assert.Contains(t, fmt.Sprint(u["nodes"]), "reason:done", "a browser gets the last state before the page is closed")
}

func TestDetailsAreSentOnRequest(t *testing.T) {
	log := newSession(t, session.OpenMemory())
	add(t, log, session.Event{Type: session.Settled, At: "1.1.1", Result: new(tool.Text("<b>done"))})
	p := openPage(t, log)
	next := updates(t, p, "0")
	for isRead := false; !isRead; { // the page can have read the call, but not yet its result
		isRead = strings.Contains(fmt.Sprint(next()), "outcome:returned")
	}
	for at, want := range map[string][]string{
		"1.1.1": {"path", "a.go", "old", "1", "Result", "<b>done"}, "1.1": {"User", "Go on.", "Model", ""},
		"1": {}, "9.9": {}, "": {}, "1.-1": {}, "..": {},
	} {
		answer, body := request(t, "GET", p.URL+"details?at="+at, nil)
		assert.Equal(t, "application/json", answer.Header.Get("Content-Type"))
		var got []string
		require.NoError(t, json.Unmarshal([]byte(body), &got))
		assert.Equal(t, want, got, at)
	}
}

func TestArgumentsAreShownAsTheModelWroteThem(t *testing.T) {
	for text, want := range map[string][]string{
		`{"old":"a\n\"b\"", "line":9007199254740993, "line":null, "in":{"x":[]}}`: {
			"old", "a\n\"b\"", "line", "9007199254740993", "line", "null", "in", "{\n  \"x\": []\n}",
		},
		`{}`: nil, ``: {"Arguments", ""}, `[1]`: {"Arguments", "[1]"}, `{1:2}`: {"Arguments", "{1:2}"}, `{"a":1`: {"Arguments", `{"a":1`},
	} {
		assert.Equal(t, want, arguments(text), text)
	}
}

func TestFileOfAProcessThatHasEndedIsNotLive(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log.jsonl")
	log, err := session.Open(path)
	require.NoError(t, err)
	newSession(t, log)
	p, err := OpenFile(path)
	require.NoError(t, err)
	next := updates(t, p, "0")
	for u := next(); u["live"] != true; u = next() {
	}
	require.NoError(t, log.Close())
	for u := next(); u["live"] != false; u = next() {
	}
	log, err = session.Open(path)
	require.NoError(t, err, "the page does not lock the log")
	for u := next(); u["live"] != true; u = next() {
	}
	require.NoError(t, p.Close())
	for u := next(); u["live"] != false; u = next() { // the last one
	}
	require.NoError(t, log.Close())
}

func TestPageSaysWhyALogCannotBeRead(t *testing.T) {
	p, err := OpenFile(filepath.Join(t.TempDir(), "missing.jsonl"))
	require.NoError(t, err)
	defer p.Close()
	next := updates(t, p, "0")
	u := next()
	for u["error"] == nil {
		u = next()
	}
	assert.Contains(t, u["error"], "missing.jsonl")
}

func TestBrowserThatDoesNotReadHoldsUpNobody(t *testing.T) {
	log := session.OpenMemory()
	calls := make([]tool.Call, 30_000) // more than the buffers of a connection can hold
	for i := range calls {
		calls[i].Name = strings.Repeat("x", maxText)
	}
	add(t, log, session.Event{Type: session.Requested, At: "1.1"},
		session.Event{Type: session.Responded, At: "1.1", Message: &session.Message{Calls: calls}})
	p, err := OpenLog(log)
	require.NoError(t, err)
	updates(t, p, "0")
	require.NoError(t, p.Close())
}

func TestUpdatesHaveOutcomesTokensAndNotices(t *testing.T) {
	log := session.OpenMemory()
	message := &session.Message{Calls: []tool.Call{{Name: "shell"}}, Usage: session.Usage{Input: 900, Output: 20}}
	failed := &tool.Result{Value: json.RawMessage(`{"output":"FAIL\n","exitCode":1}`)}
	add(t, log,
		session.Event{Type: session.Requested, At: "1.1"},
		session.Event{Type: session.Warned, At: "1.1", Text: "The server has cut the input."},
		session.Event{Type: session.Responded, At: "1.1", Message: message},
		session.Event{Type: session.Started, At: "1.1.1"},
		session.Event{Type: session.Settled, At: "1.1.1", Result: failed},
		session.Event{Type: session.Warned, At: "1.2", Text: "Its step has not begun."})
	p, err := OpenLog(log)
	require.NoError(t, err)
	require.NoError(t, p.Close()) // it has read all events then
	u, _, _ := p.update(0)
	require.Len(t, u.Nodes, 3)
	step, command := u.Nodes[1], u.Nodes[2]
	assert.Equal(t, message.Usage, u.Tokens)
	assert.Equal(t, "The server has cut the input.", step.Notice)
	assert.Equal(t, []string{"failed", "exit code 1", "FAIL"}, []string{command.Outcome, command.Exit, command.Lines})
}
