package owntype

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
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

func TestAnUndoStackWithoutItsKeyIsFound(t *testing.T) {
	report := failing.Report(t, func(t testing.TB) { checkEditor(t, false) })
	assert.Regexp(t, `(?s)claims too little.*undo: `, report)
}

// A slowCall waits before it runs.
type slowCall struct {
	tool  Tool
	name  string
	delay time.Duration
}

func (c slowCall) args() json.RawMessage {
	return fmt.Appendf(nil, `{"name":%q,"text":"new"}`, c.name)
}

func newEditor(t *testing.T, claimsStack bool) (e *editor, read, edit, undo Tool) {
	world := tooltest.Directory(project)
	root, err := world.New()
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, world.Close(root)) })
	e = &editor{root: root, claimsStack: claimsStack}
	tools := e.tools()
	return e, tools[0], tools[1], tools[2]
}

func (e *editor) dispatch(ctx context.Context, domain exec.Domain, answer func(slowCall, string, error), calls ...slowCall) error {
	claims := func(c slowCall) plan.Call { return c.tool.Claims(c.args()) }
	approve := func(context.Context, slowCall) error { return nil }
	run := func(ctx context.Context, c slowCall) (string, error) {
		time.Sleep(c.delay)
		return e.run(ctx, c.tool, c.args())
	}
	return exec.EachApproved(ctx, calls, claims, approve, run, answer, exec.In(domain))
}

func TestUndoTakesBackTheLastEditOnlyWithTheKey(t *testing.T) {
	for claimsStack, want := range map[bool]string{true: "restored b", false: "restored a"} {
		for _, agents := range []int{1, 2} {
			e, _, edit, undo := newEditor(t, claimsStack)
			synctest.Test(t, func(t *testing.T) {
				domain, last := exec.NewDomain(), ""
				calls := []slowCall{{edit, "a", time.Minute}, {edit, "b", 0}, {tool: undo}}
				if agents == 2 { // the other agent is stopped, but its edit does not notice
					ctx, cancel := context.WithTimeout(t.Context(), time.Second)
					defer cancel()
					go e.dispatch(ctx, domain, func(slowCall, string, error) {}, calls[0])
					synctest.Wait()
					calls = calls[1:]
				}
				require.NoError(t, e.dispatch(t.Context(), domain, func(_ slowCall, text string, _ error) { last = text }, calls...))
				assert.Equal(t, want, last)
			})
		}
	}
}

func TestAnswerCanSeeALaterEdit(t *testing.T) {
	e, read, edit, _ := newEditor(t, true)
	synctest.Test(t, func(t *testing.T) {
		var seen []string
		answer := func(c slowCall, inRun string, _ error) {
			inAnswer, _ := e.read(t.Context(), c.args())
			seen = append(seen, inRun+" "+inAnswer)
		}
		calls := []slowCall{{read, "b", time.Second}, {read, "a", 0}, {edit, "a", 0}}
		require.NoError(t, e.dispatch(t.Context(), exec.NewDomain(), answer, calls...))
		assert.Equal(t, []string{"two two", "one new", "edited new"}, seen)
	})
}
