package bench

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/keywave-go/keywave/plan"
)

// ofProvider is the agent of messages that a host has saved in the form of a provider.
const ofProvider = "provider"

// addUntimed compares a message as if each of its calls took a second.
func (r *Report) addUntimed(calls []Call, limit int) {
	w := &r.untimed
	if len(calls) == 1 {
		w.Single += time.Second
		return
	}
	calls = slices.Clone(calls)
	withClaims := 0
	for i := range calls {
		calls[i].takes = time.Second
		r.untimedLacksRules = r.untimedLacksRules || calls[i].unfit != nil || calls[i].class.Exclusive()
		if !calls[i].class.Exclusive() {
			withClaims++
		}
	}
	r.untimedHasPair = r.untimedHasPair || withClaims >= 2
	took := func(a plan.Admission) time.Duration { return lastEnd(simulate(a, calls, limit)) }
	w.Messages++
	w.Serial += took(plan.NewSerial())
	w.Rolling += took(plan.NewRolling())
	w.Waves += took(plan.NewWaves())
	w.Keyed += took(plan.NewKeyed())
	r.noteUnknown(calls)
}

// untimedSummary is the part of [Report.Summary] for messages without times.
func (r *Report) untimedSummary() (all []string) {
	if r.Copies > 0 {
		all = append(all, fmt.Sprintf("A message that is repeated counts once, which leaves out %s. Unless its "+
			"calls have random IDs, it is known by the conversation before it.", count(r.Copies, "repeat")))
	}
	if others := r.Several - r.Waits.Messages; others > 0 {
		all = append(all, fmt.Sprintf("The table leaves out agents' logs, with %s of several calls.", count(others, "message")))
	}
	if len(r.unknown) > 0 {
		all = append(all, r.askForRules())
	}
	all = append(all, "No times were recorded, so all calls count as equally long. "+
		"If yours differ much, expect a smaller gain.")
	return append(all, r.Waits.table())
}

// table sets the other ways to run the calls beside the rolling pool.
func (w Waits) table() string {
	const row = "\n%-22s  %18s  %12s"
	var b strings.Builder
	fmt.Fprintf(&b, row, "time, rolling pool = 1", "with several calls", "all messages")
	ratio := func(a, b time.Duration) string { return fmt.Sprintf("%.2f", float64(a)/float64(b)) }
	add := func(name string, took time.Duration) {
		fmt.Fprintf(&b, row, name, ratio(took, w.Rolling), ratio(took+w.Single, w.Rolling+w.Single))
	}
	add("one by one", w.Serial)
	add("rolling pool", w.Rolling)
	add("keywave, waves", w.Waves)
	add("keywave, keyed", w.Keyed)
	return b.String()
}
