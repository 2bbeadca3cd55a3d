package bench

import (
	"fmt"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/bench/transcript"
	"github.com/keywave-go/keywave/plan"
)

// keywave's own logs do not have the claims of calls. This file corrects what the simulation assumes
// about them, and finds the messages whose simulated times are only guesses.

// trustOverlaps lets the calls that keywave ran together do so in the simulation too. keywave had
// classified them with the real tools and files, and found no conflict.
func (t *recordedTools) trustOverlaps(m *transcript.Message, calls []Call) {
	for i := range calls {
		for j := range i {
			if !ranTogether(m.Calls[j], m.Calls[i]) {
				continue
			}
			for _, k := range []int{j, i} {
				if calls[k].class.Exclusive() || t.hasBorrowedRule(m, m.Calls[k]) {
					// keywave lets its shell overlap other calls only to read.
					calls[k].class, calls[k].isGuessed = plan.Free(), calls[k].Name != "shell"
				}
			}
			if !plan.Conflict(calls[j].class, calls[i].class) {
				continue
			}
			// A claim is too wide, as that of a search can be. Dropping a read changes the least.
			switch {
			case onlyReads(calls[j].class):
				calls[j].class = plan.Free()
			case onlyReads(calls[i].class):
				calls[i].class = plan.Free()
			case t.hasOwnRule(m, m.Calls[i]): // the rolling pool would still run it alone
				calls[i].class = plan.Writes(fmt.Sprint("only of call/", i))
			default:
				calls[i].class, calls[i].isGuessed = plan.Free(), true
			}
		}
	}
}

// hasOwnRule reports whether a rule was written for the tool of a call, by the user or by us.
func (t *recordedTools) hasOwnRule(m *transcript.Message, c *transcript.Call) bool {
	_, withoutServer, _ := strings.Cut(strings.TrimPrefix(c.Name, "mcp__"), "__")
	_, ofReferenceServer := referenceTools()[withoutServer]
	hasUsersRule := !t.rulingOf(m, c).class.Exclusive()
	return hasUsersRule || ofReferenceServer || isBuiltIn(c.Name)
}

// hasBorrowedRule reports whether only the end of a tool's name can have classified its call, as if
// set_status were a status.
func (t *recordedTools) hasBorrowedRule(m *transcript.Message, c *transcript.Call) bool {
	return t.fallback == nil && !t.hasOwnRule(m, c)
}

// hasGuess reports whether the simulated times of a message rest on a guess.
func hasGuess(calls []Call) bool {
	return slices.ContainsFunc(calls, func(c Call) bool { return c.isGuessed })
}

// noteGuessed remembers which tools of such a message need a rule. That includes those that have
// overlapped nothing: they count as writes, which is a guess too.
func (r *Report) noteGuessed(calls []Call) {
	for _, c := range calls {
		if c.isGuessed || c.unfit != nil {
			r.guessedTools = withName(r.guessedTools, withReason(c.Name, c.unfit))
		}
	}
}
