// Package oddtools has two tables for the tests of all loops: tools with odd schemas and odd results,
// and mishaps such as a cancel. Its mocks of the providers refuse what those refuse.
package oddtools

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"image"
	"image/png"

	"github.com/keywave-go/keywave/tool"
)

// Name is the name of every odd tool.
const Name = "odd"

// A Case is an odd tool, a call of it, and what must reach the model.
type Case struct {
	Name string
	New  func() (*tool.Tool, error)

	arguments string
	shown     []string // in the schema
	text      string   // in each result
	note      string   // beside the results
	image     bool     // the picture arrives for each call
	failed    bool
	refused   bool
}

type (
	filter struct {
		All []filter `json:"all,omitempty"`
	}
	field[T any] struct {
		V T `json:"v"`
	}
	tagged struct {
		City string `json:"city" jsonschema_description:"where, by name"`
		Days int    `json:"days,omitempty" jsonschema:"minimum=1,maximum=14,default=3"`
		Note string `json:"note,omitempty" description:"free text"`
		Unit string `json:"unit,omitempty" jsonschema:"required,description=the scale,enum=C,enum=F"`
	}
)

// Schemas are the tools with odd schemas. Each returns its arguments, which are written here with
// sorted members and without spaces, so that no SDK changes them.
var Schemas = []Case{
	inferred[struct{}]("no arguments", `{}`),
	inferred[field[any]]("any", `{"v":[1,"a"]}`),
	inferred[field[[]any]]("list of any", `{"v":[1,null]}`),
	inferred[field[json.RawMessage]]("raw JSON", `{"v":{"a":1}}`),
	inferred[field[map[string][]any]]("map", `{"v":{"a":[1]}}`),
	inferred[map[string]any]("map at the top", `{"a":1}`),
	inferred[filter]("recursive type", `{"all":[{"all":[{}]}]}`),
	inferred[field[filter]]("recursive field", `{"v":{"all":[{}]}}`),
	inferred[tagged]("tags of other libraries", `{"city":"Oslo","unit":"C"}`,
		`"where, by name"`, `"free text"`, `"the scale"`, `["C","F"]`, `["city","unit"]`,
		`"minimum":1`, `"maximum":14`, `"default":3`),

	// As MCP servers send them.
	given("object without properties", checked, `{"a":1}`, `{"type":"object"}`),
	given("object of free form", checked, `{"v":{"a":1}}`, object+`{"v":{"type":"object"}}}`),
	given("array without items", checked, `{"v":[1]}`, object+`{"v":{"type":["array","null"]}}}`),
	given("true as a property", checked, `{"v":1}`, object+`{"v":true}}`),
	given("false as a property", checked, `{}`, object+`{"v":false}}`),
	given("true as items", checked, `{"v":[1]}`, object+`{"v":{"type":"array","items":true}}}`),
	given("reference to the top", checked, `{"v":{"v":{}}}`, object+`{"v":{"$ref":"#"}}}`),
	given("gaps in a definition", checked, `{"v":[1]}`, allGaps),
	given("unchecked without properties", unchecked, `{"a":1}`, `{"type":"object"}`),
	given("unchecked with gaps", unchecked, `{"v":[1]}`, allGaps),
}

const (
	checked, unchecked = false, true

	object  = `{"type":"object","properties":`
	allGaps = object + `{"u":true,"v":{"$ref":"#/$defs/v"}},` +
		`"$defs":{"v":{"anyOf":[{"type":"array"},{"type":"object"},{"$ref":"#"}]}}}`
)

// These schemas cannot be mended without a change of their meaning, or of their draft.
var (
	Alternatives = given("alternatives at the top", checked, `{"b":1}`,
		object+`{"a":{},"b":{}},"anyOf":[{"required":["a"]},{"required":["b"]}]}`)
	Tuple = given("tuple of draft 7", checked, `{"v":[1,"a"]}`,
		object+`{"v":{"type":"array","items":[{"type":"number"},{"type":"string"}]}},`+
			`"$schema":"http://json-schema.org/draft-07/schema#"}`)
)

// Refused returns the case as a known limit of a loop: the provider refuses the request.
func (c Case) Refused() Case {
	c.refused = true
	return c
}

