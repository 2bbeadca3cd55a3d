package tooltest

import (
	"fmt"
	"strings"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// report shows calls, their order, and what differs between two outcomes.
func report(calls []tool.Call, want, got outcome) string {
	var b strings.Builder
	for i, c := range calls {
		fmt.Fprintf(&b, "call %d: %s\n", i+1, describe(c, got.classes[i]))
	}
	steps := make([]string, len(got.steps))
	for i, step := range got.steps {
		names := make([]string, len(step))
		for j, call := range step {
			names[j] = fmt.Sprintf("call %d", call+1)
		}
		steps[i] = strings.Join(names, " together with ")
	}
	if len(calls) > 1 {
		fmt.Fprintf(&b, "order: %s\n", strings.Join(steps, ", then "))
	}
	for i := range calls {
		if want.results[i] != got.results[i] {
			one, other := want.results[i].differingPart(got.results[i])
			difference(&b, fmt.Sprintf("result of call %d", i+1), one, other)
		}
	}
	if want.world != got.world {
		difference(&b, "world", want.world, got.world)
	}
	return strings.TrimSuffix(b.String(), "\n")
}

func describe(call tool.Call, class plan.Call) string {
	return fmt.Sprintf("%s %s, which %s", call.Name, call.Arguments, claims(class))
}

// claims returns how a call may overlap others, in words.
func claims(c plan.Call) string {
	switch {
	case c.Exclusive():
		return "runs alone"
	case len(c.Claims) == 0:
		return "claims nothing"
	}
	texts := make([]string, len(c.Claims))
	for i, claim := range c.Claims {
		texts[i] = claim.String()
	}
	return "claims: " + strings.Join(texts, ", ")
}

// These bound what a report shows of a difference.
const (
	maxChanges = 10
	maxLine    = 120 // characters
)

// difference shows how the outcome of another order differs.
func difference(b *strings.Builder, what, want, got string) {
	fmt.Fprintf(b, "%s (- one by one, + in this order):\n%s", what, listChanges(want, got))
}

// listChanges shows the members or lines that differ.
func listChanges(want, got string) string {
	b := new(strings.Builder)
	changes := diff(want, got)
	for _, c := range first(maxChanges, changes) {
		label := ""
		if c.path != "" {
			label = c.path + ": "
		}
		before, after := []rune(c.before), []rune(c.after)
		if max(len(before), len(after)) > maxLine {
			before, after = trimCommon(before, after, maxLine/3)
		}
		if c.before != "" {
			fmt.Fprintf(b, "\t- %s%s\n", label, excerpt(c.before, before))
		}
		if c.after != "" {
			fmt.Fprintf(b, "\t+ %s%s\n", label, excerpt(c.after, after))
		}
	}
	if len(changes) > maxChanges {
		fmt.Fprintf(b, "\tand %d more\n", len(changes)-maxChanges)
	}
	return b.String()
}

// excerpt returns at most a line of a part of a text, and marks where something is left out.
func excerpt(whole string, part []rune) string {
	shown := string(first(maxLine, part))
	marked := shown
	if !strings.HasPrefix(whole, shown) {
		marked = "…" + marked
	}
	if !strings.HasSuffix(whole, shown) {
		marked += "…"
	}
	return marked
}
