package sdks

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"testing"

	"github.com/anthropics/anthropic-sdk-go"
	anthropicoption "github.com/anthropics/anthropic-sdk-go/option"
	"github.com/openai/openai-go/v3"
	"github.com/openai/openai-go/v3/option"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/genai"

	"github.com/keywave-go/keywave/tool"
)

// eventStream returns the body of a stream. An event with a type is named after it.
func eventStream(events []string) (body string) {
	for _, data := range events {
		var event struct{ Type string }
		_ = json.Unmarshal([]byte(data), &event)
		if event.Type != "" {
			body += "event: " + event.Type + "\n"
		}
		body += "data: " + data + "\n\n"
	}
	return body
}

func openAIClient(url string) openai.Client {
	return openai.NewClient(option.WithBaseURL(url), option.WithAPIKey("key"))
}

const messageStart = `{"type":"message_start","message":{"type":"message","role":"assistant","content":[],"stop_reason":null}}`

// providers has a synthetic stream with a call for each loop, and one with the answer.
var providers = map[string]struct {
	call, answer []string
	image        string // in the second request
	stream       func(ctx context.Context, url string, tools tool.Tools, show func(string)) (string, error)
}{
	"anthropic": {
		call: []string{
			messageStart,
			`{"type":"content_block_start","index":0,"content_block":{"type":"tool_use","id":"c","name":"draw","input":{}}}`,
			`{"type":"content_block_delta","index":0,"delta":{"type":"input_json_delta","partial_json":"{\"text\":\"cat\"}"}}`,
			`{"type":"content_block_stop","index":0}`,
			`{"type":"message_delta","delta":{"stop_reason":"tool_use"}}`,
			`{"type":"message_stop"}`,
		},
		answer: []string{
			messageStart,
			`{"type":"content_block_start","index":0,"content_block":{"type":"text","text":""}}`,
			`{"type":"content_block_delta","index":0,"delta":{"type":"text_delta","text":"Do"}}`,
			`{"type":"content_block_delta","index":0,"delta":{"type":"text_delta","text":"ne."}}`,
			`{"type":"message_delta","delta":{"stop_reason":"end_turn"}}`,
			`{"type":"message_stop"}`,
		},
		image: `"data":"iVBORw0KGgo=","media_type":"image/png"`,
		stream: func(ctx context.Context, url string, tools tool.Tools, show func(string)) (string, error) {
			client := anthropic.NewClient(anthropicoption.WithBaseURL(url), anthropicoption.WithAPIKey("key"))
			return StreamAnthropic(ctx, client, tools, "m", "Draw.", show)
		},
	},
	"responses": {
		call: []string{
			`{"type":"response.output_item.added","item":{"type":"function_call","call_id":"c","name":"draw","arguments":""}}`,
			`{"type":"response.completed","response":{"id":"r","status":"completed","output":[` +
				`{"type":"function_call","call_id":"c","name":"draw","arguments":"{\"text\":\"cat\"}"}]}}`,
		},
		answer: []string{
			`{"type":"response.output_text.delta","delta":"Do"}`,
			`{"type":"response.output_text.delta","delta":"ne."}`,
			`{"type":"response.completed","response":{"status":"completed","output":[` +
				`{"type":"message","content":[{"type":"output_text","text":"Done."}]}]}}`,
		},
		image: `"image_url":"data:image/png;base64,iVBORw0KGgo="`,
		stream: func(ctx context.Context, url string, tools tool.Tools, show func(string)) (string, error) {
			return StreamOpenAI(ctx, openAIClient(url), tools, "m", "Draw.", show)
		},
	},
	"chat": {
		call: []string{
			`{"choices":[{"delta":{"tool_calls":[{"index":0,"id":"c","type":"function","function":{"name":"draw"}}]}}]}`,
			`{"choices":[{"delta":{"tool_calls":[{"index":0,"function":{"arguments":"{\"text\":\"cat\"}"}}]}}]}`,
			`{"choices":[{"delta":{},"finish_reason":"tool_calls"}]}`,
		},
		answer: []string{
			`{"choices":[{"delta":{"content":"Do"}}]}`,
			`{"choices":[{"delta":{"content":"ne."},"finish_reason":"stop"}]}`,
		},
		image: `"url":"data:image/png;base64,iVBORw0KGgo="`,
		stream: func(ctx context.Context, url string, tools tool.Tools, show func(string)) (string, error) {
			return StreamOpenAIChat(ctx, openAIClient(url), tools, "m", "Draw.", show)
		},
	},
	"google": {
		call: []string{
			`{"candidates":[{"content":{"parts":[{"functionCall":{"name":"draw","args":{"text":"cat"}}}]}}]}`,
			`{"candidates":[{"content":{"parts":[{"text":""}]},"finishReason":"STOP"}]}`,
		},
		answer: []string{
			`{"candidates":[{"content":{"parts":[{"text":"Hm.","thought":true},{"text":"Do"}]}}]}`,
			`{"candidates":[{"content":{"parts":[{"text":"ne."}]},"finishReason":"STOP"}]}`,
		},
		image: `"data":"iVBORw0KGgo=","mimeType":"image/png"`,
		stream: func(ctx context.Context, url string, tools tool.Tools, show func(string)) (string, error) {
			config := &genai.ClientConfig{APIKey: "key", Backend: genai.BackendGeminiAPI, HTTPOptions: genai.HTTPOptions{BaseURL: url}}
			client, err := genai.NewClient(ctx, config)
			if err != nil {
				return "", err
			}
			return StreamGoogle(ctx, client, tools, "m", "Draw.", show)
		},
	},
}

