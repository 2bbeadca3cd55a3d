package codemode_test

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/evanw/esbuild/pkg/api"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/codemode"
	"github.com/keywave-go/keywave/tool"
)

var update = flag.Bool("update", false, "write the golden files")

// golden compares a text with a file.
func golden(t *testing.T, name, got string) {
	path := filepath.Join("testdata", name)
	if *update {
		require.NoError(t, os.WriteFile(path, []byte(got), 0o600))
	}
	want, err := os.ReadFile(path)
	require.NoError(t, err)
	assert.Equal(t, string(want), got)
}

// declared returns a tool of another server, whose schemas can have anything.
func declared(name, description, parameters, output string) *tool.Tool {
	return &tool.Tool{Name: name, Description: description, Parameters: json.RawMessage(parameters), Output: json.RawMessage(output)}
}

func TestDeclarations(t *testing.T) {
	type search struct {
		Pattern string   `json:"pattern" jsonschema:"a regular expression"`
		Paths   []string `json:"paths,omitempty" jsonschema:"where to look"`
		Limit   int      `json:"limit,omitempty"`
		Options struct {
			Case   *bool          `json:"case,omitempty"`
			Extras map[string]any `json:"extras,omitempty"`
		} `json:"options,omitzero"`
	}
	type match struct {
		File string `json:"file"`
		Line int    `json:"line"`
	}
	grep := newTool(t, tool.Spec[search, []match]{Name: "grep", Description: "Searches files.\n\nReturns matches.",
		Run: func(context.Context, search) ([]match, error) { return nil, nil }})
	now := newTool(t, tool.Spec[struct{}, string]{Name: "now", Description: "The time.", Run: func(context.Context, struct{}) (string, error) { return "", nil }})
	golden(t, "declarations.ts", codemode.Declarations([]*tool.Tool{grep, now,
		declared("enums", "", `{"type":"object","required":["mode"],"properties":{
			"mode":{"enum":["a","b\"*/\u2028",1,-1.50,true,null,{"x":1}],"description":"which"},
			"level":{"enum":["low","high","low"],"default":"low"},
			"one":{"const":"only"},
			"n":{"type":["integer","null"],"minimum":0,"maximum":10,"description":"how many"},
			"list":{"type":"array","items":{"anyOf":[{"type":"string"},{"type":"number"}]},"minItems":1},
			"pair":{"type":"array","prefixItems":[{"type":"string"},{"type":"number"}],"items":false},
			"rest":{"type":"array","prefixItems":[{"type":"string"}]},
			"any":{},"no":false,"either":{"oneOf":[{"type":"boolean"},{"$ref":"#/$defs/deep~1er"}]},
			"all":{"allOf":[{"type":"string"},{}]},"both":{"allOf":[{"type":"object"},{"type":["string","null"]}]},
			"variants":{"type":"object","properties":{"x":{"const":null},"y":{}},"anyOf":[{"required":["x"]},{"required":["y"]}]}},
			"$defs":{"deep/er":{"type":"object","properties":{"self":{"$ref":"#"},"named":{"type":"string"}}}}}`, ``),
		declared("open", "One line.", `{"type":"object","properties":{"a":{"type":"string"}},"additionalProperties":{"type":"number"}}`, `{"type":"object","additionalProperties":{"type":"number"}}`),
		declared("anything", "", `{"type":"object"}`, `{}`),
		declared("closed", "", `{"type":"object","additionalProperties":false}`, `true`),
	})+"\n")
}

var hostile = []string{"__proto__", "constructor", "toString", "then", "new", "get", "delete", "a-b", "a b", "", "1", "läuft", "*/ evil(); /*", "//", "`${x}`",
	"\"quote\"", "back\\slash", "new\nline", "\u2028\u2029", "\x00", "\xff\xfe", "}; evil(); declare const x: {", "tools", "🙂", "a.b", "[x]", "constructor(", "#private"}

