package sdks

import (
	"cmp"
	"context"
	"encoding/json"
	"io"

	"github.com/anthropics/anthropic-sdk-go"

	"github.com/keywave-go/keywave/tool"
)

// StreamAnthropic is like [AskAnthropicModel], and passes each piece of text to show as it comes.
func StreamAnthropic(ctx context.Context, client anthropic.Client, tools tool.Tools, model, question string, show func(text string)) (answer string, err error) {
	request, err := anthropicRequest(tools, model, question)
	if err != nil {
		return "", err
	}
	return converseAnthropicStream(ctx, client, tools, &request, show)
}

// converseAnthropicStream is [converseAnthropic] with a stream.
func converseAnthropicStream(ctx context.Context, client anthropic.Client, tools tool.Tools, request *anthropic.MessageNewParams, show func(text string)) (answer string, err error) {
	for {
		message, malformed, err := receiveAnthropic(ctx, client, *request, show)
		if err != nil {
			return "", err
		}
		calls, err := tool.ParseCalls([]byte(message.RawJSON()))
		if err != nil {
			return "", err
		}
		for i, call := range calls {
			calls[i].Arguments = cmp.Or(malformed[call.ID], call.Arguments)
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

// receiveAnthropic streams one message. It also returns the arguments that are not JSON, by the ID
// of their call. The SDK replaces those with {}, with which a tool might run.
func receiveAnthropic(ctx context.Context, client anthropic.Client, request anthropic.MessageNewParams, show func(string)) (_ *anthropic.Message, malformed map[string]string, _ error) {
	stream := client.Messages.NewStreaming(ctx, request)
	defer stream.Close()
	var message anthropic.Message
	malformed = map[string]string{}
	for stream.Next() {
		event := stream.Current()
		for i, block := range message.Content {
			ends := event.Type == "message_stop" || event.Type == "content_block_stop" && event.Index == int64(i)
			if ends && block.Type == "tool_use" && !json.Valid(block.Input) {
				malformed[block.ID] = string(block.Input)
			}
		}
		if err := message.Accumulate(event); err != nil {
			return nil, nil, err
		}
		if event.Delta.Text != "" {
			show(event.Delta.Text)
		}
		if event.Type == "message_stop" { // only now RawJSON has the content
			return &message, malformed, nil
		}
	}
	return nil, nil, cmp.Or(stream.Err(), io.ErrUnexpectedEOF)
}
