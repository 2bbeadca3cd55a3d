package openai

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/flat"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

type object = map[string]any

// request returns the body of a request.
func (m *model) request(r harness.Request, w workarounds) ([]byte, error) {
	request := object{"model": m.Model, "stream": true}
	if m.API == Responses {
		request["input"], request["store"] = m.messages(r, w), false
		if !w.has(noEncryption) {
			request["include"] = []string{"reasoning.encrypted_content"}
		}
	} else {
		request["messages"], request["stream_options"] = m.messages(r, w), object{"include_usage": true}
	}
	var tools []object
	for _, t := range r.Tools {
		tools = append(tools, m.function(t, w))
	}
	if len(tools) > 0 { // servers refuse an empty list
		request["tools"] = tools
	}
	return json.Marshal(merge(request, m.patch))
}

func (m *model) function(t *tool.Tool, w workarounds) object {
	parameters := parametersOf(t)
	if w.has(flatSchemas) {
		parameters = flat.Schema(parameters, "allOf", "anyOf", "oneOf", "not", "enum", "const")
	}
	f := object{"name": t.Name, "description": t.Description, "parameters": parameters}
	if m.API != Responses {
		return object{"type": "function", "function": f}
	}
	f["type"], f["strict"] = "function", false // otherwise all optional arguments become required
	return f
}

// parsePatch reads [Config.Patch].
func parsePatch(text string) (patch object, err error) {
	if text == "" {
		return nil, nil
	}
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber() // a seed must not be rounded
	if !json.Valid([]byte(text)) || d.Decode(&patch) != nil || patch == nil {
		return nil, errors.New(`want one JSON object, such as {"temperature": 0}`)
	}
	return patch, nil
}

// merge applies a patch to an object, which can be nil.
func merge(into, patch object) object {
	if into == nil {
		into = object{}
	}
	for name, value := range patch {
		switch value := value.(type) {
		case nil:
			delete(into, name)
		case object:
			old, _ := into[name].(object)
			into[name] = merge(old, value)
		default:
			into[name] = value
		}
	}
	return into
}

// messages returns the conversation in the form of the API.
func (m *model) messages(r harness.Request, w workarounds) []object {
	images := !w.has(noImages)
	var messages []object
	if m.System != "" {
		messages = append(messages, object{"role": "system", "content": m.System})
	}
	var user []tool.Block // for the next message of the user, which also has the images of results
	flush := func() {
		if len(user) > 0 {
			if n := len(messages); w.has(alternateRoles) && n > 0 && messages[n-1]["role"] == "tool" {
				between := session.Message{Content: tool.Text("I have the results.").Content}
				messages = append(messages, m.assistant(between, w)...)
			}
			messages = append(messages, object{"role": "user", "content": m.content(user, images)})
			user = nil
		}
	}
	for _, message := range r.Messages {
		if message.Role == session.RoleUser {
			user = append(user, message.Content...)
			continue
		}
		flush()
		if w.has(simpleIDs) {
			message = withSimpleIDs(message)
		}
		if message.Role == session.RoleAssistant {
			messages = append(messages, m.assistant(message, w)...)
		}
		for _, r := range message.Results {
			messages = append(messages, m.result(r))
			for _, b := range r.Content {
				if images && isImage(b) { // a result can only have text
					user = append(user, tool.Block{Text: "Image in the result of " + r.ID + ":"}, b)
				}
			}
		}
	}
	flush()
	return messages
}

func (m *model) result(r session.CallResult) object {
	text := tool.Result{Content: r.Content}.Text()
	if m.API == Responses {
		return object{"type": "function_call_output", "call_id": r.ID, "output": text}
	}
	return object{"role": "tool", "tool_call_id": r.ID, "content": text}
}

// assistant returns a message of the model in the form of the API.
func (m *model) assistant(message session.Message, w workarounds) []object {
	var n native
	if json.Unmarshal(message.Native, &n) != nil || n.Server != m.url.Host || w.has(noReasoning|noStaleReasoning) {
		n = native{}
	}
	if m.API == Responses {
		items := inputItems(message, n.Items)
		if w.has(emptyReasoning) {
			return withReasoning(items)
		}
		return items
	}
	if w.has(noSigned) {
		n.signedReasoning = signedReasoning{}
	}
	out := object{"role": "assistant"}
	if text := message.Text(); text != "" || len(message.Calls) == 0 {
		out["content"] = text
	}
	if w.has(emptyReasoning) {
		// The other members stay, because a gateway's next provider may read only those.
		n.Content = new(n.demandedContent())
	}
	n.restore(out)
	var calls []object
	for i, c := range message.Calls {
		call := object{"id": c.ID, "type": "function", "function": object{"name": c.Name, "arguments": c.Arguments}}
		if i < len(n.Extra) && string(n.Extra[i]) != "null" {
			call["extra_content"] = n.Extra[i]
		}
		if i < len(n.CallFields) && present(n.CallFields[i]) {
			call["provider_specific_fields"] = n.CallFields[i]
		}
		calls = append(calls, call)
	}
	if len(calls) > 0 {
		out["tool_calls"] = calls
	}
	return []object{out}
}

// isImage reports whether providers accept a block as an image. One that they refuse would make every later request fail.
func isImage(b tool.Block) bool {
	return b.File != nil && len(b.File.Data) > 0 &&
		slices.Contains([]string{"image/png", "image/jpeg", "image/gif", "image/webp"}, b.File.MediaType)
}

// content returns the content of a message of the user: text, or parts if it has images.
func (m *model) content(blocks []tool.Block, images bool) any {
	if !images || !slices.ContainsFunc(blocks, isImage) { // some servers accept text only
		return tool.Result{Content: blocks}.Text()
	}
	var parts []object
	for _, b := range blocks {
		parts = append(parts, m.part(b))
	}
	return parts
}

func (m *model) part(b tool.Block) object {
	if !isImage(b) {
		part := object{"type": "text", "text": tool.Result{Content: []tool.Block{b}}.Text()}
		if m.API == Responses {
			part["type"] = "input_text"
		}
		return part
	}
	url := "data:" + b.File.MediaType + ";base64," + base64.StdEncoding.EncodeToString(b.File.Data)
	if m.API == Responses {
		return object{"type": "input_image", "image_url": url, "detail": "auto"}
	}
	return object{"type": "image_url", "image_url": object{"url": url}}
}
