package tool_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
)

const (
	draft4 = `"$schema":"http://json-schema.org/draft-04/schema#",`
	draft7 = `"$schema":"http://json-schema.org/draft-07/schema#",`
)

// propertyV returns the keywords of a schema whose only property is v.
func propertyV(schema string) string { return `"properties":{"v":` + schema + `}` }

func TestAViolationQuotesANumberAndItsBoundAsTheyWereWritten(t *testing.T) {
	long := "0.1" + strings.Repeat("0", 900)
	for _, tt := range []struct{ keyword, bound, value string }{
		{"maximum", "2500", "1000001"},
		{"minimum", "1700000000", "1600000001"},
		{"minimum", "-1e-7", "-2.50E-7"},
		{"exclusiveMaximum", "1234.5", "1999.99"},
		{"exclusiveMinimum", "1000", "1000"},
		{"multipleOf", "0.00001", "1234.000001"},
		// As float64, these pairs are equal, or out of range.
		{"maximum", "9007199254740992", "9007199254740993"},
		{"maximum", long + "1", long + "2"},
		{"maximum", "1e400", "1e401"},
		{"minimum", "1e999999", "5"},
		{"maximum", "1e-999999", "5"},
	} {
		schema := fmt.Sprintf(`{%q: %s}`, tt.keyword, tt.bound)
		want := fmt.Sprintf("\n- /v: %s: got %s, want %s\n", tt.keyword, tt.value, tt.bound)
		assert.Contains(t, echoed(t, propertyV(schema), `{"v": `+tt.value+`}`), want)
	}
}

func TestAViolationCutsOnlyABoundThatIsLongerThanAnyArgument(t *testing.T) {
	longest := strings.Repeat("9", 1000)
	got := echoed(t, propertyV(`{"exclusiveMinimum":`+longest+`}`), `{"v":`+longest+`}`)
	assert.Contains(t, got, "got "+longest+", want "+longest+"\n")
	got = echoed(t, propertyV(`{"minimum":`+longest+`9}`), `{"v":`+longest+`}`)
	assert.Contains(t, got, "got "+longest+", want "+longest+"…\n")
}

func TestAViolationFindsItsBoundInAnyPartOfASchema(t *testing.T) {
	// A bound that was not found would be written as 2500.
	const bounded = `{"maximum":25e2}`
	for _, tt := range []struct{ keywords, arguments, want string }{
		{propertyV(`{"items":` + bounded + `}`), `{"v":[1,3000]}`, "/v/1: maximum: got 3000, want 25e2"},
		{propertyV(`{"prefixItems":[{}],"items":` + bounded + `}`), `{"v":[7,3000.25]}`, "/v/1: maximum: got 3000.25, want 25e2"},
		{
			draft7 + propertyV(`{"items":[{}],"additionalItems":`+bounded+`}`),
			`{"v":["label",9007199254740993]}`, "/v/1: maximum: got 9007199254740993, want 25e2",
		},
		{propertyV(`{"anyOf":[{"type":"null"},` + bounded + `]}`), `{"v":3000}`, "/v: maximum: got 3000, want 25e2"},
		{`"properties":{"a/b ~%é":` + bounded + `}`, `{"a/b ~%é":3000}`, "maximum: got 3000, want 25e2"},
		{
			`"$id":"https://example.com/a","$defs":{"n":{"$id":"n","maximum":25e2}},` + propertyV(`{"$ref":"n"}`),
			`{"v":3000}`, "/v: maximum: got 3000, want 25e2",
		},
		{
			draft4 + propertyV(`{"minimum":25e2,"exclusiveMinimum":true}`),
			`{"v":2000}`, "/v: exclusiveMinimum: got 2000, want 25e2",
		},
		{
			propertyV(`{"$ref":"https://json-schema.org/draft/2020-12/schema"}`),
			`{"v":{"minLength":-2000}}`, "/v/minLength: minimum: got -2000, want 0",
		},
	} {
		assert.Contains(t, echoed(t, tt.keywords, tt.arguments), tt.want+"\n")
	}
}

func TestAViolationWritesLengthsAndPositionsWithoutSeparators(t *testing.T) {
	text := `"` + strings.Repeat("a", 1200) + `"`
	var numbers []string
	for i := range 1199 {
		numbers = append(numbers, fmt.Sprint(i))
	}
	list := "[" + strings.Join(numbers, ",") + ",1000]"
	for _, tt := range []struct{ schema, value, want string }{
		{`{"maxLength":1000}`, text, "maxLength: got 1200, want 1000"},
		{`{"minLength":2000000}`, text, "minLength: got 1200, want 2000000"},
		{`{"maxItems":1000}`, list, "maxItems: got 1200, want 1000"},
		{`{"minProperties":1000}`, "{}", "minProperties: got 0, want 1000"},
		{`{"uniqueItems":true}`, list, "items at 1000 and 1199 are equal"},
		{`{"contains":true,"minContains":2000}`, list, "min 2000 items required to match contains schema, but matched 1200 "},
		{`{"enum":[1000,2000000.5]}`, "5", "value must be one of 1000, 2000000.5"},
	} {
		assert.Contains(t, echoed(t, propertyV(tt.schema), `{"v":`+tt.value+`}`), "/v: "+tt.want)
	}
}

