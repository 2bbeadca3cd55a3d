package browser

import (
	"bufio"
	"crypto/rand"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/internal/agenttest"
)

// A desk is the example chat behind a proxy, whose address outlasts a restart.
type desk struct {
	t                        *testing.T
	program, data            string
	url                      string
	env                      []string
	kill                     func()
	target                   atomic.Pointer[url.URL]
	asks, lostAnswers        atomic.Int32
	buffers                  atomic.Bool
	stops, messages, watches sync.Mutex // holding one keeps those requests on their way
}

func newDesk(t *testing.T, program string, env ...string) *desk {
	d := &desk{t: t, program: program, env: env, data: t.TempDir()}
	proxy := &httputil.ReverseProxy{
		Rewrite:      func(r *httputil.ProxyRequest) { r.SetURL(d.target.Load()) },
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
		ErrorLog:     log.New(io.Discard, "", 0),
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/watch" && d.buffers.Load():
			<-r.Context().Done()
		case r.URL.Path == "/watch":
			pass(&d.watches)
			proxy.ServeHTTP(w, r)
		case r.URL.Path == "/ask" && d.lostAnswers.Add(-1) >= 0:
			proxy.ServeHTTP(httptest.NewRecorder(), r)
			d.asks.Add(1)
			panic(http.ErrAbortHandler)
		case r.URL.Path == "/ask":
			pass(&d.messages)
			proxy.ServeHTTP(w, r)
			d.asks.Add(1)
		case r.URL.Path == "/stop":
			d.stops.Lock()
			defer d.stops.Unlock()
			proxy.ServeHTTP(w, r)
		default:
			proxy.ServeHTTP(w, r)
		}
	}))
	d.url = server.URL
	d.start()
	t.Cleanup(func() { d.kill(); server.CloseClientConnections(); server.Close() })
	return d
}

// pass waits until nobody holds a lock.
func pass(lock *sync.Mutex) {
	lock.Lock()
	defer lock.Unlock()
}

// hold keeps a lock until release is called, or the test ends.
func (d *desk) hold(lock *sync.Mutex) (release func()) {
	lock.Lock()
	release = sync.OnceFunc(lock.Unlock)
	d.t.Cleanup(release)
	return release
}

func (d *desk) start() {
	cmd := exec.Command(d.program, "-port", "0", "-data", d.data)
	cmd.Env, cmd.Stderr = append([]string{}, d.env...), os.Stderr
	out, err := cmd.StdoutPipe()
	require.NoError(d.t, err)
	require.NoError(d.t, cmd.Start())
	d.kill = func() { _ = cmd.Process.Kill(); _ = cmd.Wait() }
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if address, found := strings.CutPrefix(lines.Text(), "Open http://"); found {
			require.Contains(d.t, address, "127.0.0.1:")
			d.target.Store(&url.URL{Scheme: "http", Host: address})
			return
		}
	}
	d.t.Fatal("the chat has not started")
}

// open returns a tab that counts as visible, as if it had a window of its own.
func (d *desk) open(width int64) tab {
	w := open(d.t, d.url, width, "light")
	_, err := chromedp.Call(w.ctx, emulation.SetFocusEmulationEnabled, emulation.SetFocusEmulationEnabledParams{Enabled: true})
	require.NoError(d.t, err)
	w.wait(`connection.textContent !== "Connecting…"`)
	return w
}

func (d *desk) startedCalls() int {
	logs, _ := filepath.Glob(filepath.Join(d.data, "*.jsonl"))
	require.Len(d.t, logs, 1)
	data, err := os.ReadFile(logs[0])
	require.NoError(d.t, err)
	return strings.Count(string(data), `"type":"started"`)
}

func (w tab) say(text string) {
	w.wait(`document.activeElement !== document.body`) // a new page takes the focus by itself
	w.wait(`send.ariaDisabled !== "true"`)
	w.do(chromedp.Focus("#message"), chromedp.KeyEvent(text+kb.Enter))
}

