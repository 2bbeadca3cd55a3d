package sdks

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/openai/openai-go/v3"
	"github.com/openai/openai-go/v3/responses"

	"github.com/keywave-go/keywave/tool"
)

// converseOpenAIAsync asks the model and runs its calls until it has stopped and has read every
// result. The request must come from [openAIAsyncRequest]. Afterwards, its input has what OpenAI has
// not got yet, so append the next message.
func converseOpenAIAsync(ctx context.Context, client openai.Client, chat asyncChat, request *responses.ResponseNewParams) (err error) {
	running, err := chat.open(ctx)
	if err != nil {
		return err
	}
	var unsent news
	defer func() { // after an error too, the history gets a result for every call
		closeErr := chat.close(ctx, running, &unsent)
		request.Input.OfInputItemList = append(request.Input.OfInputItemList, openAINews(unsent)...)
		err = cmp.Or(err, closeErr)
	}()
	chat.catchUp(&unsent)
	for ctx.Err() == nil {
		next := *request
		next.Input.OfInputItemList = slices.Concat(request.Input.OfInputItemList, openAINews(unsent))
		response, err := client.Responses.New(ctx, next)
		if err != nil {
			return err
		}
		calls, err := tool.ParseCalls([]byte(response.RawJSON()))
		if err != nil {
			return err
		}
		request.PreviousResponseID, request.Input.OfInputItemList = openai.String(response.ID), nil
		for _, text := range openAITexts(response) {
			chat.show(text)
		}
		unsent, err = chat.start(ctx, running, calls)
		if err != nil {
			return err
		}
		due := withoutAsync(unsent.calls, response)
		switch {
		case len(due) > 0: // OpenAI takes no request without these results, however long they take
			chat.add(ctx, &unsent, running.wait(ctx, slices.Concat(due, unsent.cancelled)...))
		case len(unsent.cancelled) > 0:
			chat.await(ctx, running, &unsent, 0, unsent.cancelled...)
		case len(unsent.waits) > 0:
			chat.await(ctx, running, &unsent, waitLimit(unsent.waits[0]))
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

// openAIAsyncRequest returns the first request. It marks the slow tools as async, and adds the
// tools for waiting and cancelling. A call of any other tool holds up the conversation until it has
// ended, so the model cannot cancel it. List a quick tool as slow too if its calls can queue after
// slow ones.
func openAIAsyncRequest(chat asyncChat, model, question string) (responses.ResponseNewParams, error) {
	request, err := openAIRequest(chat.tools, model, question)
	if err != nil {
		return request, err
	}
	for _, t := range request.Tools {
		if slices.Contains(chat.slow, t.OfFunction.Name) {
			t.OfFunction.Async = openai.Bool(true)
		}
	}
	const waitSchema = `{"type":"object","properties":{"timeout_seconds":{"type":"number"}}}`
	for _, own := range []struct{ name, description, schema string }{
		{"wait", "Wait until one of your running calls has a result.", waitSchema},
		{cancelName, cancelDescription, cancelSchema},
	} {
		param := responses.FunctionToolParam{
			Name: own.name, Description: openai.String(own.description), Strict: openai.Bool(false),
		}
		if err := json.Unmarshal([]byte(own.schema), &param.Parameters); err != nil {
			return request, err
		}
		request.Tools = append(request.Tools, responses.ToolUnionParam{OfFunction: &param})
	}
	return request, nil
}

// openAITexts returns the text of each message. A response with an async call often has two.
func openAITexts(response *responses.Response) (texts []string) {
	for item := range slices.Chunk(response.Output, 1) {
		text := responses.Response{Output: item}.OutputText()
		if text != "" {
			texts = append(texts, text)
		}
	}
	return texts
}

// withoutAsync returns the calls that the model waits for. A [tool.Call] does not have that mark.
func withoutAsync(calls []tool.Call, response *responses.Response) []tool.Call {
	isAsync := map[string]bool{}
	for _, item := range response.Output {
		isAsync[item.CallID] = item.Async
	}
	return slices.DeleteFunc(slices.Clone(calls), func(c tool.Call) bool { return isAsync[c.ID] })
}

// openAINews returns the items with the news.
func openAINews(n news) responses.ResponseInputParam {
	items := openAIResults(n.results())
	if open := n.stillRunning(); len(open) > 0 { // a call has only one result, so its ID needs a message
		items = append(items, openAIMessage("(From the host, not the user.) "+listOpen(open)))
	}
	for _, text := range n.said {
		items = append(items, openAIMessage(text))
	}
	return items
}
