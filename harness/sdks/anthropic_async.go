package sdks

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/anthropics/anthropic-sdk-go/v2"

	"github.com/keywave-go/keywave/tool"
)

// patience is how long Claude waits for its calls before it reads that some are still running.
const patience = 10 * time.Second

// converseClaudeAsync asks the model and runs its calls until it has stopped and has read every
// result. It adds all messages to the request, which must come from [claudeAsyncRequest].
func converseClaudeAsync(ctx context.Context, client anthropic.Client, chat asyncChat, request *anthropic.MessageNewParams) (err error) {
	running, err := chat.open(ctx)
	if err != nil {
		return err
	}
	var unsent news
	defer func() { // after an error too, the history gets a final result for every call
		closeErr := chat.close(ctx, running, &unsent)
		request.Messages = append(request.Messages, claudeNews(unsent)...)
		err = cmp.Or(err, closeErr)
	}()
	chat.catchUp(&unsent)
	for ctx.Err() == nil {
		next := *request
		next.Messages = slices.Concat(request.Messages, claudeNews(unsent))
		message, err := client.Messages.New(ctx, next)
		if err != nil {
			return err
		}
		calls, err := tool.ParseCalls([]byte(message.RawJSON()))
		if err != nil {
			return err
		}
		request.Messages = append(next.Messages, claudeReply(message)...)
		for _, text := range claudeTexts(message) {
			chat.show(text)
		}
		if message.StopReason == anthropic.StopReasonPauseTurn {
			unsent = news{}
			continue // Anthropic continues when it gets the message back, with nothing after it
		}
		unsent, err = chat.start(ctx, running, calls)
		if err != nil {
			return err
		}
		awaited := slices.Concat(unsent.calls, unsent.cancelled)
		switch {
		case len(unsent.waits) > 0:
			chat.await(ctx, running, &unsent, waitLimit(unsent.waits[0]))
		case len(awaited) > 0:
			chat.await(ctx, running, &unsent, patience, awaited...)
		case len(unsent.finished) > 0: // the loop has answered a call, which the model reads at once
		case len(running.calls) > 0: // the model has stopped, but its work is not done
			chat.await(ctx, running, &unsent, 0)
		}
		chat.catchUp(&unsent)
		isDone := len(calls) == 0 && len(running.calls) == 0 && len(unsent.finished) == 0
		if isDone && len(unsent.said) == 0 {
			return nil
		}
	}
	return context.Cause(ctx)
}

// claudeAsyncRequest returns the first request. Keep its wait tool in all later requests, because
// Anthropic refuses a history with a running call without it.
func claudeAsyncRequest(tools tool.Tools, model, question string) (anthropic.MessageNewParams, error) {
	request := anthropic.MessageNewParams{
		Model: model, MaxTokens: 8192,
		Messages: []anthropic.MessageParam{anthropic.NewUserMessage(anthropic.NewTextBlock(question))},
	}
	cancel := &tool.Tool{Name: cancelName, Description: cancelDescription, Parameters: []byte(cancelSchema)}
	for _, t := range slices.Concat(tools.List(), []*tool.Tool{cancel}) {
		param := anthropic.ToolParam{Name: t.Name, Description: anthropic.String(t.Description)}
		if err := json.Unmarshal(t.Parameters, &param.InputSchema); err != nil {
			return request, err
		}
		request.Tools = append(request.Tools, anthropic.ToolUnionParam{OfTool: &param})
	}
	wait := anthropic.WaitTool20261101Param{MaxWaitSeconds: anthropic.Int(int64(maxWait.Seconds()))}
	request.Tools = append(request.Tools, anthropic.ToolUnionParam{OfWaitTool20261101: &wait})
	return request, nil
}

// claudeNews returns a message with the news, or none if there are none.
func claudeNews(n news) []anthropic.MessageParam {
	var content []anthropic.ContentBlockParamUnion
	for _, c := range n.stillRunning() { // every call needs a first result in the next message
		text := "The call is running, or waits for an earlier one. ID " + c.ID
		block := anthropic.NewToolResultBlock(c.ID, text, false)
		block.OfToolResult.Status = anthropic.ToolResultBlockParamStatusRunning
		content = append(content, block)
	}
	calls, results := n.results()
	for i, r := range results {
		content = append(content, anthropic.NewToolResultBlock(calls[i].ID, resultText(r), r.IsError))
	}
	for _, b := range attachments(calls, results) {
		block := anthropic.NewTextBlock(b.Text)
		if b.File != nil {
			block = anthropic.NewImageBlockBase64(b.File.MediaType, base64.StdEncoding.EncodeToString(b.File.Data))
		}
		content = append(content, block)
	}
	for _, text := range n.said {
		content = append(content, anthropic.NewTextBlock(text))
	}
	if len(content) == 0 {
		return nil
	}
	return []anthropic.MessageParam{anthropic.NewUserMessage(content...)}
}

// claudeReply returns a message for the history, without the blocks that Anthropic would refuse.
func claudeReply(message *anthropic.Message) []anthropic.MessageParam {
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
	if len(content) == 0 && message.StopReason == anthropic.StopReasonPauseTurn {
		return nil
	}
	if len(content) == 0 {
		// Anthropic would join the messages around it, which can have two results for one call.
		content = append(content, anthropic.NewTextBlock("(no answer)"))
	}
	return []anthropic.MessageParam{anthropic.NewAssistantMessage(content...)}
}

// claudeTexts returns what the model says before, between and after its calls. Adjacent blocks
// are one text, because a citation divides a sentence into several.
func claudeTexts(message *anthropic.Message) []string {
	texts := []string{""}
	for _, block := range message.Content {
		if block.Type == "text" {
			texts[len(texts)-1] += block.Text
		} else {
			texts = append(texts, "")
		}
	}
	return slices.DeleteFunc(texts, func(text string) bool { return text == "" })
}
