package tooltest

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"

	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// An edit is a change with the call that makes it.
type edit struct {
	change
	writer *probe
}

// An exposure is a call that names a record, and may overlap an edit of that record.
type exposure struct {
	edit
	exposed *probe
	id      string
}

// screenExtremes aims at a read that matters only beyond a limit, such as a balance that must cover
// a price. Few pairs of calls cross the limit. So it takes the calls that leave the lowest and the
// highest number at each place, and runs each call that names the record after them.
func (c *checker[W]) screenExtremes(t rapid.TB) failure {
	all := exposures(extremes(c.probes), c.probes)
	for _, e := range first(c.world.Pairs, all) {
		if !c.affects(t, e.writer, e.exposed) {
			continue
		}
		f := c.compareAndShrink(t, []tool.Call{e.writer.call, e.exposed.call}, 0)
		if f.found() {
			return f
		}
	}
	return failure{}
}

// extremes returns the edits that leave the lowest and the highest amount at each place.
func extremes(probes []*probe) []edit {
	byPlace := map[string][]edit{}
	for _, p := range probes {
		for _, c := range p.changes {
			if c.before != "" && amountIn(c.before) != amountIn(c.after) {
				byPlace[c.place()] = append(byPlace[c.place()], edit{c, p})
			}
		}
	}
	byAmount := func(a, b edit) int { return cmp.Compare(amountIn(a.after), amountIn(b.after)) }
	var edits []edit
	for _, place := range sortedKeys(byPlace) {
		lowest := slices.MinFunc(byPlace[place], byAmount)
		highest := slices.MaxFunc(byPlace[place], byAmount)
		edits = append(edits, lowest, highest)
	}
	return distinct(edits)
}

var numberPattern = regexp.MustCompile(`-?\d+(\.\d+)?`)

// amountIn returns the sum of the numbers in a value or a line.
func amountIn(text string) float64 {
	sum := 0.0
	for _, number := range numberPattern.FindAllString(text, -1) {
		n, _ := strconv.ParseFloat(number, 64) // Too many digits give infinity.
		sum += n
	}
	return sum
}

// exposures returns each pair of calls once, taking the edits in turn.
func exposures(edits []edit, probes []*probe) []exposure {
	ids := claimedIDs(probes)
	namedBy := byNamedWord(probes)
	lists := make([][]exposure, len(edits))
	for i, e := range edits {
		for _, id := range filter(wordsOf(e.place()), ids.has) {
			for _, p := range namedBy[id] {
				if !plan.Conflict(e.writer.class, p.class) {
					lists[i] = append(lists[i], exposure{e, p, id})
				}
			}
		}
	}
	pairOf := func(e exposure) pair { return pair{a: e.writer, b: e.exposed} }
	return distinctBy(interleave(lists), pairOf)
}
