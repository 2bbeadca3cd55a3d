package tool

import (
	"errors"

	"github.com/keywave-go/keywave/tool/internal/canonical"
)

var errChangedByHook = errors.New("a hook has changed its tool or its arguments, which hooks " +
	"cannot do: refuse the call, and tell the model what to call instead")

// A binding is what the body of a call runs with. Hooks get pointers to the Invocation, so the job
// keeps a copy that they cannot reach.
type binding struct {
	tool      *Tool
	written   string // the arguments of the model
	arguments string // after their repair
}

func bindingOf(c *Invocation) binding {
	b := binding{tool: c.Tool, written: c.Call.Arguments, arguments: c.Call.Arguments}
	if string(c.Arguments) != b.written { // spares a copy of arguments that needed no repair
		b.arguments = string(c.Arguments)
	}
	return b
}

// isUnchanged reports whether c still describes the call that the body would run. Claims and
// approvals were given for that call, so a changed one cannot run in its place.
func (j *job) isUnchanged(c *Invocation) bool {
	if c == nil { // middleware has passed nothing on
		return true
	}
	sameTool := c.Tool == j.binding.tool && c.Call.Name == j.name
	sameWritten := canonical.Equal(c.Call.Arguments, j.binding.written)
	sameBytes := string(c.Arguments) == j.binding.arguments // makes no copy, unlike the next line
	sameArguments := sameBytes || canonical.Equal(string(c.Arguments), j.binding.arguments)
	return sameTool && sameWritten && sameArguments
}
