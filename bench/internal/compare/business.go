package main

import (
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/keywave-go/keywave/bench"
	"github.com/keywave-go/keywave/bench/internal/recorded"
	"github.com/keywave-go/keywave/plan"
)

// singleCalls counts the messages with one call in each set. The file does not have them.
var singleCalls = map[string]int{"retail": 9565, "telecom": 268, "agentdojo": 5167}

// round is how long every call takes, because the recordings have no durations.
const round time.Duration = 1

// A businessMessage is a recorded message with several calls. See testdata/README.md.
type businessMessage struct {
	Source string
	Calls  []businessCall
	Order  string // what the reverse order changes, if anything
}

type businessCall struct {
	Keys   []businessKey
	Simple []businessKey // nil if they equal Keys
}

type businessKey struct {
	Key    string `json:"k"`
	Mode   string `json:"m"`
	Lookup bool   // the arguments do not name it
}

// exact claims what the call has really used.
func (c businessCall) exact() plan.Call { return claim(c.Keys) }

// simple claims what any call of the tool can use.
func (c businessCall) simple() plan.Call { return claim(c.simpleKeys()) }

func (c businessCall) simpleKeys() []businessKey {
	if c.Simple == nil {
		return c.Keys
	}
	return c.Simple
}

// named claims only what the arguments name, which is too little.
func (c businessCall) named() plan.Call {
	needsLookup := func(k businessKey) bool { return k.Lookup }
	return claim(slices.DeleteFunc(slices.Clone(c.Keys), needsLookup))
}

func claim(keys []businessKey) plan.Call {
	class := plan.Free()
	for _, k := range keys {
		key, tree := strings.CutSuffix(k.Key, "/")
		access := plan.Write
		if k.Mode == "r" {
			access = plan.Read
		}
		class.Claims = append(class.Claims, plan.Claim{Key: key, Access: access, Tree: tree})
	}
	return class
}

// A businessSet is the messages of one benchmark.
type businessSet []businessMessage

// readBusiness returns the sets by their names. The four suites of AgentDojo are one set.
func readBusiness() map[string]businessSet {
	messages, err := recorded.ReadLines[businessMessage]("testdata/business.jsonl.gz")
	check(err)
	sets := map[string]businessSet{}
	for _, m := range messages {
		name, _, _ := strings.Cut(m.Source, "-")
		sets[name] = append(sets[name], m)
	}
	return sets
}

func (s businessSet) timed(classify func(businessCall) plan.Call) [][]bench.TimedCall {
	messages := make([][]bench.TimedCall, len(s))
	for i, m := range s {
		for _, call := range m.Calls {
			messages[i] = append(messages[i], bench.TimedCall{Class: classify(call), Takes: round})
		}
	}
	return messages
}

// spread is timed with the durations of the random messages, from 1 ms to 1 s.
func (s businessSet) spread(classify func(businessCall) plan.Call) [][]bench.TimedCall {
	random := rand.New(rand.NewPCG(1, 1))
	messages := s.timed(classify)
	for _, calls := range messages {
		for i := range calls {
			calls[i].Takes = usual.duration(random)
		}
	}
	return messages
}

// reversed counts the messages in which the reverse order changes anything, and those of them in
// which it changes the final state or which calls succeed.
func (s businessSet) reversed() (changed, serious int) {
	for _, m := range s {
		if m.Order != "" {
			changed++
		}
		if m.Order == "fails" || m.Order == "state" {
			serious++
		}
	}
	return changed, serious
}

// missed counts the messages with two calls that really conflict, but not by their claims.
func (s businessSet) missed(classify func(businessCall) plan.Call) int {
	n := 0
	for _, m := range s {
		if m.missesConflict(classify) {
			n++
		}
	}
	return n
}

func (m businessMessage) missesConflict(classify func(businessCall) plan.Call) bool {
	for i, a := range m.Calls {
		for _, b := range m.Calls[:i] {
			if plan.Conflict(a.exact(), b.exact()) && !plan.Conflict(classify(a), classify(b)) {
				return true
			}
		}
	}
	return false
}

// withSingleCalls adds n messages with one call, which take one round under every admission.
func withSingleCalls(all []bench.Comparison, n int) []bench.Comparison {
	all = slices.Clone(all)
	for i := range all {
		all[i].Time += time.Duration(n) * round
		all[i].Rolling += time.Duration(n) * round
	}
	return all
}

func printBusiness(out io.Writer) {
	sets := readBusiness()
	fmt.Fprintln(out, "| set       | messages                 | claims | serial | first-fit | waves | keyed | miss a conflict |")
	fmt.Fprintln(out, "|-----------|--------------------------|--------|-------:|----------:|------:|------:|----------------:|")
	row := func(name, messages, claims string, all []bench.Comparison, missed int) {
		of := func(i int) float64 { return ratio(all[i].Time, all[i].Rolling) }
		fmt.Fprintf(out, "| %-9s | %-24s | %-6s | %6.3f | %9.3f | %.3f | %.3f | %15d |\n",
			name, messages, claims, of(serial), of(firstFit), of(waves), of(keyed), missed)
	}
	for _, name := range []string{"retail", "agentdojo", "telecom"} {
		set, singles := sets[name], singleCalls[name]
		simple := compare(usual.limit, set.timed(businessCall.simple))
		exact := compare(usual.limit, set.timed(businessCall.exact))
		missedSimple := set.missed(businessCall.simple)

		row(name, thousands(len(set))+" with several calls", "simple", simple, missedSimple)
		row("", "", "exact", exact, 0)
		if name == "retail" {
			wrong := compare(usual.limit, set.timed(businessCall.named))
			row("", "", "wrong", wrong, set.missed(businessCall.named))
			row("", "the same, 1 ms to 1 s", "simple", compare(usual.limit, set.spread(businessCall.simple)), missedSimple)
			row("", "", "exact", compare(usual.limit, set.spread(businessCall.exact)), 0)
		}
		row("", "all "+thousands(len(set)+singles), "simple", withSingleCalls(simple, singles), missedSimple)
		row("", "", "exact", withSingleCalls(exact, singles), 0)
	}
}
