package screen

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/keywave-go/keywave/harness/internal/command"
)

// An editor holds a message while it is written. That of x/term takes each character for one
// column, so it shows other text than it returns once Chinese or Japanese is corrected.
type editor struct {
	text   []rune
	cursor int // an index of text
	row    int // of the cursor in the last drawing

	history []string // the earlier messages, and this one
	current int      // an index of history
}

func (e *editor) insert(text string) {
	runes := []rune(text)
	e.text = slices.Insert(e.text, e.cursor, runes...)
	e.cursor += len(runes)
}

func (e *editor) delete(from, to int) { e.text, e.cursor = slices.Delete(e.text, from, to), from }

// press handles a control character or an escape sequence, with the bindings of a shell.
func (e *editor) press(key string) {
	before, after := max(e.cursor-1, 0), min(e.cursor+1, len(e.text))
	inLine := func(r rune) bool { return r != '\n' }
	inWord := func(r rune) bool { return !unicode.IsSpace(r) }
	switch strings.Replace(key, "\x1bO", "\x1b[", 1) {
	case "\x1b[D", "\x02": // Left, Ctrl+B
		e.cursor = before
	case "\x1b[C", "\x06": // Right, Ctrl+F
		e.cursor = after
	case "\x1b[1;5D", "\x1b[1;3D", "\x1bb": // Ctrl+Left, Alt+Left, Alt+B
		e.cursor = e.back(before, inWord)
	case "\x1b[1;5C", "\x1b[1;3C", "\x1bf":
		e.cursor = e.forward(after, inWord)
	case "\x1b[H", "\x1b[1~", "\x01": // Home, Ctrl+A
		e.cursor = e.back(e.cursor, inLine)
	case "\x1b[F", "\x1b[4~", "\x05": // End, Ctrl+E
		e.cursor = e.forward(e.cursor, inLine)
	case "\x7f", "\b":
		e.delete(before, e.cursor)
	case "\x1b[3~", "\x04": // Delete, Ctrl+D
		e.delete(e.cursor, after)
	case "\x17", "\x1b\x7f": // Ctrl+W, Alt+Backspace
		e.delete(e.back(before, inWord), e.cursor)
	case "\x15": // Ctrl+U
		e.delete(e.back(e.cursor, inLine), e.cursor)
	case "\x0b": // Ctrl+K
		e.delete(e.cursor, e.forward(e.cursor, inLine))
	case "\x1b[A", "\x10": // Up, Ctrl+P
		e.recall(max(e.current-1, 0))
	case "\x1b[B", "\x0e": // Down, Ctrl+N
		e.recall(min(e.current+1, len(e.history)-1))
	}
}

func (e *editor) back(i int, over func(rune) bool) int {
	for i > 0 && over(e.text[i-1]) {
		i--
	}
	return i
}

func (e *editor) forward(i int, over func(rune) bool) int {
	for i < len(e.text) && over(e.text[i]) {
		i++
	}
	return i
}

func (e *editor) recall(i int) {
	e.history[e.current] = string(e.text)
	e.text, e.current = []rune(e.history[i]), i
	e.cursor = len(e.text)
}

// draw replaces the last drawing with at most height rows around the cursor.
func (e *editor) draw(w io.Writer, columns, height int) {
	rows, upToCursor := layOut(e.text, columns), layOut(e.text[:e.cursor], columns)
	row := len(upToCursor) - 1
	first := max(row+1-height, 0)
	rows = rows[first:min(first+height, len(rows))]
	top := up(e.row)
	e.row = row - first
	// Writing its row again puts the cursor in place, however wide the terminal draws a character.
	fmt.Fprint(w, top+"\x1b[J"+strings.Join(rows, "\r\n")+up(len(rows)-1-e.row)+upToCursor[row])
}

// layOut returns the rows of a message. They leave the last column to the cursor.
func layOut(text []rune, columns int) (rows []string) {
	margin := "> "
	for line := range strings.SplitSeq(command.Printable(string(text)), "\n") {
		for _, row := range breakLine(strings.ReplaceAll(line, "\t", "    "), max(columns-3, 2)) {
			rows = append(rows, margin+row)
			margin = "  "
		}
	}
	return rows
}

// up moves the cursor to the beginning of a row above it.
func up(rows int) string {
	if rows == 0 {
		return "\r"
	}
	return fmt.Sprintf("\r\x1b[%dA", rows)
}
