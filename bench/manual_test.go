package bench_test

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/rules"
)

func TestThePagesRulesKeepTheCallsOfAnOrderApart(t *testing.T) {
	page, err := os.ReadFile("README.md")
	require.NoError(t, err)
	file, err := os.ReadFile("testdata/rules.json")
	require.NoError(t, err)
	require.Contains(t, string(page), "```json\n"+string(file)+"```")

	declared, err := rules.Parse(file)
	require.NoError(t, err)
	call := func(tool, id string) plan.Call {
		class, err := declared.Classify(tool, nil)(json.RawMessage(`{"id": ` + id + `}`))
		require.NoError(t, err)
		return class
	}
	for _, change := range []string{"change_address", "ship_order"} {
		for other := range declared {
			assert.True(t, plan.Conflict(call(change, "1"), call(other, "1")), other)
			assert.Equal(t, other == "list_orders", plan.Conflict(call(change, "1"), call(other, "2")), other)
		}
	}
	assert.False(t, plan.Conflict(call("get_order", "1"), call("list_orders", "1")))
}
