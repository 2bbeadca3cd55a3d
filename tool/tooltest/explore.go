package tooltest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/tool"
)

// These bound the calls of each tool.
const (
	maxExamples   = 20
	maxInvented   = 2 // made-up calls that stand in for examples
	maxVariations = 80
)

// explore runs the examples and their variations, to learn which calls are worth combining.
func (c *checker[W]) explore(t rapid.TB) {
	t.Helper()
	c.trail = new(trail)
	defer func() { c.trail = nil }() // it costs a digest for each world
	examples := c.examples(t)
	c.addProbes(c.probe(t, examples, examples))
	if len(c.setup) == 0 {
		inOneWorld := c.run(t, examples, oneByOne).results
		requireOwnData(t, c.probes, inOneWorld)
		c.findSequences(t, examples, inOneWorld)
	}
	invented := c.invent(t)
	seeds := slices.Concat(examples, invented)
	c.addProbes(c.probe(t, invented, seeds))

	// The Words come first, because only a few are tried for an argument that an example lacks.
	words := slices.Concat(c.world.Words, c.world.absoluteWords(examples))
	v := varier{
		vocabulary: newVocabulary(c.probes, c.rawState, words),
		values:     c.world.Values,
		spellings:  c.world.Spellings,
	}
	if len(examples) == 0 {
		// Such a test can rely on Words to keep the tools away from other things.
		v.vocabulary.focusOnGiven()
	}
	c.probeVariations(t, v, seeds)
	if len(examples) > 0 {
		v.vocabulary.learn(c.probes)
		c.source.varier, c.source.forms = v, map[tool.Call]*form{}
		for _, tested := range c.source.tools {
			c.fitArguments(t, tested, seeds)
		}
	}
	c.probes = withoutNonsense(c.probes, c.rawState, examples)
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

// fitArguments probes calls of a tool in which several arguments differ from an example.
func (c *checker[W]) fitArguments(t rapid.TB, tested *tool.Tool, seeds []tool.Call) {
	pr := &prober[W]{checker: c, t: t, watched: seeds}
	defer pr.close()
	var forms []*form
	for _, seed := range callsOf(tested, seeds) {
		forms = append(forms, c.source.form(seed))
	}
	f := newFitter(pr.next, c.probes, c.scaled(fitBudget))
	isKnown := setOf(c.probes)
	c.addProbes(filter(f.search(forms), func(p *probe) bool { return !isKnown[p] }))
}

func callsOf(tested *tool.Tool, calls []tool.Call) []tool.Call {
	return filter(calls, func(call tool.Call) bool { return call.Name == tested.Name })
}

// probeVariations probes calls in which one argument differs from an example.
func (c *checker[W]) probeVariations(t rapid.TB, v varier, seeds []tool.Call) {
	tried := map[tool.Call]bool{}
	for _, p := range c.probes {
		tried[p.call] = true
	}
	var lists [][]tool.Call
	for _, tested := range c.source.tools {
		untried := filter(v.calls(tested, seeds), func(call tool.Call) bool { return !tried[call] })
		lists = append(lists, first(c.scaled(maxVariations), untried))
	}
	c.addProbes(c.probe(t, interleave(lists), seeds))
}

// withoutNonsense drops the failed calls with an argument that means nothing in this world, such
// as a spelling that the tools refuse. Other failed calls stay: a change can make them succeed.
// The user's own examples always make sense, even if they fail until after a sign-in.
func withoutNonsense(probes []*probe, state string, examples []tool.Call) []*probe {
	known, isExample := setOf(wordsOf(state)), setOf(examples)
	makesSense := func(p *probe) bool { return p.works() || isExample[p.call] }
	for _, p := range filter(probes, makesSense) {
		for _, text := range slices.Concat(p.words, p.texts()) {
			known[text] = true
		}
	}
	isUnknown := func(text string) bool { return !known[text] && !isNumber(text) }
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
		if example.CutOff || slices.Contains(c.external, example.Name) {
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
func (c *checker[W]) findSequences(t rapid.TB, examples []tool.Call, inOneWorld []result) {
	t.Helper()
	for i, r := range inOneWorld {
		p := c.probes[i]
		worksAlone := !p.result.failed
		if worksAlone && p.inUsedWorld {
			worksAlone = c.succeedsAfter(t, nil, p.call)
		}
		if worksAlone {
			continue
		}
		switch {
		case r.failed: // This is no error, because recordings contain calls that have failed.
			t.Logf("tooltest: the example %s %s fails: %s",
				examples[i].Name, examples[i].Arguments, r.content)
		case p.result.failed:
			c.sequences = append(c.sequences, examples[:i+1])
			c.noteResult(examples[i], c.world.Words, r)
		default:
			c.hiddenSequences = append(c.hiddenSequences, examples[:i+1])
		}
	}
}

func (c *checker[W]) needsEarlierCall(tested *tool.Tool) bool {
	sequences := slices.Concat(c.sequences, c.hiddenSequences)
	return slices.ContainsFunc(sequences, func(calls []tool.Call) bool {
		return calls[len(calls)-1].Name == tested.Name
	})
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
		words := append(filter(p.named, isWord), c.world.Words...)
		c.noteResult(p.call, first(3, distinct(words)), p.result)
	}
}

func (c *checker[W]) noteUnclaimed(w *instance, calls []tool.Call) {
	if c.unclaimed == nil && len(w.missingClaims()) > 0 {
		c.unclaimed = calls
	}
}

// sortByNovelty moves the probes that repeat an earlier one to the end, where a budget cuts first.
func sortByNovelty(probes []*probe) {
	count := map[string]int{}
	for _, p := range probes {
		kind := p.kind()
		p.repeats = count[kind]
		count[kind]++
	}
	slices.SortStableFunc(probes, func(a, b *probe) int { return a.repeats - b.repeats })
}
