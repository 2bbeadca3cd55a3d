package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/bench"
)

// replayFiles replays a folder with these files, under the rules of the sample.
func replayFiles(t *testing.T, files map[string]string, flags ...string) (string, error) {
	dir := t.TempDir()
	for name, content := range files {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	rules := filepath.Join(t.TempDir(), "rules.json")
	require.NoError(t, os.WriteFile(rules, []byte(`{
		"get": {"reads": [{"key": "orders", "of": "id"}]}, "report": {},
		"ship": {"writes": [{"key": "orders", "of": "id"}]}, "move*": {"writes": [{"key": "orders", "of": "id"}]}}`), 0o600))
	return keywave(t, append([]string{"replay", "--rules", rules, dir}, flags...)...)
}

// converted returns lines in the form that the command recommends, for messages such as "get 1, ship 1".
func converted(messages ...string) (lines string) {
	for _, m := range messages {
		var calls []string
		for c := range strings.SplitSeq(m, ", ") {
			name, id, _ := strings.Cut(c, " ")
			calls = append(calls, fmt.Sprintf(`{"function":{"name":%q,"arguments":{"id":%q}}}`, name, id))
		}
		lines += `{"role":"assistant","tool_calls":[` + strings.Join(calls, ",") + "]}\n"
	}
	return lines
}

func TestReplayNamesTheMostFrequentConflicts(t *testing.T) {
	files := map[string]string{"a.jsonl": converted(
		"move 1, ship 1", "get 2, ship 2, get 2, ship 3", "ship 4, get 4",
		"get 5, get 5", "ship 6, ship 7", "report 8, ship 8", "unknown 9, ship 9", "ship 10")}
	out, err := replayFiles(t, files)
	require.NoError(t, err)
	assert.Contains(t, out, "conflicting calls in 3 of 7 saved messages")
	assert.Contains(t, out, "no rule names any keys are not counted")
	assert.Contains(t, out, `   2 × get and ship, such as get {"id":"2"} before ship {"id":"2"} in a.jsonl:2
   1 × move and ship, such as move {"id":"1"} before ship {"id":"1"} in a.jsonl:1
`)

	out, err = replayFiles(t, files, "--json")
	require.NoError(t, err)
	var report bench.Report
	require.NoError(t, json.Unmarshal([]byte(out), &report))
	assert.Equal(t, 3, report.Conflicting)
	require.Len(t, report.Conflicts, 2)
	assert.Len(t, report.Conflicts[0].Places, 2)

	out, err = replayFiles(t, map[string]string{"a.jsonl": converted("ship 1, ship 2")})
	require.NoError(t, err)
	assert.Contains(t, out, "no conflicting calls in the 1 saved message with several calls.\n")

	long := strings.Repeat("é", 500)
	out, err = replayFiles(t, map[string]string{"a.jsonl": converted(fmt.Sprintf("move1 %s, move2 %[1]s, move3 %[1]s, move4 %[1]s", long))})
	require.NoError(t, err)
	assert.Equal(t, 5, strings.Count(out, "×"))
	assert.Contains(t, out, "other pairs")
	assert.NotContains(t, out, long)
}

func TestReplaySaysHowToConvertAFormThatItCannotRead(t *testing.T) {
	for name, content := range map[string]string{
		"Genkit":      `[{"role":"model","content":[{"toolRequest":{"name":"get","input":{}}}]}]`,
		"fantasy":     `[{"role":"assistant","content":[{"type":"tool-call","data":{"tool_name":"get"}}]}]`,
		"pydantic-ai": `[{"kind":"response","parts":[{"part_kind":"tool-call","tool_name":"get"}]}]`,
		"AutoGen":     `[{"source":"a","type":"ToolCallRequestEvent","content":[{"name":"get"}]}]`,
		"AI SDK":      `[{"role":"assistant","parts":[{"type":"tool-get","toolCallId":"a"}]}]`,
		"Go structs":  `{"Turns":[{"ToolCalls":[{"Name":"get"}]}]}`,
		"untagged":    `{"Role":"assistant","Content":"","ToolCalls":[{"Name":"get","Arguments":"{}"}]}`,
		"with IDs":    `{"id":"m1","role":"assistant","toolCalls":[{"id":"a","name":"get","input":{}}]}`,
		"camel case":  `{"role":"assistant","content":"","toolCalls":[{"function":{"name":"get"}}]}`,
		"lower case":  `[{"type":"assistant","toolcalls":[{"name":"get","args":{}}]}]`,
		"for Gemini":  `{"Type":"gemini","Role":"assistant","ToolCalls":[{"Name":"get"}]}`,
		"a table row": `{"Role":"assistant","ToolCalls":"[{\"Name\":\"get\"}]"}`,
		"attributes":  `{"attributes":{"llm.output_messages.0.message.tool_calls.0.tool_call.function.name":"get"}}`,
		"a span":      `{"attributes":[{"key":"gen_ai.tool.name","value":{"stringValue":"get"}}]}`,
		"custom tool": `{"event":{"type":"custom_tool_call","name":"get"}}`,
		"in a string": `{"output":"[{\"type\":\"tool_call\",\"name\":\"get\"}]"}`,
	} {
		_, err := replayFiles(t, map[string]string{"other.json": content})
		assert.ErrorContains(t, err, "the file is left out", name)
		assert.ErrorContains(t, err, howToConvert, name)

		out, err := replayFiles(t, map[string]string{"other.json": content, "a.jsonl": converted("get 1, get 2")})
		require.NoError(t, err)
		assert.Regexp(t, "other.json: .*the file is left out", out, name)
		assert.Contains(t, out, howToConvert, name)
	}
	for _, name := range []string{"agent-a1.json", "other.meta.json"} {
		_, err := replayFiles(t, map[string]string{name: `{"toolUseId":"a"}`})
		assert.ErrorContains(t, err, "the file is left out", name)
	}
	assert.Contains(t, howToConvert+"\n", converted("get_order 7"))
}

func TestReplayPassesOverFilesWithoutCalls(t *testing.T) {
	out, err := replayFiles(t, map[string]string{
		"a.jsonl":      converted("get 1, get 2"),
		"package.json": `{"name":"tool-call","parallel_tool_calls":true,"ToolCalls":[],"ToolCallID":""}`,
		"scores.jsonl": `{"type":"session.auto_mode_resolved","data":{"scores":{"tool_use": 0.5,"toolCalls":-1}}}`,
		"failed.json":  `{"status":"failed","output":[{"type":"web_search_call"}]}`,

		"agent-a1.meta.json": `{"agentType":"general-purpose","toolUseId":"toolu_01"}`,
	})
	require.NoError(t, err)
	assert.NotRegexp(t, "could be read|convert", out)
}

func TestReplayNamesAFileWhoseCallsAreNotThoseOfFunctions(t *testing.T) {
	for _, kind := range []string{"custom_tool_call", "apply_patch_call"} {
		call := `{"type":"` + kind + `","call_id":"c","name":"f","input":"x"}`
		for _, content := range []string{`{"status":"completed","output":[` + call + `]}`, `[` + call + `]`} {
			out, err := replayFiles(t, map[string]string{"a.jsonl": converted("get 1, get 2"), "b.json": content})
			require.NoError(t, err)
			assert.Regexp(t, "b.json: .*only functions can be called", out, content)
		}
	}
}

func TestReplayReadsBedrock(t *testing.T) {
	const message = `{"role":"assistant","content":[{"text":"On it."},` +
		`{"toolUse":{"toolUseId":"a","name":"move","input":{"id":"1"}}},` +
		`{"toolUse":{"toolUseId":"b","name":"ship","input":{"id":"1"}}}]}`
	for _, content := range []string{
		`{"output":{"message":` + message + `},"stopReason":"tool_use"}`,
		`{"messages":[{"role":"user","content":[{"text":"Go."}]},` + message + `,` +
			`{"role":"user","content":[{"toolResult":{"toolUseId":"a","content":[]}}]}]}`,
	} {
		out, err := replayFiles(t, map[string]string{"a.json": content})
		require.NoError(t, err)
		assert.Contains(t, out, "1 × move and ship")
		assert.NotContains(t, out, "could be read")
	}
}

func TestReplaySaysWhyOwnRecordsGetNoTable(t *testing.T) {
	const message = `{"role":"assistant","content":[{"type":"tool_use","id":"a","name":"get","input":{"id":"1"}},` +
		`{"type":"tool_use","id":"b","name":"ship","input":{"id":"2"}}]}`
	out, err := replayFiles(t, map[string]string{"a.jsonl": `{"type":"assistant","message":` + message + `}`})
	require.NoError(t, err)
	assert.Contains(t, out, "cannot be compared")

	out, err = replayFiles(t, map[string]string{"a.jsonl": message})
	require.NoError(t, err)
	assert.Regexp(t, `keyed +0\.50`, out)
}

func TestReplaySaysWhyAHostsRecordsGetNoTable(t *testing.T) {
	const message = `"message":{"role":"assistant","content":[` +
		`{"type":"tool_use","id":"a","name":"move","input":{"id":"1"}},` +
		`{"type":"tool_use","id":"b","name":"ship","input":{"id":"1"}}]}}` + "\n"
	const results = `"message":{"role":"user","content":[` +
		`{"type":"tool_result","tool_use_id":"a"},{"type":"tool_result","tool_use_id":"b"}]}}` + "\n"
	for _, time := range []string{"", `"timestamp":"2026-01-01T00:00:00Z",`} {
		records := `{"type":"assistant",` + time + message + `{"type":"user",` + time + results
		out, err := replayFiles(t, map[string]string{"a.jsonl": records})
		require.NoError(t, err)
		assert.Contains(t, out, "save only the messages in them")
	}
}

func TestReplaySaysWhenItCouldCompareNoCalls(t *testing.T) {
	const notChecked = "Conflicts were not checked in the . saved.* --rules FILE"
	file := filepath.Join(t.TempDir(), "a.json")
	require.NoError(t, os.WriteFile(file, []byte(converted("move 7, ship 7")), 0o600))
	out, err := keywave(t, "replay", file)
	require.NoError(t, err)
	assert.Regexp(t, notChecked, out)
	assert.NotContains(t, out, "no conflicting calls")

	misfit := strings.ReplaceAll(converted("move 7, ship 7"), `{"id":"7"}`, `"{"`)
	for _, tt := range []struct{ saved, want string }{
		{converted("unknown 7, ship 7", "report 7, get 7", "get 7"), notChecked},
		{misfit, notChecked},
		{converted("get 7, ship 8", "unknown 7, ship 7"), "no conflicting calls .* may conflict too"},
		{converted("move 7, ship 7"), "show conflicting calls in 1 of 1"},
	} {
		out, err := replayFiles(t, map[string]string{"a.jsonl": tt.saved})
		require.NoError(t, err)
		assert.Regexp(t, tt.want, out)
	}
}

func TestReplaySaysWhereIndentedJSONIsDamaged(t *testing.T) {
	const start = "{\n  \"role\": \"assistant\",\n  \"content\": null\n"
	_, err := replayFiles(t, map[string]string{"a.json": start + "  \"tool_calls\": []\n}\n"})
	assert.ErrorContains(t, err, "a.json: the JSON is damaged at or before line 4;")
	_, err = replayFiles(t, map[string]string{"a.json": start})
	assert.ErrorContains(t, err, "a.json: the file ends too early")
}
