package tool

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/keywave-go/keywave/tool/internal/clip"
)

// A Code says how a call has ended if the result is not the tool's own.
type Code string

// The body did not run.
const (
	UnknownTool         Code = "UNKNOWN_TOOL"
	InvalidArguments    Code = "INVALID_ARGUMENTS"
	CutOff              Code = "CUT_OFF"              // the provider stopped before the call was complete
	Denied              Code = "DENIED"               // by a policy, or because its claims were refused
	ApprovalRejected    Code = "APPROVAL_REJECTED"    // by the person who was asked
	ApprovalUnavailable Code = "APPROVAL_UNAVAILABLE" // nobody could be asked, or nobody has answered in time
	NotRun              Code = "NOT_RUN"              // cancelled, too late, or skipped after a failed call
	Pending             Code = "PENDING"              // not yet: see [ErrPending]
)

// The body ran, and may have had an effect.
const (
	Cancelled     Code = "CANCELLED"      // while the body ran
	TimedOut      Code = "TIMED_OUT"      // while the body ran
	Abandoned     Code = "ABANDONED"      // the body did not return within the grace period, and may still run
	Interrupted   Code = "INTERRUPTED"    // the process ended while the body ran, or an external call got no result
	Panicked      Code = "PANICKED"       // the body, or middleware; Meta has the stack
	InvalidOutput Code = "INVALID_OUTPUT" // the body returned what is not valid JSON
	Withheld      Code = "WITHHELD"       // by a review or middleware, or because it could not be recorded
	ProgramFailed Code = "PROGRAM_FAILED" // of a tool that runs programs
)

// MayHaveRun reports whether the body of the call may have had an effect.
func (c Code) MayHaveRun() bool {
	switch c {
	case UnknownTool, InvalidArguments, CutOff, Denied, ApprovalRejected, ApprovalUnavailable, NotRun, Pending:
		return false
	}
	return true
}

// endings says in words for a model how a call has ended.
var endings = map[Code]string{
	UnknownTool:         "was not run: there is no such tool",
	InvalidArguments:    "was not run: its arguments are invalid",
	CutOff:              "was not run: the response ended before the call was complete",
	Denied:              "was not run: it is not allowed",
	ApprovalRejected:    "was not run: it needs approval, and was rejected",
	ApprovalUnavailable: "was not run: it needs approval, and nobody has given it",
	NotRun:              "was not run",
	Pending:             "has not run yet: it waits for an approval",
	Cancelled:           "was cancelled while it ran",
	TimedOut:            "did not finish in time",
	Abandoned:           "was cancelled, but did not stop and may still be running",
	Interrupted:         "was interrupted while it ran",
	Panicked:            "crashed",
	InvalidOutput:       "has run, but its result cannot be shown",
	Withheld:            "has run, but its result is withheld",
	ProgramFailed:       "failed",
}

const (
	noEffect      = "Nothing was done."
	mayHaveEffect = "It may have had an effect: check before you try again."
)

// ended returns the result of a call that has ended with a code. The text names the reason and says whether the call may have
// had an effect.
func ended(c Code, name string, reason any) Result {
	how, ok := endings[c]
	if !ok {
		how = "ended with " + clip.Shorten(string(c), 100)
	}
	if reason != nil {
		if why := clip.Shorten(fmt.Sprint(reason), maxReason(c)); why != "" {
			how += " (" + why + ")"
		}
	}
	effect := noEffect
	if c.MayHaveRun() {
		effect = mayHaveEffect
	}
	if !validName.MatchString(name) {
		name = strconv.Quote(clip.Shorten(name, 100))
	}
	return Result{Code: c, IsError: true, Content: []Block{{Text: name + " " + how + ". " + effect}}}
}

// needsReview reports whether a stored result can have something from a tool or middleware. The
// code alone cannot tell, because middleware can use it too.
func (r Result) needsReview(name string) bool {
	hasMoreThanText := len(r.Content) > 1 || len(r.Notes) > 0 || len(r.Value) > 0 || len(r.Meta) > 0
	switch {
	case r.Code == "" || hasMoreThanText:
		return true
	case len(r.Content) == 0:
		return false
	}
	return r.Code.MayHaveRun() || !r.isOwnRefusal(name)
}

// isOwnRefusal reports whether a result's text has the form that [ended] gives to a refusal.
func (r Result) isOwnRefusal(name string) bool {
	const end = ". " + noEffect
	text := r.Text()
	start := name + " " + endings[r.Code]
	if r.Code == UnknownTool || r.Code == InvalidArguments { // details follow
		return strings.HasPrefix(text, start+end)
	}
	if r.Code == ApprovalRejected && !strings.HasPrefix(text, start) {
		start = name + " " + endings[NotRun] // of an external call: see askedQuestion.rejection
	}
	if strings.HasPrefix(text, start+" (") { // a reason follows
		return strings.HasSuffix(text, ")"+end)
	}
	return text == start+end
}

// certainFailure returns the result of a call for which the policy has returned [Fail].
func certainFailure(name, reason string) Result {
	r := ended(NotRun, name, nil)
	if reason != "" {
		r.Content[0].Text = strings.ToValidUTF8(reason, "\uFFFD")
	}
	return r
}

// maxReason returns how many bytes of the reason for an ending the model reads.
func maxReason(c Code) int {
	if c == ApprovalUnavailable { // the host may list what would run without an approval
		return 2000
	}
	return 400
}
