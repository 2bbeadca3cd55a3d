package transcript

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"

	"github.com/go-json-experiment/json/jsontext"
)

// damage is what had to be skipped in a file.
type damage struct{ notJSON, tooLarge places }

func (d damage) found() bool { return d.notJSON.count+d.tooLarge.count > 0 }

// places counts the places in a file that have the same fault, and describes the first one.
type places struct {
	count int
	first string
}

func (p *places) add(description string) {
	p.count++
	p.first = cmp.Or(p.first, description)
}

func (l *Log) skipped(d damage) {
	l.skippedPlaces(d.tooLarge)
	l.skippedPlaces(d.notJSON)
}

func (l *Log) skippedPlaces(p places) {
	if p.count == 0 {
		return
	}
	problem := p.first
	if p.count > 1 {
		problem += fmt.Sprintf(" (the first of %d such places)", p.count)
	}
	l.Unread, l.Problems = l.Unread+p.count, append(l.Problems, problem)
}

func describeTooLarge(line int) string {
	return fmt.Sprintf("line %d begins a record that is too large: the limit is %d MiB", line, maxRecord>>20)
}

func describeLine(line int) string { return fmt.Sprintf("line %d is damaged or not JSON", line) }

// endOfFile stands for the number of the next line if there is none.
const endOfFile = 0

// describeDocument says where a text is damaged whose decoding has failed with err. The text begins
// in firstLine, and ends before nextLine.
func describeDocument(text []byte, err error, firstLine, nextLine int) string {
	line := nextLine
	syntax, hasOffset := errors.AsType[*jsontext.SyntacticError](err)
	isCutOff := errors.Is(err, io.ErrUnexpectedEOF)
	if hasOffset && !isCutOff {
		accepted := text[:syntax.ByteOffset]
		line = firstLine + bytes.Count(accepted, []byte("\n"))
	}
	switch line {
	case endOfFile:
		return "the file ends too early, or its JSON lacks a closing bracket"
	case firstLine:
		return describeLine(line)
	}
	// A parser notices a missing comma or bracket only at what follows it.
	return fmt.Sprintf("the JSON is damaged at or before line %d", line)
}

// A layout tells documents of many lines from records of one line each, by the first two lines.
// A parser cannot do that: after a record that is cut off, it would blame the next one.
type layout struct {
	spansLines bool

	lines   int
	indent  int  // of the first line
	bracket byte // the first line, if that is only an opening bracket
}

// add takes a line that is trimmed and not empty.
func (l *layout) add(line []byte, indent int) {
	l.lines++
	switch l.lines {
	case 1:
		l.indent = indent
		if string(line) == "{" || string(line) == "[" {
			l.bracket = line[0]
		}
	case 2:
		// Another record would begin with the same bracket.
		isInBracket := l.bracket != 0 && line[0] != l.bracket
		l.spansLines = indent > l.indent || isInBracket
	}
}

func indentOf(line []byte) int { return len(line) - len(bytes.TrimLeft(line, " \t")) }
