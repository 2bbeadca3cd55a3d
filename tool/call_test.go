package tool_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/tool"
)

// formats are responses with the same two calls.
var formats = map[string]string{
	"own, arguments as strings": `{"calls":[{"id":"c1","name":"read","arguments":"{\"path\":\"a\"}"},
		{"id":"c2","name":"edit","arguments":"{\"path\":\"b\",\"n\":12345678901234567890}"}]}`,
	"own, arguments as objects": ` {"calls" : [ {"name":"read","arguments":{"path":"a"},"id":"c1"},
		{"id":"c2","name":"edit","arguments": {"path":"b","n":12345678901234567890} } ] } `,
	"chat completion": `{"id":"x","object":"chat.completion","choices":[{"index":0,"finish_reason":"tool_calls",
		"message":{"role":"assistant","content":"","tool_calls":[
		{"id":"c1","type":"function","function":{"name":"read","arguments":"{\"path\":\"a\"}"}},
		{"id":"c2","type":"function","function":{"name":"edit","arguments":"{\"path\":\"b\",\"n\":12345678901234567890}"}}]}}],"usage":{}}`,
	"chat completion, message": `{"role":"assistant","content":null,"refusal":null,"function_call":null,"tool_calls":[
		{"id":"c1","type":"function","function":{"name":"read","arguments":"{\"path\":\"a\"}"}},
		{"id":"c2","type":"function","function":{"name":"edit","arguments":{"path":"b","n":12345678901234567890}}}]}`,
	"chat completion, text beside the calls": `{"role":"assistant","content":[{"type":"text","text":"now"}],"tool_calls":[
		{"id":"c1","function":{"name":"read","arguments":"{\"path\":\"a\"}"}},
		{"id":"c2","type":"function","function":{"name":"edit","arguments":"{\"path\":\"b\",\"n\":12345678901234567890}"}}]}`,
	"chat completion, accumulated by openai-go": `{"content":"","refusal":"","role":"assistant","annotations":null,
		"audio":{"id":"","data":"","expires_at":0,"transcript":""},"function_call":{"arguments":"","name":""},"tool_calls":[
		{"id":"c1","function":{"arguments":"{\"path\":\"a\"}","name":"read"},"type":"function","custom":{"input":"","name":""}},
		{"id":"c2","function":{"arguments":"{\"path\":\"b\",\"n\":12345678901234567890}","name":"edit"},"type":"function","custom":{"input":"","name":""}}]}`,
	"chat completion, array": `[{"id":"c1","type":"function","function":{"name":"read","arguments":"{\"path\":\"a\"}"}},
		{"id":"c2","type":"function","function":{"name":"edit","arguments":"{\"path\":\"b\",\"n\":12345678901234567890}"}}]`,
	"response": `{"id":"resp_1","object":"response","status":"completed","error":null,"output":[{"type":"reasoning","id":"rs_1","summary":[]},
		{"type":"function_call","id":"fc_1","call_id":"c1","name":"read","arguments":"{\"path\":\"a\"}","status":"completed"},
		{"type":"web_search_call","id":"ws_1"},
		{"type":"function_call","id":"fc_2","call_id":"c2","name":"edit","arguments":"{\"path\":\"b\",\"n\":12345678901234567890}"}]}`,
	"response, array": `[{"type":"message","role":"assistant","content":[]},
		{"type":"function_call","id":"fc_1","call_id":"c1","name":"read","arguments":"{\"path\":\"a\"}"},
		{"type":"function_call","id":"fc_2","call_id":"c2","name":"edit","arguments":"{\"path\":\"b\",\"n\":12345678901234567890}"}]`,
	"anthropic": `{"id":"msg_1","type":"message","role":"assistant","content":[{"type":"text","text":"I look."},
		{"type":"tool_use","id":"c1","name":"read","input":{"path":"a"}},
		{"type":"server_tool_use","id":"s","name":"web_search","input":{"query":"q"}},
		{"type":"tool_use","id":"c2","name":"edit","input":{"path":"b","n":12345678901234567890}}],"stop_reason":"tool_use"}`,
	"anthropic, and no tool_calls": `{"role":"assistant","tool_calls":[],"content":[{"type":"tool_use","id":"c1","name":"read","input":{"path":"a"}},
		{"type":"tool_use","id":"c2","name":"edit","input":{"path":"b","n":12345678901234567890}}]}`,
	"anthropic, array": `[{"type":"thinking","thinking":"…","signature":"s"},{"type":"tool_use","id":"c1","name":"read","input":{"path":"a"}},
		{"type":"tool_use","id":"c2","name":"edit","input":{"path":"b","n":12345678901234567890}}]`,
	"gemini": `{"candidates":[{"content":{"role":"model","parts":[{"text":"I look.","thought":true},
		{"functionCall":{"id":"c1","name":"read","args":{"path":"a"}},"thoughtSignature":"c2ln"},
		{"functionCall":{"id":"c2","name":"edit","args":{"path":"b","n":12345678901234567890}}}]},"finishReason":"STOP","index":0}],"modelVersion":"m"}`,
	"converse": `{"stopReason":"tool_use","output":{"message":{"role":"assistant","content":[{"text":"I look."},
		{"toolUse":{"toolUseId":"c1","name":"read","input":{"path":"a"}}},{"toolUse":{"type":"server_tool_use","name":"search"}},
		{"toolUse":{"toolUseId":"c2","type":"tool_use","name":"edit","input":{"path":"b","n":12345678901234567890}}}]}}}`,
	"ollama": `{"done":true,"done_reason":"stop","message":{"role":"assistant","tool_calls":[
		{"id":"c1","function":{"name":"read","arguments":{"path":"a"}}},
		{"id":"c2","function":{"name":"edit","arguments":{"path":"b","n":12345678901234567890}}}]}}`,
	"with a byte order mark": "\uFEFF" + `{"calls":[{"id":"c1","name":"read","arguments":{"path":"a"}},{"id":"c2","name":"edit","arguments":{"path":"b","n":12345678901234567890}}]}`,
}

