package adaptertest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/rules"
)

// checkNames finds misspelt names. They make calls run alone, so no result would show them.
func checkNames(c adapter.Config, tools []adapter.Tool) error {
	unused := slices.Concat(slices.Sorted(maps.Keys(c.Rules)), slices.Sorted(maps.Keys(c.Funcs)),
		slices.Sorted(maps.Keys(c.ContextFuncs)))
	var undeclared []string
	for _, t := range tools {
		unused = slices.DeleteFunc(unused, func(name string) bool {
			_, matches := rules.Rules{name: {}}.Find(t.Name)
			return matches
		})
		if c.Funcs[t.Name] != nil || c.ContextFuncs[t.Name] != nil {
			continue
		}
		if _, ok := c.Rules.Find(t.Name); !ok {
			undeclared = append(undeclared, t.Name)
		}
		if err := checkArguments(c.Rules[t.Name], t); err != nil { // a pattern need not fit all its tools
			return err
		}
	}
	if len(unused) > 0 && len(undeclared) > 0 { // a test may leave out tools, and a host declarations
		return fmt.Errorf("the declarations %q match no tool, and the tools %q have none: "+
			"correct the names, or give tools that must run alone the empty rule {}", unused, undeclared)
	}
	return nil
}

func checkArguments(r rules.Rule, t adapter.Tool) error {
	var schema struct{ Properties map[string]json.RawMessage }
	if json.Unmarshal(t.Parameters, &schema) != nil || len(schema.Properties) == 0 {
		return nil // the schema does not list them
	}
	arguments := slices.Sorted(maps.Keys(r.ReadsIf))
	for _, u := range slices.Concat(r.Reads, r.Writes) {
		arguments = append(arguments, cmp.Or(u.Path, u.Patch, u.URL, u.Of))
	}
	listed := func(name string) bool { return schema.Properties[name] != nil }
	for _, names := range arguments {
		if names != "" && !slices.ContainsFunc(strings.Split(names, "|"), listed) {
			return fmt.Errorf("the rule for %q names the argument %q, but the tool has only %q",
				t.Name, names, slices.Sorted(maps.Keys(schema.Properties)))
		}
	}
	return nil
}
