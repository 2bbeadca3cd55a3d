package tooltest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// These bound the calls of each tool.
const (
	maxExamples   = 20
	maxInvented   = 2 // made-up calls that stand in for examples
	maxVariations = 80
	maxFollowUps  = 20
)

// A probe is what a call does by itself in a fresh world. Probes only guide the search: a failure
// always comes from compare.
type probe struct {
	call    tool.Call
	class   plan.Call
	result  result
	state   string
	changes []change
	words   []string // of the arguments, the result and the changes; sorted

	// repeats counts the earlier probes of the tool that claim and change the same things.
	repeats int
}

func (p *probe) writes() bool { return len(p.changes) > 0 }

// works reports whether the call has done something that others can disturb.
func (p *probe) works() bool { return !p.result.failed || p.writes() }

// texts returns the strings among the arguments.
func (p *probe) texts() []string { return textsIn(decode(p.call.Arguments)) }

// commonChange returns a change of p at a place that other changes too.
func (p *probe) commonChange(other *probe) (change, bool) {
	for _, a := range p.changes {
		if slices.ContainsFunc(other.changes, func(b change) bool { return a.place() == b.place() }) {
			return a, true
		}
	}
	return change{}, false
}

// explore runs the examples and their variations, to learn which calls are worth combining.
func (c *checker[W]) explore(t rapid.TB) {
	t.Helper()
	examples := c.examples(t)
	c.addProbes(c.probe(t, examples, examples))
	c.findSequences(t, examples)
	invented := c.invent(t)
	seeds := slices.Concat(examples, invented)
	c.addProbes(c.probe(t, invented, seeds))

	v := varier{
		vocabulary: newVocabulary(c.probes, c.freshState, c.world.Words),
		values:     c.world.Values,
		spellings:  c.world.Spellings,
	}
	if len(examples) == 0 {
		// Such a test can rely on Words to keep the tools away from other things.
		v.vocabulary.focusOnGiven()
	}
	c.probeVariations(t, v, seeds, c.scaled(maxVariations))
	if len(examples) > 0 {
		// Variations reach things that no call names yet, such as a new backup file.
		v.vocabulary.focusOnUnnamed(c.probes)
		c.probeVariations(t, v, seeds, c.scaled(maxFollowUps))
	}
	c.probes = withoutNonsense(c.probes, c.freshState)
	sortByNovelty(c.probes)

	c.source.probed = map[string][]tool.Call{}
	for _, p := range c.probes {
		if p.works() {
			c.source.probed[p.call.Name] = append(c.source.probed[p.call.Name], p.call)
		}
	}
	for _, tested := range c.source.tools {
		if calls := c.succeeded[tested.Name]; len(calls) > 0 {
			c.source.succeeded = append(c.source.succeeded, calls)
		}
	}
}

// probeVariations probes up to limit variations for each tool that have not been tried.
func (c *checker[W]) probeVariations(t rapid.TB, v varier, seeds []tool.Call, limit int) {
	tried := map[tool.Call]bool{}
	for _, p := range c.probes {
		tried[p.call] = true
	}
	var lists [][]tool.Call
	for _, tested := range c.source.tools {
		untried := filter(v.calls(tested, seeds), func(call tool.Call) bool { return !tried[call] })
		lists = append(lists, c.choose(t, untried, limit))
	}
	c.addProbes(c.probe(t, interleave(lists), seeds))
}

// choose returns at most limit calls. It keeps half of the places for calls with different claims,
// so that a tool with many arguments still reaches many records.
func (c *checker[W]) choose(t rapid.TB, calls []tool.Call, limit int) []tool.Call {
	if len(calls) <= limit {
		return calls
	}
	w := c.open(t)
	defer w.close()
	var novel, others []tool.Call
	seen := map[string]bool{}
	for i, class := range w.classify(first(5*limit, calls)...) {
		key := fmt.Sprint(class)
		if seen[key] {
			others = append(others, calls[i])
		} else {
			novel = append(novel, calls[i])
		}
		seen[key] = true
	}
	return first(limit, interleave([][]tool.Call{novel, others}))
}

// withoutNonsense drops the failed calls with an argument that means nothing in this world, such
// as a spelling that the tools refuse. Other failed calls stay: a change can make them succeed.
func withoutNonsense(probes []*probe, state string) []*probe {
	known := setOf(wordsOf(state))
	for _, p := range filter(probes, (*probe).works) {
		for _, text := range slices.Concat(p.words, p.texts()) {
			known[text] = true
		}
	}
	isUnknown := func(text string) bool { return !known[text] }
	return filter(probes, func(p *probe) bool { return !slices.ContainsFunc(p.texts(), isUnknown) })
}

// examples checks the user's examples, and returns those that are used.
func (c *checker[W]) examples(t rapid.TB) []tool.Call {
	t.Helper()
	var names []string
	for _, tested := range c.source.tools {
		names = append(names, tested.Name)
	}
	var used []tool.Call
	count := map[string]int{}
	for i, example := range c.world.Examples {
		if example.CutOff {
			continue
		}
		if !slices.Contains(names, example.Name) {
			t.Fatalf("World.Examples[%d] calls %q, but the tools are %q", i, example.Name, names)
		}
		text := cmp.Or(strings.TrimSpace(example.Arguments), "{}")
		arguments, ok := decode(text).(map[string]any)
		if !ok {
			t.Fatalf("World.Examples[%d]: the arguments of %s are not a JSON object: %s", i, example.Name, text)
		}
		call := tool.Call{Name: example.Name, Arguments: encode(arguments)}
		if count[call.Name] < maxExamples && !slices.Contains(used, call) {
			used = append(used, call)
			count[call.Name]++
		}
	}
	return used
}

