package bench

import (
	"fmt"
	"strings"
	"time"

	"github.com/keywave-go/keywave/bench/transcript"
	"github.com/keywave-go/keywave/plan"
)

// A mistake is what went wrong with two conflicting calls, in the words of a finding.
type mistake string

const (
	overlapped          mistake = "overlapped"
	overlappedInProgram mistake = "overlapped within a program"
	ranReversed         mistake = "ran in reversed order"
)

// A verdict says whether the conflicting calls of a message were kept apart.
type verdict struct {
	mistake mistake // of two calls that were not; empty if there are none
	finding string  // describes those calls

	isUnclear  bool     // an exclusive call ran beside another
	unchecked  []string // in a log of keywave, the tools that the user's rules cannot judge
	lacksTimes bool     // the log does not say when each call ran
}

// note records the first overlap, or else the first reversed order. The first-fit admission causes
// the latter by design, so it must not hide an overlap.
func (v *verdict) note(what mistake, a, b *transcript.Call, claim plan.Claim) {
	isWorse := v.mistake == ranReversed && what == overlapped
	if v.mistake == "" || isWorse {
		v.mistake = what
		v.finding = fmt.Sprintf("%s and %s %s, although they share %s", a.Name, b.Name, what, resource(claim))
	}
}

// resource names only the kind of thing that a claim is for, so that one finding covers all files,
// or all parts of a key.
func resource(claim plan.Claim) string {
	key := strings.TrimPrefix(claim.Key, "mcp/") // the built-in rules have keys such as mcp/memory
	kind, _, _ := strings.Cut(key, "/")
	switch kind {
	case "file":
		return "a file"
	case "url":
		return "a URL"
	}
	return fmt.Sprintf("data under the key %q", kind)
}

// addVerdict counts a message with several calls.
func (r *Report) addVerdict(m *transcript.Message, calls []Call, v verdict, keep int) {
	switch {
	case v.mistake != "":
		r.Judged++
		r.addMistake(m, calls, v, keep)
	case v.lacksTimes:
		r.NoStart++
	case len(v.unchecked) > 0:
		r.Unchecked++
		for _, tool := range v.unchecked {
			r.uncheckedTools = withName(r.uncheckedTools, tool)
		}
	case v.isUnclear:
		r.Unclear++
	default:
		r.Judged++
	}
}

func (r *Report) addMistake(m *transcript.Message, example []Call, v verdict, keep int) {
	r.Overlaps = found(r.Overlaps, v.finding, m, example, 0, keep)
	r.claimsDisagree = r.claimsDisagree || m.Agent == ofKeywave
	switch v.mistake {
	case ranReversed:
		r.reversed++
	case overlappedInProgram:
		r.inPrograms++
	}
}

// overlaps judges the calls of another agent. It does not check their order, because agents log
// quick commands late, and give times to calls that never ran.
func overlaps(m *transcript.Message, calls []Call) (v verdict) {
	for i, c := range m.Calls {
		v.lacksTimes = v.lacksTimes || c.Started.IsZero() || c.Ended.IsZero()
		for j, before := range m.Calls[:i] {
			if !ranTogether(before, c) {
				continue
			}
			claim, _, conflict := shared(calls[j].class, calls[i].class)
			switch {
			case conflict:
				v.note(overlapped, before, c, claim)
			case plan.Conflict(calls[i].class, calls[j].class) && !elsewhere.MatchString(c.Name) && !elsewhere.MatchString(before.Name):
				v.isUnclear = true
			}
		}
	}
	return v
}

func ranTogether(a, b *transcript.Call) bool {
	return hasRun(a) && hasRun(b) && began(a).Before(b.Ended) && began(b).Before(a.Ended)
}

func hasRun(c *transcript.Call) bool { return !c.Started.IsZero() && !c.Refused }

// began returns the time from which a call can have had an effect.
func began(c *transcript.Call) time.Time { return c.Started.Add(c.Waited) }

// shared returns the claims with which two calls conflict. What an exclusive call uses is not known.
func shared(a, b plan.Call) (ofA, ofB plan.Claim, conflict bool) {
	if a.Exclusive() || b.Exclusive() {
		return plan.Claim{}, plan.Claim{}, false
	}
	return plan.Overlap(a, b)
}
