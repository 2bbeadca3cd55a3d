package owntype

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/failing"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// An editor is a host whose dispatcher keeps an undo stack, of which its edit tool knows nothing.
type editor struct {
	root        *keys.Root
	claimsStack bool

	mu    sync.Mutex
	stack []backup
}

type backup struct{ name, text string }

// run is all that the dispatcher does while a call holds its claims.
func (e *editor) run(ctx context.Context, t Tool, args json.RawMessage) (string, error) {
	if t.Name == "edit" {
		text, err := e.read(ctx, args)
		if err != nil {
			return "", err
		}
		e.mu.Lock()
		e.stack = append(e.stack, backup{parse(args).Name, text})
		e.mu.Unlock()
	}
	return t.Run(ctx, args)
}

func (e *editor) tools() []Tool {
	return []Tool{{
		Name:   "read",
		Schema: nameSchema,
		Claims: func(args json.RawMessage) plan.Call { return orAlone(e.root.Reads(parse(args).Name)) },
		Run:    e.read,
	}, {
		Name:   "edit",
		Schema: nameAndTextSchema,
		Claims: func(args json.RawMessage) plan.Call {
			file := orAlone(e.root.Writes(parse(args).Name))
			if !e.claimsStack {
				return file
			}
			return plan.Join(file, plan.Writes("undo"))
		},
		Run: func(_ context.Context, args json.RawMessage) (string, error) {
			in := parse(args)
			return "edited", e.root.WriteFile(in.Name, []byte(in.Text), 0o600)
		},
	}, {
		Name:   "undo",
		Schema: `{"type":"object"}`,
		Claims: func(json.RawMessage) plan.Call { return plan.Call{} },
		Run:    e.undo,
	}}
}

func (e *editor) read(_ context.Context, args json.RawMessage) (string, error) {
	text, err := e.root.ReadFile(parse(args).Name)
	return string(text), err
}

func (e *editor) undo(context.Context, json.RawMessage) (string, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.stack) == 0 {
		return "", errors.New("there is nothing to undo")
	}
	last := e.stack[len(e.stack)-1]
	e.stack = e.stack[:len(e.stack)-1]
	return "restored " + last.name, e.root.WriteFile(last.name, []byte(last.text), 0o600)
}

func orAlone(claims plan.Call, err error) plan.Call {
	if err != nil {
		return plan.Call{}
	}
	return claims
}

var project = fstest.MapFS{"a": {Data: []byte("one")}, "b": {Data: []byte("two")}}

func checkEditor(t testing.TB, claimsStack bool) {
	var host *editor // of the current world: the test has only one at a time
	world := tooltest.Directory(project)
	digestOfFiles := world.Digest
	world.Digest = func(root *keys.Root) (string, error) {
		files, err := digestOfFiles(root)
		return fmt.Sprintf("%s\nundo: %q", files, host.stack), err
	}
	world.Examples = []tool.Call{
		{Name: "read", Arguments: `{"name":"a"}`},
		{Name: "edit", Arguments: `{"name":"b","text":"new"}`},
		{Name: "undo", Arguments: `{}`},
	}
	tooltest.Check(t, world, func(root *keys.Root) ([]*tool.Tool, error) {
		host = &editor{root: root, claimsStack: claimsStack}
		return wrap(host.run, host.tools()...)
	})
}

func TestAnUndoStackWithItsKeyPasses(t *testing.T) { checkEditor(t, true) }

// The report shows the stack. Do not follow its proposal, which is a claim on the other file: the
// test cannot know of a resource that no tool names.
func TestAnUndoStackWithoutItsKeyIsFound(t *testing.T) {
	report := failing.Report(t, func(t testing.TB) { checkEditor(t, false) })
	assert.Regexp(t, `(?s)claims too little.*undo: `, report)
}
