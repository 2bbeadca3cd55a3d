package transcript_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/bench"
	"github.com/keywave-go/keywave/bench/transcript"
)

// A form is how a provider writes a conversation.
type form struct {
	call    string // with # for its ID
	message string // around the calls
	results string
}

var (
	chat = form{
		call:    `{"id": "#", "type": "function", "function": {"name": "get", "arguments": "{}"}}`,
		message: `{"role": "assistant", "content": null, "tool_calls": [%s]}`,
		results: `{"role": "tool", "content": "ok"}`,
	}
	items = form{
		call:    `{"type": "function_call", "call_id": "#", "name": "get", "arguments": "{}"}`,
		message: `{"type": "reasoning", "summary": []}, %s`,
		results: `{"type": "function_call_output", "call_id": "a", "output": "ok"}`,
	}
	anthropic = form{
		call:    `{"type": "tool_use", "id": "#", "name": "get", "input": {}}`,
		message: `{"role": "assistant", "content": [%s]}`,
		results: `{"role": "user", "content": [{"type": "tool_result", "content": "ok"}]}`,
	}
	gemini = form{
		call:    `{"functionCall": {"name": "get", "args": {}}}`,
		message: `{"role": "model", "parts": [%s]}`,
		results: `{"role": "user", "parts": [{"functionResponse": {"name": "get"}}]}`,
	}
)

// ask returns a message with one call for each ID.
func (f form) ask(ids ...string) string {
	var calls []string
	for _, id := range ids {
		calls = append(calls, strings.Replace(f.call, "#", id, 1))
	}
	return fmt.Sprintf(f.message, strings.Join(calls, ", "))
}

// step returns such a message and its results.
func (f form) step(ids ...string) string {
	return f.ask(ids...) + strings.Repeat(", "+f.results, len(ids))
}

func says(role, text string) string { return fmt.Sprintf(`{"role": %q, "content": %q}`, role, text) }

func list(values ...string) string { return "[" + strings.Join(values, ", ") + "]" }

func lines(values ...string) string { return strings.Join(values, "\n") }

func request(entries ...string) string { return `{"messages": ` + list(entries...) + `}` }

func completion(message string) string { return `{"choices": [{"message": ` + message + `}]}` }

func exchange(request, response string) string {
	return `{"request": ` + request + `, "response": ` + response + `}`
}

func saveAs(tb testing.TB, content string) string {
	tb.Helper()
	file := filepath.Join(tb.TempDir(), "saved.json")
	err := os.WriteFile(file, []byte(content), 0o600)
	require.NoError(tb, err)
	return file
}