func TestParseCallsFormats(t *testing.T) {
	want := []tool.Call{
		{ID: "c1", Name: "read", Arguments: `{"path":"a"}`},
		{ID: "c2", Name: "edit", Arguments: `{"path":"b","n":12345678901234567890}`},
	}
	for name, response := range formats {
		t.Run(name, func(t *testing.T) {
			got, err := tool.ParseCalls([]byte(response))
			require.NoError(t, err)
			assert.Equal(t, want, got)
		})
	}
}

func TestParseCallsWithoutCalls(t *testing.T) {
	for _, response := range []string{
		`{"calls":[]}`, `[]`, `{"role":"assistant","content":"done"}`, `{"role":"assistant","content":null,"tool_calls":null}`,
		`{"role":"assistant","content":[{"type":"text","text":"done"}],"stop_reason":"max_tokens"}`, `{"output":[]}`,
		`{"error":{"code":"","message":""},"output":[{"type":"tool_search_call","execution":"server"}]}`,
		`{"type":"message","role":"assistant","content":[],"stop_reason":"end_turn"}`, `{"type":"message","role":"assistant","content":[]}`,
		`{"role":"assistant","content":"done","calls":3}`, `{"role":"assistant","content":"done","done":true}`,
		`[{"type":"shell_call","call_id":"1"},{"type":"shell_call_output","call_id":"1"}]`,
		`{"candidates":[{"finishReason":"MAX_TOKENS"}]}`, `{"candidates":[{"content":{"role":"model"},"finishReason":"STOP"}]}`,
	} {
		got, err := tool.ParseCalls([]byte(response))
		require.NoError(t, err, response)
		assert.Equal(t, []tool.Call{}, got, response)
	}
}

