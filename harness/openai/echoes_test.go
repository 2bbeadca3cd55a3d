package openai

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAnEchoIsDroppedButARepeatIsNot(t *testing.T) {
	const a, b = `{"to": "é", "id": 9007199254740993}`, `{"to": "é", "id": 9007199254740992}`
	whole := func(index int, id, arguments string) []string {
		return []string{pieceEvent(index, id, "pay", arguments)}
	}
	rest := func(index int, arguments string) []string { return []string{pieceEvent(index, "", "", arguments)} }
	pieces := func(index int, id, arguments string) []string {
		return slices.Concat(whole(index, id, arguments[:1]), rest(index, arguments[1:]))
	}
	type stream = [][]string
	for name, tt := range map[string]struct {
		stream stream
		want   []string
	}{
		"echo":                     {stream{pieces(0, "x", a), whole(0, "x", a)}, []string{a}},
		"echo with a new index":    {stream{whole(0, "x", ""), rest(0, a), whole(1, "x", a)}, []string{a}},
		"echo with an empty piece": {stream{pieces(0, "x", a), whole(1, "x", a), rest(1, "")}, []string{a}},
		"echo, encoded again":      {stream{pieces(0, "x", a), whole(1, "x", `{"id":9007199254740993,"to":"\u00e9"}`)}, []string{a}},
		"echo without arguments":   {stream{whole(0, "x", ""), whole(1, "x", "{}")}, []string{""}},
		"echo of empty arguments":  {stream{whole(0, "x", ""), rest(0, ""), whole(1, "x", "")}, []string{""}},
		"echo of a fraction":       {stream{pieces(0, "x", `{"sum":10.0}`), whole(1, "x", `{"sum":10}`)}, []string{`{"sum":10.0}`}},
		"echoes at the end":        {stream{pieces(1, "y", b), pieces(0, "x", a), whole(0, "x", a), whole(1, "y", b)}, []string{a, b}},
		"echo of the last call":    {stream{pieces(0, "x", a), pieces(1, "y", b), whole(2, "y", b)}, []string{a, b}},
		"two echoes of one call":   {stream{pieces(0, "x", a), whole(1, "x", a), whole(2, "x", a)}, []string{a}},
		"echoes of a repeat":       {stream{pieces(0, "x", a), whole(0, "x", a), pieces(1, "x", a), whole(1, "x", a)}, []string{a, a}},

		"repeat with another ID":   {stream{pieces(0, "x", a), whole(1, "y", a)}, []string{a, a}},
		"repeat without IDs":       {stream{pieces(0, "", a), whole(1, "", a)}, []string{a, a}},
		"repeat in pieces":         {stream{pieces(0, "x", a), pieces(1, "x", a)}, []string{a, a}},
		"repeat of a whole call":   {stream{whole(0, "x", a), whole(0, "x", a)}, []string{a, a}},
		"repeat among other calls": {stream{pieces(0, "x", a), pieces(1, "x", b), whole(2, "x", a)}, []string{a, b, a}},
		"repeat after a line end":  {stream{whole(0, "x", a), rest(0, "\n"), whole(1, "x", a)}, []string{a + "\n", a}},
		"repeat without arguments": {stream{whole(0, "x", ""), whole(1, "x", "")}, []string{"", ""}},
		"other broken arguments":   {stream{pieces(0, "x", "{a}"), whole(1, "x", "{b}")}, []string{"{a}", "{b}"}},
		"other arguments":          {stream{pieces(0, "x", a), whole(1, "x", b)}, []string{a, b}},
		"another tool":             {stream{pieces(0, "x", a), {pieceEvent(1, "x", "refund", a)}}, []string{a, a}},
	} {
		server := events(append(slices.Concat(tt.stream...), stop, endOfStream)...)
		var got []string
		for _, c := range newScript(t, Config{API: Chat}, server).step().Calls {
			got = append(got, c.Arguments)
		}
		assert.Equal(t, tt.want, got, name)
	}
}

func TestAnEchoLosesNoSignature(t *testing.T) {
	for signed := range 3 {
		stream := []string{pieceEvent(0, "x", "pay", "{"), pieceEvent(0, "", "", "}"), pieceEvent(1, "x", "pay", "{}"), stop}
		stream[signed] = strings.Replace(stream[signed], `"index"`, `"extra_content":"signed","index"`, 1)
		m := newScript(t, Config{API: Chat}, events(stream...)).step()
		require.Len(t, m.Calls, 1)
		assert.Contains(t, string(m.Native), "signed")
	}
}
