// Package clip leaves out the middle or the end of a long text.
package clip

import (
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"
)

// Gap returns the mark that stands for omitted bytes.
func Gap(omitted int) string { return fmt.Sprintf("\n[… %d bytes …]\n", omitted) }

var gap = regexp.MustCompile(`(?m)^\[… \d+ bytes …\]|\[… \d+ bytes …\]\r?$`)

// HasGap reports whether a line of a text begins or ends with the mark of a [Gap]. That finds the
// mark after a program has indented or extended each line, but not in a sentence that mentions it.
func HasGap(text string) bool {
	return strings.Contains(text, " bytes …]") && gap.MatchString(text) // the pattern alone is slow
}

// WholeOutput tells a model how to get an output without a gap. The file begins elsewhere, or a
// search could read its own output without end. It must end up in the root, or the file tools cannot
// read it, and they can refuse to remove what a command has made.
const WholeOutput = "redirect it to a new FILE in the working directory with " +
	"`t=$(mktemp); (COMMAND) >\"$t\" 2>&1; s=$?; mv \"$t\" FILE; exit $s`, " +
	"read that with the tool read, and delete it with the command rm"

// Join joins the two ends of a text with a [Gap], and returns how many of their bytes it has kept.
// A character that was cut in two counts as omitted.
func Join(head string, omitted int, tail string) (text string, kept int) {
	size := len(head) + omitted + len(tail)
	for i := max(0, len(head)-utf8.UTFMax+1); i < len(head); i++ {
		if !utf8.FullRuneInString(head[i:]) {
			head = head[:i]
		}
	}
	for range utf8.UTFMax - 1 {
		if tail != "" && !utf8.RuneStart(tail[0]) {
			tail = tail[1:]
		}
	}
	kept = len(head) + len(tail)
	return head + Gap(size-kept) + tail, kept
}

// Shorten cuts long text, and makes it valid.
func Shorten(s string, most int) string {
	if len(s) > most {
		s = strings.ToValidUTF8(s[:most], "") + "…"
	}
	return strings.ToValidUTF8(s, "\uFFFD")
}
