package openai

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/tool"
)

func pieceEvent(index int, id, name, arguments string) string {
	const form = `{"choices":[{"delta":{"tool_calls":[{"index":%d,"id":%q,"function":{"name":%q,"arguments":%q}}]}}]}`
	return fmt.Sprintf(form, index, id, name, arguments)
}

// Either the indexes or the ids tell the calls apart. The other label can be anything.
func TestInterleavedCallsArriveWholeAndInOrder(t *testing.T) {
	for _, labels := range [][2]string{
		{"right", "right"}, {"right", "same"}, {"right", "new"}, {"right", "missing"}, {"same", "right"}, {"new", "right"},
	} {
		indexes, ids := labels[0], labels[1]
		t.Run(indexes+" indexes, "+ids+" ids", rapid.MakeCheck(func(t *rapid.T) {
			repeatsName := indexes != "new" && rapid.Bool().Draw(t, "repeats the name")
			var want, left []string
			for i := range rapid.IntRange(1, 3).Draw(t, "calls") {
				want = append(want, fmt.Sprintf(`{"n":%d,"o":{},"go":"struct{}{}"}`, i))
			}
			left = slices.Clone(want)
			var begun []int
			a := answer{stream: func(string) {}}
			for n := 0; strings.Join(left, "") != ""; n++ {
				i := rapid.IntRange(0, len(left)-1).Draw(t, "call")
				for left[i] == "" {
					i = (i + 1) % len(left)
				}
				name := "edit"
				if !slices.Contains(begun, i) {
					begun = append(begun, i)
				} else if !repeatsName {
					name = ""
				}
				index := map[string]int{"right": i, "new": n}[indexes]
				id := map[string]string{"right": fmt.Sprint("c", i), "same": "c", "new": fmt.Sprint("p", n)}[ids]
				size := rapid.IntRange(0, len(left[i])).Draw(t, "size")
				require.NoError(t, a.add([]byte(pieceEvent(index, id, name, left[i][:size]))))
				left[i] = left[i][size:]
			}
			require.NoError(t, a.done())
			m, err := a.message("")
			require.NoError(t, err)
			if indexes == "right" {
				slices.Sort(begun)
			}
			require.Len(t, m.Calls, len(want))
			for position, i := range begun {
				assert.Equal(t, "edit", m.Calls[position].Name)
				assert.Equal(t, want[i], m.Calls[position].Arguments)
			}
		}))
	}
}

func TestIndexesThatStartAgainDoNotReorderCalls(t *testing.T) {
	stream := events(pieceEvent(0, "a", "f", "{}"), pieceEvent(1, "b", "f", "{}"), pieceEvent(0, "c", "f", "{}"), stop)
	got := newScript(t, Config{API: Chat}, stream).step().Calls
	require.Len(t, got, 3)
	assert.Equal(t, "abc", got[0].ID+got[1].ID+got[2].ID)
}

func TestACallThatBeginsUnderTheIndexBeforeItStaysWhole(t *testing.T) {
	stream := events(
		pieceEvent(0, "a", "f", `{"n":1}`),
		pieceEvent(0, "b", "f", `{"n"`), pieceEvent(1, "", "", `:2`), pieceEvent(1, "", "", `}`),
		pieceEvent(1, "c", "g", ""), pieceEvent(2, "", "", `{"n":3}`), stop)
	assert.Equal(t, []tool.Call{
		{ID: "a", Name: "f", Arguments: `{"n":1}`},
		{ID: "b", Name: "f", Arguments: `{"n":2}`},
		{ID: "c", Name: "g", Arguments: `{"n":3}`},
	}, newScript(t, Config{API: Chat}, stream).step().Calls)
}

func TestAPieceThatCanBelongElsewhereDoesNotContinueTheLastCall(t *testing.T) {
	const rest = `{"n":2}`
	first, begun, next := pieceEvent(0, "a", "f", "{}"), pieceEvent(0, "b", "g", ""), pieceEvent(1, "", "", rest)
	for name, stream := range map[string][]string{
		"it has an id":                      {first, begun, pieceEvent(1, "c", "", rest)},
		"it has a name":                     {first, begun, pieceEvent(1, "", "g", rest)},
		"its index is too high":             {first, begun, pieceEvent(2, "", "", rest)},
		"its index is too low":              {first, begun, pieceEvent(0, "c", "h", ""), next},
		"it is the first, without an index": {pieceEvent(anyIndex, "", "", rest)},
		"the last call is whole":            {first, pieceEvent(0, "b", "g", "{}"), next},
		"another call is unfinished":        {pieceEvent(0, "a", "f", ""), begun, next},
		"the last call has its own index":   {first, pieceEvent(2, "b", "g", ""), next},
		"the last call repeats an id":       {first, pieceEvent(0, "a", "g", ""), next},
	} {
		a := answer{stream: func(string) {}}
		for _, event := range stream {
			require.NoError(t, a.add([]byte(event)))
		}
		assert.Len(t, a.calls, len(stream), name)
	}
}

