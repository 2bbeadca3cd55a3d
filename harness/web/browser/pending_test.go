package browser

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/harness/web"
	"github.com/keywave-go/keywave/tool"
)

func (s *story) postpones(at, question string) {
	r := tool.Result{Code: tool.Pending, IsError: true, Pending: &tool.PendingCall{Question: question}}
	s.add(session.Event{Type: session.Settled, At: at, Result: &r})
}

func TestPageShowsAPendingCallWithoutAProcess(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log.jsonl")
	log, err := session.Open(path)
	require.NoError(t, err)
	s := &story{T: t, log: log, now: time.Now().Add(-3 * time.Hour)}
	s.told("Refund order 1.")
	s.asks("1.1", 2)
	s.answers("1.1", "", call("refund", `{"order":"1"}`), call("balance", `{"customer":"7"}`))
	s.add(session.Event{Type: session.Asked, At: "1.1.1", Text: "it pays money"})
	s.postpones("1.1.1", "q1")
	s.postpones("1.1.2", "")
	s.commits("1.1.1", "1.1.2")
	s.add(session.Event{Type: session.Paused, At: "1.1"})
	require.NoError(t, log.Close())

	page, err := web.OpenFile(path)
	require.NoError(t, err)
	defer page.Close()
	w := open(t, page.URL, 1200, "light")
	w.shows("Waiting for your answer", "3 h", "asks you: it pays money", "waits for the approval of an earlier call")
	w.shoot("pending")

	s.log, err = session.Open(path)
	require.NoError(t, err)
	s.after(3 * time.Hour).add(session.Event{Type: session.Resumed, At: "1.1"})
	s.add(session.Event{Type: session.Answered, At: "1.1.1", Allowed: true})
	for _, at := range []string{"1.1.1", "1.1.2"} {
		s.starts(at)
		s.returns(at, "ok")
		s.commits(at)
	}
	s.ends("1", session.EndDone)
	require.NoError(t, s.log.Close())
	w.shows("Done")
	assert.Equal(t, "done", eval[string](w, `$("1.1.1").dataset.state`))
}
