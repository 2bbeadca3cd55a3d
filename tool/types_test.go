package tool_test

import (
	"context"
	"encoding/json"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
)

type (
	blob   []byte
	level  uint8
	colour uint8 // as text
	forest []forest

	filter struct {
		Field string   `json:"field,omitempty"`
		Limit int      `json:"limit,omitempty"`
		All   []filter `json:"all,omitempty"`
	}
	link struct {
		Next *link `json:"next"`
	}
	Paging struct {
		Page int `json:"page"`
		Size int `json:"size,omitempty"`
	}
)

func (c colour) MarshalText() ([]byte, error) { return []byte(strings.Repeat("x", int(c))), nil }

func (c *colour) UnmarshalText(text []byte) error {
	*c = colour(len(text))
	return nil
}

// echoOf makes a tool that returns the value which it gets.
func echoOf[In any](parameters string) (*tool.Tool, error) {
	return tool.New(tool.Spec[In, In]{
		Name: "echo", Parameters: json.RawMessage(parameters),
		Run: func(_ context.Context, in In) (In, error) { return in, nil },
	})
}

func TestOrdinaryTypes(t *testing.T) {
	echo := func(made *tool.Tool, err error) *tool.Tool {
		require.NoError(t, err)
		return made
	}
	const filters = `{"type":"object","$defs":{"type1":{"type":"string"}},"properties":{"where":{"type":"object","properties":{}}}}`
	type search struct {
		Where filter `json:"where"`
	}
	for name, test := range map[string]struct {
		tool    *tool.Tool
		shows   string            // in its parameters
		results map[string]string // a part of the result for these arguments
	}{
		"an id as a string": {
			echo(echoOf[struct {
				ID int64 `json:"id,string"`
			}]("")),
			`"id":{"type":"string","pattern":`,
			map[string]string{
				`{"id":"9007199254740993"}`: `{"id":"9007199254740993"}`,
				`{"id":42}`:                 "/id: got number, want string",
				`{"id":"null"}`:             "does not match pattern", // it would arrive as 0
			},
		},
		"optional pointers": {
			echo(echoOf[struct {
				Done  *bool     `json:"done,omitempty"`
				Pages []*Paging `json:"pages,omitempty"`
			}]("")),
			`"done":{"type":"boolean"},"pages":{"type":"array","items":{"type":"object",`,
			map[string]string{`{"done":null}`: `{}`, `{"done":false}`: `{"done":false}`},
		},
		"a required pointer": {
			echo(echoOf[struct{ Due *string }]("")),
			`"Due":{"type":["null","string"]}`,
			map[string]string{`{"Due":null}`: `{"Due":null}`, `{}`: "missing property 'Due'"},
		},
		"a pointer to any JSON": {
			echo(echoOf[struct{ Raw *json.RawMessage }]("")),
			`"Raw":{}`,
			map[string]string{`{"Raw":[1]}`: `{"Raw":[1]}`},
		},
		"named bytes": {
			echo(echoOf[struct{ Data blob }]("")),
			`"Data":{"type":"string","contentEncoding":"base64"}`,
			map[string]string{`{"Data":"aGk="}`: `"aGk="`, `{"Data":[104,105]}`: `"aGk="`},
		},
		"a list of a small enum": {
			echo(echoOf[struct{ Levels []level }]("")),
			`"Levels":{"type":"array",`,
			map[string]string{`{"Levels":[104,105]}`: `"aGk="`},
		},
		"integers as keys": {
			echo(echoOf[map[int]string]("")),
			`"propertyNames":`,
			map[string]string{`{"-1":"a"}`: `{"-1":"a"}`, `{"1":"a","01":"b"}`: "'01' does not match"},
		},
		"an embedded struct with a name": {
			echo(echoOf[struct {
				Paging `json:"paging"`
			}]("")),
			`"required":["paging"]`,
			map[string]string{`{"paging":{"page":2}}`: `{"paging":{"page":2}}`, `{"page":2}`: "'page' not allowed"},
		},
		"an embedded pointer": {
			echo(echoOf[struct{ *Paging }]("")),
			`"required":["page"]`,
			map[string]string{`{}`: `{}`, `{"page":2}`: `{"page":2}`, `{"size":9}`: "'page' required"},
		},
		"a type that contains itself": {
			echo(echoOf[filter]("")),
			`"all":{"type":"array","items":{"$ref":"#/$defs/top"}}`,
			map[string]string{
				`{"all":[{"all":[{"field":"a"}]}]}`: `{"all":[{"all":[{"field":"a"}]}]}`,
				`{"all":[{"all":[{"field":1}]}]}`:   "/all/0/all/0/field: got number, want string",
			},
		},
		"a field whose type contains itself": {
			echo(echoOf[search]("")),
			`"where":{"$ref":"#/$defs/type1"}`,
			map[string]string{`{"where":{"all":[{"limit":2.0}]}}`: `{"where":{"all":[{"limit":2}]}}`},
		},
		"the same with Parameters": {
			echo(echoOf[search](filters)),
			filters,
			map[string]string{
				`{"where":{"all":[{"limit":2.0}]}}`: `{"where":{"all":[{"limit":2}]}}`,
				`{"where":{"all":[{"FIELD":"a"}]}}`: "'FIELD' not allowed",
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			assert.Contains(t, string(test.tool.Parameters), test.shows)
			for arguments, want := range test.results {
				got := run(t, new(tool.Pipeline), newSet(t, test.tool), call("echo", arguments))[0]
				assert.Contains(t, got.Text(), want, arguments)
				assert.Equal(t, !json.Valid([]byte(want)), got.IsError, arguments)
			}
		})
	}
}

