package kweino_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cloudwego/eino/adk"
	"github.com/cloudwego/eino/adk/filesystem"
	"github.com/cloudwego/eino/adk/prebuilt/deep"
	"github.com/cloudwego/eino/components/model"
	"github.com/cloudwego/eino/schema"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/kweino"
	"github.com/keywave-go/keywave/tool/rules"
)

// A delegator is a model that starts four sub-agents. Each thinks for 30 seconds and makes one edit.
type delegator struct{ model.BaseChatModel }

func (delegator) Generate(_ context.Context, in []*schema.Message, _ ...model.Option) (*schema.Message, error) {
	var calls []adapter.Call
	switch last := in[len(in)-1]; {
	case last.Role == schema.Tool:
	case last.Content == "delegate":
		for _, letter := range []string{"a", "b", "c", "d"} {
			arguments := fmt.Sprintf(`{"subagent_type": "general-purpose", "description": %q}`, letter)
			calls = append(calls, adapter.Call{ID: letter, Name: "task", Arguments: arguments})
		}
	default:
		time.Sleep(30 * time.Second)
		arguments := fmt.Sprintf(`{"file_path": "/notes", "old_string": %q, "new_string": "X"}`, last.Content)
		calls = append(calls, adapter.Call{ID: "edit", Name: "edit_file", Arguments: arguments})
	}
	return assistant(calls), nil
}

// A slowFile is a backend whose edits take a second between reading and writing.
type slowFile struct {
	filesystem.Backend
	content atomic.Value
}

func (f *slowFile) Edit(_ context.Context, r *filesystem.EditRequest) error {
	old := f.content.Load().(string)
	time.Sleep(time.Second)
	f.content.Store(strings.Replace(old, r.OldString, r.NewString, 1))
	return nil
}

func TestDeepAgent(t *testing.T) {
	edit := rules.WritesPath("file_path")
	anywhere := rules.Rule{MakesCalls: true, Writes: []rules.Use{{Default: "."}}}
	for name, tt := range map[string]struct {
		rules rules.Rules
		takes time.Duration
		edits int
	}{
		"control without a guard": {nil, 31 * time.Second, 1},
		"task is undeclared":      {rules.Rules{"edit_file": edit}, 124 * time.Second, 4},
		"task may write any file": {rules.Rules{"edit_file": edit, "task": anywhere}, 124 * time.Second, 4},
		"task makes calls":        {rules.Rules{"edit_file": edit, "task": {MakesCalls: true}}, 34 * time.Second, 4},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, file := t.Context(), new(slowFile)
			file.content.Store("abcd")
			config := &deep.Config{Name: "deep", Description: "deep", ChatModel: delegator{}, Backend: file}
			var opts []adk.AgentRunOption
			if tt.rules != nil {
				guard := must(adapter.New(adapter.Config{
					Rules: tt.rules, Root: rules.Recorded("/"), Options: []exec.Option{exec.StrictNesting()},
				}))
				opts = append(opts, adk.WithCallbacks(kweino.Install(guard, &config.ToolsConfig.ToolsNodeConfig)))
			}
			runner := adk.NewRunner(ctx, adk.RunnerConfig{Agent: must(deep.New(ctx, config))})
			start := time.Now()
			drain(t, runner.Query(ctx, "delegate", opts...))
			require.Equal(t, tt.takes, time.Since(start), name)
			require.Equal(t, tt.edits, strings.Count(file.content.Load().(string), "X"), name)
		})
	}
}
