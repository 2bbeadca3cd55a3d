package outcome

import (
	"slices"
	"strings"

	"github.com/aymanbagabas/go-udiff"
)

// lineEdits returns the edits that change the fewest lines. [udiff.Lines] gives up after 100
// differences, and then reports unchanged lines as changed.
func lineEdits(before, after string) (edits []udiff.Edit) {
	head, tail := equalEnds(before, after)
	before, after = before[head:len(before)-tail], after[head:len(after)-tail]

	// A line that only one text has is certainly a change. Without those, few differences remain.
	oldLines, oldOffsets := linesAlsoIn(before, after)
	newLines, newOffsets := linesAlsoIn(after, before)

	oldStart, newStart := 0, 0
	replaceUpTo := func(oldEnd, newEnd int) {
		if oldStart < oldEnd || newStart < newEnd {
			edits = append(edits, udiff.Edit{Start: head + oldStart, End: head + oldEnd, New: after[newStart:newEnd]})
		}
	}
	for _, m := range mostMatches(oldLines, newLines) {
		replaceUpTo(oldOffsets[m.x], newOffsets[m.y])
		oldStart = oldOffsets[m.x] + len(oldLines[m.x])
		newStart = newOffsets[m.y] + len(newLines[m.y])
	}
	replaceUpTo(len(before), len(after))
	return edits
}

// equalEnds returns the bytes of the whole lines with which both texts begin and end. Leaving them
// out makes a small change of a large file cheap.
func equalEnds(a, b string) (head, tail int) {
	shorter := min(len(a), len(b))
	for i := 0; i < shorter && a[i] == b[i]; i++ {
		if a[i] == '\n' {
			head = i + 1
		}
	}
	for i := 1; i <= shorter-head && a[len(a)-i] == b[len(b)-i]; i++ {
		if a[len(a)-i] == '\n' {
			tail = i - 1
		}
	}
	return head, tail
}

// linesAlsoIn returns the lines of a text that the other one has too, and their offsets.
func linesAlsoIn(text, other string) (lines []string, offsets []int) {
	inOther := map[string]bool{}
	for line := range strings.Lines(other) {
		inOther[line] = true
	}
	offset := 0
	for line := range strings.Lines(text) {
		if inOther[line] {
			lines = append(lines, line)
			offsets = append(offsets, offset)
		}
		offset += len(line)
	}
	return lines, offsets
}

// A match pairs line x of the old text with the equal line y of the new one.
type match struct{ x, y int }

// These bound the memory and the time of [mostMatches].
const (
	maxDifferences = 4000
	maxComparisons = 200_000_000
)

// mostMatches finds a longest common subsequence with Myers' algorithm. If that costs too much, it
// returns none, so that everything between the first and the last change counts as replaced.
func mostMatches(a, b []string) []match {
	// reached[d][r] is how far one gets in a with d differences, of which r remove a line.
	var reached [][]int
	comparisons := 0
	for d := 0; d <= maxDifferences && comparisons < maxComparisons; d++ {
		reached = append(reached, make([]int, d+1))
		for removed := range d + 1 {
			at, _ := afterDifference(reached, d, removed)
			for at.x < len(a) && at.y < len(b) && a[at.x] == b[at.y] {
				at = match{at.x + 1, at.y + 1}
				comparisons++
			}
			reached[d][removed] = at.x
			if at.x >= len(a) && at.y >= len(b) {
				return traceBack(reached, removed)
			}
		}
	}
	return nil
}

// afterDifference returns the furthest position right after difference d, and whether that
// difference removes a line or adds one.
func afterDifference(reached [][]int, d, removed int) (at match, removes bool) {
	if d == 0 {
		return match{}, false
	}
	previous, added := reached[d-1], d-removed
	removes = added == 0 || removed > 0 && previous[removed-1] >= previous[removed]
	if removes {
		at.x = previous[removed-1] + 1
	} else {
		at.x = previous[removed]
	}
	at.y = at.x - removed + added
	return at, removes
}

// traceBack returns the matches on the path that has reached the end of both texts.
func traceBack(reached [][]int, removed int) (matches []match) {
	for d := len(reached) - 1; d >= 0; d-- {
		start, removes := afterDifference(reached, d, removed)
		for i := reached[d][removed] - start.x - 1; i >= 0; i-- {
			matches = append(matches, match{start.x + i, start.y + i})
		}
		if removes {
			removed--
		}
	}
	slices.Reverse(matches)
	return matches
}
