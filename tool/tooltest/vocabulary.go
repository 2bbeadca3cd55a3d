package tooltest

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// A vocabulary has the values that can replace those in an example. They come from the examples,
// from what these return and change, and from the fresh state, whose format need not be known.
type vocabulary struct {
	terms  []*term // those that are offered, in the order of their first use
	byText map[string]*term
	layout *layout

	// changed has the names of records that calls change or make, and that no argument had named.
	changed map[string]bool
}

// A term is a value with what is known about its meaning.
type term struct {
	text       string
	shape      string
	arguments  []string        // the names of the arguments that have this value in examples
	listed     bool            // it is among World.Words or their absolute paths
	neighbours map[string]bool // the words directly before and after it in the fresh state
}

// These bound how many other values replace one value.
const (
	maxLikely  = 64 // for a name, such as the ids of the other orders
	maxForName = 12 // for a name, if fewer are likely
	maxForText = 4
)

func newVocabulary(examples []*probe, state string, words []string) *vocabulary {
	v := &vocabulary{byText: map[string]*term{}, layout: newLayout(), changed: map[string]bool{}}
	for _, p := range examples {
		v.addArgument("", decode(p.call.Arguments))
	}
	for _, word := range words {
		v.term(word).listed = true
	}
	for _, p := range examples {
		for _, word := range p.words {
			v.term(word)
		}
	}
	v.read(state)
	return v
}

// learn adds what the fresh state does not show: the names of things that calls change or make, and
// results, because a digest can leave out what never changes, such as a catalogue.
func (v *vocabulary) learn(probes []*probe) {
	var results, changed, named []string
	for _, p := range filter(probes, (*probe).works) {
		named = append(named, p.named...)
		if !p.writes() {
			results = append(results, p.answer)
		}
		for _, c := range p.changes {
			_, record := recordOf(c, nil)
			changed = append(changed, wordsOf(record)...)
		}
	}
	isNamed := setOf(named)
	for _, name := range changed {
		v.term(name)
		v.changed[name] = !isNamed[name]
	}
	for _, text := range distinct(results) {
		v.read(text)
	}
}

// read adds the words of the state or of a result.
func (v *vocabulary) read(text string) {
	previous := v.term("")
	for _, word := range wordsOf(text) {
		current := v.term(word)
		current.neighbours["after "+previous.text] = true
		previous.neighbours["before "+word] = true
		previous = current
	}
	v.layout.add(text)
}

func (v *vocabulary) term(text string) *term {
	t := v.byText[text]
	if t == nil {
		t = &term{text: text, shape: shapeOf(text), neighbours: map[string]bool{}}
		v.byText[text] = t
		v.terms = append(v.terms, t)
	}
	return t
}

func (v *vocabulary) addArgument(name string, value any) {
	switch value := value.(type) {
	case map[string]any:
		for _, member := range slices.Sorted(maps.Keys(value)) {
			v.addArgument(member, value[member])
		}
	case []any:
		for _, item := range value {
			v.addArgument(name, item)
		}
	case string, json.Number:
		t := v.term(fmt.Sprint(value))
		t.arguments = append(t.arguments, name)
	}
}

// focusOnGiven offers from now on no word that is only in the state or in a result.
func (v *vocabulary) focusOnGiven() { v.terms = filter(v.terms, (*term).isGiven) }

// isGiven reports whether the term is among World.Words or the arguments of the examples.
func (t *term) isGiven() bool { return t.listed || len(t.arguments) > 0 }

// isName reports whether the term seems to name something, unlike a free text.
func (t *term) isName() bool { return t.listed || len(t.neighbours) > 0 }

// similar returns values that probably name the same kind of thing as the value of an argument.
func (v *vocabulary) similar(argument, value string) []string {
	original := v.term(value)
	score := func(t *term) int { return t.likeness(argument, original) }
	if !original.isName() {
		return v.best(maxForText, score)
	}
	texts := v.best(maxLikely, score)
	likely := filter(texts, func(text string) bool { return v.byText[text].isSameKind(original) })
	return distinct(slices.Concat(first(maxForName, texts), likely))
}

// sameKind returns all values of the same kind as that of an argument, if that names something.
func (v *vocabulary) sameKind(argument, value string) []string {
	original := v.byText[value]
	if original == nil || !original.isName() {
		return nil
	}
	var texts []string
	for _, t := range v.terms {
		// What calls change is worth a try whatever it looks like, such as an account for fees.
		alike := (t.isSameKind(original) || v.changed[t.text]) && isDigits(t.text) == isDigits(value)
		if (alike || slices.Contains(t.arguments, argument)) && t.canReplace(argument, original) {
			texts = append(texts, t.text)
		}
	}
	return texts
}

// inOneColumn reports whether two values have at least two neighbours in common.
func (v *vocabulary) inOneColumn(a, b string) bool {
	first, second := v.byText[a], v.byText[b]
	return first != nil && second != nil && first.commonNeighbours(second) >= 2
}

// guesses returns values for an argument that an example does not have.
func (v *vocabulary) guesses(argument string) []string {
	return v.best(maxForName, func(t *term) int {
		if !t.isGiven() {
			return 0
		}
		return 1 + points(4, slices.Contains(t.arguments, argument)) + points(2, len(t.neighbours) > 0)
	})
}

