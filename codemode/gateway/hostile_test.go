package gateway_test

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Calls that conflict run in the order in which the client has sent them. Calls that never reach their tool hold up no other one.
func TestCallsKeepTheirOrder(t *testing.T) {
	s := newSite(t)
	s.config.Warn = nil
	c := s.raw()
	go io.Copy(io.Discard, c)
	var want strings.Builder
	for i := range 200 {
		fmt.Fprintln(&want, i)
		require.NoError(t, c.call(fmt.Sprint(i), "notes__add", "a", fmt.Sprint(i)))
		if i%10 == 0 {
			for range 2 {
				require.NoError(t, c.call(fmt.Sprint("twice ", i), "notes__read", "a", ""))
			}
			c.send(`{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":"twice %d"}}`, i)
			c.send(`{"jsonrpc":"2.0","id":"wrong %d","method":"tools/call","params":7}`, i)
			c.send(`{"jsonrpc":"2.0","id":"none %d","method":"tools/call"}`, i)
		}
	}
	s.eventually(func() bool { return strings.Count(s.read("a"), "\n") == 200 })
	assert.Equal(t, want.String(), s.read("a"))
}

// A client that sends without end is refused what is too much, and from one that reads nothing, nothing more is read. Others do
// not notice.
func TestFloods(t *testing.T) {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("it takes long; set KEYWAVE_EXHAUSTIVE=1")
	}
	s := newSite(t)
	other := s.connect("other", nil)
	c := s.raw()
	go func() {
		for i := range 600 {
			_ = c.call(fmt.Sprint(i), "notes__hang", fmt.Sprint(i), "")
		}
	}()
	for range 100 {
		assert.Contains(t, c.receive(), "500 requests have no response yet")
	}
	assert.Equal(t, "added", s.call(other, "notes__add", note{File: "a"}))

	s.config.Deny = []string{"notes__large"}
	silent := s.raw()
	var sent atomic.Int64
	go func() { // each call has a result of 64 KB
		for silent.call(fmt.Sprint(sent.Load()), "notes__large", "b", "") == nil {
			sent.Add(1)
		}
	}()
	s.eventually(func() bool { return sent.Load() > 500 })
	assert.Equal(t, "added", s.call(other, "notes__add", note{File: "a"}))
	assert.Less(t, sent.Load(), int64(10_000))
	assert.Equal(t, "added", s.call(other, "notes__add", note{File: "b"}), "unread results hold no claims")
}

// What a client has started ends with it, and nobody waits for it.
func TestClientIsGone(t *testing.T) {
	s := newSite(t)
	other := s.connect("other", nil)
	s.config.Warn = nil // of the last line
	c := s.raw()
	require.NoError(t, c.call("1", "notes__hang", "a", ""))
	s.eventually(func() bool { return s.read("a.state") == "started" })
	c.send(`{"jsonrpc":"2.0","id":2,"method":"tools/call","params":{"name":"notes__add","argum`)
	c.Close()
	assert.Equal(t, "added", s.call(other, "notes__add", note{File: "a"}))
	s.eventually(func() bool { return s.read("a.state") == "cancelled" })
}

func TestRepeatedIDAndLineThatIsNoJSON(t *testing.T) {
	s := newSite(t)
	other := s.connect("other", nil)
	warnings := make(chan string, 1)
	s.config.Warn = func(problem string) { warnings <- problem }
	c := s.raw()
	require.NoError(t, c.call("1", "notes__hang", "a", ""))
	s.eventually(func() bool { return s.read("a.state") == "started" })
	require.NoError(t, c.call("1", "notes__add", "b", "repeated"))
	assert.Contains(t, c.receive(), "the same id")

	for line, code := range map[string]string{
		"hello": "-32700", `{"jsonrpc":"2.0","id":`: "-32700", "{}": "-32600", "[]": "-32600", "[7]": "-32600",
	} {
		c.send("%s", line)
		assert.Contains(t, c.receive(), code, line)
		assert.Contains(t, <-warnings, "is no JSON-RPC message")
	}
	c.send("\n\ufeff" + `{"jsonrpc":"2.0","id":2,"method":"ping"} `)
	assert.JSONEq(t, `{"jsonrpc":"2.0","id":2,"result":{}}`, c.receive())

	require.NoError(t, c.call("3", "notes__add", "b", strings.Repeat("x", 17<<20)))
	assert.Regexp(t, `"id":"3".*at most 16777216 are read`, c.receive())
	c.Close()
	assert.NoError(t, <-c.ended)
	assert.Equal(t, "added", s.call(other, "notes__add", note{File: "a"}))
	assert.Empty(t, s.read("b"))
}

func TestServerDiesInACall(t *testing.T) {
	s := newSite(t)
	s.config.Deny = []string{"notes__die"}
	one, other := s.connect("one", nil), s.connect("other", nil)
	assert.Contains(t, s.call(one, "notes__die", note{File: "a"}), "may have had an effect")
	assert.Equal(t, "added", s.call(other, "notes__add", note{File: "a"}))
}
