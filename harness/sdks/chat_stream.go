package sdks

import (
	"cmp"
	"context"
	"encoding/json"
	"io"

	"github.com/openai/openai-go/v3"

	"github.com/keywave-go/keywave/tool"
)

// StreamOpenAIChat is like [StreamOpenAI], but uses chat completions. It is not for models that want
// their reasoning back, such as Gemini 3 and DeepSeek's thinking mode: the SDK drops it, and they
// refuse the second request. For those, use package harness/openai, or [StreamGoogle] for Gemini.
func StreamOpenAIChat(ctx context.Context, client openai.Client, tools tool.Tools, model, question string, show func(text string)) (answer string, err error) {
	request := openai.ChatCompletionNewParams{Model: model}
	request.Messages = append(request.Messages, openai.UserMessage(question))
	for _, t := range tools.List() {
		definition := openai.FunctionDefinitionParam{Name: t.Name, Description: openai.String(t.Description)}
		if err := json.Unmarshal(t.Parameters, &definition.Parameters); err != nil {
			return "", err
		}
		request.Tools = append(request.Tools, openai.ChatCompletionFunctionTool(definition))
	}
	for {
		completion, err := receiveChat(ctx, client, request, show)
		if err != nil {
			return "", err
		}
		raw, _ := json.Marshal(completion) // an accumulated completion has no RawJSON
		calls, err := tool.ParseCalls(raw)
		if err != nil {
			return "", err
		}
		message := completion.Choices[0].Message
		if len(calls) == 0 {
			return message.Content, nil
		}
		done, _ := tool.Run(ctx, tools, calls) // after a cancel, the next request returns the error
		request.Messages = append(request.Messages, message.ToParam())
		request.Messages = append(request.Messages, chatResults(calls, done)...)
	}
}

// receiveChat streams one completion.
func receiveChat(ctx context.Context, client openai.Client, request openai.ChatCompletionNewParams, show func(string)) (*openai.ChatCompletion, error) {
	stream := client.Chat.Completions.NewStreaming(ctx, request)
	defer stream.Close()
	var all openai.ChatCompletionAccumulator
	for stream.Next() {
		chunk := stream.Current()
		all.AddChunk(chunk)
		if len(chunk.Choices) > 0 && chunk.Choices[0].Delta.Content != "" {
			show(chunk.Choices[0].Delta.Content)
		}
	}
	if len(all.Choices) == 0 || all.Choices[0].FinishReason == "" {
		return nil, cmp.Or(stream.Err(), io.ErrUnexpectedEOF)
	}
	return &all.ChatCompletion, nil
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