func TestEachSavedMessageCountsOnce(t *testing.T) {
	const long = "call_0123456789abcdef"
	ann, bob := says("user", "I am Ann."), says("user", "I am Bob.")
	cached := `{"role": "user", "content": [{"type": "text", "text": "I am Ann.", "cache_control": {}}]}`
	one, two := chat.step("a"), chat.step("b", "c")
	first, second := request(ann, one), request(ann, one, two)
	pretty := strings.ReplaceAll(second, ", ", ",\n  ")

	// Each conversation has a message with one call, and then a message with two.
	for name, c := range map[string]struct {
		conversations int
		files         []string
	}{
		"chat completions": {1, []string{lines(completion(chat.ask("a")), completion(chat.ask("b", "c")))}},
		"responses": {1, []string{lines(
			`{"output": `+list(items.ask("a"))+`}`,
			`{"output": `+list(items.ask("b", "c"))+`}`)}},
		"equal responses": {2, []string{strings.Repeat(lines(
			`{"candidates": [{"content": `+gemini.ask("")+`}]}`,
			`{"candidates": [{"content": `+gemini.ask("", "")+`}]}`, ""), 2)}},

		"chat":                   {1, []string{list(ann, one, two)}},
		"items":                  {1, []string{list(ann, items.step("a"), items.step("b", "c"))}},
		"Anthropic":              {1, []string{list(ann, anthropic.step("a"), anthropic.step("b", "c"))}},
		"Gemini":                 {1, []string{list(gemini.step(""), gemini.step("", ""))}},
		"a message in each line": {1, []string{lines(ann, chat.ask("a"), chat.results, chat.ask("b", "c"))}},
		"many lines":             {1, []string{pretty}},
		"a body as a text":       {1, []string{fmt.Sprintf(`{"time": 1, "body": %q}`, second)}},

		"equal conversations":  {2, []string{list(list(ann, one, two), list(ann, one, two))}},
		"a list in each line":  {2, []string{lines(list(ann, one, two), list(bob, one, two))}},
		"a file for each user": {2, []string{list(ann, one, two), list(bob, one, two)}},

		"requests":                {1, []string{lines(request(ann), first, second)}},
		"a file for each request": {1, []string{first, second}},
		"retries":                 {1, []string{lines(first, first, second, second)}},
		"two users in turns":      {2, []string{lines(first, request(bob, one), second, request(bob, one, two))}},
		"requests without IDs": {1, []string{lines(
			request(gemini.step("")),
			request(gemini.step(""), gemini.step("", "")))}},
		"a system prompt that changes": {1, []string{lines(
			request(says("system", "It is 9:00."), ann, one),
			request(says("system", "It is 9:01."), ann, one, two))}},
		"a mark for the cache": {1, []string{lines(request(cached, one), second)}},
		"a changed history":    {1, []string{lines(first, request(bob, one, two))}},
		"a changed history with long IDs": {1, []string{
			request(ann, chat.step(long+"a")),
			request(bob, chat.step(long+"a"), chat.step(long+"b", long+"c"))}},
		"the newest request first": {1, []string{lines(request(bob, one, two), first)}},
		"a reminder at the end":    {1, []string{lines(request(ann, one, bob), request(ann, one, two, bob))}},
		"IDs that name the tool": {2, []string{
			list(ann, chat.step("functions.get:0"), chat.step("functions.get:1", "functions.get:2")),
			list(bob, chat.step("functions.get:0"), chat.step("functions.get:1", "functions.get:2"))}},
		"the output of a trace": {1, []string{`{"output": ` + list(items.step("a"), items.step("b", "c")) + `}`}},
		"messages with times": {1, []string{lines(
			`{"timestamp": "2026-01-01T00:00:00Z", "message": `+anthropic.ask("a")+`}`,
			`{"timestamp": "2026-01-01T00:00:01Z", "message": `+anthropic.ask("b", "c")+`}`)}},
		"Gemini's SDK for Python": {1, []string{
			strings.ReplaceAll(list(gemini.step(""), gemini.step("", "")), "functionCall", "function_call")}},
		"a file for each request and response": {1, []string{
			exchange(request(ann), completion(chat.ask("a"))),
			exchange(first, completion(chat.ask("b", "c")))}},
		"requests with their responses": {1, []string{lines(
			exchange(request(ann), completion(chat.ask("a"))),
			exchange(first, completion(chat.ask("b", "c"))))}},
	} {
		t.Run(name, func(t *testing.T) {
			var messages []*transcript.Message
			for _, content := range c.files {
				log, err := transcript.Read(saveAs(t, content))
				require.NoError(t, err)
				assert.Empty(t, log.Problems)
				messages = append(messages, log.Messages...)
			}
			report := bench.Replay(messages, 8)
			assert.True(t, report.EquallyLong)
			assert.Equal(t, 2*c.conversations, report.Messages)
			assert.Equal(t, c.conversations, report.Several)
			assert.Equal(t, time.Duration(2*c.conversations)*time.Second, report.Waits.Serial)
		})
	}
}

func TestASavedFileThatGivesNoMessageSaysWhy(t *testing.T) {
	call := items.call
	for name, c := range map[string]struct{ content, cause string }{
		"empty":                 {"", "no provider's message in it has calls"},
		"no calls":              {list(says("user", "Hello.")), "no provider's message in it has calls"},
		"not JSON":              {"data: " + completion(chat.ask("a")), "line 1 is damaged or not JSON"},
		"items without outputs": {list(call, call), "without their outputs"},
		"only the last output":  {list(call, call, items.results), "without their outputs"},
		"a message in pieces":   {list(gemini.ask(""), gemini.step("")), "pieces of messages"},
		"a stream of Gemini": {lines(
			`{"candidates": [{"content": `+gemini.ask("")+`}]}`,
			`{"candidates": [{"content": `+gemini.ask("")+`, "finishReason": "STOP"}]}`), "pieces of messages"},
		"damage between items": {lines(call, `{"type": "function_call_out`, call, items.results), "a line among its items is damaged"},
		"two choices":          {`{"choices": [{"message": ` + chat.ask("a") + `}, {}]}`, "more than one choice"},
		"a chunk of a stream":  {`{"choices": [{"delta": ` + chat.ask("a") + `}]}`, "pieces of messages"},
		"a changed history without IDs": {lines(
			request(says("user", "It is 9:00."), gemini.step("")),
			request(says("user", "It is 9:01."), gemini.step(""), gemini.step("", ""))), "no unique IDs"},
	} {
		t.Run(name, func(t *testing.T) {
			log, err := transcript.Read(saveAs(t, c.content))
			if err != nil {
				assert.ErrorContains(t, err, c.cause)
				return
			}
			assert.Empty(t, log.Messages)
			assert.Contains(t, lines(log.Problems...), c.cause)
		})
	}
}

