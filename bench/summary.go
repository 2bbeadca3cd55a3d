package bench

import (
	"errors"
	"fmt"
	"slices"
	"strings"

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
		say("By your rules, some calls should have waited for earlier ones. Compare their tools with those rules: " +
			"correct a tool that claims too little, and narrow a rule that covers more than its tool can use. " +
			"But a rule cannot follow a look-up. So keep the rule wide if its tool has a look-up: such findings can be harmless.")
	}
	if r.reversed > 0 {
		say("The first-fit admission can reverse the order of calls even if their claims are right. " +
			"If you have chosen it, and the order matters, use waves or keyed instead.")
	}
	if r.Unchecked > 0 {
		say("In %s, keywave ran calls together or in reversed order, and their claims are unchecked. "+
			"To look for calls that conflict, pass --rules FILE with a rule that says what each of these tools uses: %s.",
			count(r.Unchecked, "message"), listOf(r.uncheckedTools))
	}
	if r.Unclear > 0 {
		say("In %s, an unknown tool or a command that may write ran beside other calls. The logs do not say what it used.",
			count(r.Unclear, "other message"))
	}
	if r.NoStart > 0 && r.NoStart < r.Several {
		say("The logs of %d of %s with several calls do not say when calls started or ended.", r.NoStart, count(r.Several, "message"))
	}
	all = append(all, r.programSummary()...)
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
	all = append(all, r.comparison()...)
	if r.untimed.Messages > 0 {
		say("This leaves out %s of a provider with several calls and no times. Replay those files by themselves.",
			count(r.untimed.Messages, "message"))
	}
	return all
}

func (r *Report) headline() string {
	switch {
	case r.Several > 0 && len(r.Overlaps) > 0:
		return r.mistakes() + " " + r.verdictOnMessages()
	case r.Several > 0:
		return r.verdictOnMessages()
	case len(r.Overlaps) > 0:
		return r.mistakes()
	case r.Programs > 0:
		return "The logs do not show whether conflicting calls overlapped within programs. " +
			"Outside programs, each message has a single call."
	}
	return fmt.Sprintf("Each of %s has a single call, so there is nothing to run at the same time.", count(r.Messages, "message"))
}

// mistakes says in how many messages something went wrong.
func (r *Report) mistakes() string {
	overlaps := r.wrongMessages() - r.reversed
	inOverlaps, inReversed := count(overlaps, "message"), count(r.reversed, "message")
	switch {
	case overlaps == 0:
		return fmt.Sprintf("Conflicting calls ran in reversed order in %s.", inReversed)
	case r.reversed > 0:
		return fmt.Sprintf("Conflicting calls overlapped in %s, and ran in reversed order in %s.", inOverlaps, inReversed)
	case r.inPrograms == overlaps:
		return fmt.Sprintf("Conflicting calls overlapped in %s, within programs.", inOverlaps)
	}
	return fmt.Sprintf("Conflicting calls overlapped in %s.", inOverlaps)
}

func (r *Report) wrongMessages() (n int) {
	for _, f := range r.Overlaps {
		n += f.Count()
	}
	return n
}

// verdictOnMessages is about the messages with several calls, and leaves their mistakes to
// [Report.mistakes].
func (r *Report) verdictOnMessages() string {
	scope := fmt.Sprintf("The logs have enough detail for %d of %s with several calls.", r.Judged, count(r.Several, "message"))
	verdict := "No overlap of calls that conflict was found. " + scope
	switch {
	case r.wrongMessages() > r.inPrograms:
		verdict = scope
	case r.NoStart == r.Several && r.EquallyLong:
		return fmt.Sprintf("Found %s with tool calls, %d of them with several.", count(r.Messages, "message"), r.Several)
	case r.NoStart == r.Several:
		verdict = "The logs do not say when calls started, so they cannot show whether conflicting calls overlapped."
	case r.Judged == 0:
		verdict = "The logs do not show whether conflicting calls overlapped."
	case r.Unchecked > 0: // those that could be judged may be just the ones whose calls ran one by one
		verdict = fmt.Sprintf("The logs do not show whether conflicting calls overlapped in %d of %s with several calls. "+
			"In the rest, they did not.", r.Several-r.Judged, count(r.Several, "message"))
	}
	if r.Programs > 0 { // or it would seem to clear their calls too
		return "Outside programs, " + strings.ToLower(verdict[:1]) + verdict[1:]
	}
	return verdict
}

