package tooltest

import (
	"fmt"
	"slices"
	"strings"

	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// A probe is what a call does by itself in a fresh world. Probes only guide the search: a failure
// always comes from compare.
type probe struct {
	call    tool.Call
	class   plan.Call
	result  result
	answer  string // the content of the result; unless the call writes, with the ids that Normalize removes
	state   string
	changes []change
	named   []string // the words in the values of the arguments
	words   []string // of the arguments, the result and the changes; sorted
	outcome string   // see outcomeOf

	// repeats counts the earlier probes of the same kind.
	repeats int

	// inUsedWorld says that other probes have run in its world, which only looks fresh.
	inUsedWorld bool
}

func (p *probe) writes() bool { return len(p.changes) > 0 }

func (p *probe) claimsWrite() bool { return len(writesOf(p.class)) > 0 }

// works reports whether the call has done something that others can disturb.
func (p *probe) works() bool { return !p.result.failed || p.writes() }

// texts returns the strings and numbers among the arguments.
func (p *probe) texts() []string { return scalarsIn(decode(p.call.Arguments)) }

// kind is the same for calls of a tool with the same claims and the same outcome.
func (p *probe) kind() string { return fmt.Sprint(p.call.Name, p.class, p.outcome) }

// commonChange returns a change of p at a place that other changes too.
func (p *probe) commonChange(other *probe) (change, bool) {
	for _, a := range p.changes {
		if slices.ContainsFunc(other.changes, func(b change) bool { return a.place() == b.place() }) {
			return a, true
		}
	}
	return change{}, false
}

func probedCalls(probes []*probe) (calls []tool.Call) {
	for _, p := range probes {
		calls = append(calls, p.call)
	}
	return calls
}

// outcomeOf returns the places that a call changes. If there are none, it returns the answer
// without the call's own arguments, which errors often repeat.
func outcomeOf(p *probe) string {
	var parts []string
	for _, c := range p.changes {
		parts = append(parts, c.place())
	}
	if !p.writes() {
		isOther := func(word string) bool { return !slices.Contains(p.named, word) }
		parts = filter(wordsOf(p.result.content), isOther)
	}
	return strings.Join(parts, "\n")
}

// maxCallsPerWorld keeps the message short that a missing claim is shrunk from.
const maxCallsPerWorld = 100

// A prober uses one world until a call changes it, because worlds cost more than calls.
type prober[W any] struct {
	*checker[W]
	t rapid.TB

	// A call that changes the classification of a watched call is a suspect.
	watched []tool.Call
	before  []plan.Call

	current *instance
	ran     []tool.Call // in the current world
}

// probe runs each call by itself.
func (c *checker[W]) probe(t rapid.TB, calls, watched []tool.Call) []*probe {
	pr := &prober[W]{checker: c, t: t, watched: watched}
	defer pr.close()
	probes := make([]*probe, len(calls))
	for i, call := range calls {
		probes[i] = pr.next(call)
	}
	return probes
}

func (pr *prober[W]) next(call tool.Call) *probe {
	if pr.current == nil {
		pr.current = pr.open(pr.t)
	}
	w := pr.current
	if pr.before == nil {
		pr.before = w.classify(pr.watched...)
	}
	p := &probe{call: call, class: w.classify(call)[0], state: pr.freshState}
	p.inUsedWorld = len(pr.ran) > 0
	raw := w.runRaw(call)
	p.result, p.answer = w.normalize.result(raw), raw.Text()
	pr.ran = append(pr.ran, call)
	pr.noteUnclaimed(w, pr.ran)
	state := w.state()
	p.changes = diff(pr.freshState, state)
	if p.writes() {
		p.state = state
		p.answer = p.result.content // a new id would name nothing in the next world
		pr.noteSuspects(p)
	}
	p.named = wordsOf(strings.Join(p.texts(), " "))
	p.words = wordsOfProbe(p)
	p.outcome = outcomeOf(p)
	if p.writes() || len(pr.ran) == maxCallsPerWorld {
		pr.close()
	}
	return p
}

func (pr *prober[W]) noteSuspects(p *probe) {
	for i, after := range pr.current.classify(pr.watched...) {
		if !p.class.Exclusive() && !after.Exclusive() && !covers(pr.before[i], after) {
			pr.suspects = append(pr.suspects, []tool.Call{p.call, pr.watched[i]})
		}
	}
}

func (pr *prober[W]) close() {
	if pr.current != nil {
		pr.current.close()
	}
	pr.current, pr.ran = nil, nil
}
