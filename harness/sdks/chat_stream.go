package sdks

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"github.com/openai/openai-go/v3"

	"github.com/keywave-go/keywave/tool"
)

// StreamOpenAIChat is like [StreamOpenAI], but uses chat completions. It is not for models that want
// their reasoning back, such as Gemini 3 and DeepSeek's thinking mode: the SDK drops it, and they
// refuse the second request. For those, use package harness/openai, or [StreamGoogle] for Gemini.
// Also use harness/openai if your server gives all calls the same index, omits their type, or has
// other quirks that package sdks does not list.
func StreamOpenAIChat(ctx context.Context, client openai.Client, tools tool.Tools, model, question string, show func(text string)) (answer string, err error) {
	request, err := chatRequest(tools, model, question)
	if err != nil {
		return "", err
	}
	return converseChat(ctx, client, tools, &request, show)
}

// converseChat asks the model and runs its calls until it answers. It adds all messages to the request.
func converseChat(ctx context.Context, client openai.Client, tools tool.Tools, request *openai.ChatCompletionNewParams, show func(text string)) (answer string, err error) {
	for {
		completion, err := receiveChat(ctx, client, *request, show)
		if err != nil {
			return "", err
		}
		message := &completion.Choices[0].Message
		repairIDs(message, request.Messages)
		raw, _ := json.Marshal(completion) // an accumulated completion has no RawJSON
		calls, err := tool.ParseCalls(raw)
		if err != nil {
			return "", err
		}
		repairArguments(message)                     // after ParseCalls, or a broken call would run with {}
		if message.Content != "" || len(calls) > 0 { // servers refuse an empty message
			request.Messages = append(request.Messages, message.ToParam())
		}
		if len(calls) == 0 {
			return message.Content, nil
		}
		results, err := runCalls(ctx, tools, calls)
		request.Messages = append(request.Messages, chatResults(calls, results)...)
		if err != nil {
			return "", err
		}
	}
}

// chatRequest returns the first request, which offers the tools.
func chatRequest(tools tool.Tools, model, question string) (openai.ChatCompletionNewParams, error) {
	request := openai.ChatCompletionNewParams{Model: model}
	request.Messages = append(request.Messages, openai.UserMessage(question))
	for _, t := range tools.List() {
		definition := openai.FunctionDefinitionParam{Name: t.Name, Description: openai.String(t.Description)}
		if err := json.Unmarshal(t.Parameters, &definition.Parameters); err != nil {
			return request, err
		}
		request.Tools = append(request.Tools, openai.ChatCompletionFunctionTool(definition))
	}
	return request, nil
}

// repairIDs gives each call an ID that no other call in the conversation has. Some compatible servers
// send empty or repeated IDs, and then refuse them or confuse the results.
func repairIDs(message *openai.ChatCompletionMessage, history []openai.ChatCompletionMessageParamUnion) {
	taken := map[string]bool{"": true}
	for _, earlier := range history {
		if earlier.OfTool != nil {
			taken[earlier.OfTool.ToolCallID] = true
		}
	}
	for i := range message.ToolCalls {
		call := &message.ToolCalls[i]
		if taken[call.ID] {
			call.ID = rand.Text()[:9] // Mistral's models accept no other length
		}
		taken[call.ID] = true
	}
}

// repairArguments replaces the arguments that are not a JSON object, because some servers refuse a
// history that has them. The result of the call tells the model what was wrong.
func repairArguments(message *openai.ChatCompletionMessage) {
	for i, call := range message.ToolCalls {
		var object map[string]json.RawMessage
		err := json.Unmarshal([]byte(call.Function.Arguments), &object)
		if err != nil || object == nil {
			message.ToolCalls[i].Function.Arguments = "{}"
		}
	}
}

// receiveChat streams one completion.
func receiveChat(ctx context.Context, client openai.Client, request openai.ChatCompletionNewParams, show func(string)) (*openai.ChatCompletion, error) {
	stream := client.Chat.Completions.NewStreaming(ctx, request)
	defer stream.Close()
	var all openai.ChatCompletionAccumulator
	for stream.Next() {
		chunk := stream.Current()
		if len(all.Choices) > 0 && len(chunk.Choices) > 0 {
			chunk.Choices[0].FinishReason = reasonAfter(all.Choices[0].FinishReason, chunk.Choices[0])
		}
		chunk.ID = cmp.Or(all.ID, chunk.ID) // the accumulator refuses a chunk with another ID, or none
		added := all.AddChunk(chunk)
		if !added {
			return nil, fmt.Errorf("the SDK has refused a chunk of the stream: %.500s", chunk.RawJSON())
		}
		if len(chunk.Choices) > 0 && chunk.Choices[0].Delta.Content != "" {
			show(chunk.Choices[0].Delta.Content)
		}
	}
	if len(all.Choices) == 0 || all.Choices[0].FinishReason == "" {
		return nil, cmp.Or(stream.Err(), io.ErrUnexpectedEOF)
	}
	message := &all.Choices[0].Message
	message.ToolCalls = slices.DeleteFunc(message.ToolCalls, isGap)
	return &all.ChatCompletion, nil
}

// isGap reports whether the accumulator has made up a call, for an index that the server has skipped.
func isGap(call openai.ChatCompletionMessageToolCallUnion) bool {
	return call.ID == "" && call.Type == "" && call.Function.Name == "" && call.Function.Arguments == ""
}

// reasonAfter returns why a completion has ended, once a further chunk has arrived. The accumulator
// would always take that chunk's reason. But proxies add chunks without a reason, or with a "stop" of
// their own that would hide a content filter or the limit of tokens.
func reasonAfter(earlier string, next openai.ChatCompletionChunkChoice) string {
	saysMore := next.Delta.Content != "" || len(next.Delta.ToolCalls) > 0
	switch {
	case next.FinishReason == "content_filter":
		return next.FinishReason
	case earlier == "content_filter", earlier == "length":
		return earlier
	case next.FinishReason == "" && !saysMore:
		return earlier
	}
	return next.FinishReason
}

// chatResults returns the messages that answer the calls.
func chatResults(calls []tool.Call, done []tool.Result) (messages []openai.ChatCompletionMessageParamUnion) {
	for i, r := range done {
		messages = append(messages, openai.ToolMessage(resultText(r), calls[i].ID))
	}
	var parts []openai.ChatCompletionContentPartUnionParam
	for _, b := range attachments(calls, done) {
		part := openai.TextContentPart(b.Text)
		if b.File != nil {
			part = openai.ImageContentPart(openai.ChatCompletionContentPartImageImageURLParam{URL: dataURL(b.File)})
		}
		parts = append(parts, part)
	}
	if len(parts) > 0 {
		messages = append(messages, openai.UserMessage(parts))
	}
	return messages
}
