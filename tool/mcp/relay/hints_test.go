package relay

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/mcp/internal/link"
)

const (
	click     = "browser_click"
	waitFor   = "browser_wait_for"
	snapshot  = "browser_snapshot"
	highlight = "browser_highlight"
	poll      = "wait_for_build"
)

func hinted(names ...string) string {
	var tools []string
	for _, name := range names {
		tools = append(tools, fmt.Sprintf(`{"name":%q,"annotations":{"readOnlyHint":true}}`, name))
	}
	return `"tools":[` + strings.Join(tools, ",") + `]`
}

func browser(t *testing.T, rules string) Config {
	return Config{Command: []string{"npx", "@playwright/mcp"}, Rules: parseRules(t, rules)}
}

func inBrowser(t *testing.T, rules string, test func(w *world)) {
	inWorld(t, browser(t, rules), func(w *world) {
		w.client.say(ask(0, "tools/list"))
		w.server.say(answer(0, hinted(waitFor, snapshot, highlight, poll)))
		w.server.got()
		w.client.got()
		test(w)
	})
}

func TestWhichHintedCallsReachTheServerTogether(t *testing.T) {
	for _, tt := range []struct {
		name, rules string
		waves       [][]string
	}{
		{"a snapshot after a wait", `{}`, [][]string{{click}, {waitFor}, {snapshot, snapshot}}},
		{"waits after reads", `{}`, [][]string{{snapshot, snapshot}, {waitFor}, {waitFor}}},
		{"polls", `{}`, [][]string{{poll, poll, snapshot}}},
		{"a stop tool", `{}`, [][]string{{waitFor, "browser_close"}}},
		{"a rule adds a tool", `{"browser_highlight": {}}`, [][]string{{highlight}, {snapshot}}},
		{"a rule removes one", `{"browser_wait_for": {"reads": [{"key": "jobs"}]}}`, [][]string{{waitFor, waitFor, snapshot}}},
		{"a read with a rule", `{"count": {"reads": [{"key": "jobs"}]}}`, [][]string{{snapshot}, {waitFor}, {"count", snapshot}}},
		{"a free tool", `{"time": {"free": true}}`, [][]string{{waitFor, "time"}}},
		{"a rule for all", `{"*": {"reads": [{"key": "page"}]}}`, [][]string{{waitFor, waitFor, snapshot}}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			inBrowser(t, tt.rules, func(w *world) {
				calls, answers := map[int][]string{}, map[int][]string{}
				for wave, names := range tt.waves {
					for i, name := range names {
						id := 10*wave + i
						calls[wave] = append(calls[wave], toolCall(id, name))
						answers[wave] = append(answers[wave], answer(id))
					}
					w.client.say(calls[wave]...)
				}
				for wave := range tt.waves {
					w.serverGets(calls[wave]...)
					w.server.say(answers[wave]...)
				}
			})
		})
	}
}

func TestAnOrderedReadIsAPlainReadToOtherClients(t *testing.T) {
	other := openClaims(t, browser(t, `{}`))
	inBrowser(t, `{}`, func(w *world) {
		otherWaits := func(name string, hint bool) bool {
			lease, err := w.domain.Enqueue(exec.Request{Call: other.Tool(name, hint).Classify(nil).Call})
			require.NoError(w, err)
			defer lease.Release()
			_, blocked := lease.Blocked()
			return blocked
		}
		w.client.say(toolCall(1, waitFor))
		assert.False(w, otherWaits(snapshot, true))
		assert.True(w, otherWaits(click, false))

		w.server.say(answer(1, needsInput))
		w.client.say(withParams(toolCall(2, waitFor), `"inputResponses":{"q":{}}`))
		assert.False(w, otherWaits(snapshot, true), "after a repeat")
		assert.True(w, otherWaits(click, false), "after a repeat")
	})
}

func TestACancelledOrderedReadHoldsNothing(t *testing.T) {
	inBrowser(t, `{}`, func(w *world) {
		w.client.say(toolCall(1, waitFor), toolCall(2, snapshot), toolCall(3, waitFor), toolCall(4, snapshot))
		w.serverGets(toolCall(1, waitFor))
		w.client.say(cancel(1))
		w.serverGets(cancel(1), toolCall(2, snapshot))
		w.client.say(cancel(3))
		w.serverGets(toolCall(4, snapshot))
	})
}

func TestTheNoticeOfAWaitNamesTheToolAndNoHash(t *testing.T) {
	for _, tt := range []struct{ first, second, reason string }{
		{waitFor, snapshot, "order"},
		{snapshot, waitFor, "order"},
		{"restart", waitFor, "order"},
		{click, waitFor, "exclusive"},
		{"restart", "status", "write server/7"},
	} {
		const rules = `{"restart": {"writes": [{"key": "server", "of": "id"}]}, "status": {"reads": [{"key": "server", "of": "id"}]}}`
		inBrowser(t, rules, func(w *world) {
			w.client.say(toolCall(1, tt.first, `"id":7`), withParams(toolCall(2, tt.second, `"id":7`), `"_meta":{"progressToken":7}`))
			time.Sleep(time.Second)
			notices := w.client.got()
			require.Len(w, notices, 1)
			want := fmt.Sprintf("waits for call 1 (%s): %s", tt.reason, tt.first)
			assert.Equal(w, want, link.Member[string]([]byte(notices[0]), "params", "message"))
		})
	}
}

func TestExplainShowsWhichReadsAreOrdered(t *testing.T) {
	config := browser(t, `{"connect": {"reads": [{"key": "jobs"}]}}`)
	tools := link.Tools([]byte("{" + hinted(waitFor, poll, "connect") + "}"))
	assert.Equal(t, []Explanation{
		{waitFor, "keeps its place among reads", `readOnlyHint, but "wait" in its name`},
		{poll, "overlaps other reads", "readOnlyHint"},
		{"connect", "reads jobs", "your rule"},
	}, config.explain(openClaims(t, config), tools))
}
