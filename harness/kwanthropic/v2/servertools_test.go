package kwanthropic_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func TestAServerToolIsSentOnlyWhileItCanBePaired(t *testing.T) {
	c := &claude{t: t}
	send := func(reply string, messages ...session.Message) session.Message {
		c.replies = []string{reply}
		answer, err := c.model(plain)(t.Context(), harness.Request{Messages: messages, Stream: func(string) {}})
		require.NoError(t, err)
		return answer
	}
	user := session.Message{Role: session.RoleUser, Content: tool.Text("Go.").Content}
	results := session.Message{Role: session.RoleTool, Results: []session.CallResult{{ID: "a", Content: ok().Content}}}
	failure := session.CallResult{ID: "a", IsError: true, Content: []tool.Block{png("error")}}
	failed := session.Message{Role: session.RoleTool, Results: []session.CallResult{failure}}
	searching := send(says("tool_use", search, use("a", "read")), user)
	cutOff := send(says("max_tokens", use("a", "read"), search), user)
	answered := send(says("end_turn", found, text("Done.")), user, searching, results)

	for name, tt := range map[string]struct {
		messages []session.Message
		blocks   int
	}{
		"only results follow": {[]session.Message{user, searching, results}, 1},
		"the user writes":     {[]session.Message{user, searching, results, user}, 0},
		"a file follows":      {[]session.Message{user, searching, failed}, 0},
		"it was cut off":      {[]session.Message{user, cutOff, results}, 0},
		"the result has come": {[]session.Message{user, searching, results, answered, user}, 2},
		"the call is gone":    {[]session.Message{user, answered, user}, 0},
	} {
		send(done, tt.messages...)
		assert.Equal(t, tt.blocks, strings.Count(c.last(), `"web_search`), name)
	}
}
