package link

import (
	"io"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestWhatIsQuotedOfErrorsWithoutAnID(t *testing.T) {
	stray := func(members string) string { return `{"jsonrpc":"2.0","error":` + members + "}\n" }
	says := func(text string) string { return stray(`{"message":"` + text + `"}`) }
	for lines, want := range map[string]string{
		says(`a\nb`):                                            `"a\nb"`,
		stray(`{"message":"a","data":{"n":1}}`):                 `"a {\"n\":1}"`,
		stray(`{"message":"a","data":null}`):                    `"a"`,
		stray(`{"code":1}`):                                     `"{\"code\":1}"`,
		stray(`{"data":1}`):                                     `"{\"data\":1}"`,
		says("EOF"):                                             "",
		says("earlier"):                                         `"earlier"`,
		says("b") + says("a") + says("a") + says("a"):           `"b", "a"`,
		says("a") + says("a"):                                   `"a"`,
		says("a") + says("b") + says("c") + says("d"):           `"b", "c", "d"`,
		says(strings.Repeat("é", 600)):                          `"` + strings.Repeat("é", 500) + `"`,
		`{"jsonrpc":"2.0","id":1,"error":{"message":"a"}}`:      "",
		`{"jsonrpc":"2.0","id":null,"result":{}}`:               "",
		`{"jsonrpc":"2.0","method":"m","error":{"message":""}}`: "",
	} {
		r := Reader{Peer: TheServer, Limit: 1 << 20, Strays: new(Strays)}
		read := func(lines string) {
			require.NoError(t, r.Each(strings.NewReader(lines), func(Packet) bool { return true }))
		}
		read(says("earlier"))
		request := r.Strays.Expect("7", "tools/call")
		read(lines)
		err := request.Mention(io.EOF)
		assert.ErrorIs(t, err, io.EOF)
		_, quotes, _ := strings.Cut(err.Error(), "request: ")
		assert.Equal(t, want, quotes)
	}
}

// A step is +ID for a call, pID for a ping, -ID for giving a request up, or a line of the server:
// =ID answers, cID confirms a cancel, uID reports a lost answer, dID is a damaged answer, and !TEXT
// is an error without an id. ?TEXT is such an error about an unknown method.
func TestAnErrorIsQuotedOnlyToTheOneCallThatItCanBeAbout(t *testing.T) {
	for steps, want := range map[string]string{
		"+1 !a":                "1a",
		"+1 +2 !a":             "",
		"+1 +2 !a =1 !b":       "2b",
		"+1 !a +2 !b":          "1a",
		"+1 -1 +2 !a":          "",
		"+1 -1 =1 +2 !a":       "2a",
		"+1 -1 !a -1 +2 !b":    "1a",
		"+1 ?a -1 +2 !b":       "1a",
		"+1 !a -1 +2 !b":       "1a2b",
		"+1 +2 !a -1 -2 +3 !b": "",
		"+1 -1 c1 +2 !a":       "",
		"+1 u1 -1 +2 !a":       "",
		"+1 d1 +2 !a":          "2a",
		"p1 +2 !a":             "1a2a",
		"p1 -1 +2 !a":          "2a",
		"p1 +2 +3 !a":          "",
	} {
		r := Reader{Peer: TheServer, Limit: 1 << 20, Strays: new(Strays), Warn: func(string) {}}
		requests := map[string]*Quotes{}
		for step := range strings.FieldsSeq(steps) {
			line := ""
			switch id := step[1:]; step[0] {
			case '+':
				requests[id] = r.Strays.Expect(id, "tools/call")
			case 'p':
				requests[id] = r.Strays.Expect(id, "ping")
			case '-':
				requests[id].Close()
			case '=':
				line = `{"jsonrpc":"2.0","id":` + id + `,"result":{}}`
			case 'd':
				line = `{"jsonrpc":"2.0","id":` + id + `,"result":{]}`
			case 'c':
				line = `{"jsonrpc":"2.0","id":` + id + `,"error":{"message":"Request cancelled"}}`
			case 'u':
				line = string(failed(Unknown, io.EOF).Line(id))
			case '?':
				line = `{"jsonrpc":"2.0","error":{"code":-32601,"message":"` + id + `"}}`
			case '!':
				line = `{"jsonrpc":"2.0","error":{"message":"` + id + `"}}`
			}
			require.NoError(t, r.Each(strings.NewReader(line+"\n"), func(Packet) bool { return true }))
		}
		got := ""
		for _, id := range []string{"1", "2", "3"} {
			if _, quote, found := strings.Cut(requests[id].Mention(io.EOF).Error(), "request: "); found {
				got += id + strings.Trim(quote, `"`)
			}
		}
		assert.Equal(t, want, got, steps)
	}
}

var anyStray = Message{Error: []byte(`{"message":"a"}`)}

func TestCancelledRequestsTakeBoundedMemoryAndStillCount(t *testing.T) {
	var s Strays
	for id := range 2 * maxUnanswered {
		s.Expect(strconv.Itoa(id), "tools/call").Close()
	}
	assert.Len(t, s.unanswered, maxUnanswered)
	clear(s.unanswered) // as if those were answered
	last := s.Expect("last", "tools/call")
	s.add(anyStray, nil)
	assert.Equal(t, io.EOF, last.Mention(io.EOF))
}

func TestARequestWithAReusedIDStillCounts(t *testing.T) {
	var s Strays
	old := s.Expect("1", "ping")
	s.forget("1")
	s.Expect("1", "tools/call")
	old.Close()
	other := s.Expect("2", "tools/call")
	s.add(anyStray, nil)
	assert.Equal(t, io.EOF, other.Mention(io.EOF))
}

func TestAnErrorInAnHTTPBodyTakesThePlaceOfItsAnswer(t *testing.T) {
	remote, err := Dial(Address{URL: "http://server.invalid", Limit: 1 << 20})
	require.NoError(t, err)
	require.NoError(t, remote.End()) // so that nobody needs to read its output
	other := remote.strays.Expect("1", "tools/call")
	x := remote.newExchange(ownMessage(Request("2", "tools/list", "{}")))
	x.readBody(io.NopCloser(strings.NewReader(`{"jsonrpc":"2.0","error":{"message":"own"}}`)))
	x.finish()
	remote.strays.add(anyStray, nil)
	assert.Regexp(t, `: "own"$`, x.quotes[0].Mention(io.EOF))
	assert.Regexp(t, `: "a"$`, other.Mention(io.EOF))
}
