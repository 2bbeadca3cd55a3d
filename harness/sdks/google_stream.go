package sdks

import (
	"context"
	"encoding/json"
	"io"
	"iter"
	"reflect"

	"google.golang.org/genai"

	"github.com/keywave-go/keywave/tool"
)

// StreamGoogle is like [AskGoogleModel], and passes each piece of text to show as it comes.
func StreamGoogle(ctx context.Context, client *genai.Client, tools tool.Tools, model, question string, show func(text string)) (answer string, err error) {
	history := genai.Text(question)
	return converseGoogleStream(ctx, client, tools, model, &history, show)
}

// converseGoogleStream is [converseGoogle] with a stream.
func converseGoogleStream(ctx context.Context, client *genai.Client, tools tool.Tools, model string, history *[]*genai.Content, show func(text string)) (answer string, err error) {
	for {
		response, err := receiveGoogle(client.Models.GenerateContentStream(ctx, model, *history, googleConfig(tools)), show)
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

// receiveGoogle joins the chunks of one response, for which the SDK has no accumulator. The parts
// stay as they are, because the model wants their signatures back.
func receiveGoogle(stream iter.Seq2[*genai.GenerateContentResponse, error], show func(string)) (*genai.GenerateContentResponse, error) {
	content := &genai.Content{Role: genai.RoleModel}
	var final *genai.GenerateContentResponse
	for chunk, err := range stream {
		if err != nil {
			return nil, err
		}
		if chunk.PromptFeedback != nil && chunk.PromptFeedback.BlockReason != "" {
			return chunk, nil // ParseCalls reports it
		}
		for _, candidate := range chunk.Candidates {
			if candidate.FinishReason != "" {
				final = chunk
			}
			appendParts(content, candidate.Content, show)
		}
	}
	if final == nil {
		return nil, io.ErrUnexpectedEOF
	}
	final.Candidates[0].Content = content
	return final, nil
}

// appendParts adds the content of a chunk, which can be nil, and shows its text.
func appendParts(all, chunk *genai.Content, show func(string)) {
	if chunk == nil {
		return
	}
	for _, part := range chunk.Parts {
		if reflect.ValueOf(*part).IsZero() { // an empty text would go back as a part without data
			continue
		}
		all.Parts = append(all.Parts, part)
		if part.Text != "" && !part.Thought {
			show(part.Text)
		}
	}
}
