package browser

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/harness/internal/outcome"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func (s *story) prints(at, lines string) {
	s.add(session.Event{Type: session.Progressed, At: at, Text: lines})
}

func (s *story) exits(at, output string, code int) {
	r := tool.Text(output)
	r.Value, _ = json.Marshal(map[string]any{"output": output, "exitCode": code})
	s.add(session.Event{Type: session.Settled, At: at, Result: &r})
}

func (s *story) edits(at, before, after string) {
	r := tool.Text("1 replacement")
	outcome.Compare("", before, after).AddTo(&r)
	s.add(session.Event{Type: session.Settled, At: at, Result: &r})
}

func TestPageShowsWhatCameOfCalls(t *testing.T) {
	s, url := newStory(t, time.Minute)
	s.told("Fix the test.")
	s.add(session.Event{Type: session.Entered, Dir: "/home/user/shop"})
	s.asks("1.1", 2)
	s.usage = session.Usage{Input: 31000, Output: 250}
	s.after(time.Second).answers("1.1", "", call("edit", `{"path":"cart.html"}`),
		call("shell", `{"command":"go vet"}`), call("shell", `{"command":"go test"}`))
	s.starts("1.1.1", "1.1.2", "1.1.3")
	s.edits("1.1.1", "<p>\n\t<img src=a>\n</p>\n", "<p>\n\t<img src=b>\n\tTotal\n</p>\n")
	s.prints("1.1.2", "go: downloading")
	w := open(t, url, 1200, "light")
	w.shows("/home/user/shop", "1 edit cart.html +2 -1", "2 shell go vet", "go: downloading")

	s.after(2*time.Second).exits("1.1.2", "go: downloading\n", 0)
	s.after(12*time.Second).exits("1.1.3", "--- FAIL: TestCart\n    cart_test.go:9: want <img src=c>\nFAIL\n", 1)
	s.commits("1.1.1", "1.1.2", "1.1.3")
	s.asks("1.2")
	s.add(session.Event{Type: session.Shortened, At: "1.2", Cut: &session.Cut{}, Text: "Old results are left out."})
	s.add(session.Event{Type: session.Warned, Text: "A server has no tools."})
	s.usage = session.Usage{Input: 9000, Output: 50}
	s.after(time.Second).answers("1.2", "It still fails.")
	s.ends("1", session.EndDone)
	for name, w := range map[string]tab{"outcomes": w, "outcomes-phone": open(t, url, 390, "dark")} {
		w.shows("40,000 tokens in, 300 out · 9,000 in the last request", "A server has no tools.",
			"Steps", "Old results are left out.", "3 shell go test exit code 1, 14 s", "want <img src=c>")
		assert.NotContains(t, w.text("body"), "downloading", "the command has succeeded")
		assert.Equal(t, "failed", eval[string](w, `$("1.1.3").dataset.state`))
		w.do(chromedp.Click(`[id="1.1.1"] summary`))
		w.shows("@@ -1,3 +1,4 @@", "Result")
		assert.Equal(t, []string{"- <img src=a>", "+ <img src=b>"}, []string{w.text("del"), w.text("ins")})
		assert.True(t, eval[bool](w, `!document.querySelector("img") && document.body.scrollWidth <= innerWidth`))
		w.shoot(name)
	}
}

func TestArgumentsTellCallsApartAndStayOutOfTheTitle(t *testing.T) {
	s, url := newStory(t, time.Minute)
	s.told("Book the deliveries.")
	s.asks("1.1", 2)
	s.answers("1.1", "", call("receive", `{"bin":"A2","qty":1}`), call("read", `{"path":"a.txt","limit":5}`))
	s.starts("1.1.1")
	w := open(t, url, 1200, "light")
	w.shows("1 receive bin=A2 qty=1", "2 read a.txt")
	assert.Equal(t, "Running receive · keywave", eval[string](w, "document.title"))
}
