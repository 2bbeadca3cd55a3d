package outcome

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestShortArguments(t *testing.T) {
	for arguments, want := range map[string]string{
		`{ "qty": 1, "bin": "A2", "rush": true }`:                  "qty=1 bin=A2 rush=true",
		`{"at":"10:30","bin":"A/2"}`:                               "at=10:30 bin=A/2",
		`{"id":9007199254740993}`:                                  "id=9007199254740993",
		`{"city":"São Paulo","n":-1.5}`:                            `city="São Paulo" n=-1.5`,
		`{"password":"a","apiKey":"a","text":"a","pin":1,"n":1}`:   "n=1",
		`{"a":"01234567890123456","b":null,"c":[1],"d":{},"e":""}`: "",
		`{"a":"\u001b[2J","b\n":1,"c":"\u202ex","d":"<b>"}`:        "",
		`{"a":"0123456789","b":"0123456789","c":"0123456789"}`:     "a=0123456789 b=0123456789",
		`{"a_name_of_some_length":"0123456789abcdef","another":1}`: "a_name_of_some_length=0123456789abcdef",
		`{"a":1,`: "", `[1,2]`: "", ``: "",
	} {
		assert.Equal(t, want, ShortArguments(arguments), arguments)
	}
}
