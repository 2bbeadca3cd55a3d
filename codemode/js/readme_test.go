package js_test

import (
	"context"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/codemode"
	"github.com/keywave-go/keywave/codemode/js"
	"github.com/keywave-go/keywave/tool"
)

// This file runs the recipes in the README of package codemode, which begins with program_test.go.

func TestTheFirstProgramPrintsItsSum(t *testing.T) {
	r, w, err := os.Pipe()
	require.NoError(t, err)
	defer r.Close()
	stdout := os.Stdout
	os.Stdout = w
	main()
	os.Stdout = stdout
	w.Close()
	printed, err := io.ReadAll(r)
	require.NoError(t, err)
	assert.Equal(t, "5\n", string(printed))
}

func TestFiltersHideToolsFromAUserAndFromDirectCalls(t *testing.T) {
	named := func(name string) *tool.Tool {
		made, err := tool.New(tool.Spec[struct{}, string]{
			Name: name,
			Run:  func(context.Context, struct{}) (string, error) { return "ran", nil },
		})
		require.NoError(t, err)
		return made
	}
	for _, user := range []struct{ isManager bool }{{true}, {false}} {
		all, err := tool.NewSet(named("refund"))
		require.NoError(t, err)
		tools := tool.Filter(all, func(t *tool.Tool) bool { return t.Name != "refund" || user.isManager })
		view, err := codemode.New(tools, js.New(), codemode.Options{Direct: true})
		check(err)
		offered := tool.Filter(view, func(t *tool.Tool) bool {
			return t.Name == "run_code" || t.Name == "refund" || t.External
		})

		require.NoError(t, all.Swap(nil, named("added_later")))
		list := offered.List()
		description := list[len(list)-1].Description
		assert.Contains(t, description, "added_later")
		assert.Equal(t, user.isManager, strings.Contains(description, "refund"))

		results, err := tool.Run(t.Context(), offered, []tool.Call{
			{Name: "refund"},
			{Name: "run_code", Arguments: `{"description": "refund", "code": "return tools.refund({})"}`},
			{Name: "added_later"},
		})
		require.NoError(t, err)
		assert.Equal(t, !user.isManager, results[0].IsError)
		assert.Equal(t, !user.isManager, results[1].IsError)
		assert.True(t, results[2].IsError)
	}
}