// leaveBy runs a script that leads to another address, and waits until that page is connected.
func (w tab) leaveBy(script string) {
	hasArrived := fmt.Sprintf(`location.href !== %q && !connection.textContent`, eval[string](w, `location.href`))
	w.do(chromedp.Evaluate[chromedp.Void](`void setTimeout(() => ` + script + `, 100)`))
	require.Eventually(w, func() bool {
		isThere, _ := chromedp.Run(w.ctx, chromedp.Evaluate[bool](hasArrived)) // it fails between the pages
		return isThere
	}, time.Minute, 50*time.Millisecond)
}

func TestChat(t *testing.T) {
	program := filepath.Join(t.TempDir(), "chat")
	out, err := exec.Command("go", "-C", "../../..", "build", "-o", program, "./harness/examples/chat").CombinedOutput()
	require.NoError(t, err, "%s", out)
	longTask := strings.Repeat("pack 1 ", 20)

	t.Run("a reload and a second tab show a running turn once, and can stop it", func(t *testing.T) {
		d := newDesk(t, program)
		first := d.open(880)
		first.say(longTask)
		first.shows("running", "waiting")
		first.do(chromedp.Navigate(d.url))
		first.shows("done", "running", "waiting")
		second := d.open(880)
		second.shows("running")
		second.do(chromedp.Focus("#stop"), chromedp.KeyEvent(kb.Enter))
		for _, w := range []tab{first, second} {
			w.shows("not run", "You have stopped this.")
			assert.Equal(t, 20, eval[int](w, `document.querySelectorAll(".call").length`))
		}
		assert.Equal(t, first.text("#items"), second.text("#items"))
		assert.Equal(t, "stop", eval[string](second, `document.activeElement.id`))
	})

	t.Run("an approval outlasts a restart, and a running turn is interrupted", func(t *testing.T) {
		d := newDesk(t, program)
		w := d.open(360)
		w.say("<img src=x> refund 123456789")
		w.shows("<img src=x>", "Allow")
		assert.True(t, eval[bool](w, `[...document.querySelectorAll("html, main, .call *, .question")].every(e => e.scrollWidth <= e.clientWidth)`))
		w.shoot("chat-phone")
		w.do(chromedp.Evaluate[chromedp.Void](`void document.querySelector(".no").dispatchEvent(new MouseEvent("click", {detail: 2}))`))
		time.Sleep(300 * time.Millisecond) // in which the second half of a double click would arrive
		d.kill()
		w.shows("No connection")
		d.start()
		w.wait(`!connection.textContent`)
		w.do(chromedp.Focus(".yes"), chromedp.KeyEvent(kb.Enter))
		w.shows("refund is done")
		assert.Equal(t, "message", eval[string](w, `document.activeElement.id`))

		w.say(longTask)
		w.shows("running")
		d.kill()
		w.shows("No connection")
		d.start()
		w.shows("not run", "This was interrupted.")
		w.say("hello")
		w.shows("This was interrupted.", "hello", "by their numbers.")
	})

	t.Run("a POST that Chromium repeats runs once", func(t *testing.T) {
		d := newDesk(t, program)
		w := d.open(880)
		d.lostAnswers.Store(1)
		// It repeats a request only on a connection that it has used before.
		w.do(chromedp.Evaluate[chromedp.Void](`void fetch("/").then(r => r.text()).then(() => window.isWarm = true)`))
		w.wait(`window.isWarm`)
		w.say("ship 1")
		require.Eventually(t, func() bool { return d.asks.Load() == 2 }, time.Minute, 50*time.Millisecond)
		w.shows("ship is done.")
		assert.Equal(t, 1, d.startedCalls())
		assert.Empty(t, w.text("#error"))
	})

	t.Run("without updates and replies, the page says so, and a second try runs nothing", func(t *testing.T) {
		d := newDesk(t, program)
		d.buffers.Store(true)
		d.lostAnswers.Store(100)
		w := d.open(880)
		w.say("ship 1")
		w.shows("The server has not replied.", "No updates arrive.")
		d.lostAnswers.Store(0)
		d.asks.Store(0)
		w.do(chromedp.KeyEvent(kb.Enter))
		require.Eventually(t, func() bool { return d.asks.Load() == 1 }, time.Minute, 50*time.Millisecond)
		assert.Equal(t, 1, d.startedCalls())
	})

	t.Run("a user has two conversations, which another user cannot open", func(t *testing.T) {
		d := newDesk(t, program)
		first := d.open(880)
		first.say(strings.Repeat(longTask, 3))
		first.shows("running")
		second := d.open(880)
		second.leaveBy(`document.getElementById("new").click()`)
		address := eval[string](second, `location.href`)
		assert.Contains(t, address, "?chat=")
		assert.Empty(t, second.text("#items"))
		second.say(strings.Repeat("ship 2 ", 20))
		second.shows("running")
		second.do(chromedp.Click("#stop"))
		second.shows("You have stopped this.")

		second.leaveBy(`history.back()`)
		// After a page has come back from the cache, shows can poll the one that was left.
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			assert.Regexp(c, "pack 1.*running.*Working…", second.text("body"))
		}, time.Minute, 50*time.Millisecond)
		assert.NotContains(t, second.text("#items")+first.text("#items"), "ship 2")
		second = d.open(880)
		second.do(chromedp.Navigate(address))
		second.shows("ship 2", "You have stopped this.")

		_, err := chromedp.Call(second.ctx, network.SetCookie, network.SetCookieParams{Name: "user", Value: rand.Text(), URL: d.url})
		require.NoError(t, err)
		second.do(chromedp.Navigate(address))
		second.say("hello")
		second.shows("by their numbers.")
		assert.NotContains(t, second.text("#items"), "ship 2")
	})

	t.Run("turns that are left behind leave a connection for a stop", func(t *testing.T) {
		model := agenttest.NewModel(t)
		w := newDesk(t, program, "OPENAI_MODEL=m", "OPENAI_BASE_URL="+model.URL).open(880)
		for range 6 {
			w.leaveBy(`document.getElementById("new").click()`)
			w.say("hello")
			w.shows("Working…")
		}
		w.do(chromedp.Click("#stop"))
		w.shows("You have stopped this.")
	})

	t.Run("five busy tabs leave a connection for a stop", func(t *testing.T) {
		model := agenttest.NewModel(t)
		d := newDesk(t, program, "OPENAI_MODEL=m", "OPENAI_BASE_URL="+model.URL)
		var w tab
		for i := range 5 {
			w = d.open(880)
			w.leaveBy(`document.getElementById("new").click()`)
			w.say(" ") // it is refused, and so never arrives
			w.shows("cannot be sent")
			w.say("hello")
			w.shows("Working…")
			if i < 4 {
				w.do(chromedp.Evaluate[chromedp.Void](`Object.defineProperty(document, "hidden", {value: true})
					void document.dispatchEvent(new Event("visibilitychange"))`))
			}
		}
		w.do(chromedp.Click("#stop"))
		w.shows("You have stopped this.")
		assert.Empty(t, w.text("#error")+eval[string](w, `message.value`))
	})

	t.Run("a stop does not take back a message that is on its way", func(t *testing.T) {
		d := newDesk(t, program)
		w := d.open(880)
		w.say("refund 1 " + longTask)
		w.shows("Allow")
		deliver := d.hold(&d.messages)
		w.say("hello")
		w.do(chromedp.Click(".yes"))
		w.shows("Working…")
		w.do(chromedp.Click("#stop"))
		w.shows("You have stopped this.")
		assert.Empty(t, eval[string](w, `message.value`))
		deliver()
		w.shows("hello", "by their numbers.")
	})

	t.Run("a message or an approval ends the pause before a reconnect", func(t *testing.T) {
		d := newDesk(t, program)
		w := d.open(880)
		w.do(chromedp.Evaluate[chromedp.Void](`void (Math.random = () => 1000)`)) // over an hour
		restart := func() {
			d.kill()
			w.shows("No connection")
			d.start()
		}
		restart()
		w.say("refund 1")
		w.shows("refund 1", "Allow")
		w.wait(`working.hidden`)
		restart()
		w.do(chromedp.Click(".yes"))
		w.shows("refund is done.")
		assert.Equal(t, 1, d.startedCalls())

		d.hold(&d.watches) // a page that is connected needs no new connection
		w.say("hello")
		w.shows("by their numbers.")
	})

	t.Run("an error outlasts the reconnect that its request has caused", func(t *testing.T) {
		d := newDesk(t, program)
		w := d.open(880)
		w.say("refund 1")
		w.shows("Allow")
		w.wait(`working.hidden`)
		w.do(chromedp.Evaluate[chromedp.Void](`Math.random = () => 1000
			window.fetch = async () => new Response("It is too late.")
			void items.append(document.createElement("hr"))`)) // until the next update
		d.kill()
		w.shows("No connection")
		d.start()
		connect := d.hold(&d.watches)
		w.do(chromedp.Evaluate[chromedp.Void](`const plan = setTimeout
			window.setTimeout = (f, ms) => plan(f, 100 * ms) // on a busy machine, no update counts as late
			document.querySelector(".yes").click()`))
		w.shows("It is too late.")
		connect()
		w.wait(`!items.querySelector("hr")`)
		assert.Equal(t, "It is too late.", w.text("#error"))
	})

	t.Run("a slow stop arrives although the user has begun a new chat", func(t *testing.T) {
		d := newDesk(t, program, "OPENAI_MODEL=m", "OPENAI_BASE_URL="+agenttest.NewModel(t).URL)
		w := d.open(880)
		w.say("hello")
		w.shows("Working…")
		deliver := d.hold(&d.stops)
		w.do(chromedp.Click("#stop"))
		w.leaveBy(`document.getElementById("new").click()`)
		deliver()
		w.do(chromedp.Navigate(d.url))
		w.shows("You have stopped this.")
	})

	t.Run("a silent model shows, and a blocked message costs only its turn", func(t *testing.T) {
		model := agenttest.NewModel(t)
		d := newDesk(t, program, "OPENAI_MODEL=m", "OPENAI_BASE_URL="+model.URL)
		w := d.open(880)
		var history []string
		for i := range 4 {
			message, answer := fmt.Sprint("Rule ", i), strings.Repeat("Noted. ", 200)+fmt.Sprint("Done ", i)
			w.say(message)
			w.shows(message, "Working…")
			model.Next().Say(answer)
			w.wait(`working.hidden`)
			history = append(history, message, answer)
		}
		w.say(agenttest.Taboo)
		w.shows("filter has blocked this. Write another message", "the provider has blocked the content")
		w.do(chromedp.Navigate(d.url))
		w.shows("filter has blocked this.")
		assert.NotContains(t, w.text("body"), "go on")
		w.say("Where is it?")
		model.Next(history...).Say("On its way.")
		w.shows("On its way.")
	})

	t.Run("a page reconnects after one to five seconds", func(t *testing.T) {
		d := newDesk(t, program)
		w := d.open(880)
		w.do(chromedp.Evaluate[chromedp.Void](`{
			const draws = [0, 0.5, 0.75], plan = setTimeout
			let hasDrawn = false
			window.waits = []
			Math.random = () => { hasDrawn = draws.length > 0; return draws.shift() ?? 0 }
			window.setTimeout = (f, ms) => {
				if (hasDrawn) { waits.push(ms); ms = 0; hasDrawn = false }
				return plan(f, ms)
			}
		}; undefined`))
		d.kill()
		w.wait(`waits.length === 3`)
		assert.Equal(t, []int{1000, 3000, 4000}, eval[[]int](w, `waits`))
	})

	// The guide for services has this picture. Write it again as TestPicture describes.
	t.Run("calls for different orders overlap", func(t *testing.T) {
		w := newDesk(t, program).open(800)
		w.do(chromedp.EmulateViewport(800, 490), chromedp.Click("#send"))
		w.shows("done", "done", "done", "done", "waiting", "Allow")
		bars := eval[[]struct{ Left, Right float64 }](w, `[...document.querySelectorAll(".bar")].map(e => e.getBoundingClientRect().toJSON())`)
		assert.Less(t, bars[1].Left, bars[0].Right)
		assert.Greater(t, bars[2].Left+1, bars[0].Right)
		w.shoot("chat")
	})
}