func TestAViolationNamesABadKey(t *testing.T) {
	long := strings.Repeat("k", 100)
	for _, tt := range []struct{ names, value, want string }{
		{`{"enum":["dev","prod"]}`, `{"dev":1,"test":2}`, `the key "test": value must be one of 'dev', 'prod'`},
		{`{"minLength":1}`, `{"":1}`, `the key "": minLength: got 0, want 1`},
		{`{"maxLength":1}`, `{"a\n\"ü":1}`, `the key "a\n\"ü": maxLength: got 4, want 1`},
		{`{"maxLength":1}`, `{"` + long + `k":1}`, `the key "` + long + `…": maxLength: got 101, want 1`},
		{
			`{"maxLength":1}`, `{"yy":1,"xx":2}`,
			`the key "xx": maxLength: got 2, want 1` + "\n- " + `the key "yy": maxLength: got 2, want 1`,
		},
		{
			`{"anyOf":[{"const":"a"},{"minLength":2}]}`, `{"b":1}`,
			`the key "b": minLength: got 1, want 2` + "\n- " + `the key "b": value must be 'a'`,
		},
	} {
		got := echoed(t, propertyV(`{"propertyNames":`+tt.names+`}`), `{"v":`+tt.value+`}`)
		assert.Contains(t, got, "done.\n- "+tt.want+"\nThe arguments")
	}
}

func TestANumberDoesNotEqualItsText(t *testing.T) {
	assert.Contains(t, echoed(t, propertyV(`{"const":"1"}`), `{"v":1}`), "/v: value must be '1'")
	assert.Contains(t, echoed(t, propertyV(`{"enum":["1",2]}`), `{"v":1}`), "/v: value must be one of '1', 2")
	assert.Equal(t, `{"v":["1",1]}`, echoed(t, propertyV(`{"uniqueItems":true}`), `{"v":["1",1]}`))
}

func specWithKeywords(keywords string) tool.Spec[json.RawMessage, string] {
	return tool.Spec[json.RawMessage, string]{
		Name:       "t",
		Parameters: json.RawMessage(`{"type":"object",` + keywords + `}`),
		Run:        func(context.Context, json.RawMessage) (string, error) { return "ok", nil },
	}
}

func TestNewAsksToRewriteAPatternThatGoCannotRead(t *testing.T) {
	for _, pattern := range []string{`^(?!\.)[a-z.]+$`, `^[\u0020-\u007e]+$`, `^.{1,2000}$`, `(unclosed`} {
		quoted, err := json.Marshal(pattern)
		require.NoError(t, err)
		ofValue := propertyV(`{"pattern":` + string(quoted) + `}`)
		ofNames := propertyV(`{"patternProperties":{` + string(quoted) + `:{}}}`)
		elsewhere := `"components":{"name":{"pattern":` + string(quoted) + `}},` + propertyV(`{"$ref":"#/components/name"}`)
		for keywords, location := range map[string]string{
			ofValue:          "/properties/v/pattern",
			draft7 + ofValue: "/properties/v/pattern",
			ofNames:          "/properties/v",
			draft7 + ofNames: "/properties/v",
			draft4 + ofNames: "/properties/v/patternProperties",
			elsewhere:        "/components/name",
		} {
			spec := specWithKeywords(keywords)
			_, err := tool.New(spec)
			require.ErrorIs(t, err, tool.ErrSpec)
			assert.ErrorContains(t, err, "the pattern `"+pattern+"` must be rewritten in Go's syntax")
			assert.ErrorContains(t, err, "error parsing regexp: ")
			assert.ErrorContains(t, err, location)
			assert.NotContains(t, err.Error(), "valid regex")

			spec.Unchecked = true
			assert.Contains(t, string(newTool(t, spec).Parameters), string(quoted))
		}
	}
}

func TestNewBlamesTheRightPropertyForAPatternOfNames(t *testing.T) {
	spec := specWithKeywords(`"properties":{"a":{},"v":{"patternProperties":{"(?=a)":{}}},"z":{}}`)
	for range 20 { // the validator visits properties in a random order
		_, err := tool.New(spec)
		require.ErrorContains(t, err, "at '/properties/v': invalid propertyName '(?=a)'")
	}
}

func TestNewStillNamesOtherMistakesOfASchema(t *testing.T) {
	_, err := tool.New(specWithKeywords(`"properties":{"a":{"pattern":"(?=a)"},"b":{"pattern":"(?=b)","type":"strng"}}`))
	for _, want := range []string{"`(?=a)` must be rewritten", "`(?=b)` must be rewritten", "/properties/b/type"} {
		assert.ErrorContains(t, err, want)
	}
	for _, keywords := range []string{`"pattern":5`, `"$ref":"#/missing"`, `"$ref":"\\"`} {
		_, err := tool.New(specWithKeywords(keywords))
		require.Error(t, err)
		assert.NotContains(t, err.Error(), "rewritten")
	}
}
