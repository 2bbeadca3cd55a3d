package tool_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
)

const nullableText = `{"type":"string","nullable":true}`

// echoed returns what the model reads of a tool that has these keywords, and returns its arguments.
func echoed(t *testing.T, keywords, arguments string) string {
	parameters := `{"type":"object",` + keywords + `}`
	echo, err := tool.New(tool.Spec[json.RawMessage, string]{Name: "echo", Parameters: json.RawMessage(parameters),
		Run: func(_ context.Context, in json.RawMessage) (string, error) { return string(in), nil }})
	require.NoError(t, err)
	assert.NotContains(t, strings.ReplaceAll(string(echo.Parameters), `"type":"null"`, ""), `"null"`)
	tools, err := tool.NewSet(echo)
	require.NoError(t, err)
	results, err := tool.Run(t.Context(), tools, []tool.Call{{Name: "echo", Arguments: arguments}})
	require.NoError(t, err)
	return results[0].Text()
}

func TestNullIsAcceptedWhereASchemaIsNullable(t *testing.T) {
	v := func(schema string) string { return `"properties":{"v":` + schema + `}` }
	const (
		point = `{"type":"object","properties":{"a":` + nullableText + `,"b":` + nullableText + `}}`
		byA   = `{"properties":{"a":` + nullableText + `},"required":["a"]}`
		byB   = `{"properties":{"b":` + nullableText + `},"required":["b"]}`
	)
	for name, c := range map[string]struct {
		keywords, arguments string
		isValid             bool
	}{
		"a member":         {v(nullableText), `{"v":null}`, true},
		"two below":        {v(point), `{"v":{"a":null,"b":null}}`, true},
		"an element":       {v(`{"items":` + nullableText + `}`), `{"v":["a",null]}`, true},
		"after a tuple":    {v(`{"prefixItems":[{}],"items":` + nullableText + `}`), `{"v":[1,null]}`, true},
		"only in a tuple":  {v(`{"prefixItems":[{}],"items":` + nullableText + `}`), `{"v":[null,1]}`, false},
		"an odd name":      {`"properties":{"a/b ~%ü":` + nullableText + `}`, `{"a/b ~%ü":null}`, true},
		"an enum":          {v(`{"enum":["a"],"nullable":true}`), `{"v":null}`, true},
		"beside a ref":     {`"$defs":{"T":{"type":"string"}},` + v(`{"$ref":"#/$defs/T","nullable":true}`), `{"v":null}`, true},
		"below a ref":      {`"$id":"urn:a:b","$defs":{"T":` + point + `},` + v(`{"$ref":"#/$defs/T"}`), `{"v":{"a":null}}`, true},
		"anyOf":            {v(`{"anyOf":[{"type":"integer"},` + point + `]}`), `{"v":{"a":null}}`, true},
		"allOf":            {`"allOf":[` + byA + `,` + byB + `]`, `{"a":null,"b":null}`, true},
		"oneOf":            {`"oneOf":[` + byA + `,` + byB + `]`, `{"a":null}`, true},
		"contains":         {v(`{"contains":` + nullableText + `}`), `{"v":[1,null]}`, true},
		"oneOf with null":  {v(`{"oneOf":[` + nullableText + `,{"type":"null"}]}`), `{"v":null}`, true},
		"oneOf, twice":     {v(`{"oneOf":[` + nullableText + `,{"type":"integer","nullable":true}]}`), `{"v":null}`, true},
		"oneOf, never":     {v(`{"oneOf":[{"type":"string"},{"type":"integer"}],"nullable":false}`), `{"v":null}`, false},
		"not":              {v(`{"not":` + nullableText + `}`), `{"v":null}`, true},
		"if":               {`"if":{` + v(nullableText) + `},"then":{"required":["w"]}`, `{"v":null}`, true},
		"false":            {v(`{"type":"string","nullable":false}`), `{"v":null}`, false},
		"another type":     {v(nullableText), `{"v":1}`, false},
		"only its list":    {v(`{"type":"array","nullable":true,"items":{"type":"string"}}`), `{"v":[null]}`, false},
		"only the top":     {`"nullable":true,` + v(`{"type":"string"}`), `{"v":null}`, false},
		"half of allOf":    {`"allOf":[` + byA + `,` + byB + `]`, `{"a":null}`, false},
		"none of anyOf":    {`"anyOf":[` + byA + `,` + byB + `]`, `{"a":1}`, false},
		"both of oneOf":    {`"oneOf":[` + byA + `,` + byB + `]`, `{"a":null,"b":null}`, false},
		"too few to count": {v(`{"contains":` + nullableText + `,"minContains":2}`), `{"v":[null]}`, false},
	} {
		got := echoed(t, c.keywords, c.arguments)
		assert.Equal(t, c.isValid, got == c.arguments, "%s: %s", name, got)
	}
}

func TestNullableChangesNoWordsOfOtherMistakes(t *testing.T) {
	keywords := func(text string) string {
		return `"required":["n"],"properties":{"n":{"type":"integer","minimum":0},"s":` + text + `}`
	}
	plain := keywords(`{"type":"string"}`)
	for _, arguments := range []string{`{}`, `{"n":-1}`, `{"n":null}`, `{"n":1,"s":5}`} {
		assert.Equal(t, echoed(t, plain, arguments), echoed(t, keywords(nullableText), arguments))
	}
	assert.Contains(t, echoed(t, keywords(nullableText), `{"n":-1,"s":null}`), "done.\n- /n: minimum: got -1, want 0\nThe arguments")
}

func TestANullElsewhereExcusesNoBadKey(t *testing.T) {
	keywords := propertyV(`{"items":{"propertyNames":{"maxLength":1,"nullable":true}}}`)
	assert.Contains(t, echoed(t, keywords, `{"v":[{"long":1},null]}`), `the key "long": maxLength`)
}

func TestANullThatStaysRefusedIsNamed(t *testing.T) {
	keywords := `"allOf":[{"properties":{"s":` + nullableText + `}}],"unevaluatedProperties":false`
	assert.Contains(t, echoed(t, keywords, `{"s":null}`), "/s: got null, want string")
}