// findSequences finds examples that need earlier ones, as shipping an order needs its payment.
func (c *checker[W]) findSequences(t rapid.TB, examples []tool.Call) {
	t.Helper()
	for i, r := range c.run(t, examples, oneByOne).results {
		alone := c.probes[i].result
		if !alone.failed {
			continue
		}
		if r.failed { // This is no error, because recordings contain calls that have failed.
			t.Logf("tooltest: the example %s %s fails: %s",
				examples[i].Name, examples[i].Arguments, alone.content)
			continue
		}
		c.sequences = append(c.sequences, examples[:i+1])
		c.noteResult(examples[i], c.world.Words, r)
	}
}

// invent runs random messages if some tools have not succeeded yet, and returns calls of these
// tools that did.
func (c *checker[W]) invent(t rapid.TB) []tool.Call {
	hasSucceeded := func(tested *tool.Tool) bool { return len(c.succeeded[tested.Name]) > 0 }
	lacking := slices.DeleteFunc(slices.Clone(c.source.tools), hasSucceeded)
	if len(lacking) == 0 {
		return nil
	}
	isUntested := func(call tool.Call) bool { return len(c.succeeded[call.Name]) == 0 }
	for seed := 0; seed < 100 || seed < 500 && len(c.succeeded) < len(c.source.tools); seed++ {
		m := c.source.messages().Example(seed)
		if seed >= 100 && !slices.ContainsFunc(m.calls, isUntested) {
			continue
		}
		for i, r := range c.run(t, m.calls, oneByOne).results {
			c.noteResult(m.calls[i], m.words, r)
		}
	}
	var invented []tool.Call
	for _, tested := range lacking {
		var calls []tool.Call
		for _, m := range c.succeeded[tested.Name] {
			calls = append(calls, m.calls...)
		}
		invented = append(invented, first(maxInvented, distinct(calls))...)
	}
	return invented
}

func (c *checker[W]) noteResult(call tool.Call, words []string, r result) {
	if !r.failed {
		c.succeeded[call.Name] = append(c.succeeded[call.Name], message{[]tool.Call{call}, words})
	} else if c.firstError[call.Name] == "" {
		c.firstError[call.Name] = fmt.Sprintf("%s %s\n%s", call.Name, call.Arguments, r.content)
	}
}

func (c *checker[W]) addProbes(probes []*probe) {
	c.probes = append(c.probes, probes...)
	for _, p := range probes {
		// The arguments that are Words come first, so that random calls beside it mean the same.
		isWord := func(word string) bool { return slices.Contains(c.world.Words, word) }
		words := append(filter(wordsOf(p.call.Arguments), isWord), c.world.Words...)
		c.noteResult(p.call, first(3, distinct(words)), p.result)
	}
}

// probe runs each call by itself, and notes if it changes the classification of a watched call.
func (c *checker[W]) probe(t rapid.TB, calls, watched []tool.Call) []*probe {
	var probes []*probe
	for len(probes) < len(calls) {
		probes = append(probes, c.probeUntilChange(t, calls[len(probes):], watched)...)
	}
	return probes
}

// probeUntilChange uses one world until a call changes it, because worlds cost more than calls.
func (c *checker[W]) probeUntilChange(t rapid.TB, calls, watched []tool.Call) []*probe {
	w := c.open(t)
	defer w.close()
	before := w.classify(watched...)
	var probes []*probe
	for i, call := range calls {
		p := &probe{call: call, class: w.classify(call)[0], state: c.freshState}
		p.result = w.runAlone(call)
		c.noteUnclaimed(w, calls[:i+1])
		state := w.state()
		p.changes = diff(c.freshState, state)
		p.words = wordsOfProbe(p)
		probes = append(probes, p)
		if !p.writes() {
			continue
		}
		p.state = state
		for j, after := range w.classify(watched...) {
			if !p.class.Exclusive() && !after.Exclusive() && !covers(before[j], after) {
				c.suspects = append(c.suspects, []tool.Call{call, watched[j]})
			}
		}
		break
	}
	return probes
}

func (c *checker[W]) noteUnclaimed(w *instance, calls []tool.Call) {
	if c.unclaimed == nil && len(w.missingClaims()) > 0 {
		c.unclaimed = calls
	}
}

// sortByNovelty moves the probes that repeat an earlier one to the end, where a budget cuts first.
// A call that changes more or less than its tool usually does comes early.
func sortByNovelty(probes []*probe) {
	count := map[string]int{}
	alike := map[*probe]int{}
	for _, p := range probes {
		kind := fmt.Sprint(p.call.Name, p.class, p.result.failed)
		for _, change := range p.changes {
			kind += "\n" + change.place()
		}
		p.repeats = count[kind]
		count[kind]++

		size := fmt.Sprint(p.call.Name, p.result.failed, len(p.changes), p.repeats)
		alike[p] = count[size]
		count[size]++
	}
	slices.SortStableFunc(probes, func(a, b *probe) int { return cmp.Or(a.repeats-b.repeats, alike[a]-alike[b]) })
}