// The arguments of a call that was cut off can look whole: some SDKs make {} of them.
func TestParseCallsCutOff(t *testing.T) {
	for response, want := range map[string][]bool{
		`{"choices":[{"finish_reason":"length","message":{"tool_calls":[{"function":{"name":"a"}},{"function":{"name":"b"}}]}}]}`:                         {true, true},
		`{"stopReason":"max_tokens","output":{"message":{"content":[{"toolUse":{"name":"a","input":{}}}]}}}`:                                              {true},
		`{"done":true,"done_reason":"length","message":{"tool_calls":[{"function":{"name":"a"}}]}}`:                                                       {true},
		`{"role":"assistant","stop_reason":"max_tokens","content":[{"type":"tool_use","name":"a","input":{}},{"type":"tool_use","name":"b","input":{}}]}`: {false, true},
		`{"role":"assistant","stop_reason":null,"content":[{"type":"tool_use","name":"a","input":{}}]}`:                                                   {false},
		`{"choices":[{"finish_reason":"length","message":{"tool_calls":[{"function":{"name":"a"}}]}}]}`:                                                   {true},
		`{"choices":[{"finish_reason":"stop","message":{"tool_calls":[{"function":{"name":"a"}}]}}]}`:                                                     {false},
		`{"candidates":[{"content":{"parts":[{"functionCall":{"name":"a"}}]},"finishReason":"MAX_TOKENS"}]}`:                                              {true},
		`{"candidates":[{"content":{"parts":[{"functionCall":{"name":"a","willContinue":true}}]}}]}`:                                                      {true},
		`{"status":"incomplete","output":[{"type":"function_call","name":"a"}]}`:                                                                          {true},
		`{"output":[{"type":"function_call","name":"a","status":"incomplete"},{"type":"function_call","name":"b","status":"completed"}]}`:                 {true, false},
	} {
		got, err := tool.ParseCalls([]byte(response))
		require.NoError(t, err, response)
		cut := make([]bool, len(got))
		for i, c := range got {
			cut[i] = c.CutOff
		}
		assert.Equal(t, want, cut, response)
	}
}

func TestACallOfAHostedProgramIsWholeInACompletedResponse(t *testing.T) {
	const format = `{"status":%q,"output":[` +
		`{"type":"function_call","name":"a","arguments":"{}","status":%q,"caller":{"type":%q}},` +
		`{"type":"function_call","name":"b","arguments":"{}"}]}`
	for _, c := range []struct {
		response, call, caller string
		cutOff                 bool
	}{
		{"completed", "in_progress", "program", false},
		{"completed", "in_progress", "direct", true},
		{"completed", "incomplete", "program", true},
		{"incomplete", "in_progress", "program", true},
		{"", "in_progress", "program", true},
	} {
		calls, err := tool.ParseCalls(fmt.Appendf(nil, format, c.response, c.call, c.caller))
		require.NoError(t, err)
		assert.Equal(t, c.cutOff, calls[0].CutOff, c)
	}
}

// A purge with an optional filter must not run unfiltered.
func TestAStreamThatEndedBeforeTheArgumentsRunsNothing(t *testing.T) {
	const (
		chat      = `{"choices":[{"finish_reason":%s,"message":{"tool_calls":[{"function":{"name":"purge"%s}}]}}]}`
		anthropic = `{"type":"message","role":"assistant","stop_reason":%s,"content":[{"type":"tool_use","name":"purge","input":%s}]}`
	)
	for _, c := range []struct {
		response string
		cutOff   bool
	}{
		{fmt.Sprintf(chat, `""`, `,"arguments":""`), true},
		{fmt.Sprintf(chat, `null`, `,"arguments":" "`), true},
		{fmt.Sprintf(chat, `null`, ``), true},
		{fmt.Sprintf(chat, `null`, `,"arguments":"{}"`), false},
		{fmt.Sprintf(chat, `"tool_calls"`, `,"arguments":""`), false},
		{fmt.Sprintf(anthropic, `null`, `{}`), true},
		{fmt.Sprintf(anthropic, `null`, `null`), true},
		{fmt.Sprintf(anthropic, `""`, `{}`), true},
		{fmt.Sprintf(anthropic, `null`, `{"days":7}`), false},
		{fmt.Sprintf(anthropic, `"tool_use"`, `{}`), false},
		{`{"tool_calls":[{"function":{"name":"purge","arguments":""}}]}`, true},
		{`{"candidates":[{"content":{"parts":[{"functionCall":{"name":"purge"}}]}}]}`, false},
	} {
		got, err := tool.ParseCalls([]byte(c.response))
		require.NoError(t, err, c.response)
		assert.Equal(t, c.cutOff, got[0].CutOff, c.response)
	}
	_, err := tool.ParseCalls([]byte(`{"type":"message","role":"assistant","content":[],"stop_reason":null}`))
	assert.ErrorContains(t, err, "has not completed the response")
}

