package link

import (
	"io"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A message that is too long takes bounded memory, whatever its length.
func TestLongMessages(t *testing.T) {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("it takes long; set KEYWAVE_EXHAUSTIVE=1")
	}
	const size = 256 << 20
	long := io.MultiReader(strings.NewReader(`{"jsonrpc":"2.0","id":7,"result":"`), io.LimitReader(endless{}, size), strings.NewReader("\"}\n"))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	passed, _ := readAll(t, Reader{Peer: TheServer, Limit: MaxDecoded}, long)
	runtime.ReadMemStats(&after)
	assert.Regexp(t, `^{"jsonrpc":"2.0","id":7,"error":.*the answer has 26843\d+ bytes`, passed)
	assert.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(size/2))
}

func readAll(t *testing.T, r Reader, from io.Reader) (passed, replied string) {
	r.Warn = func(string) {}
	r.Reply = func(line []byte) { replied += string(line) }
	require.NoError(t, r.Each(from, func(p Packet) bool {
		passed += string(p.Line)
		return true
	}))
	return passed, replied
}

type endless struct{}

func (endless) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = 'x'
	}
	return len(p), nil
}

func TestBadLines(t *testing.T) {
	const good, nothing = `{"jsonrpc":"2.0","id":9,"result":{}}` + " \r\n", "^$"
	long := `{"id":1,"text":"` + strings.Repeat("x", 200_000) + `"}`
	for i, tt := range []struct {
		peer                  Peer
		line, passed, replied string
	}{
		{TheServer, `Listening`, nothing, nothing},
		{TheServer, `["jsonrpc"]`, nothing, nothing},
		{TheServer, `{"id":7,"error":"a line of a log"}`, nothing, nothing},
		{TheServer, `{"sent":{"jsonrpc":"2.0","id":7,"result":{}}}`, nothing, nothing},
		{TheServer, `sent {"result":{},"jsonrpc":"2.0","id":7}`, nothing, nothing},
		{TheServer, `{"jsonrpc":"2.0","id":7,"result":{"a`, `"id":7.*has run.*not valid JSON`, nothing},
		{TheServer, `{"result":` + long + `,"jsonrpc":"2.0","id":"a"}`, `"id":"a".*has run.*ask for less`, nothing},
		{TheServer, `{"jsonrpc":"2.0","id":7,"method":"ask","params":` + long + `}`, nothing, `"id":7.*not sent`},
		{TheClient, " \r", nothing, nothing},
		{TheClient, `hello`, nothing, `"id":null.*-32700`},
		{TheClient, `[]`, nothing, `"id":null.*-32600`},
		{TheClient, `{"id":7,"method":"tools/call"}`, nothing, `"id":7.*-32600`},
		{TheClient, `{"method":"tools/call","params":` + long + `,"jsonrpc":"2.0","id":7}`, nothing, `"id":7.*at most 100000`},
		{TheClient, `{"jsonrpc":"2.0","id":7,"result":` + long + `}`, `"id":7,"error"`, nothing},
	} {
		passed, replied := readAll(t, Reader{Peer: tt.peer, Limit: 100_000}, strings.NewReader(tt.line+"\n"+byteOrderMark+good))
		passed, goesOn := strings.CutSuffix(passed, good)
		assert.True(t, goesOn, i)
		assert.Regexp(t, tt.passed, passed, i)
		assert.Regexp(t, tt.replied, replied, i)
	}
}
