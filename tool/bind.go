package tool

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/internal/clip"
	"github.com/keywave-go/keywave/tool/internal/rawjson"
	"github.com/keywave-go/keywave/tool/internal/schema"
)

// bind finds the tool of the call and checks the arguments, unless it has done so for the same tool.
func (c *Invocation) bind(tools Tools, repair bool) {
	t := lookupTool(tools, c.Call.Name)
	if t == c.Tool && c.bound.run != nil {
		return
	}
	c.Tool, c.Arguments, c.problems, c.bound = t, nil, nil, boundTool{}
	err := c.readArguments(repair)
	if err == nil && t != nil {
		if c.problems = schema.Violations(t.schemas, c.Arguments); len(c.problems) > 0 {
			return
		}
		decode := func() (boundTool, error) { return t.bind(c.Arguments) }
		if c.bound, err = safely(decode); err != nil && !repair {
			// 2.0 is an integer in a schema, but not in package encoding/json.
			c.Arguments = schema.Repairer{Root: t.shape(), NumbersOnly: true}.Arguments(c.Arguments)
			c.bound, err = safely(decode)
		}
	}
	var misfit *json.UnmarshalTypeError
	if errors.As(err, &misfit) { // such as an integer that is too large
		err = fmt.Errorf("/%s: %s does not fit %v", strings.ReplaceAll(misfit.Field, ".", "/"), misfit.Value, misfit.Type)
		// Since Go 1.27, other errors come wrapped in this one, such as that for bad base64.
		cause := errors.Unwrap(misfit)
		if cause != nil {
			err = fmt.Errorf("%w: %w", err, cause)
		}
	}
	if err != nil {
		c.problems = []string{clip.Shorten(fmt.Sprint(err), 400)}
	}
}

// lookupTool returns the tool with a name, or nil.
func lookupTool(tools Tools, name string) *Tool {
	t, _ := safely(func() (*Tool, error) { return tools.Lookup(name), nil })
	if t != nil && t.bind == nil { // it was not made by New
		return nil
	}
	return t
}

// readArguments sets Arguments, if those of the call are an object.
func (c *Invocation) readArguments(repair bool) error {
	if n := len(c.Call.Arguments); n > maxArguments {
		return fmt.Errorf("the arguments have %d bytes, and the limit is %d MiB: make several calls", n, maxArguments>>20)
	}
	raw := []byte(c.Call.Arguments)
	if strings.TrimSpace(c.Call.Arguments) == "" {
		raw = []byte("{}")
	}
	err := rawjson.Check(raw)
	if err == nil && repair && c.Tool != nil {
		raw = schema.Repairer{Root: c.Tool.shape()}.Arguments(raw)
		err = rawjson.Check(raw) // the limits also hold for what was in strings
	}
	if err != nil {
		return err
	}
	if jsontext.Value(raw).Kind() != '{' {
		return errors.New("the arguments: want an object")
	}
	c.Arguments = raw
	return nil
}

// classify returns how the call may overlap others. With an error, it is exclusive.
func (c *Invocation) classify() (plan.Call, error) {
	switch {
	case c.Tool == nil:
		return plan.Call{}, errors.New("there is no such tool")
	case len(c.problems) > 0:
		return plan.Call{}, fmt.Errorf("invalid arguments: %s", strings.Join(c.problems, "; "))
	case c.bound.classify == nil:
		return plan.Call{MakesCalls: c.Tool.MakesCalls}, nil
	}
	class, err := safely(c.bound.classify)
	if err == nil && class.ConcurrencySafe && class.Exclusive() {
		err = errors.New("a claim has an empty key")
	}
	if err != nil {
		return plan.Call{MakesCalls: c.Tool.MakesCalls}, err
	}
	class.Claims, class.MakesCalls = slices.Clone(class.Claims), class.MakesCalls || c.Tool.MakesCalls
	return class, nil
}

// invalid reports whether the call cannot run as the model has written it.
func (c *Invocation) invalid() bool { return c.bound.run == nil || c.Call.CutOff }

// refusal returns the result of a call that cannot run.
func (c *Invocation) refusal(tools Tools) Result {
	switch {
	case c.Call.CutOff:
		return ended(CutOff, c.Call.Name, nil)
	case c.Tool == nil:
		r := ended(UnknownTool, c.Call.Name, nil)
		r.Content[0].Text += " " + known(tools)
		return r
	case c.lookupErr != nil:
		return ended(NotRun, c.Call.Name, c.lookupErr)
	}
	r, arguments := ended(InvalidArguments, c.Call.Name, nil), c.Call.Arguments
	if c.Arguments != nil {
		arguments = string(c.Arguments)
	}
	r.Content[0].Text += "\n- " + strings.Join(first(10, c.problems), "\n- ") + "\nThe arguments were: " + clip.Shorten(arguments, 1000)
	return r
}

// known names the tools that there are.
func known(t Tools) string {
	tools, _ := safely(func() ([]*Tool, error) { return t.List(), nil })
	if len(tools) == 0 {
		return "There are no tools."
	}
	names := make([]string, len(tools))
	for i, t := range tools {
		names[i] = t.Name
	}
	return "The tools are: " + strings.Join(first(40, names), ", ") + "."
}

// first returns the first n texts, and how many are left out.
func first(n int, texts []string) []string {
	if more := len(texts) - n; more > 0 {
		return append(slices.Clone(texts[:n]), fmt.Sprintf("and %d more", more))
	}
	return texts
}
