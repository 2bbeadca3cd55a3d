package relay

import (
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/mcp/internal/link"
)

func TestExplain(t *testing.T) {
	config := noRules()
	config.Rules = parseRules(t, `{"get": {"reads": [{"key": "task", "of": "idd"}]}, "gone": {}}`)
	synctest.Test(t, func(t *testing.T) {
		server := newPeer()
		go func() {
			<-server.heard
			fmt.Fprintf(server.says, "a banner\n%s\n", answer(1))
			assert.Contains(t, <-server.heard+<-server.heard, "tools/list")
			fmt.Fprintln(server.says, answer(2, toolList, `"nextCursor":"more"`))
			assert.Contains(t, <-server.heard, `"cursor":"more"`)
			fmt.Fprintln(server.says, answer(3, `"tools":[{"name":"get","inputSchema":{"properties":{"id":{}}}}]`))
		}()
		var warning string
		config.Warn = func(s string) { warning += s }
		tools, err := listTools(t.Context(), server)
		require.NoError(t, err)
		assert.Equal(t, []Explanation{
			{"look", "overlaps other reads", "readOnlyHint"},
			{"put", "runs alone in this server", "no rule and no readOnlyHint"},
			{"get", "reads task <idd>", "your rule, but the tool has no argument idd"},
		}, config.explain(openClaims(t, config), tools))
		assert.Equal(t, `there is a rule for "gone", but the server has no such tool`, warning)

		_, err = listTools(t.Context(), newPeer())
		assert.ErrorContains(t, err, "has not listed its tools within 2m")
	})
}

func TestExplainEndsAListThatDoesNot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newPeer()
		go func() {
			for line := range server.heard {
				if id := link.Member[int]([]byte(line), "id"); id > 0 {
					fmt.Fprintln(server.says, answer(id, toolList, `"nextCursor":"more"`))
				}
			}
		}()
		tools, err := listTools(t.Context(), server)
		assert.ErrorIs(t, err, link.ErrEndlessList)
		assert.Len(t, tools, 2)
		synctest.Wait()
		close(server.heard)
	})
}

func TestExplainShowsTheClaimsOfASubAgent(t *testing.T) {
	declared := parseRules(t, `{"task": {"makesCalls": true}, "work": {"makesCalls": true, "writes": [{"path": "dir"}]}}`)
	assert.Equal(t, "uses nothing that others use", describe(declared["task"]))
	assert.Equal(t, "writes <dir>", describe(declared["work"]))
}
