package openai

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/go-json-experiment/json/jsontext"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// cutCall streams a call whose argument is written as on the wire, with a | for each cut.
func cutCall(text string) (stream []string) {
	for piece := range strings.SplitSeq(`{\"q\":\"`+text+`\"}`, "|") {
		stream = append(stream, strings.Replace(pieceEvent(0, "x", "write", "PIECE"), "PIECE", piece, 1))
	}
	return stream
}

func TestACharacterThatIsCutArrivesWholeOrItsCallDoesNotRun(t *testing.T) {
	for text, want := range map[string][]string{
		`a\ud83c|\udf89b`:               {"a🎉b"},
		`|\uD83C||\uDF89\ud83c|\udf89|`: {"🎉🎉"},
		`\\ud83c|\\udf89`:               {"🎉"},
		`a\ud83c|b`:                     nil,
		`a\ud83cb`:                      nil,
		`\\\ud83c|b`:                    nil,
		`a|\udf89b`:                     nil,
	} {
		var got []string
		write, err := tool.New(tool.Spec[json.RawMessage, string]{
			Name: "write", Parameters: json.RawMessage(`{"type":"object"}`), Unchecked: true,
			Run: func(_ context.Context, arguments json.RawMessage) (string, error) {
				var in struct{ Q string }
				err := json.Unmarshal(arguments, &in)
				got = append(got, in.Q)
				return "ok", err
			},
		})
		require.NoError(t, err)
		tools, err := tool.NewSet(write)
		require.NoError(t, err)
		done := events(`{"choices":[{"delta":{"content":"Done."},"finish_reason":"stop"}]}`)
		s := newScript(t, Config{API: Chat}, events(append(cutCall(text), stop)...), done)
		agent, err := harness.New(t.Context(), session.OpenMemory(), harness.Config{Model: s.model, Tools: tools})
		require.NoError(t, err)
		_, err = agent.Ask(t.Context(), "Go.")
		require.NoError(t, err)
		assert.Equal(t, want, got, text)
		assert.Equal(t, want == nil, strings.Contains(s.sent[1], `"arguments":"{}"`), s.sent[1])
	}
}

func TestTheEchoOfACallWithACutCharacterIsDropped(t *testing.T) {
	stream := append(cutCall(`\ud83c|\udf89`), pieceEvent(1, "x", "write", `{"q":"🎉"}`), stop)
	assert.Len(t, newScript(t, Config{API: Chat}, events(stream...)).step().Calls, 1)
}

func TestALoneHalfInAResponseIsNotReplaced(t *testing.T) {
	body := strings.Replace(response, `"arguments":"{}"`, `"arguments":"{\"q\":\"a\ud83cb\"}"`, 1)
	calls := newScript(t, Config{API: Responses}, whole(200, body)).step().Calls
	require.Len(t, calls, 1)
	assert.Contains(t, calls[0].Arguments, `a\ud83cb`)
	assert.False(t, jsontext.Value(calls[0].Arguments).IsValid(), "only valid arguments run")
}
