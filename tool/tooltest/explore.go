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
	maxFollowUps  = 20
)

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
	c.probeVariations(t, seeds, c.scaled(maxVariations), v.calls)
	if len(examples) > 0 {
		c.readResults(v.vocabulary)
		c.source.varier, c.source.forms = v, map[tool.Call]*form{}
		for _, tested := range c.source.tools {
			c.fitArguments(t, tested, seeds)
		}
		c.followChanges(t, v, seeds)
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

// readResults adds what the digest may leave out because it never changes, such as a catalogue.
func (c *checker[W]) readResults(v *vocabulary) {
	var results []string
	for _, p := range c.probes {
		if p.works() && !p.writes() {
			results = append(results, p.result.content)
		}
	}
	for _, text := range distinct(results) {
		v.read(text)
	}
}

// fitArguments probes calls of a tool in which several arguments differ from an example.
func (c *checker[W]) fitArguments(t rapid.TB, tested *tool.Tool, seeds []tool.Call) {
	// Most of these calls fail, and the variations have already shown what errors change.
	isOwn := func(p *probe) bool { return p.call.Name == tested.Name }
	own := filter(c.probes, isOwn)
	errorsWrite := slices.ContainsFunc(own, func(p *probe) bool { return p.result.failed && p.writes() })
	pr := &prober[W]{checker: c, t: t, watched: seeds, trustErrors: !errorsWrite}
	defer pr.close()

	f := fitter{run: pr.next, known: map[tool.Call]*probe{}, budget: c.scaled(fitBudget)}
	for _, p := range own {
		f.known[p.call] = p
	}
	var forms []*form
	for _, seed := range callsOf(tested, seeds) {
		forms = append(forms, c.source.form(seed))
	}
	c.addProbes(f.search(forms))
}

// followChanges tries the names of things that have changed and that no call names yet, such as a
// new backup file or an account for fees.
func (c *checker[W]) followChanges(t rapid.TB, v varier, seeds []tool.Call) {
	var changed, named []string
	for _, p := range c.probes {
		changed = append(changed, wordsOfChanges(p)...)
		named = append(named, p.named...)
	}
	isNamed := setOf(named)
	unnamed := filter(distinct(changed), func(word string) bool { return !isNamed[word] })
	choices := func(argument, value string) []string {
		return v.vocabulary.anyOf(unnamed, argument, value)
	}
	vary := func(tested *tool.Tool, seeds []tool.Call) []tool.Call {
		var lists [][]tool.Call
		for _, seed := range callsOf(tested, seeds) {
			lists = append(lists, v.form(seed, choices).variations())
		}
		return distinct(interleave(lists))
	}
	c.probeVariations(t, seeds, c.scaled(maxFollowUps), vary)
}

func callsOf(tested *tool.Tool, calls []tool.Call) []tool.Call {
	return filter(calls, func(call tool.Call) bool { return call.Name == tested.Name })
}

// probeVariations probes up to limit variations for each tool that have not been tried.
func (c *checker[W]) probeVariations(
	t rapid.TB, seeds []tool.Call, limit int, vary func(*tool.Tool, []tool.Call) []tool.Call,
) {
	tried := map[tool.Call]bool{}
	for _, p := range c.probes {
		tried[p.call] = true
	}
	var lists [][]tool.Call
	for _, tested := range c.source.tools {
		untried := filter(vary(tested, seeds), func(call tool.Call) bool { return !tried[call] })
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

func (c *checker[W]) needsEarlierCall(tested *tool.Tool) bool {
	return slices.ContainsFunc(c.sequences, func(calls []tool.Call) bool {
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
// A call that changes more or less than its tool usually does comes early.
func sortByNovelty(probes []*probe) {
	count := map[string]int{}
	alike := map[*probe]int{}
	for _, p := range probes {
		kind := p.kind()
		p.repeats = count[kind]
		count[kind]++

		size := fmt.Sprint(p.call.Name, p.result.failed, len(p.changes), p.repeats)
		alike[p] = count[size]
		count[size]++
	}
	slices.SortStableFunc(probes, func(a, b *probe) int { return cmp.Or(a.repeats-b.repeats, alike[a]-alike[b]) })
}
