package checkrules

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/internal/failing"
	"github.com/keywave-go/keywave/tool/rules"
)

// Deleting two entities gives the same result in either order. But the server keeps all entities
// in one file, so concurrent calls lose one of the deletions.
func TestAKeyForEachEntityIsWrong(t *testing.T) {
	command := serverCommand(t)
	declared, err := rules.ReadFile("rules.json")
	require.NoError(t, err)
	declared["delete_entities"] = rules.WritesKey("memory", "entityNames")
	report := failing.Report(t, func(t testing.TB) { checkRules(t, command, declared) })
	t.Log(report)
	assert.Contains(t, report, "order: call 1 together with call 2")
}
