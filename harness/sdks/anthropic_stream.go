package sdks

import (
	"cmp"
	"context"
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
		message, err := receiveAnthropic(ctx, client, *request, show)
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

// receiveAnthropic streams one message.
func receiveAnthropic(ctx context.Context, client anthropic.Client, request anthropic.MessageNewParams, show func(string)) (*anthropic.Message, error) {
	stream := client.Messages.NewStreaming(ctx, request)
	defer stream.Close()
	var message anthropic.Message
	for stream.Next() {
		event := stream.Current()
		if err := message.Accumulate(event); err != nil {
			return nil, err
		}
		if event.Delta.Text != "" {
			show(event.Delta.Text)
		}
		if event.Type == "message_stop" { // only now RawJSON has the content
			return &message, nil
		}
	}
	return nil, cmp.Or(stream.Err(), io.ErrUnexpectedEOF)
}