// The stream closes the calls a, b and c in that order, and its last event does not repeat them.
func TestCallsOfAResponseKeepTheOrderOfTheirIndexes(t *testing.T) {
	for indexes, want := range map[[3]string]string{
		{"10", "0", "2"}:   "bca",
		{"1", "0", "1"}:    "abc",
		{"2", "1", "null"}: "abc",
		{"2", "1", "-1"}:   "abc",
		{"2", "1", `"x"`}:  "abc",
	} {
		var stream []string
		for i, id := range []string{"a", "b", "c"} {
			item := fmt.Sprintf(`{"type":"function_call","call_id":%q,"name":"f","arguments":"{}"}`, id)
			stream = append(stream, itemEvent(item+`,"output_index":`+indexes[i]))
		}
		stream = append(stream, `{"type":"response.completed","response":{`+ending+`,"output":[]}}`)
		got := newScript(t, Config{API: Responses}, events(stream...)).step().Calls
		require.Len(t, got, 3)
		assert.Equal(t, want, got[0].ID+got[1].ID+got[2].ID, indexes)
	}
}

func TestACallOfAHostedProgramRunsIfItsResponseIsCompleted(t *testing.T) {
	const call = `{"type":"function_call","name":"f","arguments":"{}","status":"in_progress","caller":{"type":"program"}}`
	for status, cutOff := range map[string]bool{"completed": false, "incomplete": true} {
		answer := whole(200, `{"status":"`+status+`","output":[`+call+`,`+callItem+`]}`)
		got := newScript(t, Config{API: Responses}, answer).step().Calls
		require.Len(t, got, 2)
		assert.Equal(t, cutOff, got[0].CutOff, status)
	}
}

func TestAnswersAreJudgedAsByParseCalls(t *testing.T) {
	choice := func(reason, members string) string {
		return `{"finish_reason":"` + reason + `","message":{` + members + `}}`
	}
	second := strings.Replace(choice("stop", readCall), "{", `{"index":1,`, 1)
	for name, choices := range map[string][]string{
		"plain":         {choice("tool_calls", readCall)},
		"length":        {choice("length", readCall)},
		"new reason":    {choice("tired", readCall)},
		"no reason":     {choice("", readCall)},
		"no arguments":  {choice("", strings.Replace(readCall, "{}", "", 1))},
		"pause_turn":    {choice("pause_turn", readCall)},
		"two choices":   {choice("stop", readCall), second},
		"function_call": {choice("function_call", `"function_call":{"name":"f","arguments":"{}"}`)},
		"custom":        {choice("stop", `"tool_calls":[{"id":"a","type":"custom","custom":{"name":"f"}}]`)},
		"tool_use":      {choice("stop", `"content":[{"type":"tool_use","id":"a","name":"f","input":{}}]`)},
	} {
		t.Run(name, func(t *testing.T) {
			body := `{"choices":[` + strings.Join(choices, ",") + `]}`
			var stream []string
			for _, c := range choices {
				stream = append(stream, `{"choices":[`+strings.Replace(c, "message", "delta", 1)+`]}`)
			}
			stream = append(stream, `{"usage":{"completion_tokens":9}}`, endOfStream)
			want, refusal := tool.ParseCalls([]byte(body))
			for _, server := range []http.HandlerFunc{whole(200, body), events(stream...)} {
				s := newScript(t, Config{API: Chat}, server)
				m, err := s.model(t.Context(), s.Request)
				assert.Equal(t, want, m.Calls)
				assert.Len(t, s.sent, 1)
				if refusal != nil {
					assert.ErrorContains(t, err, refusal.Error())
				}
			}
		})
	}
}

