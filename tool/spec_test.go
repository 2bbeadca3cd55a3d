package tool_test

import (
	"context"
	"encoding/json"
	"math/big"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

func errorOf(_ *tool.Tool, err error) error { return err }

func TestNewRefuses(t *testing.T) {
	with := func(change func(*tool.Spec[file, string])) error {
		s := tool.Spec[file, string]{Name: "read", Run: read}
		change(&s)
		return errorOf(tool.New(s))
	}
	parameters := func(schema string) error {
		return with(func(s *tool.Spec[file, string]) { s.Parameters = json.RawMessage(schema) })
	}
	raw := func(schema string) error {
		return errorOf(tool.New(tool.Spec[json.RawMessage, string]{Name: "t", Parameters: json.RawMessage(schema),
			Run: func(context.Context, json.RawMessage) (string, error) { return "", nil }}))
	}
	for says, err := range map[string]error{
		`"": providers accept names`:              with(func(s *tool.Spec[file, string]) { s.Name = "" }),
		`"fs.read": providers accept names`:       with(func(s *tool.Spec[file, string]) { s.Name = "fs.read" }),
		"Run is missing":                          with(func(s *tool.Spec[file, string]) { s.Run = nil }),
		"Timeout is -1s: it must not be negative": with(func(s *tool.Spec[file, string]) { s.Timeout = -time.Second }),
		"Unchecked needs Parameters":              with(func(s *tool.Spec[file, string]) { s.Unchecked = true }),
		"Shorten needs Render": with(func(s *tool.Spec[file, string]) {
			s.Shorten = func(file, string, int) []tool.Block { return nil }
		}),
		"Render is not called if Out is a Result": errorOf(tool.New(tool.Spec[file, tool.Result]{Name: "t",
			Run:    func(context.Context, file) (tool.Result, error) { return tool.Result{}, nil },
			Render: func(file, tool.Result) []tool.Block { return nil }})),
		"use a struct or a map": errorOf(tool.New(tool.Spec[int, string]{Name: "t", Run: func(context.Context, int) (string, error) { return "", nil }})),

		"parameters are missing":                             raw(``),
		"parameters: the JSON: invalid character":            raw(`nope`),
		`must be of type "object"`:                           raw(`{"type":"string"}`),
		"/type: duplicate object member name":                raw(`{"type":"object","type":"string"}`),
		"got number":                                         raw(`{"type":"object","required":7}`),
		`reference to "file:///etc/passwd"`:                  raw(`{"type":"object","properties":{"x":{"$ref":"file:///etc/passwd"}}}`),
		"/path is of type integer, and of type string in Go": parameters(`{"type":"object","properties":{"path":{"type":"integer"}}}`),
		"/mode is not in the Go type":                        parameters(`{"type":"object","properties":{"path":{"type":"string"},"mode":{}}}`),
		"/path is missing, and the Go type requires it":      parameters(`{"type":"object","properties":{}}`),
	} {
		require.ErrorIs(t, err, tool.ErrSpec, says)
		assert.ErrorContains(t, err, says)
	}
}

func TestNewNamesWhatParametersHaveInPlaceOfTheTypeObject(t *testing.T) {
	newWith := func(schema string) error {
		return errorOf(tool.New(tool.Spec[file, string]{Name: "t", Run: read, Parameters: json.RawMessage(schema)}))
	}
	const ofGoogle = `{"properties": {"path": {"type": "STRING"}}, "type": "OBJECT"}`
	for schema, says := range map[string]string{
		ofGoogle:                       `not "OBJECT": write every type in it in lower case`,
		`{"type": "array"}`:            `not "array"`,
		`{"type": ["object", "null"]}`: `not ["object","null"]`,
		`{}`:                           `but it has no type`,
		`"{}"`:                         `but it is not a JSON object: "{}"`,
		`null`:                         `but it is not a JSON object: null`,
	} {
		err := newWith(schema)
		require.ErrorIs(t, err, tool.ErrSpec)
		_, advice, _ := strings.Cut(err.Error(), `the schema must be of type "object", `)
		assert.Equal(t, says, advice, err)
	}
	assert.NoError(t, newWith(strings.ToLower(ofGoogle)))
}

func TestNewRefusesWhatAnExternalToolWouldIgnore(t *testing.T) {
	for _, s := range []tool.Spec[file, string]{
		{Run: read}, {Render: func(file, string) []tool.Block { return nil }}, {Failed: func(string) bool { return false }},
	} {
		s.Name, s.External = "print", true
		assert.ErrorContains(t, errorOf(tool.New(s)), "not called if the tool is External")
	}
}

func TestSchemasFollowFromTheTypes(t *testing.T) {
	type input struct {
		Path  string         `json:"path" jsonschema:"the file"`
		Lines [][]int        `json:"lines,omitempty"`
		When  time.Time      `json:"when,omitzero"`
		Addr  netip.Addr     `json:"addr,omitzero"`
		Big   *big.Int       `json:"big,omitempty"`
		Any   any            `json:"any,omitempty"`
		Tags  map[string]int `json:"tags,omitempty"`
		Never string         `json:"-"`
	}
	echo := newTool(t, tool.Spec[input, input]{Name: "t", Run: func(_ context.Context, in input) (input, error) { return in, nil }})
	const properties = `"path":{"type":"string","description":"the file"},"when":{"type":"string"},"addr":{"type":"string"}`
	assert.JSONEq(t, `{"type":"object","additionalProperties":false,"required":["path"],"properties":{`+properties+`,
		"any":{},"tags":{"type":"object","additionalProperties":{"type":"integer"}},
		"big":{"type":"integer"},"lines":{"type":"array","items":{"type":"array","items":{"type":"integer"}}}}}`, string(echo.Parameters))
	assert.JSONEq(t, `{"type":"object","additionalProperties":false,"required":["path"],"properties":{`+properties+`,
		"any":true,"tags":{"type":"object","additionalProperties":{"type":"integer"}},
		"big":{"type":["null","integer"]},
		"lines":{"type":["null","array"],"items":{"type":["null","array"],"items":{"type":"integer"}}}}}`, string(echo.Output))

	const arguments = `{"path":"a","when":"2026-01-02T03:04:05Z","addr":"::1","big":123456789012345678901234567890,"any":1.10,"tags":{"x":1}}`
	assert.JSONEq(t, arguments, run(t, new(tool.Pipeline), newSet(t, echo), call("t", arguments))[0].Text())

	assert.JSONEq(t, `{"type":"string"}`, string(newTool(t, tool.Spec[file, string]{Name: "t", Run: read}).Output))
	assert.Empty(t, newTool(t, tool.Spec[none, tool.Result]{Name: "t", Run: func(context.Context, none) (tool.Result, error) { return tool.Result{}, nil }}).Output)
}

// Arguments must satisfy the Parameters and the type.
func TestParameters(t *testing.T) {
	type input struct {
		Mode string `json:"mode"`
	}
	open := newTool(t, tool.Spec[input, string]{Name: "open",
		Parameters: json.RawMessage(`{ "type": "object", "properties": {"mode": {"enum": ["r", "w"]}} }`),
		Run:        func(_ context.Context, in input) (string, error) { return in.Mode, nil }})
	assert.Equal(t, `{"type":"object","properties":{"mode":{"enum":["r","w"]}}}`, string(open.Parameters))
	for arguments, says := range map[string]string{
		`{"mode":"r"}`:            "r",
		`{"mode":"x"}`:            "/mode: value must be one of 'r', 'w'",
		`{}`:                      "missing property 'mode'",
		`{"mode":"r","MODE":"x"}`: "additional properties 'MODE' not allowed",
	} {
		assert.Contains(t, run(t, new(tool.Pipeline), newSet(t, open), call("open", arguments))[0].Text(), says)
	}
}

// Schemas of other servers can be of a kind that this package does not know.
func TestUnchecked(t *testing.T) {
	const schema = `{"type":"object","properties":{"name":{"type":"string","pattern":"^(?!x)"},"n":{"exclusiveMinimum":true}}}`
	remote := newTool(t, tool.Spec[json.RawMessage, string]{Name: "remote", Parameters: json.RawMessage(schema), Unchecked: true,
		Run: func(_ context.Context, in json.RawMessage) (string, error) { return string(in), nil }})
	assert.Equal(t, schema, string(remote.Parameters))
	results := run(t, new(tool.Pipeline), newSet(t, remote), call("remote", `{"name":7}`), call("remote", `{"a":1,"a":2}`), call("remote", `[]`))
	assert.Equal(t, []tool.Code{"", tool.InvalidArguments, tool.InvalidArguments}, codes(results))
}

// With a pointer as In, Classify can leave something to Run. It is called to plan the call, and again when the call starts.
func TestRunGetsWhatClassifyHasKept(t *testing.T) {
	type input struct {
		Path string `json:"path"`
		n    int
	}
	// A call is classified once more if another body returns just before it starts.
	var started sync.WaitGroup
	started.Add(2)
	count := newTool(t, tool.Spec[*input, int]{Name: "count",
		Classify: func(in *input) (plan.Call, error) { in.n++; return plan.Reads(in.Path), nil },
		Run: func(_ context.Context, in *input) (int, error) {
			started.Done()
			started.Wait()
			return in.n, nil
		}})
	assert.JSONEq(t, `{"type":"object","properties":{"path":{"type":"string"}},"required":["path"],"additionalProperties":false}`, string(count.Parameters))
	results := run(t, new(tool.Pipeline), newSet(t, count), call("count", `{"path":"a"}`), call("count", `{"path":"b"}`), call("count", `null`))
	assert.Equal(t, []string{"2", "2"}, texts(results[:2]))
	assert.Equal(t, tool.InvalidArguments, results[2].Code)
}

func TestSet(t *testing.T) {
	made := func(name string) *tool.Tool { return newTool(t, tool.Spec[file, string]{Name: name, Run: read}) }
	a, b := made("a"), made("b")
	s := newSet(t, b, a)
	assert.Equal(t, []*tool.Tool{a, b}, s.List())
	assert.Same(t, a, s.Lookup("a"))
	assert.Nil(t, s.Lookup("c"))

	// Swap does all or nothing.
	changed := s.Changed()
	require.ErrorIs(t, s.Swap(nil, made("c"), made("a")), tool.ErrDuplicate)
	require.ErrorIs(t, s.Swap([]string{"a"}, made("c"), made("c")), tool.ErrDuplicate)
	require.ErrorIs(t, s.Swap([]string{"a"}, nil), tool.ErrSpec)
	require.ErrorIs(t, s.Swap([]string{"a"}, &tool.Tool{Name: "a"}), tool.ErrSpec)
	assert.Equal(t, []*tool.Tool{a, b}, s.List())
	select {
	case <-changed:
		t.Error("nothing has changed")
	default:
	}
	c := made("c")
	require.NoError(t, s.Swap([]string{"a", "unknown"}, c))
	<-changed
	assert.NotEqual(t, changed, s.Changed(), "the next change has yet to come")
	assert.Equal(t, []*tool.Tool{b, c}, s.List())

	only := tool.Filter(s, func(t *tool.Tool) bool { return t.Name != "b" })
	assert.Equal(t, []*tool.Tool{c}, only.List())
	assert.Nil(t, only.Lookup("b"))
	assert.Nil(t, only.Lookup("unknown"))
	assert.Same(t, c, only.Lookup("c"))
}

func TestToolsOfTheSameTypesShareNothingThatCanChange(t *testing.T) {
	type page struct {
		Number int `json:"number" jsonschema:"minimum=1"`
	}
	spec := tool.Spec[page, page]{Name: "a", Run: func(_ context.Context, in page) (page, error) { return in, nil }}
	first := newTool(t, spec)
	parameters, output := string(first.Parameters), string(first.Output)
	clear(first.Parameters)
	clear(first.Output)

	second := newTool(t, spec)
	assert.Equal(t, parameters, string(second.Parameters))
	assert.Equal(t, output, string(second.Output))

	// With Parameters, the tags of the same type do not apply.
	spec.Name, spec.Parameters = "b", json.RawMessage(`{"type":"object"}`)
	tools := newSet(t, second, newTool(t, spec))
	results := run(t, new(tool.Pipeline), tools, call("a", `{"number":0}`), call("b", `{"number":0}`))
	assert.Equal(t, []tool.Code{tool.InvalidArguments, ""}, codes(results))
}

func TestAPointerTakesTheSameArgumentsAsItsTarget(t *testing.T) {
	raw, err := echoOf[*json.RawMessage](`{"type":"object"}`)
	require.NoError(t, err)
	assert.Equal(t, `{"a":1}`, run(t, new(tool.Pipeline), newSet(t, raw), call("echo", `{"a":1}`))[0].Text())
}
