package tool_test

import (
	"context"
	"encoding/json"
	"reflect"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
)

// tagged returns a struct with one optional field, a.
func tagged[T any](tags string) reflect.Type {
	tag := reflect.StructTag(`json:"a,omitempty" ` + tags)
	return reflect.StructOf([]reflect.StructField{{Name: "A", Type: reflect.TypeFor[T](), Tag: tag}})
}

func TestTagsOfOtherLibrariesAreRead(t *testing.T) {
	for _, tt := range []struct {
		in               reflect.Type
		shown            string
		required         bool
		accepts, refuses string // values of the field
	}{
		{in: tagged[string](`description:"d"`), shown: `{"type":"string","description":"d"}`},
		{in: tagged[string](`jsonschema_description:"d" description:"e"`), shown: `{"type":"string","description":"d"}`},
		{in: tagged[string](`jsonschema:"optional" description:"d"`), shown: `{"type":"string","description":"d"}`},
		{in: tagged[string](`jsonschema:"required" description:"d"`), shown: `{"type":"string","description":"d"}`, required: true},
		{in: tagged[string](`jsonschema:"description=a\\, b, c=d e, default=1 if omitted,required"`),
			shown: `{"type":"string","description":"a, b, c=d e, default=1 if omitted"}`, required: true},
		{in: tagged[string](`jsonschema:"required, enum=S, enum=L"`),
			shown: `{"type":"string","enum":["S","L"]}`, required: true, accepts: `"L"`, refuses: `"M"`},
		{in: tagged[string](`jsonschema:"enum=New York,enum=1,enum=,default=a=b"`),
			shown: `{"type":"string","enum":["New York","1",""],"default":"a=b"}`, accepts: `"1"`, refuses: `1`},
		{in: tagged[*string](`jsonschema:"enum=a"`), shown: `{"type":"string","enum":["a"]}`, accepts: `null`, refuses: `"b"`},
		{in: tagged[*string](`jsonschema:"required"`), shown: `{"type":"string"}`, required: true, accepts: `""`, refuses: `null`},
		{in: tagged[int](`jsonschema:"enum=1,enum=9007199254740993"`),
			shown: `{"type":"integer","enum":[1,9007199254740993]}`, accepts: `9007199254740993`, refuses: `9007199254740992`},
		{in: tagged[uint8](`jsonschema:"minimum=1,maximum=999,default=5"`),
			shown: `{"type":"integer","minimum":1,"maximum":255,"default":5}`, accepts: `1`, refuses: `0`},
		{in: tagged[float64](`jsonschema:"maximum=0.5"`), shown: `{"type":"number","maximum":0.5}`, accepts: `0.5`, refuses: `0.6`},
		{in: tagged[bool](`jsonschema:"default=true"`), shown: `{"type":"boolean","default":true}`},
		{in: tagged[[]string](`jsonschema:"enum=a,enum=b,default=a"`),
			shown: `{"type":"array","items":{"type":"string","enum":["a","b"]},"default":["a"]}`, accepts: `["b"]`, refuses: `["c"]`},
	} {
		tags := tt.in.Field(0).Tag
		parameters, _, check, err := tool.SchemasOf(tt.in)
		require.NoError(t, err, tags)
		var shown struct{ Properties struct{ A json.RawMessage } }
		require.NoError(t, json.Unmarshal(parameters, &shown))
		assert.JSONEq(t, tt.shown, string(shown.Properties.A), tags)
		assert.Equal(t, tt.required, len(check([]byte(`{}`))) > 0, tags)
		if tt.accepts != "" {
			assert.Empty(t, check([]byte(`{"a":`+tt.accepts+`}`)), tags)
			assert.NotEmpty(t, check([]byte(`{"a":`+tt.refuses+`}`)), tags)
		}
	}
}

func TestAPlainDescriptionStaysOne(t *testing.T) {
	for _, description := range []string{
		"the size, such as S, M or L", "required, unless there is a name", "the city,required", "nullable",
		"a filter such as a=1,b=2", "the limit, default=10", "required, default=10 if omitted", "required, minLength=3",
		"0=off,1=on", "key=value pairs to set", "x=1 turns it on",
	} {
		parameters, _, check, err := tool.SchemasOf(tagged[int](`jsonschema:"` + description + `"`))
		require.NoError(t, err, description)
		assert.Contains(t, string(parameters), `"description":"`+description+`"`)
		assert.Empty(t, check([]byte(`{}`)), description)
	}
}

func TestASettingThatIsNotFollowedIsNamed(t *testing.T) {
	for want, in := range map[string]reflect.Type{
		`"minLength=3"`: tagged[string](`jsonschema:"description=a, b,minLength=3"`),
		`"title=A b"`:   tagged[string](`jsonschema:"title=A b"`),
		`"nullable"`:    tagged[string](`jsonschema:"description=a,nullable"`),
		`"omitempty"`:   tagged[string](`jsonschema:"omitempty,description=a"`),
		`"a|b"`:         tagged[string](`jsonschema:"enum=a|b"`),
		`"b"`:           tagged[string](`jsonschema:"enum=a,b"`),
		`"minimum=1"`:   tagged[string](`jsonschema:"minimum=1"`),
		`"enum=1.5"`:    tagged[int](`jsonschema:"enum=1.5"`),
		`"maximum=NaN"`: tagged[int](`jsonschema:"maximum=NaN"`),
		`"enum=a"`:      tagged[any](`jsonschema:"enum=a"`),
	} {
		_, _, _, err := tool.SchemasOf(in)
		assert.ErrorContains(t, err, "field A: tag jsonschema: "+want)
	}
}

func TestParametersTakeThePlaceOfTags(t *testing.T) {
	type in struct {
		Code string `json:"code,omitempty" jsonschema:"required,minLength=3"`
	}
	made, err := tool.New(tool.Spec[in, in]{
		Name:       "t",
		Parameters: json.RawMessage(`{"type":"object","properties":{"code":{"type":"string"}}}`),
		Run:        func(_ context.Context, in in) (in, error) { return in, nil },
	})
	require.NoError(t, err)
	tools, err := tool.NewSet(made)
	require.NoError(t, err)
	results, err := tool.Run(t.Context(), tools, []tool.Call{{Name: "t"}})
	require.NoError(t, err)
	assert.Equal(t, "{}", results[0].Text())
	assert.NotContains(t, string(made.Output), "required")
}
