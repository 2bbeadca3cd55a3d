package bench

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/keywave-go/keywave/bench/transcript"
)

// noteConflicts adds a message to the finding of each pair of tools whose calls conflict in it.
func (r *Report) noteConflicts(m *transcript.Message, calls []Call, keep int) {
	example := func(i int, after ...int) Call {
		return Call{Name: calls[i].Name, Detail: shorten(m.Calls[i].Arguments), After: after}
	}
	noted := map[[2]string]bool{}
	for later, c := range calls {
		for _, earlier := range c.After {
			// A pair is the same in either order.
			pair := [2]string{min(calls[earlier].Name, c.Name), max(calls[earlier].Name, c.Name)}
			if noted[pair] {
				continue
			}
			noted[pair] = true
			both := []Call{example(earlier), example(later, 0)}
			r.Conflicts = found(r.Conflicts, pair[0]+" and "+pair[1], m, both, 0, keep)
		}
	}
	if len(noted) > 0 {
		r.Conflicting++
	}
}

// shorten cuts a text from a log to a length that suits a line of the summary.
func shorten(text string) string {
	short := fmt.Sprintf("%.100s", strings.ReplaceAll(text, "\n", " "))
	if len(short) < len(text) {
		short += "…"
	}
	return short
}

// namedPairs is how many pairs of tools a summary names.
const namedPairs = 5

// conflictSummary is the part of [Report.Summary] that says whether a provider's calls conflict.
func (r *Report) conflictSummary() []string {
	if r.untimed.Messages == 0 {
		return nil
	}
	scope := count(r.untimed.Messages, "saved message") + " with several calls"
	if !r.untimedHasPair {
		return []string{"Conflicts were not checked in the " + scope + ". To compare two calls, keywave must " +
			"know what both use: pass --rules FILE with a rule for each tool that says what it reads or writes."}
	}
	notCounted := ""
	if r.untimedLacksRules {
		notCounted = " Calls for which no rule names any keys are not counted, and may conflict too."
	}
	if r.Conflicting == 0 {
		return []string{"The rules show no conflicting calls in the " + scope + "." + notCounted}
	}
	lines := []string{fmt.Sprintf("The rules show conflicting calls in %d of %s. If those calls all start at once, "+
		"their results can change.%s", r.Conflicting, scope, notCounted)}
	for _, f := range r.Conflicts[:min(namedPairs, len(r.Conflicts))] {
		first, second := f.Example[0], f.Example[1]
		lines = append(lines, fmt.Sprintf("%4d × %s, such as %s %s before %s %s in %s", f.Count(), shorten(f.Text),
			shorten(first.Name), first.Detail, shorten(second.Name), second.Detail, filepath.Base(f.Places[0])))
	}
	if len(r.Conflicts) > namedPairs {
		lines = append(lines, "The other pairs of tools are in the output of --json.")
	}
	return lines
}
