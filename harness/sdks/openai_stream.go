package sdks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/openai/openai-go/v3"
	"github.com/openai/openai-go/v3/responses"

	"github.com/keywave-go/keywave/tool"
)

// StreamOpenAI is like [AskOpenAIModel], and passes each piece of text to show as it comes.
func StreamOpenAI(ctx context.Context, client openai.Client, tools tool.Tools, model, question string, show func(text string)) (answer string, err error) {
	request, err := openAIRequest(tools, model, question)
	if err != nil {
		return "", err
	}
	return converseOpenAIStream(ctx, client, tools, &request, show)
}

// converseOpenAIStream is [converseOpenAI] with a stream.
func converseOpenAIStream(ctx context.Context, client openai.Client, tools tool.Tools, request *responses.ResponseNewParams, show func(text string)) (answer string, err error) {
	for {
		response, err := receiveOpenAI(ctx, client, *request, show)
		if err != nil {
			return "", err
		}
		calls, err := tool.ParseCalls([]byte(response.RawJSON()))
		if err != nil {
			return "", err
		}
		results, err := runCalls(ctx, tools, calls)
		request.PreviousResponseID = openai.String(response.ID)
		request.Input = responses.ResponseNewParamsInputUnion{OfInputItemList: openAIResults(calls, results)}
		if len(calls) == 0 {
			return response.OutputText(), nil
		}
		if err != nil {
			return "", err
		}
	}
}

// receiveOpenAI streams one response. The last event has all of it.
func receiveOpenAI(ctx context.Context, client openai.Client, request responses.ResponseNewParams, show func(string)) (*responses.Response, error) {
	stream := client.Responses.NewStreaming(ctx, request)
	defer stream.Close()
	hasCalls := false
	for stream.Next() {
		event := stream.Current()
		switch event.Type {
		case "response.output_text.delta":
			show(event.AsResponseOutputTextDelta().Delta)
		case "response.output_item.added", "response.output_item.done":
			hasCalls = hasCalls || event.Item.Type == "function_call"
		case "response.completed", "response.incomplete":
			// The streamed calls are not run instead, because a gateway may have run them itself.
			if hasCalls && !slices.ContainsFunc(event.Response.Output, isMoreThanReasoning) {
				reason := cmp.Or(event.Response.IncompleteDetails.Reason, event.Type)
				return nil, fmt.Errorf("the server's last event (%s) lacks the calls that it has streamed, "+
					"so they were not run here", reason)
			}
			return &event.Response, nil
		case "response.failed":
			return &event.Response, nil
		case "error":
			return nil, errors.New(event.AsError().Message)
		}
	}
	return nil, cmp.Or(stream.Err(), io.ErrUnexpectedEOF)
}

func isMoreThanReasoning(item responses.ResponseOutputItemUnion) bool {
	return item.Type != "reasoning"
}
