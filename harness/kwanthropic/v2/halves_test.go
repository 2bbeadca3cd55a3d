package kwanthropic_test

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/oddtools"
	"github.com/keywave-go/keywave/tool"
)

// cutAnswer streams a call whose argument is written as on the wire, with a | for each cut.
func cutAnswer(reason, kind, text string) string {
	delta := event(object{"type": "content_block_delta", "index": 0, "delta": object{"type": "input_json_delta", "partial_json": "PIECE"}})
	var deltas string
	for piece := range strings.SplitSeq(`{\"q\":\"`+text+`\"}`, "|") {
		deltas += strings.Replace(delta, "PIECE", piece, 1)
	}
	call := object{"type": kind, "id": "s", "name": "write", "input": "PIECE"}
	return strings.Replace(says(reason, call), delta, deltas, 1)
}

// withoutLoneHalves returns a model whose test fails if a request has half an emoji, which the API
// refuses. The decoder of the mock would hide that.
func (c *claude) withoutLoneHalves() harness.Model {
	check := func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		assert.NoError(c.t, err)
		rest := strings.NewReplacer(`\\`, "", `\ud83c\udf89`, "").Replace(string(body))
		assert.NotContains(c.t, rest, `\ud`)
		r.Body = io.NopCloser(bytes.NewReader(body))
		c.ServeHTTP(w, r)
	}
	return newModel(oddtools.URL, oddtools.Client(http.HandlerFunc(check)), plain)
}

func TestACharacterThatIsCutArrivesWholeOrItsCallDoesNotRun(t *testing.T) {
	for text, want := range map[string][]string{
		`a\ud83c|\udf89\u00e9`:          {"a🎉é"},
		`|\ud83c||\udf89\ud83c|\udf89|`: {"🎉🎉"},
		`\\ud83c|\\udf89`:               {"🎉"},
		"\xf0\x9f|\x8e\x89":             {"🎉"},
		`a\ud83c|b`:                     nil,
		`a\ud83cb`:                      nil,
		`\\\ud83c|b`:                    nil,
		`a|\udf89b`:                     nil,
	} {
		var got []string
		run := func(_ context.Context, in query) (string, error) {
			got = append(got, in.Q)
			return "ok", nil
		}
		write, err := tool.New(tool.Spec[query, string]{Name: "write", Run: run})
		require.NoError(t, err)
		tools, err := tool.NewSet(write)
		require.NoError(t, err)
		c := &claude{t: t, replies: []string{cutAnswer("tool_use", "tool_use", text), done}}
		mustAsk(t, newLog(t), c.withoutLoneHalves(), tools)
		assert.Equal(t, want, got, text)
		assert.Equal(t, want == nil, strings.Contains(c.last(), "its arguments are invalid"), text)
	}
}

func TestBlocksThatAreSentBackHaveNoLoneHalf(t *testing.T) {
	for _, kind := range []string{"tool_use", "server_tool_use", "mcp_tool_use"} {
		c := &claude{t: t, replies: []string{cutAnswer("pause_turn", kind, `\ud83c|\udf89\ud83c|b`), done}}
		log, model := newLog(t), c.withoutLoneHalves()
		mustAsk(t, log, model, toolsOf(t, ok))
		assert.Contains(t, c.last(), "🎉\uFFFDb", kind)
		mustAsk(t, log, model, toolsOf(t, ok))
	}
}
