package tooltest

import (
	"fmt"
	"slices"
	"strings"

	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/tool"
)

// A setup is the examples before one that needs some of them, such as a sign-in. In a fresh world, all
// variations of that example would fail. So the whole search runs again in worlds that start after them.
//
// Those that the example does not need stay, because two calls collide only if both have a record.
type setup []tool.Call

// maxSetups bounds how often the search runs again, because recorded examples can have many setups.
const maxSetups = 5

// setups returns the setups of the examples that fail in a fresh world.
func (c *checker[W]) setups(t rapid.TB) []setup {
	// Tools that never work in a fresh world come first: nothing else searches them.
	worksAlone := func(sequence []tool.Call) int { return len(c.source.probed[sequence[len(sequence)-1].Name]) }
	sequences := slices.Clone(c.sequences)
	slices.SortStableFunc(sequences, func(a, b []tool.Call) int { return worksAlone(a) - worksAlone(b) })

	// Hidden sequences come last. Their setups often leave the data as it is in a fresh world, so
	// they must not use up the limit, or stand in for a longer setup that reaches new data.
	sequences = append(sequences, c.hiddenSequences...)

	var setups []setup
	for _, sequence := range sequences {
		earlier, example := sequence[:len(sequence)-1], sequence[len(sequence)-1]
		suffices := func(s setup) bool { return c.succeedsAfter(t, s, example) }
		if len(setups) < maxSetups && !slices.ContainsFunc(setups, suffices) {
			setups = append(setups, earlier)
		}
	}
	return setups
}

func (c *checker[W]) succeedsAfter(t rapid.TB, s setup, example tool.Call) bool {
	w := c.open(t)
	defer w.close()
	for _, call := range s {
		w.runAlone(call)
	}
	return !w.runAlone(example).failed
}

// describe returns the lines with which a report begins.
func (s setup) describe() string {
	if len(s) == 0 {
		return ""
	}
	var text strings.Builder
	text.WriteString("The world starts after these examples:\n")
	for _, call := range s {
		fmt.Fprintf(&text, "\t%s %s\n", call.Name, call.Arguments)
	}
	return text.String()
}
