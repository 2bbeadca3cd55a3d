package codemode_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/codemode"
	"github.com/keywave-go/keywave/tool"
)

func names(t tool.Tools) (names []string) {
	for _, one := range t.List() {
		names = append(names, one.Name)
	}
	return names
}

func TestView(t *testing.T) {
	tools := newJournal().tools(t)
	for direct, want := range map[bool][]string{false: {"run_code"}, true: {"edit", "fail", "read", "run_code", "shell"}} {
		view := newView(t, tools, codemode.Options{Direct: direct})
		assert.Equal(t, want, names(view))
		results, err := tool.Run(t.Context(), view, []tool.Call{{Name: "read", Arguments: `{"path":"a"}`}, program(t, `return Object.keys(tools)`)})
		require.NoError(t, err)
		assert.Equal(t, `["edit","fail","read","shell"]`, results[1].Text())
		if direct {
			assert.Equal(t, "a", results[0].Text())
		} else {
			assert.Equal(t, "read was not run: there is no such tool. Nothing was done. The tools are: run_code.", results[0].Text())
		}
	}
}

// The view hides another tool with the name run_code, and programs can call neither.
func TestRunCodeIsReserved(t *testing.T) {
	tools := newSet(t, newTool(t, tool.Spec[file, string]{Name: codemode.Name, Run: func(context.Context, file) (string, error) { panic("never") }}))
	view := newView(t, tools, codemode.Options{Direct: true})
	assert.Equal(t, []string{"run_code"}, names(view))
	assert.Contains(t, run(t, new(tool.Pipeline), tools, codemode.Options{Direct: true}, `await tools.run_code({code: "", description: ""})`).Text(), `there is no tool "run_code"`)
}

func TestChangedToolsAreVisible(t *testing.T) {
	tools := newJournal().tools(t)
	view := newView(t, tools, codemode.Options{})
	assert.Contains(t, view.List()[0].Description, "shell(")
	require.NoError(t, tools.Swap([]string{"shell"}))
	assert.NotContains(t, view.List()[0].Description, "shell(")
	results, err := tool.Run(t.Context(), view, []tool.Call{program(t, `return Object.keys(tools)`)})
	require.NoError(t, err)
	assert.Equal(t, `["edit","fail","read"]`, results[0].Text())
}

func TestAnExternalToolIsOfferedToTheModelAndToPrograms(t *testing.T) {
	tools := newJournal().tools(t)
	require.NoError(t, tools.Swap(nil, newTool(t, tool.Spec[file, string]{Name: "print", External: true})))
	view := newView(t, tools, codemode.Options{})
	assert.Equal(t, []string{"print", "run_code"}, names(view))

	browser := &tool.Pipeline{Approve: func(context.Context, tool.Question) (tool.Answer, error) {
		return tool.Answer{Result: new(tool.Text("printed"))}, nil
	}}
	results, err := browser.Run(t.Context(), view, []tool.Call{{Name: "print"}, program(t, `return await tools.print({})`)})
	require.NoError(t, err)
	assert.Equal(t, "printed", results[0].Text())
	assert.Equal(t, "printed", results[1].Text())
}