// What is wrong with the arguments of a call must not cost the other calls their results.
func TestParseCallsKeepsArguments(t *testing.T) {
	for given, want := range map[string]string{
		`null`: "null", `[]`: "[]", `""`: "", `"  "`: "  ", `"{\"a\":"`: `{"a":`, `7`: "7", `"null"`: "null",
		`{"a":1,"a":2}`: `{"a":1,"a":2}`, `{"s":"\ud800"}`: `{"s":"\ud800"}`, `{ "n" : 1e999999999 }`: `{ "n" : 1e999999999 }`,
	} {
		got, err := tool.ParseCalls(fmt.Appendf(nil, `{"calls":[{"name":"t","arguments":%s}]}`, given))
		require.NoError(t, err, given)
		assert.Equal(t, []tool.Call{{Name: "t", Arguments: want}}, got)
	}
}

func TestParseCallsErrors(t *testing.T) {
	for response, says := range map[string]string{
		``:              "unexpected EOF",
		`nope`:          "invalid character 'o'",
		`{"calls":[]}{`: "after top-level value",
		`"text"`:        `want an object, got "text"`,
		`{}`:            "there are no calls in it",
		`{"id":"c1","name":"read","arguments":{}}`: "there are no calls in it",
		`{"calls":null}`:                                                              "want an array",
		`{"calls":[],"calls":[]}`:                                                     `"calls" comes twice`,
		`{"calls":[{"name":"a"},7]}`:                                                  "call 2: want an object, got 7",
		`{"calls":[{"name":"a"},{}]}`:                                                 "call 2: it has no name",
		`{"calls":[{"name":7}]}`:                                                      "call 1: want a valid string, got 7",
		`{"calls":[{"name":"a","id":"\udc00"}]}`:                                      "want a valid string",
		`{"calls":[{"name":"a","args":{}}]}`:                                          `unknown name "args"`,
		`{"calls":[{"name":"a","n\u0061me":"b"}]}`:                                    `"name" comes twice`,
		`{"role":"user","content":[]}`:                                                "not a message of the assistant",
		`{"role":"assistant","function_call":{"name":"a","arguments":"{}"}}`:          "want tool_calls",
		`{"role":"assistant","tool_calls":[{"id":"x"}]}`:                              "want an object",
		`{"role":"assistant","tool_calls":[{"type":"custom","custom":{}}]}`:           "only functions",
		`{"content":[{"type":"tool_use","name":"a"}],"tool_calls":[{"function":{}}]}`: "calls in the content too",
		`{"choices":[{"message":{}},{"message":{}}]}`:                                 "more than one choice",
		`{"candidates":[{"finishReason":"STOP"},{"finishReason":"STOP"}]}`:            "more than one candidate",
		`{"role":7}`: "want a valid string, got 7",
		`{"tool_calls":[{"type":7,"function":{"name":"a"}}]}`: "want a valid string, got 7",
		`{"output":{"message":{"content":[{"toolUse":7}]}}}`:  "want an object, got 7",
		`{"choices":[{}]}`: "want an object",
		`{"output":[{"type":"reasoning"},{"type":"custom_tool_call"}]}`: "part 2: only functions",
		`[{"name":"a"}]`:           "it has no type",
		strings.Repeat("[", 1<<20): "exceeded max depth",
		`{"calls":[{"name":"a","arguments":` + strings.Repeat(`{"a":`, 1<<18): "exceeded max depth",
		`{"calls":[{"name":"a","` + strings.Repeat("x", 1<<20) + `":7}]}`:     "unknown name",
		`{"calls":[{"name":"a"}],"` + strings.Repeat("x", 1<<20) + `":7 7`:    "invalid character",
	} {
		got, err := tool.ParseCalls([]byte(response))
		assert.Nil(t, got)
		require.ErrorContains(t, err, says, response[:min(len(response), 100)])
		assert.Less(t, len(err.Error()), 400)
	}
}