func TestToolCallsAloneMakeNoLogOfGemini(t *testing.T) {
	const calls = `"toolCalls": [{"id": "a", "name": "get", "args": {}}]`
	const ofFork = `{"id": "m", "type": "fork", ` + calls + `}`
	for _, tt := range []struct{ content, agent string }{
		{`{"id": "m", "type": "gemini", ` + calls + `}`, "gemini"},
		{`{"messages": [` + ofFork + `], "projectHash": "h"}`, "gemini"},
		{lines(`{"projectHash": "h"}`, `{"type": "user"}`, ofFork), "gemini"},
		{`{"type": "llm", "toolCalls": 1, "message": ` + anthropic.ask("a") + `}`, "provider"},
		{`{` + calls + `, "response": ` + completion(chat.ask("a")) + `}`, "provider"},
	} {
		log, err := transcript.Read(saveAs(t, tt.content))
		require.NoError(t, err)
		require.Len(t, log.Messages, 1, tt.content)
		assert.Equal(t, tt.agent, log.Messages[0].Agent, tt.content)
		assert.Empty(t, log.Problems, tt.content)
	}

	cutOff := lines(`{`, `"projectHash": "h", "messages": [`, `{"type": "qwen", `+calls+`},`)
	log, err := transcript.Read(saveAs(t, cutOff))
	require.NoError(t, err)
	assert.Len(t, log.Messages, 1)

	_, err = transcript.Read(saveAs(t, `{"Role": "user", "ToolCalls": null}`))
	assert.ErrorIs(t, err, transcript.ErrUnknown)
	_, err = transcript.Read(saveAs(t, `{"projectHash": "h", "messages": []}`))
	assert.NoError(t, err)
}

func TestAHostsOwnMessageAmongReadableOnesIsUnreadIfItHasCalls(t *testing.T) {
	const calls = `[{"ID": "x", "Name": "ship", "Arguments": "{}"}]`
	for message, unread := range map[string]int{
		`{"Role": "assistant", "Content": "", "ToolCalls": ` + calls + `}`:                                1,
		`{"role": "assistant", "content": "", "TOOLCALLS": ` + calls + `}`:                                1,
		`{"Role": "assistant", "ToolCalls": ` + calls + `}`:                                               1,
		`{"role": "assistant", "toolCalls": ` + calls + `}`:                                               1,
		`{"Role": "ai", "Content": "", "ToolCalls": ` + calls + `}`:                                       1,
		`{"Role": 2, "Content": "", "ToolCalls": ` + calls + `}`:                                          1,
		`{"Choices": [{"Content": "", "ToolCalls": ` + calls + `}]}`:                                      1,
		`{"Message": {"Role": "Assistant", "Content": "", "ToolCalls": ` + calls + `}}`:                   1,
		`{"Request": ` + request(says("user", "Hi.")) + `, "Response": {"ToolCalls": ` + calls + `}}`:     1,
		`{"Role": "model", "Parts": [], "ToolCalls": ` + calls + `}`:                                      1,
		`{"Role": "ai", "Content": "", "ToolCalls": {"String": "[{\"Name\": \"ship\"}]", "Valid": true}}`: 1,
		`[{"toolCalls": ` + calls + `}]`:                                                                  1,
		`{"Role": "assistant", "Content": "", "ToolCalls": "[\n {\"Name\": \"ship\"}]"}`:                  1,
		`{"Role": "assistant", "Content": "", "ToolCalls": {"x": {"Name": "ship"}}}`:                      1,

		`{"Role": "assistant", "Content": "done", "ToolCalls": null}`:                           0,
		`{"Role": "assistant", "Content": "done", "ToolCalls": [ ], "ToolCallID": ""}`:          0,
		`{"Role": "assistant", "Content": "done", "ToolCalls": "[]"}`:                           0,
		`{"Role": "assistant", "Content": "done", "ToolCalls": {"ship": 2}}`:                    0,
		`{"Role": "assistant", "Content": "Write {\"ToolCalls\": [{\"ID\": 1}]} there"}`:        0,
		`{"Role": "ai", "Content": "done", "ToolCalls": null}`:                                  0,
		`{"Role": "tool", "Content": "ok", "ToolCalls": ` + calls + `}`:                         0,
		`{"Role": "user", "Content": "", "ToolCalls": ` + calls + `}`:                           0,
		`{"Role": "ToolResult", "Content": "ok", "ToolCalls": ` + calls + `}`:                   0,
		`{"Role": "assistant", "Content": "done", "ToolCalls": {"String": "", "Valid": false}}`: 0,
		`{"ToolCalls": {"ship": {"Count": 3}}}`:                                                 0,
	} {
		for _, content := range []string{
			lines(message, chat.ask("a")),
			list(chat.step("a"), message),
			request(message, chat.step("a")),
			lines(items.call, message, items.results),
		} {
			log, err := transcript.Read(saveAs(t, content))
			require.NoError(t, err, content)
			assert.Len(t, log.Messages, 1, content)
			assert.Equal(t, unread, log.Unread, content)
			assert.Len(t, log.Problems, unread, content)
		}
	}
}

