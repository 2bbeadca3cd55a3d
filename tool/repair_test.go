package tool_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

const manyTypes = `{"type":"object","$defs":{"row":{"type":"object","required":["n"],
		"properties":{"n":{"type":"integer"},"row":{"$ref":"#/$defs/row"}}}},
	"properties":{"n":{"type":"integer"},"x":{"type":"number"},"b":{"type":"boolean"},"s":{"type":"string"},
		"either":{"type":["string","integer"]},"mode":{"enum":["a","b"]},
		"row":{"anyOf":[{"$ref":"#/$defs/row"},{"type":"null"}]},
		"list":{"type":"array","prefixItems":[{"type":"string"}],"items":{"type":"integer"}},
		"map":{"type":"object","additionalProperties":{"type":"boolean"}}}}`

// echoes returns a tool that returns its arguments.
func echoes(t *testing.T, schema string, unchecked bool) tool.Tools {
	return newSet(t, newTool(t, tool.Spec[json.RawMessage, string]{
		Name: "t", Parameters: json.RawMessage(schema), Unchecked: unchecked,
		Run: func(_ context.Context, in json.RawMessage) (string, error) { return string(in), nil },
	}))
}

func TestT10Repairs(t *testing.T) {
	p, checked, unchecked := &tool.Pipeline{RepairArguments: true}, echoes(t, manyTypes, false), echoes(t, manyTypes, true)
	for given, want := range map[string]string{
		`{"n":"2","x":" 1.50","b":"true"}`:             `{"n":2,"x":1.50,"b":true}`,
		`{"n":"9007199254740993.0"}`:                   `{"n":9007199254740993}`,
		` {"n":null,"x":"","mode":"","s":""} `:         `{"s":""}`,
		`{"n":"null","s":"null"}`:                      `{"s":"null"}`,
		`""`:                                           `{}`,
		`null`:                                         `{}`,
		strconv.Quote(`{"n":"2"}`):                     `{"n":2}`,
		`{"list":"[\"1\",\"2\",3e0]"}`:                 `{"list":["1",2,3]}`,
		`{"row":{"n":"1","row":"{\"n\":2}"}}`:          `{"row":{"n":1,"row":{"n":2}}}`,
		`{"map":{"k":"false"},"other":"2"}`:            `{"map":{"k":false},"other":"2"}`,
		`{"s":"2", "either":"2", "row":null, "x":2.0}`: "",
	} {
		for _, tools := range []tool.Tools{checked, unchecked} {
			assert.Equal(t, cmp.Or(want, given), run(t, p, tools, call("t", given))[0].Text())
		}
		assert.Equal(t, want != "", run(t, new(tool.Pipeline), checked, call("t", given))[0].IsError, given)
	}
	for _, unclear := range []string{
		`{"n":"2.5"}`, `{"n":"007"}`, `{"n":"1e999999999"}`, `{"b":"yes"}`, `{"b":"1"}`, `{"s":2}`, `{"list":"1"}`,
		`{"list":["a",null]}`, `{"row":{"n":null}}`, `{"row":{"n":""}}`, `{"row":"{\"n\":1,\"n\":2}"}`,
	} {
		assert.Equal(t, tool.InvalidArguments, run(t, p, checked, call("t", unclear))[0].Code, unclear)
		assert.Equal(t, unclear, run(t, p, unchecked, call("t", unclear))[0].Text())
	}
}

func TestT10ARepairAcceptsNoBrokenOrOversizedArguments(t *testing.T) {
	p, tools := &tool.Pipeline{RepairArguments: true}, echoes(t, manyTypes, true)
	deep := `{"a":` + strings.Repeat("[", 999) + strings.Repeat("]", 999) + `}`
	for _, given := range []string{`{"n":"2"`, `{"n":"2"} {}`, `{"n":null,"n":2}`, `{"map":` + strconv.Quote(deep) + `}`} {
		assert.Equal(t, tool.InvalidArguments, run(t, p, tools, call("t", given))[0].Code, "%.40s", given)
	}
}

