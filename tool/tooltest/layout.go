package tooltest

import "strings"

// A layout knows which words stand together in the state and in results. It needs no schema: a
// group is a line, or any object, array or member of JSON.
type layout struct {
	numbers  map[string]int       // of the words
	groups   [][]int              // the words of each group
	groupsOf [][]int              // the groups of each word
	chances  map[string][]float64 // the results of walk
}

func newLayout() *layout {
	return &layout{numbers: map[string]int{}, chances: map[string][]float64{}}
}

// add notes the groups in a text, and returns the numbers of its words.
func (l *layout) add(text string) []int {
	switch value := decode(text); value.(type) {
	case map[string]any, []any:
		return l.addJSON(value)
	}
	var words []int
	if strings.Contains(text, "\n") {
		for line := range strings.SplitSeq(text, "\n") {
			words = append(words, l.add(line)...)
		}
		return l.group(words)
	}
	return l.group(l.number(append(wordsOf(text), text)))
}

func (l *layout) addJSON(value any) []int {
	var words []int
	switch value := value.(type) {
	case map[string]any:
		for _, name := range sortedKeys(value) {
			member := append(l.add(name), l.addJSON(value[name])...)
			words = append(words, l.group(member)...)
		}
	case []any:
		for _, item := range value {
			words = append(words, l.addJSON(item)...)
		}
	case string:
		return l.add(value)
	default:
		return l.add(encode(value))
	}
	return l.group(words)
}

func (l *layout) number(words []string) []int {
	numbers := make([]int, len(words))
	for i, word := range words {
		if _, known := l.numbers[word]; !known {
			l.numbers[word] = len(l.groupsOf)
			l.groupsOf = append(l.groupsOf, nil)
		}
		numbers[i] = l.numbers[word]
	}
	return numbers
}

func (l *layout) group(words []int) []int {
	words = distinct(words)
	if len(words) > 1 {
		for _, word := range words {
			l.groupsOf[word] = append(l.groupsOf[word], len(l.groups))
		}
		l.groups = append(l.groups, words)
	}
	return words
}

// nearness is high if a word is in the record of the anchor, and lower if it is in a record that
// this one names.
func (l *layout) nearness(anchor, word string) float64 {
	from, hasAnchor := l.numbers[anchor]
	to, hasWord := l.numbers[word]
	if !hasAnchor || !hasWord {
		return 0
	}
	if l.chances[anchor] == nil {
		l.chances[anchor] = l.walk(from)
	}
	return l.chances[anchor][to]
}

// walk scores each word by the chance to reach it in one or two random steps, each within a group.
// So large groups and frequent words, such as a table or a status, count for little.
func (l *layout) walk(from int) []float64 {
	start := make([]float64, len(l.groupsOf))
	start[from] = 1
	once := l.step(start)
	chances := l.step(once)
	for word, chance := range once {
		chances[word] += chance
	}
	return chances
}

func (l *layout) step(chances []float64) []float64 {
	ofGroups := make([]float64, len(l.groups))
	for word, groups := range l.groupsOf {
		for _, group := range groups {
			ofGroups[group] += chances[word] / float64(len(groups))
		}
	}
	next := make([]float64, len(chances))
	for group, words := range l.groups {
		for _, word := range words {
			// A frequent word is easy to reach from anywhere, so that says little about the start.
			next[word] += ofGroups[group] / float64(len(words)*len(l.groupsOf[word]))
		}
	}
	return next
}
