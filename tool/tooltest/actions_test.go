package tooltest_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// withEditor returns a world with these arguments as the examples of a tool named editor.
func withEditor(examples ...string) tooltest.World[*notes] {
	w := world
	for _, arguments := range examples {
		w.Examples = append(w.Examples, tool.Call{Name: "editor", Arguments: arguments})
	}
	return w
}

// logOfActions returns what the log says about the actions of a tool that does nothing.
func logOfActions(t *testing.T, members string, examples ...string) string {
	editor, err := tool.New(tool.Spec[json.RawMessage, string]{
		Name: "editor", Parameters: json.RawMessage(`{"type":"object",` + members + `}`), Unchecked: true,
		Run: func(context.Context, json.RawMessage) (string, error) { return "done", nil },
	})
	w, log := withEditor(examples...), &testLog{TB: t}
	w.Pairs = -1
	tooltest.Check(log, w, func(*notes) ([]*tool.Tool, error) { return []*tool.Tool{editor}, err })
	return strings.Join(regexp.MustCompile(`tooltest: editor has .*`).FindAllString(log.text, -1), "\n")
}

func TestTheLogNamesActionsWithoutAnExample(t *testing.T) {
	const view, create, insert = `{"command": "view"}`, `{"command": "create"}`, `{"command": "insert"}`
	for _, members := range []string{
		`"properties":{"command":{"enum":["view","create","insert",null]}}`,
		`"properties":{"command":{"anyOf":[{"type":"null"},{"oneOf":[{"const":"view"},{"const":"create"},{"const":"insert"}]}]}}`,
		`"properties":{"command":{"allOf":[{"$ref":"#/$defs/c"}]}},"$defs":{"c":{"enum":["view","create","insert"]}}`,
		`"oneOf":[{"properties":{"command":{"enum":["view","create"]}}},{"$ref":"#/$defs/i"}],
			"$defs":{"i":{"properties":{"command":{"enum":["create","insert"]}}}}`,
		`"properties":{"command":{"$ref":"#/$defs/c"}},"$defs":{"c":{"enum":["view","create","insert"],"allOf":[{"$ref":"#/$defs/c"}]}}`,
	} {
		assert.Equal(t, `tooltest: editor has no example with the command "create", "insert": add an example for each action`,
			logOfActions(t, members, view), members)
		assert.Empty(t, logOfActions(t, members, view, create, insert), members)
	}
}

func TestTheLogAsksForActionsThatTheSchemaDoesNotList(t *testing.T) {
	const members = `"properties":{"op":{"type":"string"},"command":{"type":"string"},"colour":{"enum":["red","blue"]}}`
	assert.Contains(t, logOfActions(t, members, `{"op":"get"}`, `{"op":"get","colour":"red"}`), `only one op, "get": add`)
	assert.Empty(t, logOfActions(t, members, `{"op":"get"}`, `{"op":"put"}`))
	assert.Empty(t, logOfActions(t, members, `{"command":"ls"}`))
	assert.Empty(t, logOfActions(t, `"properties":{"op":{"const":"get"}}`, `{"op":"get"}`))
}

func TestAToolGetsOneShortLineAboutItsActions(t *testing.T) {
	var actions, examples []string
	for i := range 50 {
		actions = append(actions, fmt.Sprintf("%d\n%s", i, strings.Repeat("é", 100)))
		examples = append(examples, fmt.Sprintf(`{"action":%q,"method":"GET"}`, actions[i]))
	}
	log := logOfActions(t, fmt.Sprintf(`"properties":{"action":{"enum":%s}}`, mustJSON(actions)), examples...)
	assert.Regexp(t, `^.* the action "20\\né.* and 10 more, and .* one method, "GET": only its first 20 examples .*$`, log)
	assert.Less(t, len(log), 1200)
}

func TestAnExampleOfAnActionFindsItsWrongClaim(t *testing.T) {
	type edit struct {
		Command string `json:"command" jsonschema:"enum=view,enum=insert"`
		Name    string `json:"name"`
		Line    int    `json:"line,omitempty"`
		Text    string `json:"text,omitempty"`
	}
	onlyReads := func(n *notes) ([]*tool.Tool, error) {
		editor, err := tool.New(tool.Spec[edit, string]{
			Name:     "editor",
			Classify: func(in edit) (plan.Call, error) { return plan.Reads(path.Clean(in.Name)), nil },
			Run: func(_ context.Context, in edit) (string, error) {
				if in.Command == "insert" {
					if in.Line != 731 {
						return "", errors.New("no such line")
					}
					n.set(in.Name, in.Text)
				}
				return n.get(in.Name), nil
			},
		})
		return []*tool.Tool{editor}, err
	}
	const view, insert = `{"command":"view","name":"a"}`, `{"command":"insert","name":"a","line":731,"text":"new"}`
	log := &testLog{TB: t}
	tooltest.Check(log, withEditor(view), onlyReads)
	assert.Contains(t, log.text, `no example with the command "insert"`)
	assert.Contains(t, failureOf(t, withEditor(view, insert), onlyReads), "claims too little")
}
