package tooltest

import (
	"slices"
	"strings"
)

// resets has the places of a digest that World.New empties in place, as with s = s[:0]. Such a slice
// or map starts as nil in some worlds and as empty in others, although they share no data.
type resets []change

// learn adds the places that were nil at the start of one world and are empty at that of the next.
// A place that was already empty at the end of the first world is no proof: New may have forgotten it.
func (rs *resets) learn(start, end, next string) {
	if !differOnlyInNil(start, next) {
		return
	}
	byCalls := diff(start, end)
	for _, c := range diff(start, next) {
		if !c.leadsToValueIn(byCalls) {
			*rs = append(*rs, c)
		}
	}
}

// explain reports whether the starts of two worlds differ by nothing but the known resets.
func (rs resets) explain(start, next string) bool {
	isUnknown := func(c change) bool { return !c.leadsToValueIn(rs) }
	return !slices.ContainsFunc(diff(start, next), isUnknown)
}

// leadsToValueIn reports whether c gives its place a value that it has before or after another change.
func (c change) leadsToValueIn(others []change) bool {
	return slices.ContainsFunc(others, func(other change) bool {
		return c.path == other.path && (c.after == other.before || c.after == other.after)
	})
}

// emptyAsNil gives nil and empty one spelling, in JSON and in the format %#v.
var emptyAsNil = strings.NewReplacer("[]", "null", "{}", "null", `""`, "null", "(nil)", "null")

func differOnlyInNil(a, b string) bool {
	return a != b && emptyAsNil.Replace(a) == emptyAsNil.Replace(b)
}