// drawing returns a tool whose argument is optional, and the arguments with which it has run.
func drawing(t *testing.T) (tools tool.Tools, drawn *[]string) {
	type subject struct {
		Text string `json:"text,omitempty"`
	}
	drawn = new([]string)
	draw, err := tool.New(tool.Spec[subject, tool.Result]{
		Name: "draw",
		Run: func(_ context.Context, in subject) (tool.Result, error) {
			*drawn = append(*drawn, in.Text)
			return tool.Result{
				Content: []tool.Block{{File: &tool.File{MediaType: "image/png", Data: []byte("\x89PNG\r\n\x1a\n")}}},
				Notes:   []tool.Note{{Content: tool.Text("The ink is low.").Content}},
			}, nil
		},
	})
	require.NoError(t, err)
	tools, err = tool.NewSet(draw)
	require.NoError(t, err)
	return tools, drawn
}

func TestLoopsStreamAndSendImagesAndNotes(t *testing.T) {
	for name, p := range providers {
		t.Run(name, func(t *testing.T) {
			tools, drawn := drawing(t)
			url, requests := serve(t, eventStream(p.call), eventStream(p.answer))
			var shown []string
			answer, err := p.stream(t.Context(), url, tools, func(text string) { shown = append(shown, text) })
			require.NoError(t, err)
			assert.Equal(t, "Done.", answer)
			assert.Equal(t, []string{"Do", "ne."}, shown)
			assert.Equal(t, []string{"cat"}, *drawn)
			assert.Contains(t, (*requests)[1], p.image)
			assert.Contains(t, (*requests)[1], `Note from draw:\nThe ink is low.`)
			if name != "responses" { // there, the server remembers the call
				assert.Contains(t, (*requests)[1], "cat")
			}
		})
	}
}

func TestAStreamThatEndsEarlyRunsNothing(t *testing.T) {
	for name, p := range providers {
		for sent := range p.call {
			t.Run(fmt.Sprint(name, sent), func(t *testing.T) {
				tools, drawn := drawing(t)
				url, _ := serve(t, eventStream(p.call[:sent]), eventStream(p.answer))
				_, err := p.stream(t.Context(), url, tools, func(string) {})
				assert.ErrorIs(t, err, io.ErrUnexpectedEOF)
				assert.Empty(t, *drawn)
			})
		}
	}
}

// A host's own loop may not notice that its stream has ended early.
func TestParseCallsNoticesAnUnfinishedAccumulator(t *testing.T) {
	var chunk openai.ChatCompletionChunk
	require.NoError(t, json.Unmarshal([]byte(providers["chat"].call[0]), &chunk))
	var chat openai.ChatCompletionAccumulator
	chat.AddChunk(chunk)

	var message anthropic.Message
	for _, data := range providers["anthropic"].call[:2] {
		var event anthropic.MessageStreamEventUnion
		require.NoError(t, json.Unmarshal([]byte(data), &event))
		require.NoError(t, message.Accumulate(event))
	}
	_, err := tool.ParseCalls([]byte(message.RawJSON()))
	assert.ErrorContains(t, err, "has not completed")

	for _, response := range []any{chat.ChatCompletion, message} {
		raw, err := json.Marshal(response)
		require.NoError(t, err)
		calls, err := tool.ParseCalls(raw)
		require.NoError(t, err)
		require.Len(t, calls, 1)
		assert.True(t, calls[0].CutOff, "%T", response)
	}
}

// Proxies can send another chunk after the one that gives the reason for the end.
func TestALateChunkDoesNotHideWhyAChatStreamEnded(t *testing.T) {
	p := providers["chat"]
	const second = `{"choices":[{"delta":{"tool_calls":[{"index":1,"id":"d","type":"function",` +
		`"function":{"name":"draw","arguments":"{\"text\":\"dog\"}"}}]}}]}`
	end := func(reason string) string { return `{"choices":[{"delta":{},"finish_reason":"` + reason + `"}]}` }
	for name, c := range map[string]struct {
		ending []string
		drawn  []string
		err    error
	}{
		"filter, then stop":  {ending: []string{second, end("content_filter"), end("stop")}},
		"limit, then filter": {ending: []string{second, end("length"), end("content_filter")}},
		"limit, then stop":   {ending: []string{second, end("length"), end("stop")}, drawn: []string{"cat"}},
		"stop, then limit":   {ending: []string{second, end("stop"), end("length")}, drawn: []string{"cat"}},
		"no later reason":    {ending: []string{end("tool_calls"), end(""), `{"choices":[]}`}, drawn: []string{"cat"}},
		"breaks in a call":   {ending: []string{end("tool_calls"), second}, err: io.ErrUnexpectedEOF},
		"breaks in a text":   {ending: []string{end("tool_calls"), p.answer[0]}, err: io.ErrUnexpectedEOF},
	} {
		t.Run(name, func(t *testing.T) {
			tools, drawn := drawing(t)
			url, _ := serve(t, eventStream(slices.Concat(p.call[:2], c.ending)), eventStream(p.answer))
			_, err := p.stream(t.Context(), url, tools, func(string) {})
			require.ErrorIs(t, err, c.err)
			assert.Equal(t, c.drawn, *drawn)
		})
	}
}
