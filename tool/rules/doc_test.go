package rules_test

import (
	"encoding/json"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/rules"
)

// documented returns the rules in the package's doc.
func documented(t *testing.T) rules.Rules {
	doc, err := os.ReadFile("doc.go")
	require.NoError(t, err)
	example := regexp.MustCompile(`(?ms)^//\t\{$.*?^//\t\}$`).Find(doc)
	return parse(t, strings.ReplaceAll(string(example), "//\t", ""))
}

func TestTheDocumentedRulesOrderExactlyTheCallsThatShareData(t *testing.T) {
	// Each call lists what such a tool really reads and writes.
	calls := []struct{ tool, arguments, reads, writes string }{
		{"read_file", `{"path": "src/a"}`, "a", ""},
		{"read_multiple_files", `{"paths": ["./src/a", "b"]}`, "a b", ""},
		{"edit_file", `{"path": "src/a"}`, "", "a"},
		{"edit_file", `{"path": "b", "dryRun": false}`, "", "b"},
		{"edit_file", `{"path": "b", "dryRun": true}`, "b", ""},
		{"copy_file", `{"from": "src/a", "to": "b"}`, "a", "b"},
		{"search_files", `{"path": "src"}`, "a", ""},
		{"search_files", `{}`, "a b", ""},
		{"fetch", `{"url": "https://example.com/"}`, "page", ""},
		{"get_task", `{"id": "7"}`, "task7", ""},
		{"update_task", `{"id": 7}`, "", "task7"},
		{"update_task", `{"id": "8"}`, "", "task8"},
		{"list_tasks", `{}`, "task7 task8", ""},
		{"a_tool_without_a_rule", `{}`, "", "a b page task7 task8"},
	}
	example := documented(t)
	root, err := keys.OpenRoot(t.TempDir())
	require.NoError(t, err)
	defer root.Close()
	classes := make([]plan.Call, len(calls))
	var tried []string
	for i, c := range calls {
		classes[i], _ = example.Classify(c.tool, root)(json.RawMessage(c.arguments))
		tried = append(tried, c.tool)
	}
	for name := range example {
		assert.Contains(t, tried, name)
	}

	share := func(a, b string) bool {
		return slices.ContainsFunc(strings.Fields(a), func(thing string) bool {
			return slices.Contains(strings.Fields(b), thing)
		})
	}
	for i, a := range calls {
		for j, b := range calls {
			want := share(a.writes, b.reads+" "+b.writes) || share(b.writes, a.reads)
			assert.Equal(t, want, plan.Conflict(classes[i], classes[j]), "%v and %v", a, b)
		}
	}
}

func TestAVeryLongNumericIDClaimsWhatTheDocSays(t *testing.T) {
	example := documented(t)
	assert.Equal(t, "write task/9007199254740991", said(example, "", "update_task", `{"id": 9007199254740991}`))
	assert.Equal(t, "write task/9007199254740992", said(example, "", "update_task", `{"id": "9007199254740992"}`))

	class, err := example.Classify("update_task", nil)(json.RawMessage(`{"id": 9007199254740992}`))
	assert.Error(t, err)
	assert.True(t, class.Exclusive())
	assert.Equal(t, plan.WritesTree("task"), example.Widest("update_task"))
}

func TestTheMCPManualsRulesForTasksKeepReadsAndWritesApart(t *testing.T) {
	page, err := os.ReadFile("../../harness/cmd/keywave/MCP-RULES.md")
	require.NoError(t, err)
	blocks := regexp.MustCompile("(?s)```jsonc\n(.*?)```").FindAllStringSubmatch(string(page), 2)
	require.Len(t, blocks, 2)
	declared := parse(t, blocks[0][1])
	call := func(tool, id string) plan.Call {
		class, err := declared.Classify(tool, nil)(json.RawMessage(`{"id": ` + id + `}`))
		require.NoError(t, err)
		return class
	}
	assertReadsWait := func() {
		assert.False(t, plan.Conflict(call("get_task", "1"), call("list_tasks", "1")))
		for _, other := range []string{"get_task", "list_tasks", "delete_task", "update_task"} {
			assert.True(t, plan.Conflict(call("update_task", "1"), call(other, "1")), other)
		}
	}
	assertReadsWait()
	assert.True(t, plan.Conflict(call("update_task", "1"), call("update_task", "2")))

	maps.Copy(declared, parse(t, blocks[1][1])) // the narrower rule
	assertReadsWait()
	assert.False(t, plan.Conflict(call("update_task", "1"), call("update_task", "2")))
}

