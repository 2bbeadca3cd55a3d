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
		chat.show(response.OutputText())
		unsent, err = chat.start(ctx, running, calls)
		if err != nil {
			return err
		}
		due := withoutAsync(unsent.calls, response)
		switch {
		case len(due) > 0: // OpenAI takes no request without these results, however long they take
			chat.add(ctx, &unsent, running.Wait(ctx, due...))
		case len(unsent.waits) > 0:
			chat.await(ctx, running, &unsent, waitLimit(unsent.waits[0]))
		case len(unsent.finished) > 0: // it has called an unknown tool, and reads so at once
		case running.Len() > 0: // the model has stopped, but its work is not done
			chat.await(ctx, running, &unsent, 0)
		default:
			return nil
		}
	}
	return context.Cause(ctx)
}

// openAIAsyncRequest returns the first request. It marks the slow tools as async, and adds a wait
// tool, which OpenAI does not have. A call of any other tool holds up the conversation until it has
// ended. So list a quick tool as slow too if its calls often have to wait for slow ones.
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
	wait := responses.FunctionToolParam{
		Name:        "wait",
		Description: openai.String("Wait until one of your running calls has a result."),
		Strict:      openai.Bool(false),
	}
	const schema = `{"type":"object","properties":{"timeout_seconds":{"type":"number"}}}`
	err = json.Unmarshal([]byte(schema), &wait.Parameters)
	request.Tools = append(request.Tools, responses.ToolUnionParam{OfFunction: &wait})
	return request, err
}

// withoutAsync returns the calls that the model waits for. A [tool.Call] does not have that mark.
func withoutAsync(calls []tool.Call, response *responses.Response) []tool.Call {
	isAsync := map[string]bool{}
	for _, item := range response.Output {
		isAsync[item.CallID] = item.Async
	}
	return slices.DeleteFunc(slices.Clone(calls), func(c tool.Call) bool { return isAsync[c.ID] })
}

// openAINews returns the items with the news. A call that is still running needs none.
func openAINews(n news) responses.ResponseInputParam {
	items := openAIResults(n.results())
	if n.said != "" {
		items = append(items, openAIMessage(n.said))
	}
	return items
}