func TestParseCallsRefusesTheCallsOfAHostsOwnType(t *testing.T) {
	const call = `{"function": {"name": "ship", "arguments": "{}"}}`
	for _, form := range []string{
		`{"role": "assistant", "content": "", "toolCalls": [%s]}`,
		`{"role": "assistant", "tool_calls": [ ], "toolcalls": [%s]}`,
		`{"role": "assistant", "toolCalls": {"c1": %s}}`,
		`{"role": "assistant", "toolCalls": %q}`,
		`{"Role": "assistant", "ToolCalls": [%s]}`,
		`{"choices": [{"finishReason": "content_filter", "message": {"toolCalls": [%s]}}]}`,
		`{"done": true, "message": {"toolCalls": [%s]}}`,
	} {
		_, err := tool.ParseCalls(fmt.Appendf(nil, form, call))
		require.ErrorContains(t, err, "response as the provider sent it", form)
		assert.NotContains(t, err.Error(), "tool_calls", "after a renaming, withdrawn calls would run")
	}
	for members, want := range map[string]int{
		`null`: 0, `[ ]`: 0, `"[]"`: 0, `2`: 0, `"2"`: 0,

		`[` + call + `], "tool_calls": [` + call + `]`:                      1,
		`[` + call + `], "content": [{"type": "tool_use", "name": "ship"}]`: 1,
	} {
		calls, err := tool.ParseCalls([]byte(`{"role": "assistant", "toolCalls": ` + members + `}`))
		require.NoError(t, err, members)
		assert.Len(t, calls, want, members)
	}
}

func TestParseCallsNamesAnUnknownTypeAndTheExpectedOne(t *testing.T) {
	const ofLangChain = `{"name": "ship", "args": {"order": "7"}, "type": "tool_call"}`
	parse := func(member, call string) ([]tool.Call, error) {
		return tool.ParseCalls([]byte(`{"type": "ai", "` + member + `": [` + call + `]}`))
	}
	_, err := parse("tool_calls", ofLangChain)
	assert.EqualError(t, err, `parse calls: call 1: it has the type "tool_call": `+
		`want {"type": "function", "function": {"name": ..., "arguments": ...}}`)
	_, err = parse("content", ofLangChain)
	assert.ErrorContains(t, err, `this is a "tool_call", not a "function"`)
	_, err = parse("tool_calls", `{"type": 7}`)
	assert.EqualError(t, err, `parse calls: call 1: its type must be "function": want a valid string, got 7`)

	calls, err := parse("tool_calls", `{"type": "function", "function": {"name": "ship", "arguments": {"order": "7"}}}`)
	require.NoError(t, err)
	assert.Equal(t, []tool.Call{{Name: "ship", Arguments: `{"order": "7"}`}}, calls)
}

func TestParseCallsNamesWhatIsMissing(t *testing.T) {
	_, err := tool.ParseCalls([]byte(`{"role":"assistant","tool_calls":[{"name":"a","arguments":{}}]}`))
	assert.ErrorContains(t, err, `call 1: its member "function"`)

	_, err = tool.ParseCalls([]byte(`{"index":0,"finish_reason":"tool_calls",
		"message":{"role":"assistant","tool_calls":[{"function":{"name":"a","arguments":"{}"}}]}}`))
	assert.ErrorContains(t, err, "such as one choice: pass the whole response")
}

