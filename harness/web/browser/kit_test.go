package browser

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// browser is the context of a Chromium for all tests.
var browser context.Context

func TestMain(m *testing.M) {
	if path := os.Getenv(agentLog); path != "" {
		runAgent(path) // until it is killed
	}
	path, err := exec.LookPath("chromium")
	if err != nil {
		panic("these tests need chromium: make browser installs it on Debian")
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(path), chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true),
		chromedp.Flag("disable-gpu", true))
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox) // Chromium does not start as root otherwise
	}
	ctx, end := chromedp.NewExecAllocator(context.Background(), options...)
	browser, _ = chromedp.NewContext(ctx)
	if err := chromedp.Do(browser); err != nil {
		panic(err)
	}
	code := m.Run()
	end()
	os.Exit(code)
}

// A tab is a window of the browser.
type tab struct {
	*testing.T
	ctx context.Context
}

// open opens a page in a window of its own. Whatever goes wrong in its script fails the test.
func open(t *testing.T, url string, width int64, scheme string) tab {
	t.Helper()
	ctx, cancel := chromedp.NewContext(browser)
	w := tab{t, ctx}
	read := make(chan struct{})
	t.Cleanup(func() { cancel(); <-read })
	require.NoError(t, chromedp.Do(ctx)) // opens the tab, which lives as long as ctx
	messages := chromedp.Console(ctx)
	go func() {
		defer close(read)
		for m, err := range messages {
			if err == nil && !isExpected(m.Text) {
				t.Errorf("the browser says: %v", m)
			}
		}
	}()
	scale := 1.0
	if screenshots != "" {
		scale = 2
	}
	features := []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}, {Name: "prefers-reduced-motion", Value: "reduce"}}
	_, err := chromedp.Call(ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: features})
	require.NoError(t, err)
	w.do(chromedp.EmulateViewport(width, 900, chromedp.EmulateScale(scale)), chromedp.Navigate(url))
	return w
}

// isExpected reports whether a page that works can cause this message in the console.
func isExpected(message string) bool {
	expected := []string{
		"net::ERR",      // tests end the connection
		"status of 409", // and send a message that is refused

		// Autofocus waits for the first frame. If the chat's first update arrives before that, the
		// page selects its suggestion, which already gives the input the focus.
		"Autofocus processing was blocked because a document already has a focused element",
	}
	return slices.ContainsFunc(expected, func(s string) bool { return strings.Contains(message, s) })
}

func (w tab) do(actions ...chromedp.Action[chromedp.Void]) {
	w.Helper()
	ctx, cancel := context.WithTimeout(w.ctx, 30*time.Second)
	defer cancel()
	require.NoError(w, chromedp.Do(ctx, actions...))
}

// wait waits until an expression in the page is true.
func (w tab) wait(expression string) {
	w.Helper()
	ctx, cancel := context.WithTimeout(w.ctx, 30*time.Second)
	defer cancel()
	if _, err := chromedp.Run(ctx, chromedp.Poll[bool]("!!("+expression+")", chromedp.WithPollingInterval(50*time.Millisecond))); err != nil {
		require.Fail(w, "not true in time: "+expression, w.text("body"))
	}
}

// eval returns the value of an expression in the page.
func eval[T any](w tab, expression string) T {
	w.Helper()
	v, err := chromedp.Run(w.ctx, chromedp.Evaluate[T](expression))
	require.NoError(w, err, expression)
	return v
}

// text returns the text of an element as it is shown, in one line.
func (w tab) text(selector string) string {
	w.Helper()
	return eval[string](w, "document.querySelector("+strconv.Quote(selector)+").innerText.replace(/\\s+/g, ' ')")
}

// shows waits until the page has texts in this order.
func (w tab) shows(texts ...string) {
	w.Helper()
	list, err := json.Marshal(texts)
	require.NoError(w, err)
	w.wait(`(() => { let all = document.body.innerText.replace(/\s+/g, " "); return ` + string(list) +
		`.every(t => { const i = all.indexOf(t); all = all.slice(i + t.length); return i >= 0; }) })()`)
}

// screenshots is the directory for pictures of the page, or empty.
var screenshots = os.Getenv("SCREENSHOTS")

// shoot saves a picture of the window.
func (w tab) shoot(name string) {
	w.Helper()
	if screenshots != "" {
		png, err := chromedp.Run(w.ctx, chromedp.CaptureScreenshot())
		require.NoError(w, err)
		require.NoError(w, os.WriteFile(filepath.Join(screenshots, name+".png"), png, 0o600))
	}
}

// A story writes a session whose events have happened a while ago.
type story struct {
	*testing.T
	log   *session.Log
	now   time.Time
	usage session.Usage // of the next answers
}

func (s *story) add(e session.Event) {
	s.Helper()
	e.Time = s.now
	_, err := s.log.Append(e)
	require.NoError(s, err)
}

func (s *story) after(d time.Duration) *story { s.now = s.now.Add(d); return s }

func (s *story) told(text string) {
	s.add(session.Event{Type: session.Told, Message: &session.Message{Role: session.RoleUser, Content: tool.Text(text).Content}})
}

func (s *story) asks(step string, messages ...uint64) {
	s.add(session.Event{Type: session.Requested, At: step, Messages: messages})
}

func (s *story) answers(step, text string, calls ...tool.Call) {
	s.add(session.Event{Type: session.Responded, At: step, Message: &session.Message{Role: session.RoleAssistant, Content: tool.Text(text).Content, Calls: calls, Usage: s.usage}})
}

func (s *story) starts(at ...string) {
	for _, at := range at {
		s.add(session.Event{Type: session.Started, At: at})
	}
}

func (s *story) calls(at, name, arguments string) {
	s.add(session.Event{Type: session.Called, At: at, Call: &tool.Call{Name: name, Arguments: arguments}})
}

func (s *story) waits(at, text, other, key string) {
	s.add(session.Event{Type: session.Waiting, At: at, Wait: &session.Wait{Text: text, Call: other, Key: key}})
}

func (s *story) returns(at, text string) {
	s.add(session.Event{Type: session.Settled, At: at, Result: new(tool.Text(text))})
}

func (s *story) fails(at, text string) {
	r := tool.Text(text)
	r.IsError = true
	s.add(session.Event{Type: session.Settled, At: at, Result: &r})
}

func (s *story) commits(at ...string) {
	for _, at := range at {
		r := tool.Result{}
		s.log.View(func(v *session.View) { r = *v.Call(at).Result })
		s.add(session.Event{Type: session.Committed, At: at, Result: &r})
	}
}

func (s *story) ends(at string, reason session.EndReason) {
	s.add(session.Event{Type: session.Ended, At: at, Reason: reason})
}
