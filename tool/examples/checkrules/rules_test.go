// This test checks rules.json against the reference MCP server for memory, on a temporary file:
//
//	npm install --prefix /tmp/memory @modelcontextprotocol/server-memory@2026.8.31
//	MEMORY_SERVER=/tmp/memory/node_modules/.bin/mcp-server-memory go test -v
//
// For another server, copy this file, and change the command, the state and the examples.
package checkrules

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/rules"
	"github.com/keywave-go/keywave/tool/tooltest"
)

const freshState = `{"type":"entity","name":"api","entityType":"service","observations":["public"]}
{"type":"entity","name":"billing","entityType":"service","observations":["slow"]}
{"type":"entity","name":"mail","entityType":"service","observations":[]}
{"type":"relation","from":"api","to":"billing","relationType":"calls"}`

// The name of each tool begins with that of its server.
var examples = []tool.Call{
	{Name: "memory__read_graph"},
	{Name: "memory__search_nodes", Arguments: `{"query":"slow"}`},
	{Name: "memory__open_nodes", Arguments: `{"names":["api"]}`},
	{Name: "memory__create_entities", Arguments: `{"entities":[{"name":"cache","entityType":"service","observations":[]}]}`},
	{Name: "memory__create_relations", Arguments: `{"relations":[{"from":"api","to":"mail","relationType":"calls"}]}`},
	{Name: "memory__add_observations", Arguments: `{"observations":[{"entityName":"mail","contents":["new"]}]}`},
	{Name: "memory__delete_observations", Arguments: `{"deletions":[{"entityName":"api","observations":["public"]}]}`},
	{Name: "memory__delete_relations", Arguments: `{"relations":[{"from":"api","to":"billing","relationType":"calls"}]}`},
	{Name: "memory__delete_entities", Arguments: `{"entityNames":["mail"]}`},
}

func TestRules(t *testing.T) {
	declared, err := rules.ReadFile("rules.json")
	require.NoError(t, err)
	checkRules(t, serverCommand(t), declared)
}

func serverCommand(t *testing.T) string {
	command := os.Getenv("MEMORY_SERVER")
	if command == "" {
		t.Skip("set MEMORY_SERVER to the command of @modelcontextprotocol/server-memory")
	}
	return command
}

func checkRules(t testing.TB, command string, declared rules.Rules) {
	file := filepath.Join(t.TempDir(), "memory.jsonl")
	var tools tool.Set
	client := mcp.Connect(&tools, mcp.Server{
		Name:    "memory",
		Command: command,
		Env:     map[string]string{"MEMORY_FILE_PATH": file},
		Rules:   declared,
	})
	defer client.Close()
	require.NoError(t, client.Ready(t.Context()))

	// This server reads its file for each call, so writing the file makes a fresh world.
	tooltest.Check(t, tooltest.World[string]{
		New: func() (string, error) { return file, os.WriteFile(file, []byte(freshState), 0o600) },
		Digest: func(file string) (string, error) {
			state, err := os.ReadFile(file)
			return string(state), err
		},
		Examples: examples,
	}, func(string) ([]*tool.Tool, error) { return tools.List(), nil })
}
