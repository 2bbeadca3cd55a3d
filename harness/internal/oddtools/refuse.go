package oddtools

import (
	"bytes"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// The functions in this file return why a provider refuses a request, or "". Each rule names its
// source: the provider's docs, its SDK, or its error as public reports quote it.

// refuseOpenAI is for both of OpenAI's APIs, without strict mode, and for llama.cpp's copy of them.
func refuseOpenAI(r request) string {
	top := parseSchema(r.Tools[0].schema())
	if !top.is("object") || top.has("anyOf", "oneOf", "allOf", "enum", "const", "not") { // error
		return "want an object without anyOf or the like at the top level"
	}
	if !top.has("properties") { // error
		return "an object has no properties"
	}
	for _, s := range top.flat() {
		switch {
		case s.is("array") && parseSchema(s["items"]) == nil: // error
			return "the items of an array are missing, or are no object"
		case s == nil || string(s["$ref"]) == `"#"`: // llama.cpp: see make llama
			return "a schema is a boolean, or refers to the top"
		}
	}
	for _, p := range r.parts() {
		if p.Role == "tool" && p.Content == nil { // SDK
			return "a result has no content"
		}
		if p.Type == "function_call_output" && p.Output == nil { // SDK
			return "a result has no output"
		}
	}
	for _, i := range r.images() {
		if !slices.Contains(commonImages, i.detectedType()) { // error
			return "an image is empty, or has an unsupported format"
		}
	}
	return ""
}

func refuseAnthropic(r request) string {
	top := parseSchema(r.Tools[0].schema())
	if !top.is("object") || top.has("anyOf", "oneOf", "allOf") { // SDK, error
		return "want an object without anyOf or the like at the top level"
	}
	delete(top, "$schema")
	if _, err := top.compile(); err != nil { // error
		return "a schema is not valid in draft 2020-12"
	}
	for _, p := range r.parts() {
		switch {
		case p.Type == "text" && strings.TrimSpace(parts{p}.text()) == "": // error
			return "a text block is blank"
		case p.IsError && len(p.Content) == 0: // error
			return "a failed result has no content"
		case p.IsError && slices.ContainsFunc(p.Content, func(p part) bool { return p.Text == nil }):
			return "a failed result has more than text" // error
		}
	}
	for _, i := range r.images() {
		if !slices.Contains(commonImages, i.mediaType) || i.detectedType() != i.mediaType { // SDK, error
			return "an image is of an unsupported type, or not of the one that it states"
		}
	}
	return ""
}

func refuseGemini(r request) string {
	top := parseSchema(r.Tools[0].schema())
	if !top.is("object") { // SDK
		return "want an object at the top level"
	}
	for _, s := range top.flat() {
		if bytes.HasPrefix(s["items"], []byte("[")) { // error
			return "the items of an array are a list"
		}
	}
	for _, content := range r.Contents {
		for _, p := range content.Parts {
			response := p.FunctionResponse
			if response != nil && (response.Name == "" || response.Response == nil) { // SDK
				return "a result has no name or no response"
			}
			if p.Text == nil && p.InlineData == nil && p.FunctionCall == nil && response == nil { // error
				return "a part has no data"
			}
		}
	}
	for _, i := range r.images() {
		if i.data == "" || !slices.Contains(geminiImages, i.mediaType) { // SDK, error
			return "an image is empty, or is of an unsupported type"
		}
	}
	return ""
}

var (
	commonImages = []string{"image/png", "image/jpeg", "image/webp", "image/gif"}
	geminiImages = []string{"image/png", "image/jpeg", "image/webp", "image/heic", "image/heif"}
)

func (i sentImage) detectedType() string { return http.DetectContentType([]byte(i.data)) }

// A schema is nil if it is no JSON object.
type schema map[string]json.RawMessage

func parseSchema(raw json.RawMessage) (s schema) {
	_ = json.Unmarshal(raw, &s)
	return s
}

func (s schema) is(kind string) bool { return bytes.Contains(s["type"], []byte(kind)) }

func (s schema) has(keywords ...string) bool {
	return slices.ContainsFunc(keywords, func(k string) bool { return s[k] != nil })
}

// flat returns the schema with all that it contains.
func (s schema) flat() []schema {
	var inner []json.RawMessage
	for keyword, value := range s {
		switch keyword {
		case "properties", "$defs", "definitions":
			inner = slices.AppendSeq(inner, maps.Values(parseSchema(value)))
		case "anyOf", "oneOf", "allOf", "prefixItems":
			var list []json.RawMessage
			_ = json.Unmarshal(value, &list)
			inner = append(inner, list...)
		case "items", "additionalProperties":
			if parseSchema(value) != nil {
				inner = append(inner, value)
			}
		}
	}
	all := []schema{s}
	for _, raw := range inner {
		all = append(all, parseSchema(raw).flat()...)
	}
	return all
}

func (s schema) compile() (*jsonschema.Schema, error) {
	encoded, _ := json.Marshal(s) // it was JSON before
	document, _ := jsonschema.UnmarshalJSON(bytes.NewReader(encoded))
	compiler := jsonschema.NewCompiler()
	compiler.UseLoader(jsonschema.SchemeURLLoader{}) // which reads no files
	if err := compiler.AddResource("urn:odd", document); err != nil {
		return nil, err
	}
	return compiler.Compile("urn:odd")
}
