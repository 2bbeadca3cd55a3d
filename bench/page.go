package bench

import (
	"bytes"
	_ "embed"
	"errors"
	"fmt"
	"html/template"
	"slices"
	"strings"
	"time"

	"github.com/keywave-go/keywave/bench/timeline"
)

// Summary returns sentences about what the report has found, the most important one first.
// With EquallyLong, the last item is a table of several lines.
func (r *Report) Summary() []string {
	var all []string
	say := func(format string, args ...any) { all = append(all, fmt.Sprintf(format, args...)) }
	say("%s", r.headline())
	if slices.ContainsFunc(r.Overlaps, Finding.usesServer) {
		say("The times of MCP calls are the client's. They overlap too if the server, or keywave mcp, made a call wait.")
	}
	if r.claimsDisagree {
		say("By your rules, keywave should have kept some calls apart. Compare their tools with those rules: " +
			"correct a tool that claims too little, and narrow a rule that covers more than its tool uses.")
	}
	if r.Unchecked > 0 {
		all = append(all, r.askToCheck())
	}
	if r.Unclear > 0 {
		say("In %s, an unknown tool or a command that may write ran beside other calls. The logs do not say what it used.",
			count(r.Unclear, "other message"))
	}
	if r.NoStart > 0 && r.NoStart < r.Several {
		say("The logs of %d of %s with several calls do not say when calls started or ended.", r.NoStart, count(r.Several, "message"))
	}
	if r.Programs > 0 {
		say("%s of Codex made %s.", count(r.Programs, "program"), count(r.ProgramCalls, "call"))
	}
	if r.Several == 0 && r.untimed.Single > 0 {
		say("If your host saves each result right behind its call, that hides which calls were one message: save the responses.")
	}
	all = append(all, r.conflictSummary()...)
	if r.EquallyLong {
		return append(all, r.untimedSummary()...)
	}
	w := r.Waits
	if w.Messages == 0 {
		return all
	}
	say("You waited %s for the tools of %s with several calls, and %s for those with one.",
		timeline.Short(w.Recorded), count(w.Messages, "message"), timeline.Short(w.Single))
	say("The rolling pool, which runs every write alone, would have taken %s for the same calls. "+
		"keywave, which delays only conflicting calls, would have taken %s.", timeline.Short(w.Rolling), timeline.Short(w.Keyed))
	switch saved := w.Recorded - w.Keyed; {
	case saved < -clearly && r.claimsDisagree:
		say("That is longer than recorded, because both keep apart the calls that conflict by your rules.")
	case saved < -clearly:
		say("That is longer than recorded: both run unknown tools and commands that may write alone, and the agent did not.")
	case saved < max(clearly, (w.Recorded+w.Single)/100) && len(r.unknown) == 0:
		say("That is no gain that you would notice.")
	}
	if len(r.unknown) > 0 {
		all = append(all, r.askForRules())
	}
	if r.untimed.Messages > 0 {
		say("This leaves out %s of a provider with several calls and no times. Replay those files by themselves.",
			count(r.untimed.Messages, "message"))
	}
	return all
}

func (r *Report) askForRules() string {
	return fmt.Sprintf("These tools count as running alone, because no rule fits them: %s. "+
		"keywave may be faster if you say what they use, with --rules FILE.", r.unknownTools())
}

func (r *Report) askToCheck() string {
	var tools []string
	for i, name := range r.uncheckedTools {
		if i == namedUnknown {
			name = "and others"
		}
		tools = append(tools, fmt.Sprintf("%.250s", name))
	}
	return fmt.Sprintf("In %s, keywave ran calls together whose claims are unchecked. To look for calls that conflict, "+
		"pass --rules FILE with a rule that says what each of these tools uses: %s.",
		count(r.Unchecked, "message"), strings.Join(tools, ", "))
}

// unknownTools lists the tools without a rule, and those whose rule does not fit, with the reason.
func (r *Report) unknownTools() string {
	var list []string
	for i, c := range r.unknown {
		switch {
		case i == namedUnknown:
			list = append(list, "and others")
		case errors.Is(c.unfit, errNoRule):
			list = append(list, fmt.Sprintf("%.100s", c.Name))
		default:
			list = append(list, fmt.Sprintf("%.100s (its rule does not fit: %.100s)", c.Name, c.unfit))
		}
	}
	return strings.Join(list, ", ")
}

func (r *Report) headline() string {
	overlaps := 0
	for _, f := range r.Overlaps {
		overlaps += f.Count()
	}
	scope := fmt.Sprintf("The logs have enough detail for %d of %s with several calls.", r.Judged, count(r.Several, "message"))
	switch {
	case r.Several == 0:
		return fmt.Sprintf("Each of %s has a single call, so there is nothing to run at the same time.", count(r.Messages, "message"))
	case overlaps > 0:
		return fmt.Sprintf("Conflicting calls overlapped in %s. %s", count(overlaps, "message"), scope)
	case r.NoStart == r.Several && r.EquallyLong:
		return fmt.Sprintf("Found %s with tool calls, %d of them with several.", count(r.Messages, "message"), r.Several)
	case r.NoStart == r.Several:
		return "The logs do not say when calls started, so they cannot show whether conflicting calls overlapped."
	case r.Judged == 0:
		return "The logs do not show whether conflicting calls overlapped."
	case r.Unchecked > 0: // those that could be judged may be just the ones whose calls ran one by one
		return fmt.Sprintf("The logs do not show whether conflicting calls overlapped in %d of %s with several calls. "+
			"In the rest, they did not.", r.Several-r.Judged, count(r.Several, "message"))
	}
	return "No overlap of calls that conflict was found. " + scope
}

func (f Finding) usesServer() bool {
	return slices.ContainsFunc(f.Example, func(c Call) bool {
		_, ofReferenceServer := findByEnd(referenceTools(), c.Name)
		return ofReferenceServer || strings.HasPrefix(c.Name, "mcp_")
	})
}

func count(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// Timelines returns drawings of the example: as recorded, in the rolling pool, and keyed. There are none if the log has no
// times.
func (f Finding) Timelines() []timeline.Timeline {
	all := []timeline.Timeline{{Title: "As recorded", Color: "recorded"}, {Title: "Rolling pool", Color: "rolling"}, {Title: "keywave", Color: "keyed"}}
	var length time.Duration
	for _, c := range f.Example {
		for i, s := range []Span{c.Recorded, c.Rolling, c.Keyed} {
			length = max(length, s.End)
			all[i].Calls = append(all[i].Calls, timeline.Call{Name: c.Name, Detail: c.Detail, Arrived: c.Arrived, Start: s.Start, End: s.End, After: c.After})
		}
	}
	for i := range all {
		all[i].Length = length
	}
	if length == 0 {
		return nil
	}
	return all
}

//go:embed page.html
var source string

var page = template.Must(template.New("").Parse(source))

// Page returns a page for a browser: the summary, and drawings of the messages that went wrong or could be faster. It has no
// script and loads nothing.
func (r *Report) Page() ([]byte, error) {
	const most = 10
	summary, table := r.Summary(), ""
	if r.EquallyLong {
		summary, table = summary[:len(summary)-1], summary[len(summary)-1]
	}
	var b bytes.Buffer
	err := page.Execute(&b, map[string]any{
		"Head": timeline.Head, "Headline": summary[0], "Summary": summary[1:], "Table": table, "Unread": r.Unread,
		"Overlaps": r.Overlaps[:min(most, len(r.Overlaps))], "Faster": r.Faster[:min(most, len(r.Faster))],
	})
	return b.Bytes(), err
}
