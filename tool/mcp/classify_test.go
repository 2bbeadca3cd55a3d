package mcp_test

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/rules"
)

// startAs connects to a script, whose calls are classified as those of the described server.
func startAs(t *testing.T, server mcp.Server, toolNames ...string) (*tool.Set, *mcp.Client) {
	s := &script{call: func(c *scripted, id, _ json.RawMessage) { c.answer(id, "done") }}
	for _, name := range toolNames {
		s.tools = append(s.tools, definition(name))
	}
	server.Name, server.Transport = "s", s.transport
	tools, client, err := start(t, server)
	require.NoError(t, err)
	return tools, client
}

func classOf(t *testing.T, tools tool.Tools, name, path string) plan.Call {
	classes, errs := tool.Classify(tools, []tool.Call{callWithPath(name, path)})
	require.NoError(t, errs[0])
	return classes[0]
}

func callWithPath(name, path string) tool.Call {
	return tool.Call{Name: "s__" + name, Arguments: fmt.Sprintf(`{"path":%q}`, path)}
}

func writesRule(use rules.Use) rules.Rules {
	return rules.Rules{"write_file": {Writes: []rules.Use{use}}}
}

func TestAParentNeedsOnlyTheDeclaredClaims(t *testing.T) {
	dir, elsewhere := t.TempDir(), t.TempDir()
	root, err := keys.OpenRoot(dir)
	require.NoError(t, err)
	defer root.Close()
	writesDir, err := root.Writes(".")
	require.NoError(t, err)
	for name, tt := range map[string]struct {
		server mcp.Server
		parent plan.Call
	}{
		"a key":      {mcp.Server{Command: "x", Rules: writesRule(rules.Use{Key: "tasks"})}, plan.WritesTree("tasks")},
		"free":       {mcp.Server{Command: "x", Rules: rules.Rules{"*": {Free: true}}}, plan.Free()},
		"isolated":   {mcp.Server{Command: "x", Isolated: true}, plan.WritesTree("mcp/s")},
		"a path":     {mcp.Server{Command: "x", Args: []string{elsewhere}, Dir: dir, Rules: writesRule(rules.Use{Path: "path"})}, writesDir},
		"filesystem": {mcp.Server{Command: "mcp-server-filesystem", Args: []string{dir, elsewhere}}, writesDir},
	} {
		tools, _ := startAs(t, tt.server, "write_file")
		parent, err := tool.New(tool.Spec[struct{}, string]{
			Name:     "parent",
			Classify: func(struct{}) (plan.Call, error) { return tt.parent, nil },
			Run: func(ctx context.Context, _ struct{}) (string, error) {
				results, err := tool.Run(ctx, tools, []tool.Call{callWithPath("write_file", "f")})
				return results[0].Text(), err
			},
		})
		require.NoError(t, err)
		require.NoError(t, tools.Swap(nil, parent))
		results, err := tool.Run(t.Context(), tools, []tool.Call{{Name: "parent"}}, exec.In(exec.NewDomain()))
		require.NoError(t, err)
		assert.Equal(t, "done", results[0].Text(), name)
	}
}

func TestRelativePathsMeetAbsoluteOnes(t *testing.T) {
	dir := t.TempDir()
	filesystem := mcp.KnownRules("mcp-server-filesystem")
	for _, scope := range []mcp.Scope{"", mcp.ScopeMachine} {
		for _, tt := range []struct {
			server   mcp.Server
			overlaps bool // with a call on another file, whatever the scope is
		}{
			{mcp.Server{Command: "mcp-server-filesystem", Args: []string{dir, t.TempDir()}}, true},
			{mcp.Server{Command: "x", Args: []string{dir}, Rules: writesRule(rules.Use{Path: "path"})}, false},
			{mcp.Server{Command: "x", Args: []string{"--root=" + dir}, Rules: filesystem}, false},
			{mcp.Server{Command: "sh", Args: []string{"-c", "npx @modelcontextprotocol/server-filesystem@latest " + dir}}, false},
		} {
			tt.server.Scope = scope
			tools, _ := startAs(t, tt.server, "write_file")
			relative := classOf(t, tools, "write_file", "f")
			absolute := classOf(t, tools, "write_file", filepath.Join(dir, "f"))
			assert.True(t, plan.Conflict(relative, absolute), tt.server.Args)
			if tt.overlaps {
				assert.False(t, plan.Conflict(relative, classOf(t, tools, "write_file", "g")))
			}
		}
	}
}

func TestTheScopeAppliesToAnIsolatedServer(t *testing.T) {
	for scope, shared := range map[mcp.Scope]bool{mcp.ScopeMachine: true, mcp.ScopeDirectory: false, mcp.ScopeClient: false} {
		one, _ := startAs(t, mcp.Server{Command: "x", Dir: t.TempDir(), Isolated: true, Scope: scope}, "click")
		two, _ := startAs(t, mcp.Server{Command: "x", Dir: t.TempDir(), Isolated: true, Scope: scope}, "click")
		assert.Equal(t, shared, plan.Conflict(classOf(t, one, "click", ""), classOf(t, two, "click", "")), scope)
	}
}

func TestAStopToolKeepsItsPlaceInAMessage(t *testing.T) {
	server := mcp.Server{Command: "playwright-mcp", Isolated: true, Scope: mcp.ScopeMachine}
	tools, client := startAs(t, server, "browser_click", "browser_close")
	assert.True(t, plan.Conflict(classOf(t, tools, "browser_click", ""), classOf(t, tools, "browser_close", "")))
	assert.Equal(t, plan.Free(), client.Claims("s__browser_close", nil))
}

// Earlier releases of keywave mcp --config hold only these keys.
func TestAToolWithoutARuleMeetsClientsThatLackTheServersKey(t *testing.T) {
	server := mcp.Server{Command: "x", Scope: mcp.ScopeMachine, Rules: writesRule(rules.Use{Key: "tasks"})}
	_, client := startAs(t, server, "reset")
	assert.True(t, plan.Conflict(client.Claims("s__reset", nil), plan.Reads("tasks/7")))
	server.Isolated = true
	_, client = startAs(t, server, "reset")
	assert.True(t, plan.Conflict(client.Claims("s__reset", nil), plan.ReadsTree("mcp/s")))
}
