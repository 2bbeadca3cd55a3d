package tool

import (
	"context"
	"errors"
	"slices"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/internal/canonical"
)

var errChangedByHook = errors.New("a hook has changed its tool or its arguments, which hooks " +
	"cannot do: refuse the call, and tell the model what to call instead")

// A binding is what the body of a call runs with. Hooks get pointers to the Invocation, so the job
// keeps a copy that they cannot reach.
//
// Only the driver writes it, in [job.bindTool], and only until the call is prepared. The asker and
// the runner start after that.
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

// Lookup implements the optional method of [exec.Job]. The lane calls it before it classifies a call
// that has not started, so this is where the call gets its tool.
func (j *job) Lookup(outdated bool) func(context.Context) {
	j.bindTool()
	if j.handOver.isOut() {
		return nil
	}
	missesWork := j.missesOutsideWork()
	return j.call.dueLookup(outdated || missesWork)
}

// bindTool gives the call the tool that has its name now, unless the call has been prepared.
func (j *job) bindTool() {
	keepsTool := j.decision.prepared || j.call.bound.run != nil && lookupTool(j.lane.tools, j.call.Call.Name) == j.call.Tool
	if keepsTool {
		return
	}
	c := *j.call
	c.bind(j.lane.tools, j.lane.pipeline.RepairArguments)
	if c.Tool != j.call.Tool {
		j.setDeadline(&c)
		j.binding = bindingOf(&c)
	}
	j.call = &c
}

// Classify implements [exec.Job].
func (j *job) Classify() plan.Call {
	if j.handOver.isOut() { // it uses what it was handed out with
		return j.call.Class
	}
	class, err := j.call.classify()
	if j.call.bound.lookup == nil {
		err = nil
	}
	before := j.call.Class
	sameClass := class.ConcurrencySafe == before.ConcurrencySafe && class.MakesCalls == before.MakesCalls &&
		slices.Equal(class.Claims, before.Claims)
	if !sameClass || err != nil || j.call.lookupErr != nil { // most answers repeat the last one
		c := *j.call
		c.Class, c.lookupErr = class, err
		j.call = &c
	}
	return class
}
