package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/keywave-go/keywave/harness/internal/outcome"
	"github.com/keywave-go/keywave/harness/session"
)

const (
	pause     = 100 * time.Millisecond // between two updates
	heartbeat = time.Second            // an update is sent even if nothing has changed, because the writer of the log can end
	timeout   = 10 * time.Second       // for a browser that does not read
)

// An update contains what has changed since an earlier update. Times are in milliseconds since 1970.
type update struct {
	Seq    int    `json:"seq"` // how many changes the browser has after this update
	Now    int64  `json:"now"`
	Last   int64  `json:"last"`             // when the last event happened
	Live   bool   `json:"live"`             // there is a turn, and a process that writes the log
	Paused bool   `json:"paused,omitempty"` // the turn waits for a late approval, with or without a process
	Error  string `json:"error,omitempty"`
	Nodes  []node `json:"nodes,omitempty"`

	Tokens  session.Usage `json:"tokens,omitzero"`   // of the whole session
	Context int           `json:"context,omitempty"` // the input tokens of the last request
	Dir     string        `json:"dir,omitempty"`
	Notice  string        `json:"notice,omitempty"` // about the session
}

// serveUpdates sends updates until the browser or the page is closed. Each is made from the current view. So a slow browser gets
// fewer of them, and one that was disconnected gets what it has missed.
func (p *Page) serveUpdates(w http.ResponseWriter, r *http.Request) {
	p.serving.RLock()
	defer p.serving.RUnlock()
	w.Header().Set("Content-Type", "text/event-stream")
	seq, _ := strconv.Atoi(r.FormValue("after"))
	for {
		u, closed, grown := p.update(seq)
		data, err := json.Marshal(u)
		conn := http.NewResponseController(w)
		_ = conn.SetWriteDeadline(time.Now().Add(timeout))
		if err == nil {
			_, err = fmt.Fprintf(w, "data: %s\n\n", data)
		}
		if err != nil || conn.Flush() != nil || closed {
			return
		}
		seq = u.Seq
		time.Sleep(pause)
		select {
		case <-r.Context().Done():
			return
		case <-grown:
		case <-time.After(heartbeat):
		}
	}
}

// update returns the update for a browser that has the first known changes, whether it is the last one, and a channel that is
// closed when there is another one.
func (p *Page) update(known int) (u update, closed bool, grown <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	u = update{Seq: len(p.changed), Now: time.Now().UnixMilli(), Last: ms(p.last)}
	u.Live = p.view.CurrentTurn() != nil && !p.closed && p.live()
	u.Paused = len(p.view.Questions()) > 0
	if p.err != nil {
		u.Error = p.err.Error()
	}
	all, last := outcome.Tokens(p.view.Turns...)
	notices := p.notices()
	u.Tokens, u.Context = all, last.Input
	u.Dir, u.Notice = cut(p.view.Dir, maxText), notices[""]
	seen := map[string]bool{"": true} // events without a place change nothing on the page
	for _, at := range p.changed[min(max(known, 0), len(p.changed)):] {
		if !seen[at] {
			seen[at] = true
			if n := newNode(p.find(at)); n.At != "" { // a notice can come before its step
				n.Notice = notices[at]
				u.Nodes = append(u.Nodes, n)
			}
		}
	}
	return u, p.closed, p.grown
}

// notices returns the texts of the notices by their places.
func (p *Page) notices() map[string]string {
	texts := map[string]string{}
	for _, n := range p.view.Notices {
		texts[n.At] = cut(strings.TrimSpace(texts[n.At]+"\n"+n.Text), maxMessage)
	}
	return texts
}

// changes returns the places that an event has changed, parents first.
func changes(e session.Event) []string {
	switch e.Type {
	case session.Requested: // the event can begin a turn
		turn, _, _ := strings.Cut(e.At, ".")
		return []string{turn, e.At}
	case session.Responded:
		all := []string{e.At}
		for i := range e.Message.Calls {
			all = append(all, e.At+"."+strconv.Itoa(i+1))
		}
		return all
	}
	return []string{e.At}
}

// find returns the turn, the step or the call at a place, or nil.
func (p *Page) find(at string) any {
	if c := p.view.Call(at); c != nil {
		return c
	}
	var turn, step int
	n, _ := fmt.Sscanf(at, "%d.%d", &turn, &step)
	if turn < 1 || turn > len(p.view.Turns) {
		return nil
	}
	t := p.view.Turns[turn-1]
	if n == 1 {
		return t
	}
	if step < 1 || step > len(t.Steps) {
		return nil
	}
	return t.Steps[step-1]
}
