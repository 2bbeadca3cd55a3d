package bench

import (
	"cmp"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/bench/transcript"
	"github.com/keywave-go/keywave/plan"
)

// addPrograms counts the programs of Codex in a message, and looks for an overlap of their MCP calls.
// If the calls outside the programs already have a mistake, it adds none, so that the message counts
// only once.
func (r *Report) addPrograms(m *transcript.Message, tools *recordedTools, outside verdict, keep int) {
	r.countPrograms(m)
	var known []programCall
	for _, c := range m.InPrograms {
		class, unfit := tools.classify(m, c)
		switch {
		case unfit != nil:
			r.noteWithoutRule([]Call{{Name: c.Name, unfit: unfit}}, keep)
			r.uncheckedMCPTools = withName(r.uncheckedMCPTools, withReason(c.Name, unfit))
		case class.Exclusive():
			r.uncheckedMCPTools = withName(r.uncheckedMCPTools, c.Name+emptyRuleHint)
		case hasRun(c):
			known = append(known, programCall{c, class})
		}
	}
	a, b, hasOverlap := firstOverlap(known)
	if !hasOverlap || outside.mistake != "" {
		return
	}
	claim, _, _ := shared(a.class, b.class)
	var v verdict
	v.note(overlappedInProgram, a.Call, b.Call, claim)
	r.addMistake(m, exampleOf(a, b), v, keep)
}

// isProgram goes by the name of the tool, because the text of a program need not show its calls.
func isProgram(agent, tool string) bool { return agent == "codex" && tool == "exec" }

func (r *Report) countPrograms(m *transcript.Message) {
	mcpCallsInText := 0
	for _, c := range m.Calls {
		if len(c.Made) > 0 || isProgram(m.Agent, c.Name) {
			r.Programs++
		}
		for _, tool := range c.Made {
			if strings.HasPrefix(tool, "mcp__") {
				mcpCallsInText++
			} else {
				r.ProgramCalls++
			}
		}
	}
	// The text has the call in a loop only once, and some logs have no calls of programs at all.
	r.ProgramCalls += max(mcpCallsInText, len(m.InPrograms))
}

// A programCall is an MCP call that a program has made, with the claims of its rule.
type programCall struct {
	*transcript.Call
	class plan.Call
}

// firstOverlap sorts the calls by their beginning, and returns the first two that conflict and ran
// together. It does not compare every pair, because a program can make thousands of calls.
func firstOverlap(calls []programCall) (a, b programCall, found bool) {
	slices.SortStableFunc(calls, func(a, b programCall) int {
		return cmp.Or(began(a.Call).Compare(began(b.Call)), a.Ended.Compare(b.Ended))
	})
	var queue plan.Queue[programCall]
	for _, c := range calls {
		entry := queue.Add(c.class, c)
		for entry.Waits() {
			earlier := entry.Blocker()
			if ranTogether(earlier.Value.Call, c.Call) {
				return earlier.Value, c, true
			}
			queue.Remove(earlier) // it had ended when c began, so it overlaps no later call either
		}
	}
	return programCall{}, programCall{}, false
}

// exampleOf returns calls for a finding. Their times count from the beginning of the first.
func exampleOf(calls ...programCall) []Call {
	origin := began(calls[0].Call)
	var example []Call
	for _, c := range calls {
		ran := Span{began(c.Call).Sub(origin), c.Ended.Sub(origin)}
		example = append(example, Call{
			Name: c.Name, Detail: detail(c.Arguments), Arrived: ran.Start, Recorded: ran, isInProgram: true,
		})
	}
	return example
}
