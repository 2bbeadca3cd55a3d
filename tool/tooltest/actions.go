package tooltest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/clip"
)

// actionArguments are the usual names of an argument that selects what a tool does.
var actionArguments = []string{"action", "command", "method", "op", "operation"}

// These bound a list of actions in the log.
const (
	maxActions    = 20
	maxActionName = 40 // bytes
)

// logActions asks for examples of the actions that have none. Variations seldom reach those,
// because each action needs its own arguments.
func logActions(t rapid.TB, tools []*tool.Tool, examples []tool.Call) {
	t.Helper()
	for _, tested := range tools {
		own := callsOf(tested, examples)
		gaps := actionGaps(tested, own)
		if len(gaps) == 0 {
			continue
		}
		advice := "add an example for each action"
		if len(own) == maxExamples {
			advice = fmt.Sprintf("only its first %d examples are used, so test the other actions "+
				"in another Check", maxExamples)
		}
		t.Logf("tooltest: %s has %s: %s", tested.Name, strings.Join(gaps, ", and "), advice)
	}
}

// actionGaps says what a tool's examples lack, for each argument that selects an action.
func actionGaps(tested *tool.Tool, examples []tool.Call) (gaps []string) {
	parameters, _ := decode(string(tested.Parameters)).(schema)
	for _, argument := range actionArguments {
		listed := listedValues(parameters, argument)
		shown := shownValues(examples, argument)
		missing := filter(listed, func(action string) bool { return !slices.Contains(shown, action) })
		mayHaveOthers := len(listed) == 0 && argument != "command" // that would be a shell's
		switch {
		case len(missing) > 0:
			gaps = append(gaps, fmt.Sprintf("no example with the %s %s", argument, quoteActions(missing)))
		case mayHaveOthers && len(shown) == 1:
			gaps = append(gaps, fmt.Sprintf("examples of only one %s, %s", argument, quoteActions(shown)))
		}
	}
	return gaps
}

// listedValues returns the values that a tool's schema lists for an argument.
func listedValues(parameters schema, argument string) (values []string) {
	for _, object := range branches(parameters, parameters) {
		properties, _ := object["properties"].(schema)
		property, _ := properties[argument].(schema)
		for _, s := range branches(parameters, property) {
			values = append(values, scalarsIn(s["enum"])...)
			values = append(values, scalarsIn(s["const"])...)
		}
	}
	return distinct(values)
}

// shownValues returns the values that an argument has in the examples.
func shownValues(examples []tool.Call, argument string) (values []string) {
	for _, example := range examples {
		arguments, _ := decode(example.Arguments).(map[string]any)
		values = append(values, scalarsIn(arguments[argument])...)
	}
	return distinct(values)
}

// branches returns a schema and all those that it refers to or combines, at any depth.
func branches(definitions, s schema) []schema {
	all := []schema{s}
	followed := map[string]bool{} // references can form a cycle
	for i := 0; i < len(all); i++ {
		reference, ok := all[i]["$ref"].(string)
		if ok && !followed[reference] {
			followed[reference] = true
			all = append(all, lookup(definitions, reference))
		}
		for _, keyword := range []string{"anyOf", "oneOf", "allOf"} {
			parts, _ := all[i][keyword].([]any)
			for _, part := range parts {
				branch, _ := part.(schema)
				all = append(all, branch)
			}
		}
	}
	return all
}

func quoteActions(actions []string) string {
	var quoted []string
	for _, action := range first(maxActions, actions) {
		quoted = append(quoted, strconv.Quote(clip.Shorten(action, maxActionName)))
	}
	list := strings.Join(quoted, ", ")
	if len(actions) > maxActions {
		list += fmt.Sprintf(" and %d more", len(actions)-maxActions)
	}
	return list
}
