package sdks

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"

	"github.com/anthropics/anthropic-sdk-go"

	"github.com/keywave-go/keywave/tool"
)

// converseAnthropic asks the model and runs its calls until it answers. It adds all messages to the request.
func converseAnthropic(ctx context.Context, client anthropic.Client, tools tool.Tools, request *anthropic.MessageNewParams) (answer string, err error) {
	for {
		message, err := client.Messages.New(ctx, *request)
		if err != nil {
			return "", err
		}
		calls, err := tool.ParseCalls([]byte(message.RawJSON()))
		if err != nil {
			return "", err
		}
		request.Messages = append(request.Messages, anthropicReply(message)...)
		if message.StopReason == anthropic.StopReasonPauseTurn {
			continue // not the answer yet: Anthropic goes on when it gets the message back
		}
		if len(calls) == 0 {
			return anthropicText(message), nil
		}
		results, err := runCalls(ctx, tools, calls)
		request.Messages = append(request.Messages, anthropic.NewUserMessage(anthropicResults(calls, results)...))
		if err != nil {
			return "", err
		}
	}
}

// plainAnthropic is [AskAnthropicModel] without keywave.
func plainAnthropic(ctx context.Context, client anthropic.Client, tools []function, model, question string) (answer string, err error) {
	request := anthropic.MessageNewParams{
		Model: model, MaxTokens: 8192,
		Messages: []anthropic.MessageParam{anthropic.NewUserMessage(anthropic.NewTextBlock(question))},
	}
	for _, t := range tools {
		param := anthropic.ToolParam{Name: t.Name, Description: anthropic.String(t.Description)}
		if err := json.Unmarshal(t.Parameters, &param.InputSchema); err != nil {
			return "", err
		}
		request.Tools = append(request.Tools, anthropic.ToolUnionParam{OfTool: &param})
	}
	for {
		message, err := client.Messages.New(ctx, request)
		if err != nil {
			return "", err
		}
		request.Messages = append(request.Messages, message.ToParam())
		if message.StopReason == anthropic.StopReasonPauseTurn {
			continue // not the answer yet: Anthropic goes on when it gets the message back
		}
		var results []anthropic.ContentBlockParamUnion
		for _, block := range message.Content {
			if block.Type == "tool_use" {
				text, failed := run(ctx, tools, block.Name, block.Input)
				results = append(results, anthropic.NewToolResultBlock(block.ID, text, failed))
			}
		}
		if len(results) == 0 {
			return anthropicText(message), nil
		}
		request.Messages = append(request.Messages, anthropic.NewUserMessage(results...))
	}
}

// AskAnthropicModel asks a question and runs the calls of the model until it answers.
func AskAnthropicModel(ctx context.Context, client anthropic.Client, tools tool.Tools, model, question string) (answer string, err error) {
	request, err := anthropicRequest(tools, model, question)
	if err != nil {
		return "", err
	}
	return converseAnthropic(ctx, client, tools, &request)
}

// AskAnthropic is [AskAnthropicModel] with Claude Sonnet 5.5.
func AskAnthropic(ctx context.Context, client anthropic.Client, tools tool.Tools, question string) (answer string, err error) {
	return AskAnthropicModel(ctx, client, tools, anthropic.ModelClaudeSonnet5_5, question)
}

// anthropicReply returns a message for the history, without the blocks that Anthropic would refuse.
// It returns no message if nothing is left.
func anthropicReply(message *anthropic.Message) []anthropic.MessageParam {
	var content []anthropic.ContentBlockParamUnion
	for _, block := range message.Content {
		if block.Type == "fallback" { // the model so far has refused, and its calls get no results
			content = slices.DeleteFunc(content, func(b anthropic.ContentBlockParamUnion) bool {
				return b.OfToolUse != nil || b.OfThinking != nil || b.OfRedactedThinking != nil
			})
		}
		isBlank := block.Type == "text" && strings.TrimSpace(block.Text) == ""
		isUnsigned := block.Type == "thinking" && block.Signature == "" // it was cut off
		if !isBlank && !isUnsigned {
			content = append(content, block.ToParam())
		}
	}
	if len(content) == 0 {
		return nil
	}
	return []anthropic.MessageParam{anthropic.NewAssistantMessage(content...)}
}

// anthropicText joins the text of a message, which can have no block, or one for each citation.
func anthropicText(message *anthropic.Message) (text string) {
	for _, block := range message.Content {
		text += block.Text
	}
	return text
}

// anthropicRequest returns the first request, which offers the tools.
func anthropicRequest(tools tool.Tools, model, question string) (anthropic.MessageNewParams, error) {
	request := anthropic.MessageNewParams{
		Model: model, MaxTokens: 8192,
		Messages: []anthropic.MessageParam{anthropic.NewUserMessage(anthropic.NewTextBlock(question))},
	}
	for _, t := range tools.List() {
		param := anthropic.ToolParam{Name: t.Name, Description: anthropic.String(t.Description)}
		if err := json.Unmarshal(t.Parameters, &param.InputSchema); err != nil {
			return request, err
		}
		request.Tools = append(request.Tools, anthropic.ToolUnionParam{OfTool: &param})
	}
	return request, nil
}

// anthropicResults returns the content of the message that answers the calls.
func anthropicResults(calls []tool.Call, done []tool.Result) (results []anthropic.ContentBlockParamUnion) {
	for i, r := range done {
		results = append(results, anthropic.NewToolResultBlock(calls[i].ID, resultText(r), r.IsError))
	}
	for _, b := range attachments(calls, done) {
		block := anthropic.NewTextBlock(b.Text)
		if b.File != nil {
			block = anthropic.NewImageBlockBase64(b.File.MediaType, base64.StdEncoding.EncodeToString(b.File.Data))
		}
		results = append(results, block)
	}
	return results
}
