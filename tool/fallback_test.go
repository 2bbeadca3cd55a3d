package tool_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
)

// In a message without a reason for its end, a call without arguments counts as cut off. If a
// fallback has removed that call, no other call may be marked in its place.
func TestACallAfterAFallbackIsNotCutOffForOneBeforeIt(t *testing.T) {
	calls, err := tool.ParseCalls([]byte(`{"role":"assistant","content":[
		{"type":"function","id":"a","function":{"name":"send","arguments":""}},
		{"type":"fallback"},
		{"type":"tool_use","id":"b","name":"send","input":{"to":"ann"}}]}`))
	require.NoError(t, err)
	assert.Equal(t, []tool.Call{{ID: "b", Name: "send", Arguments: `{"to":"ann"}`}}, calls)
}
