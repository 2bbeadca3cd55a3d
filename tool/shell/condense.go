package shell

import (
	"regexp"
	"strings"
	"unicode/utf8"
)

// Output is not played on a terminal, because a CR is also data: whatever a command prints behind
// the last column of a CRLF file would overwrite the row. Whole frames are left out or kept.

var (
	// colourCode includes the erasing that grep and gcc add to each code.
	colourCode = regexp.MustCompile(`\x1b\[[0-9;:]*m(\x1b\[K)?`)

	// rewind matches what takes the cursor back within a line, or back to the line just ended.
	rewind = regexp.MustCompile(`\r+|\x08+|\x1b\[[01]?G|\r?\n\x1b\[1?A`)

	// frameBelow matches a frame in a lower row, from which the cursor returns. That is how tqdm
	// draws nested and parallel bars.
	frameBelow = regexp.MustCompile(`\n+\r[^\n\x1b]*(\x1b\[A)+`)

	// blanked matches the frames of a line up to the spaces with which its program erases them.
	blanked = regexp.MustCompile(`(?s)^.*\r {8,}\r`)
)

// minFrames is how many frames a redrawn line has at least. paste can join a few CRLF files.
const minFrames = 10

// withoutEarlierFrames returns a line that is redrawn again and again without the frames that later
// ones replace. Any other line stays as it is.
func withoutEarlierFrames(line string) string {
	if mayBeRecords(line) {
		return line
	}
	var kept strings.Builder
	start, replaced := 0, 0
	for _, at := range rewind.FindAllStringIndex(strings.TrimRight(line, "\b\r\n "), -1) {
		frame, back := line[start:at[0]], line[at[0]:at[1]]
		partlyStays := back[0] == '\b' && len(back) < utf8.RuneCountInString(frame)
		if partlyStays {
			kept.WriteString(frame + back)
		} else {
			replaced++
		}
		start = at[1]
	}
	if replaced < minFrames {
		return line
	}
	return kept.String() + line[start:]
}

// mayBeRecords reports whether a line can be the rows of a file whose lines end with CR alone, or
// that has lost its LFs. A progress bar that ends each frame with CR looks the same.
func mayBeRecords(line string) bool {
	if strings.ContainsAny(line, "\b\x1b") {
		return false
	}
	if !strings.HasPrefix(line, "\r") {
		return true
	}
	// The first row can be empty. A bar that begins each frame with CR ends with one only to clear itself.
	rows, endsWithCR := strings.CutSuffix(strings.TrimRight(line, " \n"), "\r")
	last := rows[strings.LastIndexByte(rows, '\r')+1:]
	return endsWithCR && strings.TrimSpace(last) != ""
}

// withoutErased leaves out the frames that their program has erased or drawn below the cursor,
// however few a line has. Data could look the same, so it is for an output that must be cut anyway.
func withoutErased(text string) string {
	text = frameBelow.ReplaceAllStringFunc(text, func(frame string) string {
		down, up := strings.Count(frame, "\n"), strings.Count(frame, "\x1b")
		return strings.Repeat("\n", max(0, down-up))
	})
	return mapLines(text, func(line string) string {
		if mayBeRecords(line) { // one of them can be blank
			return line
		}
		return withoutEarlierFrames(blanked.ReplaceAllLiteralString(line, ""))
	})
}

// clipFrames leaves out the middle of each line with many CRs, so that these do not crowd out the
// others. It is for an output that must be cut anyway.
func clipFrames(text string) string {
	const least, most = 40, 4 << 10 // bytes of each end of such a line
	const longestMessage = 400      // bytes; longer ones would crowd out other lines in their turn
	hasFrames := func(line string) bool { return strings.Count(line, "\r") >= minFrames }
	// The text behind the last frame is often a message, so it stays whole.
	messageSize := func(line string) int {
		lastFrameEnd := strings.LastIndexByte(strings.TrimRight(line, "\r\n"), '\r')
		return len(line) - lastFrameEnd
	}
	room, count := maxEnd, 0 // half of what a result has, because the marks of the gaps need room too
	for line := range strings.Lines(text) {
		if hasFrames(line) {
			count++
		} else {
			room -= len(line)
		}
	}
	share := min(max(least, room/2/max(1, count)), most)
	return mapLines(text, func(line string) string {
		if !hasFrames(line) {
			return line
		}
		return excerpt{head: line}.keep(share, max(share, min(messageSize(line), longestMessage)))
	})
}

// mapLines replaces each line of a text. A line goes on if the cursor returns to it at once.
func mapLines(text string, replace func(line string) string) string {
	var replaced strings.Builder
	start, end := 0, 0
	for row := range strings.Lines(text) {
		end += len(row)
		rest := text[end:]
		returns := strings.HasPrefix(rest, "\x1b[A") || strings.HasPrefix(rest, "\x1b[1A")
		if !returns {
			replaced.WriteString(replace(text[start:end]))
			start = end
		}
	}
	return replaced.String()
}

// condense leaves out colour codes, and the earlier frames of lines that are certainly redrawn.
func condense(text string) string {
	plain := colourCode.ReplaceAllLiteralString(text, "")
	return mapLines(plain, withoutEarlierFrames)
}
