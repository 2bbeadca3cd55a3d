// Package owntype shows how a host with its own tool type tests its declarations.
package owntype

import (
	"context"
	"encoding/json"
	"fmt"
	"path"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/failing"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// A Tool is the host's own tool type.
type Tool struct {
	Name   string
	Schema string
	Claims func(args json.RawMessage) plan.Call
	Run    func(ctx context.Context, args json.RawMessage) (string, error)
}

// A runFunc runs a tool as the dispatcher does, with its checks and records.
type runFunc func(ctx context.Context, t Tool, args json.RawMessage) (string, error)

func wrap(run runFunc, own ...Tool) ([]*tool.Tool, error) {
	var tools []*tool.Tool
	for _, t := range own {
		wrapped, err := tool.New(tool.Spec[json.RawMessage, string]{
			Name:       t.Name,
			Parameters: json.RawMessage(t.Schema),
			Classify:   func(args json.RawMessage) (plan.Call, error) { return t.Claims(args), nil },
			Run:        func(ctx context.Context, args json.RawMessage) (string, error) { return run(ctx, t, args) },
		})
		if err != nil {
			return nil, err
		}
		tools = append(tools, wrapped)
	}
	return tools, nil
}

// runPlain is for a dispatcher that adds nothing to its tools. The one in records_test.go does.
func runPlain(ctx context.Context, t Tool, args json.RawMessage) (string, error) {
	return t.Run(ctx, args)
}

var world = tooltest.World[*notes]{
	New:    func() (*notes, error) { return &notes{texts: map[string]string{"a": "one", "b": "two"}}, nil },
	Digest: func(n *notes) (string, error) { return fmt.Sprint(n.texts), nil },
	Examples: []tool.Call{
		{Name: "read", Arguments: `{"name":"a"}`},
		{Name: "append", Arguments: `{"name":"b","text":"more"}`},
	},
}

func TestDeclarations(t *testing.T) {
	tooltest.Check(t, world, func(n *notes) ([]*tool.Tool, error) { return wrap(runPlain, n.tools(path.Clean)...) })
}

// Without path.Clean, a and ./a are one note with two keys.
func TestAWrongDeclarationIsFound(t *testing.T) {
	asWritten := func(name string) string { return name }
	report := failing.Report(t, func(t testing.TB) {
		tooltest.Check(t, world, func(n *notes) ([]*tool.Tool, error) { return wrap(runPlain, n.tools(asWritten)...) })
	})
	assert.Contains(t, report, "claims too little")
}

// Notes have names like files.
type notes struct {
	mu    sync.Mutex
	texts map[string]string
}

type arguments struct{ Name, Text string }

const (
	nameSchema        = `{"type":"object","properties":{"name":{"type":"string"}},"required":["name"]}`
	nameAndTextSchema = `{"type":"object","properties":{"name":{"type":"string"},"text":{"type":"string"}},
		"required":["name","text"]}`
)

func parse(args json.RawMessage) (in arguments) {
	_ = json.Unmarshal(args, &in) // the schema has checked them
	return in
}

// tools returns the host's tools, which claim the key that keyOf gives for the name of a note.
func (n *notes) tools(keyOf func(name string) string) []Tool {
	return []Tool{{
		Name:   "read",
		Schema: nameSchema,
		Claims: func(args json.RawMessage) plan.Call { return plan.Reads(keyOf(parse(args).Name)) },
		Run: func(_ context.Context, args json.RawMessage) (string, error) {
			n.mu.Lock()
			defer n.mu.Unlock()
			return n.texts[path.Clean(parse(args).Name)], nil
		},
	}, {
		Name:   "append",
		Schema: nameAndTextSchema,
		Claims: func(args json.RawMessage) plan.Call { return plan.Writes(keyOf(parse(args).Name)) },
		Run: func(_ context.Context, args json.RawMessage) (string, error) {
			in := parse(args)
			n.mu.Lock()
			defer n.mu.Unlock()
			n.texts[path.Clean(in.Name)] += in.Text
			return "done", nil
		},
	}}
}