// A loop would end as if the model were done.
func TestParseCallsDoesNotHideAFailure(t *testing.T) {
	for _, c := range [][2]string{
		{`{"promptFeedback":{"blockReason":"SAFETY"}}`, "blocked the prompt: SAFETY"},
		{`{"candidates":[{"finishReason":"MALFORMED_FUNCTION_CALL","finishMessage":"f("}]}`, "MALFORMED_FUNCTION_CALL: f("},
		{`{"candidates":[{"content":{"parts":[{"function_call":{}}]}}]}`, "want functionCall"},
		{`{"status":"failed","error":{"message":"busy"},"output":[]}`, "failed: busy"},
		{`{"status":"queued","output":[]}`, "queued"},
		{`{"error":"no such model"}`, "no such model"},
		{`{"choices":[]}`, "no choice"},
		{`{"candidates":[]}`, "no candidate"},
		{`{"candidates":[{"finishReason":"SAFETY"}]}`, "SAFETY"},
		{`{"candidates":[{"finishReason":"OTHER","finishMessage":"why"}]}`, "OTHER: why"},
		{`{"choices":[{"finish_reason":"content_filter","message":{}}]}`, "content_filter"},
		{`{"status":"incomplete","incomplete_details":{"reason":"content_filter"},"output":[]}`, "content_filter"},
		{`{"role":"assistant","stop_reason":"refusal","content":[]}`, "refusal"},
		{`{"stopReason":"guardrail_intervened","output":{"message":{"content":[]}}}`, "guardrail"},
		{`{"choices":[{"error":{"message":"gone"},"message":{}}]}`, "gone"},
		{`{"stopReason":"malformed_tool_use","output":{"message":{"content":[]}}}`, "malformed_tool_use"},
		{`{"done":false,"message":{"content":"I"}}`, "in_progress"},
		{`[{"type":"program_output"},{"type":"apply_patch_call"}]`, "apply_patch_call"},
		{`[{"type":"apply_patch_call"}]`, "apply_patch_call"},
		{`[{"type":"shell_call","call_id":"1"}]`, "shell_call"},
		{`[{"type":"tool_search_call","execution":"client"}]`, "tool_search_call"},
		{`[{"type":"mcp_approval_request"}]`, "mcp_approval_request"},
	} {
		_, err := tool.ParseCalls([]byte(c[0]))
		assert.ErrorContains(t, err, c[1])
	}
}