// best returns the terms with the highest positive scores.
func (v *vocabulary) best(limit int, score func(*term) int) []string {
	scores := map[string]int{}
	var texts []string
	for _, t := range v.terms {
		if s := score(t); s > 0 {
			scores[t.text] = s
			texts = append(texts, t.text)
		}
	}
	slices.SortStableFunc(texts, func(a, b string) int { return scores[b] - scores[a] })
	return first(limit, texts)
}

// canReplace reports whether it is safe to try t in place of the original value of an argument.
func (t *term) canReplace(argument string, original *term) bool {
	if t == original || !t.isGiven() && leadsOutside(t.text) {
		return false
	}
	// A time stamp must not become a count or a number of seconds to wait.
	muchLarger := isDigits(original.text) && isDigits(t.text) && len(t.text) > len(original.text)+1
	return !muchLarger || slices.Contains(t.arguments, argument)
}

// likeness scores t as a replacement for the original value of an argument. Zero means unfit.
func (t *term) likeness(argument string, original *term) int {
	sameArgument := slices.Contains(t.arguments, argument)
	alike := t.shape == original.shape || sameArgument || t.listed && original.listed
	if !alike || !t.canReplace(argument, original) {
		return 0
	}
	return 1 + points(6, sameArgument) + points(4, t.isSameKind(original)) +
		points(2, len(t.arguments) > 0)
}

// isSameKind reports whether both terms are listed, have one distinctive shape, or stand beside the
// same word in the state, as the values of one column do.
func (t *term) isSameKind(other *term) bool {
	sameShape := isDistinctive(t.shape) && t.shape == other.shape
	return t.listed && other.listed || sameShape || t.commonNeighbours(other) > 0
}

// isDistinctive reports whether a shape is more than a plain word or number.
func isDistinctive(shape string) bool { return shape != "a" && shape != "0" }

func (t *term) commonNeighbours(other *term) int {
	count := 0
	for neighbour := range t.neighbours {
		if other.neighbours[neighbour] {
			count++
		}
	}
	return count
}

func points(n int, condition bool) int {
	if condition {
		return n
	}
	return 0
}

// leadsOutside reports whether a text, taken as a path or URL, can name something beyond the world.
func leadsOutside(text string) bool {
	return filepath.IsAbs(text) || strings.HasPrefix(text, "/") || strings.HasPrefix(text, "~") ||
		strings.Contains(text, "..") || strings.Contains(text, "://")
}

var (
	wordPattern   = regexp.MustCompile(`[\pL\pN#_./][\pL\pN#_./@+-]*[\pL\pN]|[\pL\pN]`)
	phrasePattern = regexp.MustCompile(`"(\pL+(?: [\pL\pN]+){1,2})"`)
	alphanumeric  = regexp.MustCompile(`[\pL\pN]+`)
	escapes       = strings.NewReplacer(`\n`, " ", `\t`, " ", `\"`, `"`)
)

// wordsOf returns what can be an id, a path or an address in a text, the parts of keys such as
// orders/W2, and short names in quotes.
func wordsOf(text string) []string {
	text = escapes.Replace(text)
	var words []string
	for _, word := range wordPattern.FindAllString(text, -1) {
		words = append(words, word)
		isURL := strings.HasPrefix(word, "//") // Its host is not in the world.
		if strings.Contains(word, "/") && !isURL {
			words = append(words, wordsOf(strings.ReplaceAll(word, "/", " "))...)
		}
	}
	for _, match := range phrasePattern.FindAllStringSubmatch(text, -1) {
		words = append(words, match[1])
	}
	return words
}

func wordsOfChanges(p *probe) []string {
	var words []string
	for _, c := range p.changes {
		words = append(words, wordsOf(c.text())...)
	}
	return words
}

func wordsOfProbe(p *probe) []string {
	words := slices.Concat(p.named, wordsOfChanges(p))
	if !p.result.failed {
		words = append(words, wordsOf(p.answer)...)
	}
	words = first(200, distinct(words)) // Each pair of probes compares its words.
	slices.Sort(words)
	return words
}

// shapeOf returns the same text for ids of one kind, such as #W123 and #W45, or two addresses.
func shapeOf(text string) string {
	if isDigits(text) {
		return "0"
	}
	return alphanumeric.ReplaceAllStringFunc(text, func(part string) string {
		if strings.ContainsAny(part, digits) {
			return "9"
		}
		return "a"
	})
}

const digits = "0123456789"

func isDigits(text string) bool { return text != "" && strings.Trim(text, digits) == "" }

// spellingsOf returns a text, and other ways to write it that a tool may take for the same.
func spellingsOf(text string) []string {
	switch {
	case text == "":
		return []string{text}
	case leadsOutside(text): // In another letter case, it would name something else out there.
		return []string{text, text + "/"}
	case isDigits(text):
		return []string{text, "0" + text, text + " "}
	}
	all := []string{text, strings.ToUpper(text), strings.ToLower(text), text + " "}
	if !strings.ContainsAny(text, " \t\n") {
		all = append(all, "./"+text, text+"/")
	}
	return distinct(all)
}
