package tool_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/tool"
)

// A schemaPair is one schema in two spellings: with "nullable", and in plain JSON Schema.
type schemaPair struct{ nullable, plain string }

var (
	leafKeywords = []string{
		`"type":"integer","maximum":100`, `"type":"string","maxLength":1`,
		`"enum":["a",5]`, `"const":5`, `"maximum":100`, `"maxLength":1`,
	}
	// These format strings take two inner schemas. They leave out oneOf, not and if, because the two
	// spellings differ there: an alternative of null can make a value invalid, but "nullable" cannot.
	innerKeywords = []string{
		`"prefixItems":[%[1]s],"items":%[2]s`,
		`"propertyNames":%[1]s`,
		`"items":%[1]s`,
		`"properties":{"a":%[1]s,"long":%[2]s}`,
		`"anyOf":[%[1]s,%[2]s]`,
		`"allOf":[%[1]s,%[2]s]`,
	}
)

func drawSchemaPair(t *rapid.T, depth int) schemaPair {
	var keywords schemaPair
	if depth == 0 {
		leaf := rapid.SampledFrom(leafKeywords).Draw(t, "leaf")
		keywords = schemaPair{leaf, leaf}
	} else {
		format := rapid.SampledFrom(innerKeywords).Draw(t, "keywords")
		first := drawSchemaPair(t, depth-1)
		second := drawSchemaPair(t, depth-1)
		keywords.nullable = fmt.Sprintf(format, first.nullable, second.nullable)
		keywords.plain = fmt.Sprintf(format, first.plain, second.plain)
	}
	isNullable := rapid.Bool().Draw(t, "nullable")
	if !isNullable {
		return schemaPair{"{" + keywords.nullable + "}", "{" + keywords.plain + "}"}
	}
	return schemaPair{
		nullable: `{"nullable":true,` + keywords.nullable + `}`,
		plain:    `{"anyOf":[{"type":"null"},{` + keywords.plain + `}]}`,
	}
}

func jsonWithNulls(depth int) *rapid.Generator[any] {
	leaf := rapid.SampledFrom([]any{nil, 500, "long", 5, "a"})
	if depth == 0 {
		return leaf
	}
	inner := jsonWithNulls(depth - 1)
	list := rapid.SliceOfN(inner, 1, 3)
	object := rapid.MapOfN(rapid.SampledFrom([]string{"long", "a"}), inner, 1, 2)
	return rapid.OneOf(list.AsAny(), object.AsAny(), leaf)
}

func TestNullableAcceptsWhatAnAlternativeOfNullDoes(t *testing.T) {
	// A second member gives an error with a wrong location a null to point at.
	objects := rapid.MapOfN(rapid.SampledFrom([]string{"v", "w"}), jsonWithNulls(2), 1, 2)
	rapid.Check(t, func(t *rapid.T) {
		depth := rapid.IntRange(1, 3).Draw(t, "depth")
		pair := drawSchemaPair(t, depth)
		nullable, err := tool.New(specWithKeywords(`"additionalProperties":` + pair.nullable))
		require.NoError(t, err)
		plain, err := tool.New(specWithKeywords(`"additionalProperties":` + pair.plain))
		require.NoError(t, err)
		runs := func(tested *tool.Tool, arguments []byte) bool {
			tools, err := tool.NewSet(tested)
			require.NoError(t, err)
			results, err := tool.Run(t.Context(), tools, []tool.Call{{Name: tested.Name, Arguments: string(arguments)}})
			require.NoError(t, err)
			return !results[0].IsError
		}
		for range 25 {
			arguments, err := json.Marshal(objects.Draw(t, "arguments"))
			require.NoError(t, err)
			require.Equal(t, runs(plain, arguments), runs(nullable, arguments), "%s with %s", pair.nullable, arguments)
		}
	})
}