func TestNewNamesTheFieldThatCannotWork(t *testing.T) {
	type inner struct{ Done chan bool }
	type Leaf struct {
		Number int `json:"page"`
	}
	for says, err := range map[string]error{
		"field Jobs: field Done: JSON cannot fill a chan bool": errorOf(echoOf[struct{ Jobs []inner }]("")),
		"field Body: JSON cannot fill a io.Reader":             errorOf(echoOf[struct{ Body io.Reader }]("")),
		"field Rates: JSON has no keys of type float64":        errorOf(echoOf[struct{ Rates map[float64]int }]("")),
		"field Path: JSON cannot fill an embedded pointer":     errorOf(echoOf[struct{ *file }]("")),
		`Page and Number have the JSON name "page"`: errorOf(echoOf[struct {
			*Paging
			*Leaf
		}]("")),
		"field Ink: tool_test.colour is text already": errorOf(echoOf[struct {
			Ink colour `json:",string"`
		}]("")),
		`field Mode: tag jsonschema: "maxLength=1" is not supported`: errorOf(echoOf[struct {
			Mode string `jsonschema:"enum=r,maxLength=1"`
		}]("")),
		"string, and of type array in Go": errorOf(echoOf[struct{ Tags []string }](
			`{"type":"object","properties":{"Tags":{"type":"string"}}}`)),
	} {
		require.ErrorIs(t, err, tool.ErrSpec, says)
		assert.ErrorContains(t, err, says)
	}
}

// An agent stores "always" under a hash of the parameters, so their bytes matter.
func TestParametersKeepTheirBytes(t *testing.T) {
	echo, err := echoOf[struct {
		Path string `json:"path" jsonschema:"a <file>"`
		Paging
		Data  []byte           `json:"data,omitempty"`
		Pair  [2]uint8         `json:"pair"`
		Lists map[string][]any `json:"lists,omitzero"`
	}]("")
	require.NoError(t, err)
	assert.Equal(t, `{"type":"object","properties":{"path":{"type":"string","description":"a \u003cfile\u003e"},`+
		`"page":{"type":"integer"},"size":{"type":"integer"},`+
		`"data":{"type":"string","contentEncoding":"base64"},`+
		`"pair":{"type":"array","items":{"type":"integer","minimum":0,"maximum":255},"minItems":2,"maxItems":2},`+
		`"lists":{"type":"object","additionalProperties":{"type":"array","items":{}}}},`+
		`"required":["path","page","pair"],"additionalProperties":false}`, string(echo.Parameters))
}

func TestT10NullForAnOptionalPointerStays(t *testing.T) {
	echo, err := echoOf[struct {
		Done *bool `json:"done,omitempty"`
	}]("")
	require.NoError(t, err)
	p := &tool.Pipeline{RepairArguments: true}
	p.Policy = func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
		assert.Equal(t, `{"done":null}`, string(c.Arguments))
		return tool.Verdict{Action: tool.Allow}, nil
	}
	assert.Equal(t, "{}", run(t, p, newSet(t, echo), call("echo", `{"done":null}`))[0].Text())
}

func TestArgumentsThatAreWrongAtEveryLevel(t *testing.T) {
	echo, err := echoOf[filter]("")
	require.NoError(t, err)
	const levels = 300
	arguments := strings.Repeat(`{"field":1,"all":[`, levels) + strings.Repeat(`]}`, levels)
	var result tool.Result
	allocations := testing.AllocsPerRun(1, func() {
		result = run(t, new(tool.Pipeline), newSet(t, echo), call("echo", arguments))[0]
	})
	assert.Equal(t, tool.InvalidArguments, result.Code)
	assert.Less(t, allocations, 300.0*levels)
}
