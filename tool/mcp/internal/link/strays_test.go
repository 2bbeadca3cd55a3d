package link

import (
	"io"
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
		mark := r.Strays.Mark()
		read(lines)
		err := r.Strays.Mention(io.EOF, mark)
		assert.ErrorIs(t, err, io.EOF)
		_, quotes, _ := strings.Cut(err.Error(), "request: ")
		assert.Equal(t, want, quotes)
	}
}