func TestParseCallsMarksEveryCallOfAWithdrawnResponse(t *testing.T) {
	twice := func(call string) string { return "[" + call + "," + call + "]" }
	chat := `{"tool_calls":` + twice(`{"function":{"name":"a","arguments":"{}"}}`) + `}`
	items := twice(`{"type":"function_call","name":"a","arguments":"{}","status":"completed"}`)
	for _, c := range []struct{ form, withdrawn, limit string }{
		{`{"role":"assistant","stop_reason":%q,"content":` + twice(`{"type":"tool_use","name":"a","input":{}}`) + `}`,
			"refusal", "max_tokens"},
		{`{"role":"assistant","stop_reason":%q,"content":` + twice(`{"type":"tool_use","name":"a","input":{}}`) + `}`,
			"schema_enforcement_failed", "model_context_window_exceeded"},
		{`{"choices":[{"finish_reason":%q,"message":` + chat + `}]}`, "content_filter", "length"},
		{`{"choices":[{"finish_reason":%q,"message":` + chat + `}]}`, "sensitive", "length"},
		{`{"choices":[{"finish_reason":"error","error":{"code":%q},"message":` + chat + `}]}`, "content_filter", "timeout"},
		{`{"choices":[{"finish_reason":"error","native_finish_reason":%q,"message":` + chat + `}]}`, "SAFETY", "OTHER"},
		{`{"choices":[{"finish_reason":"length","message":{"refusal":%q,` + chat[1:] + `}]}`, "No.", ""},
		{`{"status":"incomplete","output":[{"type":"message","content":[{"type":%q}]},` + items[1:] + `}`,
			"refusal", "output_text"},
		{`{"status":"failed","error":{"type":%q,"message":"No."},"output":` + items + `}`, "invalid_prompt", "server_error"},
		{`{"status":"incomplete","incomplete_details":{"reason":%q},"output":` + items + `}`,
			"content_filter", "max_output_tokens"},
		{`{"status":"failed","error":{"code":%q,"message":"No."},"output":` + items + `}`, "bio_policy", "server_error"},
		{`{"candidates":[{"finishReason":%q,"content":{"parts":` + twice(`{"functionCall":{"name":"a","args":{}}}`) + `}}]}`,
			"PROHIBITED_CONTENT", "MAX_TOKENS"},
		{`{"stopReason":%q,"output":{"message":{"content":` + twice(`{"toolUse":{"name":"a","input":{}}}`) + `}}}`,
			"guardrail_intervened", "max_tokens"},
	} {
		for reason, firstIsCutOff := range map[string]bool{c.withdrawn: true, c.limit: false} {
			calls, err := tool.ParseCalls(fmt.Appendf(nil, c.form, reason))
			require.NoError(t, err, reason)
			require.Len(t, calls, 2, reason)
			assert.Equal(t, firstIsCutOff, calls[0].CutOff, reason)
			assert.True(t, calls[1].CutOff, reason)
		}
	}
}

func TestParseCallsTakesToolCallInTheSingularAsComplete(t *testing.T) {
	calls, err := tool.ParseCalls([]byte(`{"choices":[{"finish_reason":"tool_call",
		"message":{"tool_calls":[{"id":"1","function":{"name":"a","arguments":"{}"}}]}}]}`))
	require.NoError(t, err)
	assert.Equal(t, []tool.Call{{ID: "1", Name: "a", Arguments: "{}"}}, calls)
}

func TestParseCallsLeavesOutCallsBeforeAFallback(t *testing.T) {
	calls, err := tool.ParseCalls([]byte(`{"role":"assistant","stop_reason":"tool_use","content":[
		{"type":"tool_use","id":"a","name":"send","input":{}},{"type":"fallback"},
		{"type":"tool_use","id":"b","name":"send","input":{}},{"type":"fallback"},
		{"type":"tool_use","id":"c","name":"send","input":{}}]}`))
	require.NoError(t, err)
	assert.Equal(t, []tool.Call{{ID: "c", Name: "send", Arguments: "{}"}}, calls)
}

// asMessage writes calls in keywave's own form.
func asMessage(t require.TestingT, calls []tool.Call) []byte {
	data, err := json.Marshal(map[string]any{"calls": calls})
	require.NoError(t, err)
	return data
}

func TestParseCallsRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		calls := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) tool.Call {
			return tool.Call{
				ID:        rapid.String().Draw(t, "id"),
				Name:      rapid.StringN(1, 20, -1).Draw(t, "name"),
				Arguments: rapid.OneOf(rapid.String(), rapid.Just(`{"a":[1,{"b":null}]}`)).Draw(t, "arguments"),
				CutOff:    rapid.Bool().Draw(t, "cut off"),
			}
		}), 1, 5).Draw(t, "calls")
		got, err := tool.ParseCalls(asMessage(t, calls))
		require.NoError(t, err)
		require.Equal(t, calls, got)
	})
}

func FuzzParseCalls(f *testing.F) {
	for _, response := range formats {
		f.Add([]byte(response))
		f.Add([]byte(response[:len(response)*2/3]))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		calls, err := tool.ParseCalls(data)
		if err != nil {
			require.Nil(t, calls)
			return
		}
		again, err := tool.ParseCalls(asMessage(t, calls))
		require.NoError(t, err)
		require.Len(t, again, len(calls))
	})
}
