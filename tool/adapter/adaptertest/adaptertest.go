// Package adaptertest tests declarations against the unchanged tools of a framework.
package adaptertest

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"regexp"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// Check is [tooltest.Check] for the declarations and tools that host returns for a fresh world.
// It fails with a small message of calls if a tool uses more than it declares.
//
// Give [tooltest.World.Examples] a call for each action of each tool, because the test seldom finds
// the arguments of another action by itself. An action that waits must return at once in the test.
//
// Check also fails for misspelt names: if the rule for a tool names an argument that is not in its
// schema, or if a declaration matches no tool while a tool has no declaration.
//
// ContextFuncs, RootContext and the tools get the context of [tooltest.World.Context]. With
// [tooltest.Directory], calls mix relative and absolute paths, so the test fails if Root has
// another base for relative paths than the tools. Limits, Options and Observer are not tested.
func Check[W any](t testing.TB, world tooltest.World[W], host func(W) (adapter.Config, []adapter.Tool, error)) {
	t.Helper()
	tooltest.Check(t, withValidNames(world), toolsOf(host))
}

// Property is [tooltest.Property] for the declarations and tools that host returns.
func Property[W any](t testing.TB, world tooltest.World[W], host func(W) (adapter.Config, []adapter.Tool, error)) func(*rapid.T) {
	t.Helper()
	return tooltest.Property(t, withValidNames(world), toolsOf(host))
}

func toolsOf[W any](host func(W) (adapter.Config, []adapter.Tool, error)) func(W) ([]*tool.Tool, error) {
	return func(w W) ([]*tool.Tool, error) {
		config, described, err := host(w)
		if err != nil {
			return nil, err
		}
		guard, err := adapter.New(config)
		if err != nil {
			return nil, err
		}
		if err := checkNames(config, described); err != nil {
			return nil, err
		}
		tools := make([]*tool.Tool, len(described))
		for i, d := range described {
			if tools[i], err = convert(guard, config, d); err != nil {
				return nil, err
			}
		}
		return tools, nil
	}
}

var invalid = regexp.MustCompile(`[^A-Za-z0-9_-]`)

// validName returns a name that package tool accepts. MCP allows more.
func validName(name string) string {
	if len(name) <= 64 && !invalid.MatchString(name) {
		return name
	}
	return fmt.Sprintf("%.55s-%08x", invalid.ReplaceAllString(name, "_"), crc32.ChecksumIEEE([]byte(name)))
}

func withValidNames[W any](world tooltest.World[W]) tooltest.World[W] {
	world.Examples = slices.Clone(world.Examples)
	for i, example := range world.Examples {
		world.Examples[i].Name = validName(example.Name)
	}
	return world
}

func convert(guard *adapter.Guard, config adapter.Config, d adapter.Tool) (*tool.Tool, error) {
	if len(d.Parameters) == 0 || string(d.Parameters) == "null" {
		d.Parameters = json.RawMessage(`{"type":"object"}`)
	}
	return tool.New(tool.Spec[json.RawMessage, string]{
		Name: validName(d.Name), Parameters: d.Parameters, Unchecked: true, Run: d.Run,
		ClassifyContext: func(ctx context.Context, arguments json.RawMessage) (plan.Call, error) {
			class, err := guard.ClassifyContext(ctx, adapter.Call{Name: d.Name, Arguments: string(arguments)})
			if class.Exclusive() && needsContext(config, d.Name) {
				return class, err // The guard does not run a call whose look-up has failed.
			}
			return class, nil // After other errors, it runs the call with wider claims.
		},
	})
}

// needsContext reports whether the declaration of a tool can use a ContextFunc or RootContext.
func needsContext(config adapter.Config, name string) bool {
	if config.ContextFuncs[name] != nil {
		return true
	}
	_, hasRule := config.Rules.Find(name)
	return hasRule && config.Funcs[name] == nil && config.RootContext != nil
}