func TestT10TheArgumentsOfAnUnknownToolStayAsTheyAre(t *testing.T) {
	var observed string
	p := &tool.Pipeline{RepairArguments: true, Observe: func(_ context.Context, e tool.Event) error {
		observed = string(e.Call.Arguments)
		return nil
	}}
	assert.Equal(t, tool.UnknownTool, run(t, p, newSet(t), call("t", `{"n":"2"}`))[0].Code)
	assert.Equal(t, `{"n":"2"}`, observed)
}

func TestT10SchemasThatDoNotCompile(t *testing.T) {
	tools := echoes(t, `{"type":"object","properties":{"n":{"type":"integer"},"odd":{"type":"int","pattern":"(?=x)"},
		"far":{"$ref":"other.json"},"clear":{"type":"string","nullable":true},
		"loop":{"allOf":[{"$ref":"#/properties/loop"},{"$ref":"#/properties/loop"}]}}}`, true)
	const rest = `"odd":"","far":"1","clear":null,"loop":{"a":null}}`
	assert.Equal(t, `{"n":1,`+rest, run(t, &tool.Pipeline{RepairArguments: true}, tools, call("t", `{"n":"1",`+rest))[0].Text())
}

func TestT10ValidArgumentsDoNotChange(t *testing.T) {
	tools := echoes(t, manyTypes, false)
	names := rapid.SampledFrom([]string{"row", "either", "s", "n", "x", "b", "mode", "list", "map", "other"})
	values := rapid.SampledFrom([]string{`"2"`, `null`, `""`, `2`, `2.5`, `"a"`, `true`, `"true"`, `["1",2]`, `{"n":1}`, `"{}"`})
	rapid.Check(t, func(t *rapid.T) {
		given := fmt.Sprintf(`{ %q: %s }`, names.Draw(t, "name"), values.Draw(t, "value"))
		strict := run(t, new(tool.Pipeline), tools, call("t", given))[0]
		if repaired := run(t, &tool.Pipeline{RepairArguments: true}, tools, call("t", given))[0]; !strict.IsError {
			require.Equal(t, given, repaired.Text())
		}
	})
}

func TestT10AllSeeTheSameArguments(t *testing.T) {
	type ticket struct{ N int }
	tools := newSet(t, newTool(t, tool.Spec[ticket, int]{Name: "t",
		Classify: func(in ticket) (plan.Call, error) { return plan.Writes(strconv.Itoa(in.N)), nil },
		Run:      func(_ context.Context, in ticket) (int, error) { return in.N, nil },
	}))
	for given, repair := range map[string]bool{`{"N":"2"}`: true, `{"N":2.0}`: false, `{"N":20e-1}`: false} {
		p := &tool.Pipeline{RepairArguments: repair, Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			assert.Equal(t, `{"N":2}`, string(c.Arguments))
			assert.Equal(t, given, c.Call.Arguments)
			return tool.Verdict{Action: tool.Allow}, nil
		}}
		assert.Equal(t, "2", run(t, p, tools, call("t", given))[0].Text())
		classes, _ := p.Classify(tools, []tool.Call{call("t", given)})
		assert.Equal(t, []plan.Call{plan.Writes("2")}, classes)
	}
}

func TestLimitsOfMessagesAndArguments(t *testing.T) {
	_, err := tool.ParseCalls(make([]byte, tool.MaxMessage+1))
	assert.ErrorContains(t, err, "the limit is 64 MiB")
	_, err = tool.ParseCalls(make([]byte, tool.MaxMessage))
	assert.ErrorContains(t, err, "invalid character")
	tools := echoes(t, manyTypes, false)
	_, errs := tool.Classify(tools, []tool.Call{call("t", strings.Repeat("x", 32<<20+1))})
	assert.ErrorContains(t, errs[0], "the limit is 32 MiB")
	_, errs = tool.Classify(tools, []tool.Call{call("t", strings.Repeat("x", 32<<20))})
	assert.ErrorContains(t, errs[0], "invalid character")
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		return
	}
	_, err = tool.ParseCalls([]byte(`{"calls":[` + strings.Repeat(`{"name":"t"},`, 100_000) + `{"name":"t"}]}`))
	assert.ErrorContains(t, err, "100000 calls at most")
	_, errs = tool.Classify(tools, []tool.Call{call("t", `{"a":[`+strings.Repeat(`"",`, 1_000_000)+`0]}`)})
	assert.ErrorContains(t, errs[0], "more than 1000000 names and values")
}