func TestTheMCPManualsListOfRulesClaimsWhatItsCommentsSay(t *testing.T) {
	page, err := os.ReadFile("../../harness/cmd/keywave/MCP-RULES.md")
	require.NoError(t, err)
	block := regexp.MustCompile("(?s)What a rule can say\\s+```jsonc\n(.*?)```").FindSubmatch(page)
	require.NotNil(t, block)
	declared := parse(t, string(block[1]))
	var tried []string
	for _, tt := range []struct{ tool, arguments, want string }{
		{"show_note", `{"file": "a"}`, "read file/w/a/..."},
		{"save_note", `{"file": "a"}`, "write file/w/a/..."},
		{"save_note", `{"file": "a", "dryRun": true}`, "read file/w/a/..."},
		{"search", `{"dir": "src"}`, "read file/w/src/..."},
		{"search", `{}`, "read file/w/..."},
		{"query", `{}`, "write file/w/data.db/..."},
		{"patch", `{"input": "*** Update File: a.go"}`, "write file/w/a.go/..."},
		{"fetch", `{"link": "https://example.com/a"}`, "read url/example.com/a"},
		{"list_*", `{}`, "read tasks/..."},
		{"get_task", `{"id": 7}`, "read tasks/7"},
		{"get_time", `{}`, "free"},
		{"stop_job", `{}`, "free"},
		{"reset", `{}`, "exclusive"},
	} {
		assert.Equal(t, tt.want, said(declared, "/w", tt.tool, tt.arguments), tt.tool)
		tried = append(tried, tt.tool)
	}
	assert.Subset(t, tried, slices.Collect(maps.Keys(declared)))
	assert.True(t, declared["stop_job"].Immediate)
}

func TestTheRulesOnTheFirstMCPPageClaimWhatItSays(t *testing.T) {
	page, err := os.ReadFile("../../harness/cmd/keywave/MCP.md")
	require.NoError(t, err)
	block := regexp.MustCompile("(?s)```jsonc\n(.*?)```").FindSubmatch(page)
	require.NotNil(t, block)
	example := parse(t, string(block[1]))
	for name, want := range map[string]string{
		"insert-many": "write db/orders", "update-many": "write db/orders", "aggregate-db": "exclusive",
	} {
		assert.Equal(t, want, said(example, "", name, `{"collection": "orders"}`))
	}

	var remedies []string
	for _, cell := range regexp.MustCompile("\\| `({.*})`").FindAllSubmatch(page, -1) {
		declared := parse(t, string(cell[1]))
		for name := range declared {
			assert.Equal(t, name == "stop_job", declared[name].Immediate)
			remedies = append(remedies, said(declared, "", name, `{"id": 7}`))
		}
	}
	assert.Equal(t, []string{"write tasks/7", "write tasks/...", "exclusive", "exclusive", "free"}, remedies)
}

func TestTheRulesForASlowToolHoldUpNothingAndKeepWritesApart(t *testing.T) {
	page, err := os.ReadFile("../../harness/cmd/keywave/MCP-FAILURES.md")
	require.NoError(t, err)
	block := regexp.MustCompile("(?s)```jsonc\n(.*?)```").FindSubmatch(page)
	require.NotNil(t, block)
	example := parse(t, string(block[1]))
	for name, want := range map[string]string{
		"search_web": "free", "get_task": "read tasks/...", "get_next_id": "write tasks/...", "export": "write tasks/...",
	} {
		assert.Equal(t, want, said(example, "", name, `{}`))
	}
}