// Names and descriptions of other servers stay names and comments.
func TestHostileDeclarations(t *testing.T) {
	var defs []*tool.Tool
	for _, name := range hostile {
		properties, err := json.Marshal(map[string]any{"type": "object", "required": []string{name}, "properties": map[string]any{
			name: map[string]any{"type": "string", "description": name, "default": name, "pattern": "*/", "enum": []string{name}}}})
		require.NoError(t, err)
		defs = append(defs, declared(name, "The tool "+name+" */ evil(); /**\r\n * @see \u2028evil()", string(properties), string(properties)))
	}
	text := codemode.Declarations(defs)
	golden(t, "hostile.ts", text+"\n")
	inComment := false
	for line := range strings.SplitSeq(text, "\n") {
		bare := strings.TrimSpace(line)
		switch {
		case inComment:
			if inComment = !strings.HasSuffix(bare, "*/"); inComment {
				assert.NotContains(t, bare, "*/")
			}
		case strings.HasPrefix(bare, "/**"):
			inComment = !strings.HasSuffix(bare, "*/")
			assert.LessOrEqual(t, strings.Count(bare, "*/"), 1)
		default:
			assert.NotRegexp(t, `^evil`, bare)
		}
	}
	assert.False(t, inComment)
}

// What TypeScript cannot say is unknown.
func TestOddSchemas(t *testing.T) {
	for _, schema := range oddSchemas() {
		text := codemode.Declarations([]*tool.Tool{declared("odd", "", schema, schema)})
		assert.True(t, strings.HasPrefix(text, "declare const tools: {\n  odd(args"), schema)
		assert.True(t, strings.HasSuffix(text, ">;\n};"), schema)
		assert.Less(t, len(text), 200_000)
	}
	assert.Equal(t, "declare const tools: {\n};", codemode.Declarations(nil))
}

// A short schema cannot make a long text by using its parts many times. A long schema is shown as a whole.
func TestDeclarationsAreLinear(t *testing.T) {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("it takes long; set KEYWAVE_EXHAUSTIVE=1")
	}
	long := strings.Repeat("x", 100_000)
	often := map[string]any{}
	for i := range 900 {
		often[fmt.Sprint("p", i)] = map[string]any{"$ref": "#/$defs/part"}
	}
	object := func(properties map[string]any) map[string]any {
		return map[string]any{"type": "object", "properties": properties}
	}
	wide, names := map[string]any{}, []string{}
	for i := range 20_000 {
		names = append(names, fmt.Sprintf("value-%07d", i))
		wide[names[i]] = map[string]any{}
	}
	for what, part := range map[string]map[string]any{
		"const": {"const": long}, "enum": {"enum": []string{long, "b"}}, "name": object(map[string]any{long: map[string]any{}}),
		"description": object(map[string]any{"a": map[string]any{"description": long}}), "required": {"type": "object", "required": names},
		"kinds": {"type": strings.Split(strings.Repeat("object ", 900), " "), "properties": wide},
	} {
		schema := object(often)
		schema["$defs"] = map[string]any{"part": part}
		raw, err := json.Marshal(schema)
		require.NoError(t, err)
		assert.Less(t, len(codemode.Declarations([]*tool.Tool{declared("t", "", string(raw), "")})), 6*len(raw)+200_000, what)
	}
	for _, schema := range []map[string]any{{"enum": names}, {"type": "object", "properties": wide, "required": names}} {
		raw, err := json.Marshal(schema)
		require.NoError(t, err)
		assert.Contains(t, codemode.Declarations([]*tool.Tool{declared("t", "", string(raw), "")}), `"value-0019999"`)
	}
}

