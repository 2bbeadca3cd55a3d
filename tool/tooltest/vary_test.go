package tooltest

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/tool"
)

func variationsFor(parameters, arguments, state string) (all []string) {
	example := tool.Call{Name: "t", Arguments: arguments}
	v := varier{vocabulary: newVocabulary([]*probe{{call: example}}, state, nil)}
	for _, call := range v.calls(&tool.Tool{Name: "t", Parameters: json.RawMessage(parameters)}, []tool.Call{example}) {
		all = append(all, call.Arguments)
	}
	return all
}

func TestVariationsReachOptionalParts(t *testing.T) {
	all := variationsFor(`{
		"properties": {"id": {"type": "integer"}, "options": {"anyOf": [{"type": "null"}, {"$ref": "#/$defs/o"}]}},
		"$defs": {"o": {"type": "object", "properties": {"deep": {"type": "boolean"}, "more": {"$ref": "#/$defs/o"}}}}
	}`, `{"id":9007199254740993}`, "order 9007199254740993\norder 9007199254740777")
	assert.Contains(t, all, `{"id":9007199254740993,"options":{"deep":true}}`)
	assert.Contains(t, all, `{"id":9007199254740777}`)
	assert.Contains(t, all, `{}`)
}

func TestVariationsStayInTheWorld(t *testing.T) {
	all := strings.Join(variationsFor(`{}`, `{"path":"/work/a","dir":"","seconds":1}`, "/other/b 1700000000"), "\n")
	for _, unwanted := range []string{"/other/b", "/WORK", `"/"`, "1700000000"} {
		assert.NotContains(t, all, unwanted)
	}
}

func TestDifference(t *testing.T) {
	long, kept := strings.Repeat("ä", 200), strings.Repeat("ä", 40)
	for _, c := range []struct{ before, after, want string }{
		{`{"a":[1,{"b":2}],"c":3}`, `{"a":[1,{"b":5}],"c":3}`, "\t- /a/1/b: 2\n\t+ /a/1/b: 5\n"},
		{`{"a":null}`, `{}`, "\t- /a: null\n"},
		{`{"a":{"b":1,"c":2},"d":3}`, `{"a":{"c":2,"b":1},"d":3}`, "\t- /a: {\"b\":1,\"c\":2}\n\t+ /a: {\"c\":2,\"b\":1}\n"},
		{`[]`, `{}`, "\t- []\n\t+ {}\n"},
		{"a\nb\nc", "x\nb\ny", "\t- a\n\t+ x\n\t- c\n\t+ y\n"},
		{"a\nb\nc", "a\nc\nb", "\t- b\n\t+ c\n\t- c\n\t+ b\n"},
		{long + "1" + long, long + "2" + long, "\t- …" + kept + "1" + kept + "…\n\t+ …" + kept + "2" + kept + "…\n"},
	} {
		var b strings.Builder
		difference(&b, "world", c.before, c.after)
		_, got, _ := strings.Cut(b.String(), "\n")
		assert.Equal(t, c.want, got)
	}
}
