package mcp_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/mcp"
)

func TestTheNameInTheSetTurnsAToolOffButNeverOn(t *testing.T) {
	offered := func(file, config string) []string {
		servers, _, err := mcp.ReadConfigIn(project(t, file, config))
		require.NoError(t, err)
		servers[0].Transport = (&script{tools: []any{definition("read"), definition("wipe/all")}}).transport
		tools, _, err := start(t, servers...)
		require.NoError(t, err)
		return names(tools)
	}
	const server = `{"my db": {"command": "x"}}`
	both := offered("mcp.json", server)
	require.Len(t, both, 2)
	require.Regexp(t, "^my_db__wipe_all_[0-9a-f]{8}$", both[1])
	read, wipe := both[:1], `"`+both[1]+`"`

	inEntry := func(list string) []string { return offered("mcp.json", `{"my db": {"command": "x", `+list+`}}`) }
	for _, list := range []string{"disabledTools", "excludeTools", "disabled_tools"} {
		assert.Equal(t, read, inEntry(`"`+list+`": [`+wipe+`]`), list)
	}
	assert.Equal(t, read, inEntry(`"disabledTools": ["my_db__w*"]`))
	assert.Equal(t, both, inEntry(`"disabledTools": ["m*", "other__read"]`))
	assert.Equal(t, both, inEntry(`"disabledTools": ["*__*", "?????__read"]`), "these mean names at the server")
	assert.Empty(t, inEntry(`"includeTools": ["my_db__read"]`))

	for _, list := range []string{`"permissions": {"deny": [%s]}`, `"tools": {"exclude": [%s]}`, `"excludeTools": [%s]`} {
		assert.Equal(t, read, offered("mcp.json", `{"mcpServers": `+server+`, `+fmt.Sprintf(list, wipe)+`}`), list)
	}
	openCode := func(tools string) []string {
		return offered("opencode.json", `{"mcp": `+server+`, "tools": {`+tools+`}}`)
	}
	assert.Equal(t, read, openCode(wipe+`: false`))
	assert.Equal(t, read, openCode(`"my_db__*": false, "my_db__read": true`))
	assert.Equal(t, read, openCode(`"my_db__*": false, "my_db_read": true`))
	assert.Empty(t, openCode(`"*": false, "my_db__read": true`))
}
