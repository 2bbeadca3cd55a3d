package oddtools

import (
	"encoding/base64"
	"encoding/json"
	"regexp"
	"slices"
)

// A request has the members of all four APIs, whose names do not clash.
type request struct {
	Stream                    bool
	Tools                     []declaration
	Messages, Input, Contents parts
	PreviousResponseID        string `json:"previous_response_id"`
}

type declaration struct {
	Type, Name           string
	Async                bool
	Parameters           json.RawMessage
	ParametersJSONSchema json.RawMessage
	InputSchema          json.RawMessage `json:"input_schema"`
	Function             *declaration
	FunctionDeclarations []declaration
}

// schema returns the schema of the first tool.
func (d declaration) schema() json.RawMessage {
	if d.Function != nil {
		return d.Function.schema()
	}
	if len(d.FunctionDeclarations) > 0 {
		return d.FunctionDeclarations[0].schema()
	}
	return slices.Concat(d.Parameters, d.ParametersJSONSchema, d.InputSchema) // only one is set
}

// A part is a message, an item or a block.
type part struct {
	Type, Role, ID, Name   string
	Status                 string
	Async                  bool
	ToolCalls              []struct{ ID string } `json:"tool_calls"`
	Text                   *string
	Content, Output, Parts parts

	ToolCallID       string `json:"tool_call_id"`
	CallID           string `json:"call_id"`
	ToolUseID        string `json:"tool_use_id"`
	IsError          bool   `json:"is_error"`
	FunctionCall     *struct{ ID string }
	FunctionResponse *struct {
		ID, Name string
		Response map[string]string
	}

	ImageURL           json.RawMessage `json:"image_url"`
	Source, InlineData *struct {
		MediaType string `json:"media_type"`
		MIMEType  string
		Data      []byte
	}
}

// parts is nil if the member is missing.
type parts []part

// UnmarshalJSON reads a list, or a string that stands for one text.
func (p *parts) UnmarshalJSON(data []byte) error {
	if data[0] != '"' {
		return json.Unmarshal(data, (*[]part)(p))
	}
	*p = parts{{}}
	return json.Unmarshal(data, &(*p)[0].Text)
}

// flat returns the parts with all that they contain.
func (p parts) flat() (all parts) {
	for _, one := range p {
		all = append(all, one)
		all = append(all, slices.Concat(one.Content, one.Output, one.Parts).flat()...)
	}
	return all
}

func (p parts) text() (text string) {
	for _, one := range p {
		if one.Text != nil {
			text += *one.Text
		}
	}
	return text
}

func (r request) parts() parts { return slices.Concat(r.Messages, r.Input, r.Contents).flat() }

type result struct {
	id, text string
	failed   bool
	running  bool // the call stays open
}

func (r request) results() (all []result) {
	for _, p := range r.parts() {
		switch {
		case p.Role == "tool":
			all = append(all, result{id: p.ToolCallID, text: p.Content.text()})
		case p.Type == "function_call_output":
			all = append(all, result{id: p.CallID, text: p.Output.text()})
		case p.Type == "tool_result":
			all = append(all, result{p.ToolUseID, p.Content.text(), p.IsError, p.Status == "running"})
		case p.FunctionResponse != nil:
			response := p.FunctionResponse.Response
			cause, failed := response["error"]
			all = append(all, result{id: p.FunctionResponse.ID, text: response["output"] + cause, failed: failed})
		}
	}
	return all
}

type sentImage struct{ mediaType, data string }

var dataURL = regexp.MustCompile(`"data:([^;]*);base64,([^"]*)"`)

func (r request) images() (all []sentImage) {
	for _, p := range r.parts() {
		url := dataURL.FindStringSubmatch(string(p.ImageURL))
		switch {
		case url != nil:
			data, _ := base64.StdEncoding.DecodeString(url[2]) // what is left is no image
			all = append(all, sentImage{url[1], string(data)})
		case p.Source != nil:
			all = append(all, sentImage{p.Source.MediaType, string(p.Source.Data)})
		case p.InlineData != nil:
			all = append(all, sentImage{p.InlineData.MIMEType, string(p.InlineData.Data)})
		}
	}
	return all
}