func TestAHostsOwnMessageChangesNothingAroundIt(t *testing.T) {
	const calls = `"ToolCalls": [{"ID": "x", "Name": "ship"}]`
	const own = `{"Role": "ai", "Content": "", ` + calls + `}`
	const ofAgent = `{"type": "assistant", "uuid": "u", "message": {"id": "m", "content": [` +
		`{"type": "tool_use", "id": "a", "name": "Read", "input": {}}]}}`
	for _, tt := range []struct {
		content          string
		messages, unread int
	}{
		{lines(chat.ask("a"), own, chat.ask("b"), chat.results), 2, 1},
		{lines(items.call, own, items.call, items.results), 2, 1},
		{`{` + calls + `, "input": ` + list(items.step("a")) + `}`, 1, 0},
		{lines(ofAgent, own), 1, 1},
		{lines(ofAgent, `{"Role": "tool", `+calls+`}`, `{"ToolCalls": null}`), 1, 0},
		{lines(ofAgent, `{"type": "attachment", "file": {`+calls+`}}`), 1, 0},
	} {
		log, err := transcript.Read(saveAs(t, tt.content))
		require.NoError(t, err, tt.content)
		assert.Len(t, log.Messages, tt.messages, tt.content)
		assert.Equal(t, tt.unread, log.Unread, tt.content)
	}

	log, err := transcript.Read(saveAs(t, lines(chat.ask("a"), `{"Role": "assistant", "Content": "", `+calls+`}`)))
	require.NoError(t, err)
	assert.Contains(t, lines(log.Problems...), `line 2: parse calls: its calls are under "toolCalls"`)
}

// BenchmarkSaved reports how many times as long 10,000 messages take as 1,000. Linear is 10.
func BenchmarkSaved(b *testing.B) {
	step := chat.step("a", "b")
	// users returns the records of n messages, two for each user.
	users := func(n int, records func(user string) string) string {
		var all []string
		for i := range n / 2 {
			user := says("user", fmt.Sprint("I am ", i))
			all = append(all, records(user))
		}
		return lines(all...)
	}
	for name, content := range map[string]func(n int) string{
		"conversation": func(n int) string { return list(slices.Repeat([]string{step}, n)...) },
		"conversations": func(n int) string {
			return users(n, func(user string) string { return list(user, step, step, says("assistant", "Done.")) })
		},
		"requests": func(n int) string {
			return users(n, func(user string) string { return lines(request(user, step), request(user, step, step)) })
		},
	} {
		b.Run(name, func(b *testing.B) {
			files := map[int]string{1000: saveAs(b, content(1000)), 10_000: saveAs(b, content(10_000))}
			replay := func(n int) time.Duration {
				start := time.Now()
				log, err := transcript.Read(files[n])
				require.NoError(b, err)
				report := bench.Replay(log.Messages, 8)
				require.Equal(b, n, report.Messages)
				return time.Since(start)
			}
			var few, many time.Duration
			for b.Loop() {
				for range 10 {
					few += replay(1000) / 10
				}
				many += replay(10_000)
			}
			b.ReportMetric(float64(many)/float64(few), "x-1000-messages")
		})
	}
}