// programSummary says what is known about the programs of Codex.
func (r *Report) programSummary() (all []string) {
	if r.ProgramCalls > 0 {
		all = append(all, fmt.Sprintf("%s of Codex made %s.", count(r.Programs, "program"), count(r.ProgramCalls, "call")))
	}
	if r.Programs > 0 {
		all = append(all, "For programs, replay only looks for MCP calls that overlapped each other, and estimates no gain. "+
			"The rest is unchecked: commands, patches, the order of calls, calls without times, "+
			"and overlaps with calls outside the program.")
	}
	if len(r.uncheckedMCPTools) > 0 {
		all = append(all, fmt.Sprintf("These MCP tools of programs are unchecked too, because no rule fits them: %s. "+
			"Say what they use with --rules FILE.", listOf(r.uncheckedMCPTools)))
	}
	return all
}

// comparison sets the simulated times beside the recorded one.
func (r *Report) comparison() []string {
	if len(r.guessedTools) > 0 {
		return []string{fmt.Sprintf("The logs do not say which calls write, so they cannot be compared with the rolling pool. "+
			"For that, pass --rules FILE with a rule of its own for each of these tools: %s.", listOf(r.guessedTools))}
	}
	w := r.Waits
	ofWaves := "can be slower than keyed"
	if w.Waves > 0 {
		ofWaves = "would have taken " + timeline.Short(w.Waves)
	}
	all := []string{fmt.Sprintf("The rolling pool, which runs every write alone, would have taken %s for the same calls. "+
		"keywave's keyed scheduler, which delays only conflicting calls, would have taken %s. Its default scheduler, waves, %s.",
		timeline.Short(w.Rolling), timeline.Short(w.Keyed), ofWaves)}
	if remark := r.remarkOnGain(); remark != "" {
		all = append(all, remark)
	}
	if r.countsApproval {
		all = append(all, "The simulation counts each wait for an approval as part of its call, so its times can be too long. "+
			"It also lets those waits overlap, as if you answered several questions at once, so a gain need not be real.")
	}
	if len(r.unknown) > 0 {
		all = append(all, r.askForRules())
	}
	return all
}

// remarkOnGain explains a time of keyed that is no better than the recorded one, or returns "".
func (r *Report) remarkOnGain() string {
	const longer = "These times are longer than recorded. The simulation limits how many calls run at once, " +
		"and keeps apart all that may conflict, including unknown tools and commands that may write."
	w := r.Waits
	saved := w.Recorded - w.Keyed
	isLonger := saved < -clearly
	noticeable := max(clearly, (w.Recorded+w.Single)/100)
	switch {
	case isLonger && r.claimsDisagree:
		return "These times are longer than recorded, because the schedulers keep apart the calls that conflict by your rules."
	case isLonger && r.delaysArrival:
		return longer + " It also holds back the calls that follow one that waited for an answer."
	case isLonger:
		return longer
	case saved >= noticeable || len(r.unknown) > 0:
		return ""
	case w.Rolling-w.Keyed >= noticeable && !r.countsApproval:
		return "So keyed beats the rolling pool, but is not noticeably faster than what was recorded."
	}
	return "That is no gain that you would notice."
}

func (r *Report) askForRules() string {
	var tools []string
	for _, c := range r.unknown {
		tools = append(tools, withReason(c.Name, c.unfit))
	}
	return fmt.Sprintf("These tools count as running alone, because no rule fits them: %s. "+
		"keywave may be faster if you say what they use, with --rules FILE.", listOf(tools))
}

// withReason returns the name of a tool, and says why its rule does not fit, if it has one.
func withReason(tool string, unfit error) string {
	if unfit == nil || errors.Is(unfit, errNoRule) {
		return fmt.Sprintf("%.100s", tool)
	}
	return fmt.Sprintf("%.100s (its rule does not fit: %.100s)", tool, unfit)
}

// listOf joins the tools that [withName] has collected.
func listOf(tools []string) string {
	var list []string
	for i, tool := range tools {
		if i == namedUnknown {
			tool = "and others"
		}
		list = append(list, fmt.Sprintf("%.250s", tool))
	}
	return strings.Join(list, ", ")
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
