package bench

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/bench/transcript"
	"github.com/keywave-go/keywave/tool/rules"
)

// replayInTurn replays calls of a second each that ran one by one, each on a file of its own.
func replayInTurn(declared rules.Rules, tools ...string) (*Report, string) {
	var calls []string
	for i, name := range tools {
		calls = append(calls, fmt.Sprint(name, " ", i, " ", i, " ", i+1))
	}
	m := message("1", calls...)
	for _, c := range m.Calls {
		c.Arrived = begin
	}
	r := ReplayWith(slices.Values([]*transcript.Message{m}), 8, 0, declared)
	return r, strings.Join(r.Summary(), "\n")
}

func TestUnknownToolsGetNoVerdict(t *testing.T) {
	_, summary := replayInTurn(nil, "cancel", "cancel", "read")
	assert.NotContains(t, summary, "no gain")
	assert.Contains(t, summary, "no rule fits them: cancel. keywave may be faster")

	_, summary = replayInTurn(rules.Rules{"cancel": rules.WritesKey("orders", "id")}, "cancel", "cancel")
	assert.NotContains(t, summary, "no gain")
	assert.Contains(t, summary, "cancel (its rule does not fit: the argument id is missing)")

	_, summary = replayInTurn(nil, strings.Fields("a b c d e f g")...)
	assert.Contains(t, summary, ": a, b, c, d, e, and others.")

	_, summary = replayInTurn(rules.Rules{"cancel": {}}, "cancel", "cancel")
	assert.Contains(t, summary, "no gain", "the empty rule says that the calls must run alone")
}

func TestRulesFitTheNamesInLogs(t *testing.T) {
	each, all := rules.WritesKey("orders", "filePath"), rules.WritesKey("orders", "")
	for _, tt := range []struct {
		tool     string
		declared rules.Rules
		overlap  bool
	}{
		{"cancel_order", rules.Rules{"cancel_order": each}, true},
		{"mcp__shop__cancel_order", rules.Rules{"cancel_order": each, "*": all}, true},
		{"mcp__shop__cancel_order", rules.Rules{"cancel_*": each}, true},
		{"mcp__shop__cancel_order", rules.Rules{"mcp__shop__*": each}, true},
		{"mcp__shop__cancel_order", rules.Rules{"*": each}, true},
		{"mcp__shop__bulk_cancel_order", rules.Rules{"cancel_order": each}, false},
		{"shop_cancel_order", rules.Rules{"cancel_order": each, "order": all}, true},
		{"shop_cancel_order", rules.Rules{"cancel_*": each}, false},
		{"shop-cancel_order", rules.Rules{"cancel_order": each}, true},
		{"edit", rules.Rules{"*": all, "e*": all}, true},
		{"edit", rules.Rules{"edit": all}, false},
		{"bash", rules.Rules{"*": each}, false},
		{"bash", rules.Rules{"bash": each}, true},
	} {
		r, _ := replayInTurn(tt.declared, tt.tool, tt.tool)
		assert.Equal(t, tt.overlap, r.Waits.Keyed == time.Second, "%s with %v", tt.tool, tt.declared)
	}
}