// Results are the tools with odd results.
var Results = []Case{
	{Name: "empty string", New: returns("", nil)},
	{Name: "white space", New: returns(" \n", nil)},
	{Name: "empty result", New: returns(tool.Result{}, nil)},
	{Name: "empty blocks", New: blocks(tool.Block{}, tool.Block{})},
	{Name: "empty block among others", New: blocks(tool.Block{}, word), text: "word"},
	{Name: "nil", New: returns[*filter](nil, nil), text: "null"},
	{Name: "invalid UTF-8", New: returns("a\xffb", nil), text: "a\uFFFDb"},

	{Name: "error without text", New: returns("", errors.New("")), failed: true},
	{Name: "error of white space", New: returns("", errors.New(" ")), failed: true},
	{Name: "failure without content", New: fails(), failed: true},
	{Name: "failure with a blank block", New: fails(tool.Block{Text: " "}), failed: true},
	{Name: "failure with an image", New: fails(goodImage), failed: true, image: true},

	{Name: "image only", New: blocks(goodImage), image: true},
	{Name: "image and empty text", New: blocks(tool.Block{}, goodImage), image: true},
	{Name: "image without data", New: blocks(file("image/png", ""), goodImage), image: true},
	{Name: "image of another type", New: blocks(file("image/jpeg", picture)), text: "image/"},
	{Name: "SVG", New: blocks(file("image/svg+xml", "<svg/>")), text: "image/svg+xml"},
	{Name: "GIF", New: blocks(file("image/gif", "GIF89a")), text: "image/gif"},
	{Name: "other file", New: blocks(file("application/zip", "PK")), text: "application/zip"},

	{Name: "note only", New: notes(word), note: "word"},
	{Name: "empty note", New: notes()},
	{Name: "image in a note", New: notes(tool.Block{}, goodImage), image: true},
}

// BrokenImage returns bytes that only claim to be an image, beside a good one.
var BrokenImage = Case{
	Name: "broken image", New: blocks(file("image/png", "404"), goodImage), image: true,
}

// WithoutImages returns the case as a known limit of a loop: only the text arrives.
func (c Case) WithoutImages() Case {
	c.image, c.text = false, "image/png"
	return c
}

var (
	word      = tool.Block{Text: "word"}
	picture   = onePixel()
	goodImage = file("image/png", picture)
)

func onePixel() string {
	var encoded bytes.Buffer
	_ = png.Encode(&encoded, image.NewGray(image.Rect(0, 0, 1, 1))) // a buffer takes everything
	return encoded.String()
}

func file(mediaType, data string) tool.Block {
	return tool.Block{File: &tool.File{MediaType: mediaType, Data: []byte(data)}}
}

func inferred[In any](name, arguments string, shown ...string) Case {
	c := echo(name, tool.Spec[In, In]{}, arguments)
	c.shown = shown
	return c
}

func given(name string, skipCheck bool, arguments, schema string) Case {
	spec := tool.Spec[json.RawMessage, json.RawMessage]{Parameters: []byte(schema), Unchecked: skipCheck}
	return echo(name, spec, arguments)
}

func echo[In any](name string, spec tool.Spec[In, In], arguments string) Case {
	spec.Name = Name
	spec.Run = func(_ context.Context, in In) (In, error) { return in, nil }
	create := func() (*tool.Tool, error) { return tool.New(spec) }
	return Case{Name: name, New: create, arguments: arguments, text: arguments}
}

func returns[Out any](out Out, err error) func() (*tool.Tool, error) {
	run := func(context.Context, field[int]) (Out, error) { return out, err }
	return func() (*tool.Tool, error) {
		return tool.New(tool.Spec[field[int], Out]{Name: Name, Run: run})
	}
}

// plainArguments are for the tools that [returns] makes.
const plainArguments = `{"v":1}`

func blocks(content ...tool.Block) func() (*tool.Tool, error) {
	return returns(tool.Result{Content: content}, nil)
}

func fails(content ...tool.Block) func() (*tool.Tool, error) {
	return returns(tool.Result{IsError: true, Content: content}, nil)
}

func notes(content ...tool.Block) func() (*tool.Tool, error) {
	return returns(tool.Result{Notes: []tool.Note{{Content: content}}}, nil)
}