func TestEveryFormOfAnEventStreamIsRead(t *testing.T) {
	plain := "data: " + pieceEvent(0, "a", "read", "{}") + "\n\ndata: " + stop + "\n\n"
	twoLines := strings.ReplaceAll(plain, `"delta":`, "\n: comment\ndata:\"delta\":")
	for name, body := range map[string]string{
		"byte order mark":  "\uFEFF" + plain,
		"two lines":        twoLines,
		"CR LF":            strings.ReplaceAll(twoLines, "\n", "\r\n"),
		"CR":               strings.ReplaceAll(twoLines, "\n", "\r"),
		"no blank lines":   strings.ReplaceAll(plain, "\n\n", "\n"),
		"empty event":      "id: 1\ndata:\n\n" + plain,
		"mark before JSON": "\uFEFF" + `{"choices":[{"message":{` + readCall + `}}]}`,
	} {
		assert.Equal(t, readsOnce, newScript(t, Config{API: Chat}, whole(200, body)).step().Calls, name)
	}
}

func TestTheMessagesOfAResponseStayApart(t *testing.T) {
	both := `{"status":"completed","output":[` + comment + `,` + comment + `]}`
	completed := `{"type":"response.completed","response":` + both + `}`
	for _, server := range []http.HandlerFunc{
		whole(200, both),
		events(hiEvent, itemEvent(comment), hiEvent, itemEvent(comment), completed),
		events(hiEvent, itemEvent(comment), completed),
	} {
		m, streamed, err := ask(t, server)
		require.NoError(t, err)
		assert.Equal(t, "Hi\n\nHi", m.Text())
		assert.Equal(t, m.Text(), streamed)
	}
}

func TestNoCallOfAWithdrawnAnswerRuns(t *testing.T) {
	first, second := pieceEvent(0, "a", "f", "{}"), pieceEvent(1, "b", "f", "{}")
	chat := func(last string) http.HandlerFunc { return events(saysHi, first, second, last) }
	endsWith := func(reason, later string) http.HandlerFunc {
		end := func(reason string) string { return `{"choices":[{"finish_reason":"` + reason + `"}]}` }
		return events(saysHi, first, second, end(reason), end(later))
	}
	incomplete := func(reason string) http.HandlerFunc {
		const call = `{"type":"function_call","call_id":"a","name":"f","arguments":"{}"}`
		return whole(200, `{"status":"incomplete","incomplete_details":{"reason":"`+reason+`"},`+
			`"output":[`+call+`,`+call+`]}`)
	}
	for name, c := range map[string]struct {
		server    http.HandlerFunc
		withdrawn bool
	}{
		"filter":            {chat(`{"choices":[{"finish_reason":"content_filter"}]}`), true},
		"filter as error":   {chat(`{"error":{"code":"content_filter","message":"No."}}`), true},
		"filter, Responses": {incomplete("content_filter"), true},
		"limit":             {chat(`{"choices":[{"finish_reason":"length"}]}`), false},
		"other error":       {chat(`{"error":{"code":"timeout","message":"Retry policy exhausted."}}`), false},
		"filter as type":    {chat(`{"error":{"type":"content_filter","message":"No."}}`), true},
		"refusal":           {chat(`{"choices":[{"delta":{"refusal":"No."},"finish_reason":"stop"}]}`), true},
		"limit, Responses":  {incomplete("max_output_tokens"), false},
		"filter, then stop": {endsWith("content_filter", "stop"), true},
		"stop, then filter": {endsWith("stop", "content_filter"), true},
		"limit, then none":  {endsWith("length", ""), false},
		"limit, then stop":  {endsWith("length", "stop"), false},
		"error, then stop":  {endsWith("error", "stop"), false},
		"limit and filter":  {endsWith("length", "content_filter"), true},
	} {
		m, _, err := ask(t, c.server)
		require.NoError(t, err, name)
		require.Len(t, m.Calls, 2, name)
		assert.Equal(t, c.withdrawn, m.Calls[0].CutOff, name)
		assert.True(t, m.Calls[1].CutOff, name)
	}
}

// Some servers fill in a reason before the answer has ended.
func TestALaterReasonReplacesAnUnknownOne(t *testing.T) {
	early, last := `{"choices":[{"finish_reason":"null"}]}`, `{"choices":[{"finish_reason":"tool_calls"}]}`
	m, _, err := ask(t, events(early, pieceEvent(0, "a", "f", "{}"), last))
	require.NoError(t, err)
	require.Len(t, m.Calls, 1)
	assert.False(t, m.Calls[0].CutOff)
}
