package tool_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
)

// Decoders refuse JSON with more than 10,000 levels. A result adds some to those of its value.
func TestResultsCanBeDecodedHoweverDeepTheyAre(t *testing.T) {
	for _, levels := range []int{1000, 8999, 9000, 9001, 9999, 10001} {
		deep := json.RawMessage("[[]," + strings.Repeat("[", levels-1) + strings.Repeat("]", levels))
		s := newSet(t, newTool(t, tool.Spec[none, json.RawMessage]{Name: "t", Run: func(context.Context, none) (json.RawMessage, error) { return deep, nil }}))
		results := run(t, new(tool.Pipeline), s, calls("t")...)
		data, err := json.Marshal(results)
		require.NoError(t, err)
		assert.NoError(t, json.Unmarshal(data, &results), "%d levels", levels)
		assert.Equal(t, levels > 9000, results[0].Code == tool.InvalidOutput, "%d levels", levels)
	}
}

// A provider that stops in the middle of an emoji leaves half of it. The other calls must still run.
func TestInvalidTextInArgumentsCostsOnlyItsCall(t *testing.T) {
	all, err := tool.ParseCalls([]byte(`{"choices":[{"finish_reason":"stop","message":{"tool_calls":[
		{"id":"1","function":{"name":"t","arguments":"{}"}},
		{"id":"2","function":{"name":"t","arguments":"{\"path\":\"\ud83d\"}"}}]}}]}`))
	require.NoError(t, err)
	results := run(t, new(tool.Pipeline), newSet(t, free(t, "t", done)), all...)
	assert.Equal(t, []tool.Code{"", tool.InvalidArguments}, codes(results))
}

type badArguments struct{}

func (*badArguments) UnmarshalJSON([]byte) error { return badError{} }

type badError struct{}

func (badError) Error() string { panic("no text") }

func TestErrorWithoutTextCostsOnlyItsCall(t *testing.T) {
	s := newSet(t, free(t, "good", done), newTool(t, tool.Spec[badArguments, string]{
		Name: "bad", Parameters: json.RawMessage(`{"type":"object"}`), Run: func(context.Context, badArguments) (string, error) { return "", nil },
	}))
	assert.Equal(t, []tool.Code{tool.InvalidArguments, ""}, codes(run(t, new(tool.Pipeline), s, calls("bad", "good")...)))
}

func TestArgumentsCanHaveAThousandLevels(t *testing.T) {
	type filter struct {
		Not *filter `json:"not,omitempty"`
	}
	search := func(context.Context, filter) (string, error) { return "found", nil }
	tools := newSet(t, newTool(t, tool.Spec[filter, string]{Name: "search", Run: search}))
	for levels, want := range map[int]string{1000: "found", 1001: "more than 1000 levels", 20_000: "more than 1000 levels"} {
		arguments := strings.Repeat(`{"not":`, levels-1) + "{}" + strings.Repeat("}", levels-1)
		result := run(t, new(tool.Pipeline), tools, tool.Call{Name: "search", Arguments: arguments})[0]
		assert.Contains(t, result.Text(), want)
	}
}
