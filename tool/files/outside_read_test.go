package files_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/files"
	"github.com/keywave-go/keywave/tool/keys"
)

func TestAReadOutsideTheRootFailsWithoutClaims(t *testing.T) {
	root, err := keys.OpenRoot(t.TempDir())
	require.NoError(t, err)
	defer root.Close()
	all, err := files.New(root)
	require.NoError(t, err)
	tools, err := tool.NewSet(all...)
	require.NoError(t, err)

	for _, path := range []string{"../logs", "~/logs", filepath.ToSlash(t.TempDir())} {
		calls := []tool.Call{
			{Name: "read", Arguments: fmt.Sprintf(`{"path":%q}`, path)},
			{Name: "list", Arguments: fmt.Sprintf(`{"path":%q}`, path)},
			{Name: "grep", Arguments: fmt.Sprintf(`{"path":%q,"pattern":"a"}`, path)},
			{Name: "glob", Arguments: fmt.Sprintf(`{"path":%q,"pattern":%q}`, path, filepath.ToSlash(root.Name())+"/*")},
			{Name: "glob", Arguments: fmt.Sprintf(`{"pattern":%q}`, path+"/*")},
		}
		classes, _ := tool.Classify(tools, calls)
		results, err := tool.Run(t.Context(), tools, calls)
		require.NoError(t, err)
		for i, call := range calls {
			assert.Equal(t, plan.Free(), classes[i], call)
			assert.True(t, results[i].IsError, call)
			assert.Contains(t, results[i].Text(), "the root", call)
			_, err := files.NewWorkspace(root).Preview(t.Context(), &tool.Invocation{Call: call, Arguments: []byte(call.Arguments)})
			assert.ErrorContains(t, err, "the root", call)
		}
	}
}
