package sdks

import (
	"context"
	"encoding/json"

	"github.com/openai/openai-go/v3"
	"github.com/openai/openai-go/v3/responses"

	"github.com/keywave-go/keywave/tool"
)

// converseOpenAI asks the model and runs its calls until it answers. OpenAI stores the history, and the
// request refers to it. The request's input has what OpenAI has not got yet, so append the next message.
func converseOpenAI(ctx context.Context, client openai.Client, tools tool.Tools, request *responses.ResponseNewParams) (answer string, err error) {
	for {
		response, err := client.Responses.New(ctx, *request)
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

// plainOpenAI is [AskOpenAIModel] without keywave.
func plainOpenAI(ctx context.Context, client openai.Client, tools []function, model, question string) (answer string, err error) {
	request := responses.ResponseNewParams{Model: model}
	request.Input.OfInputItemList = responses.ResponseInputParam{openAIMessage(question)}
	for _, t := range tools {
		param := responses.FunctionToolParam{Name: t.Name, Description: openai.String(t.Description)}
		param.Strict = openai.Bool(false) // otherwise all optional arguments become required
		if err := json.Unmarshal(t.Parameters, &param.Parameters); err != nil {
			return "", err
		}
		request.Tools = append(request.Tools, responses.ToolUnionParam{OfFunction: &param})
	}
	for {
		response, err := client.Responses.New(ctx, request)
		if err != nil {
			return "", err
		}
		var results responses.ResponseInputParam
		for _, item := range response.Output {
			if item.Type == "function_call" {
				call := item.AsFunctionCall()
				text, _ := run(ctx, tools, call.Name, []byte(call.Arguments))
				result := responses.ResponseInputItemParamOfFunctionCallOutput(text)
				result.OfFunctionCallOutput.CallID = openai.String(call.CallID)
				results = append(results, result)
			}
		}
		if len(results) == 0 {
			return response.OutputText(), nil
		}
		request.PreviousResponseID = openai.String(response.ID)
		request.Input = responses.ResponseNewParamsInputUnion{OfInputItemList: results}
	}
}

// AskOpenAIModel asks a question and runs the calls of the model until it answers.
func AskOpenAIModel(ctx context.Context, client openai.Client, tools tool.Tools, model, question string) (answer string, err error) {
	request, err := openAIRequest(tools, model, question)
	if err != nil {
		return "", err
	}
	return converseOpenAI(ctx, client, tools, &request)
}

// AskOpenAI is [AskOpenAIModel] with GPT-6.2 Sol.
func AskOpenAI(ctx context.Context, client openai.Client, tools tool.Tools, question string) (answer string, err error) {
	return AskOpenAIModel(ctx, client, tools, openai.ChatModelGPT6_2Sol, question)
}

// openAIRequest returns the first request, which offers the tools.
func openAIRequest(tools tool.Tools, model, question string) (responses.ResponseNewParams, error) {
	request := responses.ResponseNewParams{Model: model}
	request.Input.OfInputItemList = responses.ResponseInputParam{openAIMessage(question)}
	for _, t := range tools.List() {
		param := responses.FunctionToolParam{Name: t.Name, Description: openai.String(t.Description)}
		param.Strict = openai.Bool(false) // otherwise all optional arguments become required
		if err := json.Unmarshal(t.Parameters, &param.Parameters); err != nil {
			return request, err
		}
		request.Tools = append(request.Tools, responses.ToolUnionParam{OfFunction: &param})
	}
	return request, nil
}

// openAIMessage returns a message of the user.
func openAIMessage(text string) responses.ResponseInputItemUnionParam {
	return responses.ResponseInputItemParamOfMessage(text, responses.EasyInputMessageRoleUser)
}

// openAIResults returns the items that answer the calls.
func openAIResults(calls []tool.Call, done []tool.Result) (results responses.ResponseInputParam) {
	for i, r := range done {
		result := responses.ResponseInputItemParamOfFunctionCallOutput(resultText(r))
		result.OfFunctionCallOutput.CallID = openai.String(calls[i].ID)
		results = append(results, result)
	}
	var parts responses.ResponseInputMessageContentListParam
	for _, b := range attachments(calls, done) {
		part := responses.ResponseInputContentParamOfInputText(b.Text)
		if b.File != nil {
			part = responses.ResponseInputContentParamOfInputImage(responses.ResponseInputImageDetailAuto)
			part.OfInputImage.ImageURL = openai.String(dataURL(b.File))
		}
		parts = append(parts, part)
	}
	if len(parts) > 0 {
		results = append(results, responses.ResponseInputItemParamOfMessage(parts, responses.EasyInputMessageRoleUser))
	}
	return results
}
