package screen

import (
	"iter"
	"strings"

	"github.com/rivo/uniseg"
)

// widthOf returns how many columns of a terminal a text takes.
func widthOf(text string) int { return uniseg.StringWidth(text) }

// characters yields what a person sees as one character, such as 👍🏽, with its width in columns.
func characters(text string) iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		rest, state := text, -1
		for rest != "" {
			var character string
			var width int
			character, rest, width, state = uniseg.FirstGraphemeClusterInString(rest, state)
			if !yield(character, width) {
				return
			}
		}
	}
}

// fitting returns the longest beginning of a text that fits into some columns.
func fitting(text string, columns int) string {
	end := 0
	for character, width := range characters(text) {
		if width > columns {
			break
		}
		columns -= width
		end += len(character)
	}
	return text[:end]
}

// shortName leaves out the middle of a name that is too wide, because paths differ at their end.
func shortName(name string, columns int) string {
	tail, tailWidth := name, widthOf(name)
	if tailWidth <= columns {
		return name
	}
	for character, width := range characters(name) {
		if tailWidth <= columns/2 {
			break
		}
		tail = tail[len(character):]
		tailWidth -= width
	}
	return fitting(name, (columns-1)/2) + "…" + tail
}

// withArguments appends as much of the arguments to a name as fits. It cuts them before the name,
// which says more about a call.
func withArguments(name, arguments string, columns int) string {
	room := columns - widthOf(name)
	switch {
	case widthOf(arguments) <= room:
		return name + arguments
	case room < widthOf(" …"):
		return shortName(name, columns)
	}
	return name + fitting(arguments, room-1) + "…"
}

// breakLine splits a line into rows. A character that is wider than a row gets one of its own.
func breakLine(line string, columns int) []string {
	rows, used := []string{""}, 0
	for character, width := range characters(line) {
		if used > 0 && used+width > columns {
			rows = append(rows, "")
			used = 0
		}
		rows[len(rows)-1] += character
		used += width
	}
	return rows
}

// wrap breaks lines that are longer than a row of the terminal, and marks what follows. Otherwise,
// a long argument could look like another call.
func wrap(text string, columns int) string {
	var b strings.Builder
	column := 0
	for character, width := range characters(strings.ReplaceAll(text, "\t", "    ")) {
		column += width
		if character == "\n" {
			column = 0
		} else if column > columns {
			b.WriteString("\n  ↪ ")
			column = 4 + width
		}
		b.WriteString(character)
	}
	return b.String()
}
