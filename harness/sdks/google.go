package sdks

import (
	"context"
	"encoding/json"

	"google.golang.org/genai"

	"github.com/keywave-go/keywave/tool"
)

// converseGoogle asks the model and runs its calls until it answers. It adds all messages to the history.
func converseGoogle(ctx context.Context, client *genai.Client, tools tool.Tools, model string, history *[]*genai.Content) (answer string, err error) {
	for {
		response, err := client.Models.GenerateContent(ctx, model, *history, googleConfig(tools))
		if err != nil {
			return "", err
		}
		raw, _ := json.Marshal(response) // it was JSON before, and the SDK has no RawJSON
		calls, err := tool.ParseCalls(raw)
		if err != nil {
			return "", err
		}
		*history = append(*history, googleReply(response)...)
		if len(calls) == 0 {
			return response.Text(), nil
		}
		results, err := runCalls(ctx, tools, calls)
		*history = append(*history, googleResults(calls, results)...)
		if err != nil {
			return "", err
		}
	}
}

// plainGoogle is [AskGoogleModel] without keywave.
func plainGoogle(ctx context.Context, client *genai.Client, tools []function, model, question string) (answer string, err error) {
	contents := genai.Text(question)
	functions := new(genai.Tool)
	for _, t := range tools {
		functions.FunctionDeclarations = append(functions.FunctionDeclarations, &genai.FunctionDeclaration{
			Name: t.Name, Description: t.Description, ParametersJsonSchema: t.Parameters,
		})
	}
	config := &genai.GenerateContentConfig{Tools: []*genai.Tool{functions}}
	for {
		response, err := client.Models.GenerateContent(ctx, model, contents, config)
		if err != nil {
			return "", err
		}
		var results []*genai.Part
		for _, call := range response.FunctionCalls() {
			arguments, err := json.Marshal(call.Args)
			if err != nil {
				return "", err
			}
			text, failed := run(ctx, tools, call.Name, arguments)
			results = append(results, functionResponse(call.ID, call.Name, text, failed))
		}
		if len(results) == 0 {
			return response.Text(), nil
		}
		contents = append(contents, response.Candidates[0].Content, genai.NewContentFromParts(results, genai.RoleUser))
	}
}

// functionResponse returns the result of a call in the form of the SDK.
func functionResponse(id, name, text string, failed bool) *genai.Part {
	key := "output"
	if failed {
		key = "error"
	}
	return &genai.Part{FunctionResponse: &genai.FunctionResponse{ID: id, Name: name, Response: map[string]any{key: text}}}
}

// AskGoogleModel asks a question and runs the calls of the model until it answers.
func AskGoogleModel(ctx context.Context, client *genai.Client, tools tool.Tools, model, question string) (answer string, err error) {
	history := genai.Text(question)
	return converseGoogle(ctx, client, tools, model, &history)
}

// AskGoogle is [AskGoogleModel] with Gemini 3.8 Flash.
func AskGoogle(ctx context.Context, client *genai.Client, tools tool.Tools, question string) (answer string, err error) {
	return AskGoogleModel(ctx, client, tools, "gemini-3.8-flash", question)
}

// googleConfig offers the tools.
func googleConfig(tools tool.Tools) *genai.GenerateContentConfig {
	functions := new(genai.Tool)
	for _, t := range tools.List() {
		functions.FunctionDeclarations = append(functions.FunctionDeclarations, &genai.FunctionDeclaration{
			Name: t.Name, Description: t.Description, ParametersJsonSchema: t.Parameters,
		})
	}
	return &genai.GenerateContentConfig{Tools: []*genai.Tool{functions}}
}

// googleReply returns the model's message for the history, or none if it is empty, which Gemini refuses.
func googleReply(response *genai.GenerateContentResponse) []*genai.Content {
	content := response.Candidates[0].Content
	if content == nil || len(content.Parts) == 0 {
		return nil
	}
	return []*genai.Content{content}
}

// googleResults returns the messages that answer the calls. Attachments get one of their own,
// because Gemini can refuse other parts beside the results.
func googleResults(calls []tool.Call, done []tool.Result) []*genai.Content {
	var results, attached []*genai.Part
	for i, r := range done {
		results = append(results, functionResponse(calls[i].ID, calls[i].Name, resultText(r), r.IsError))
	}
	for _, b := range attachments(calls, done) {
		part := genai.NewPartFromText(b.Text)
		if b.File != nil {
			part = genai.NewPartFromBytes(b.File.Data, b.File.MediaType)
		}
		attached = append(attached, part)
	}
	contents := []*genai.Content{genai.NewContentFromParts(results, genai.RoleUser)}
	if len(attached) > 0 {
		contents = append(contents, genai.NewContentFromParts(attached, genai.RoleUser))
	}
	return contents
}