func TestDeclarationsAreDeterministic(t *testing.T) {
	one := declared("t", "", `{"type":"object","properties":{"b":{"type":"string"},"a":{"type":"number"},"c":{}},"required":["c","a"]}`, ``)
	two := declared("t", "", `{"required":["a","c"],"properties":{"c":{},"a":{"type":"number"},"b":{"type":"string"}},"type":"object"}`, ``)
	want := codemode.Declarations([]*tool.Tool{one})
	for range 100 {
		require.Equal(t, want, codemode.Declarations([]*tool.Tool{two}))
	}
}

func oddSchemas() []string {
	fork := `{"type":"object","properties":{"a":{"$ref":"#"},"b":{"$ref":"#"},"c":{"$ref":"#"}}}`
	deep := strings.Repeat(`{"type":"array","items":`, 900) + `{}` + strings.Repeat(`}`, 900)
	return []string{``, `nonsense`, `null`, `[]`, `"x"`, `1`, `true`, `false`, `{`, `{"type":1}`, `{"type":["x",1]}`, `{"type":[]}`, `{"enum":1}`, `{"enum":[]}`,
		`{"anyOf":{}}`, `{"oneOf":[]}`, `{"allOf":[]}`, `{"$ref":1}`, `{"$ref":{"$ref":{}}}`, `{"allOf":[{"$ref":[]},{"$ref":[]}]}`, `{"$ref":"#/"}`, `{"$ref":"#/nowhere"}`, `{"$ref":"http://x/y"}`, `{"$ref":"#"}`, `{"$ref":"#/$ref"}`,
		`{"properties":1}`, `{"properties":{"a":1}}`, `{"type":"object","required":1}`, `{"type":"object","required":[1,"a"]}`, `{"type":"object","additionalProperties":1}`,
		`{"type":"array","items":1}`, `{"type":"array","prefixItems":{}}`, fork, deep}
}

// isTypeScript checks that a text is TypeScript, and that nothing in it would run.
func isTypeScript(t require.TestingT, text string) {
	r := api.Transform(text, api.TransformOptions{Loader: api.LoaderTS})
	require.Empty(t, r.Errors, text)
	require.Empty(t, strings.TrimSpace(string(r.Code)), text)
}

// No name, description or schema breaks the declarations.
func FuzzDeclarations(f *testing.F) {
	for _, name := range append(hostile, "read") {
		f.Add(name, name, `{"type":"object","properties":{"a":{"enum":["x"]}},"required":["a"]}`, `{"$ref":"#"}`)
	}
	for _, schema := range oddSchemas() {
		f.Add("t", "*/", schema, schema)
	}
	f.Add("t", "", `{"anyOf":[{"type":"null"},{"const":-1.5e300},{"type":["array","string"],"items":{"enum":["|","&"]}}]}`, `{"type":"array","prefixItems":[{}]}`)
	f.Fuzz(func(t *testing.T, name, description, parameters, output string) {
		defs := []*tool.Tool{declared(name, description, parameters, output)}
		text := codemode.Declarations(defs)
		require.Equal(t, text, codemode.Declarations(defs))
		isTypeScript(t, text)
	})
}

func TestNullableValuesAreDeclaredWithNull(t *testing.T) {
	for schema, want := range map[string]string{
		`{"type":"string","nullable":true}`:                           "string | null",
		`{"type":"string","nullable":false}`:                          "string",
		`{"enum":["a","b"],"nullable":true}`:                          `"a" | "b" | null`,
		`{"type":"array","items":{"type":"integer","nullable":true}}`: "(number | null)[]",
		`{"type":["string","null"],"nullable":true}`:                  "string | null",
		`{"type":["null","string"],"nullable":true}`:                  "null | string",
		`{"const":null,"nullable":true}`:                              "null",
		`{"nullable":true}`:                                           "unknown",
	} {
		parameters := `{"type":"object","nullable":true,"properties":{"v":` + schema + `}}`
		text := codemode.Declarations([]*tool.Tool{declared("f", "", parameters, schema)})
		assert.Contains(t, text, "v?: "+want+";\n  }): Promise<"+want+">;")
	}
}
