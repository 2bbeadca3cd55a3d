package sdks

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func callChunk(chunkID string, index int, arguments string) string {
	const format = `{"id":%q,"choices":[{"delta":{"tool_calls":[` +
		`{"index":%d,"id":"c%[2]d","type":"function","function":{"name":"draw","arguments":%q}}]}}]}`
	return fmt.Sprintf(format, chunkID, index, arguments)
}

// chatWith runs the loop on a message. It returns what has run, and the arguments in the next request.
func chatWith(t *testing.T, chunks ...string) (ran, sentBack []string, err error) {
	p := providers["chat"]
	tools, drawn := drawing(t)
	chunks = append(chunks, `{"choices":[{"delta":{},"finish_reason":"tool_calls"}]}`)
	url, requests := serve(t, eventStream(chunks), eventStream(p.answer))
	if _, err := p.stream(t.Context(), url, tools, ignore); err != nil {
		return *drawn, nil, err
	}
	var request struct {
		Messages []struct {
			Calls []struct{ Function struct{ Arguments string } } `json:"tool_calls"`
		}
	}
	require.NoError(t, json.Unmarshal([]byte((*requests)[1]), &request))
	for _, call := range request.Messages[1].Calls {
		sentBack = append(sentBack, call.Function.Arguments)
	}
	return *drawn, sentBack, nil
}

const drawCat, drawDog = ` { "text" : "<cat>" }`, `{"text":"dog"}`

func TestTheChatLoopLosesNoCall(t *testing.T) {
	for name, chunks := range map[string][]string{
		"from 1":     {callChunk("", 1, drawCat), callChunk("", 2, drawDog)},
		"a gap":      {callChunk("", 0, drawCat), callChunk("", 3, drawDog)},
		"another ID": {callChunk("a", 0, drawCat), callChunk("b", 1, drawDog)},
		"no ID":      {callChunk("a", 0, drawCat), callChunk("", 1, drawDog)},
	} {
		ran, sentBack, err := chatWith(t, chunks...)
		require.NoError(t, err, name)
		assert.Equal(t, []string{"<cat>", "dog"}, ran, name)
		assert.Equal(t, []string{drawCat, drawDog}, sentBack, name)
	}
}

func TestAChatCallThatCannotBeReadIsAnError(t *testing.T) {
	second := func(members string) string {
		return `{"choices":[{"delta":{"tool_calls":[{"index":1,` + members + `}]}}]}`
	}
	for chunk, want := range map[string]string{
		callChunk("", 200, drawDog):             `"index":200`,
		second(`"type":"function"`):             "no name",
		second(`"id":"d"`):                      "no name",
		second(`"function":{"arguments":"{}"}`): "no name",
	} {
		ran, _, err := chatWith(t, callChunk("", 0, drawCat), chunk)
		assert.ErrorContains(t, err, want)
		assert.Empty(t, ran)
	}
}

func TestBrokenArgumentsNeitherRunNorGoBack(t *testing.T) {
	for _, broken := range []string{`{"text":"ca`, `[]`, `"{}"`, `{}{}`} {
		ran, sentBack, err := chatWith(t, callChunk("", 0, broken), callChunk("", 1, drawDog))
		require.NoError(t, err)
		assert.Equal(t, []string{"dog"}, ran, broken)
		assert.Equal(t, []string{"{}", drawDog}, sentBack, broken)
	}
}

func TestMissingArgumentsGoBackAsAnObject(t *testing.T) {
	const onlyName = `{"choices":[{"delta":{"tool_calls":[{"type":"function","function":{"name":"draw"}}]}}]}`
	_, sentBack, err := chatWith(t, onlyName, callChunk("", 1, "null"))
	require.NoError(t, err)
	assert.Equal(t, []string{"{}", "{}"}, sentBack)
}

func TestACallWithOnlyANameIsNoGap(t *testing.T) {
	ran, _, err := chatWith(t, `{"choices":[{"delta":{"tool_calls":[{"function":{"name":"draw"}}]}}]}`)
	require.NoError(t, err)
	assert.Len(t, ran, 1)
}
