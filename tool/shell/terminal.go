package shell

import (
	"bytes"
	"slices"
	"strconv"
	"unicode/utf8"
)

// A terminal keeps what a person would see of an output. It drops escape sequences, and text that
// later text replaces, as in a progress bar.
type terminal struct {
	scrolled ends     // the text above the rows
	rows     [][]byte // that the cursor can reach; there is at least one
	row      int
	column   int    // in bytes
	sequence []byte // an escape sequence that is not complete yet
}

const (
	maxRows     = 100
	maxRow      = 16 << 10 // bytes of a row that can still be replaced
	maxSequence = 4 << 10  // bytes of an escape sequence

	escape = 0x1b
	bell   = 0x07
)

func newTerminal() *terminal { return &terminal{rows: [][]byte{nil}} }

func (t *terminal) write(p []byte) {
	for len(p) > 0 {
		b, used := p[0], 1
		switch {
		case b == '\n':
			t.sequence = nil // so a stray escape hides one line at most
			t.newLine()
		case len(t.sequence) > 0 || b == escape:
			t.addToSequence(b)
		case b == '\r':
			t.column = 0
		case b == '\b':
			t.moveLeft(1)
		default:
			used = plainPrefix(p)
			t.print(p[:used])
		}
		p = p[used:]
	}
}

// plainPrefix returns how many bytes at the start of p are only printed.
func plainPrefix(p []byte) int {
	for i, b := range p {
		if b == '\n' || b == '\r' || b == '\b' || b == escape {
			return i
		}
	}
	return len(p)
}

func (t *terminal) print(text []byte) {
	row := t.rows[t.row]
	end := t.column + covered(row[t.column:], text)
	t.rows[t.row] = slices.Replace(row, t.column, end, text...)
	t.column += len(text)
	if len(t.rows[t.row]) > maxRow {
		t.scroll(t.row)
		t.scrolled.Write(t.rows[0])
		t.rows[0], t.column = t.rows[0][:0], 0
	}
}

// covered returns how many bytes at the start of old are overwritten by text, character by character.
func covered(old, text []byte) (n int) {
	for i := 0; i < len(text) && n < len(old); i++ {
		if utf8.RuneStart(text[i]) {
			_, size := utf8.DecodeRune(old[n:])
			n += size
		}
	}
	return n
}

func (t *terminal) newLine() {
	if t.row == len(t.rows)-1 {
		t.rows = append(t.rows, nil)
	}
	t.moveToRow(t.row + 1)
	if len(t.rows) > maxRows {
		t.scroll(1)
	}
}

// scroll puts the first n rows out of the cursor's reach.
func (t *terminal) scroll(n int) {
	for _, row := range t.rows[:n] {
		t.scrolled.Write(append(row, '\n'))
	}
	t.rows = t.rows[n:]
	t.row -= n
}

func (t *terminal) moveToRow(row int) {
	t.row = max(0, min(row, len(t.rows)-1))
	t.column = 0
}

// moveDown goes at most to the first empty row below the text, so that it cannot fill the output.
func (t *terminal) moveDown(rows int) {
	passesLast := t.row+rows >= len(t.rows)
	t.moveToRow(t.row + rows)
	if passesLast && len(t.rows[t.row]) > 0 {
		t.newLine()
	}
}

func (t *terminal) moveLeft(characters int) {
	for range min(characters, t.column) {
		_, size := utf8.DecodeLastRune(t.rows[t.row][:t.column])
		t.column -= size
	}
}

// addToSequence takes the next byte of an escape sequence, whose forms are those of ECMA-48.
func (t *terminal) addToSequence(b byte) {
	t.sequence = append(t.sequence, b)
	length := len(t.sequence)
	if length == 1 {
		return
	}
	var complete bool
	switch t.sequence[1] {
	case '[':
		complete = length > 2 && b >= '@'
		if complete {
			t.control(b, string(t.sequence[2:length-1]))
		}
	case ']', 'P', '_': // a string, such as a title or the address of a link
		complete = b == bell || b == '\\' && t.sequence[length-2] == escape
	default:
		complete = b >= '0'
	}
	if complete || length > maxSequence {
		t.sequence = t.sequence[:0]
	}
}

// control follows the sequences with which programs redraw their last rows. It ignores those that
// clear the whole screen, so that earlier messages stay.
func (t *terminal) control(command byte, parameter string) {
	n, _ := strconv.Atoi(parameter) // 0 is the default
	steps := max(1, min(n, maxRow))
	text := t.rows[t.row]
	switch {
	case command == 'A', command == 'F':
		t.moveToRow(t.row - steps)
	case command == 'B', command == 'E':
		t.moveDown(steps)
	case command == 'D':
		t.moveLeft(steps)
	case command == 'G' && n <= 1:
		t.column = 0
	case command == 'G', command == 'C': // to the right: what follows is added to the row
		t.column = len(text)
	case command == 'K' && n == 0:
		t.rows[t.row] = text[:t.column]
	case command == 'K' && n == 2:
		t.rows[t.row], t.column = text[:0], 0
	case command == 'J' && n == 0:
		t.rows = append(t.rows[:t.row], text[:t.column])
	}
}

// text returns all that a person could see now.
func (t *terminal) text() *ends {
	all := t.scrolled.clone()
	all.Write(bytes.Join(t.rows, []byte("\n")))
	return all
}
