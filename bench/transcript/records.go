package transcript

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"os"

	"github.com/go-json-experiment/json/jsontext"

	textfile "github.com/keywave-go/keywave/tool/text"
)

// maxRecord is the size of the largest line or document that is read.
const maxRecord = 256 << 20

// A buffer collects a record, and drops it when it exceeds maxRecord. It keeps blocks, because one
// growing slice would take several times that much memory before the limit is reached.
type buffer struct {
	blocks   [][]byte
	size     int
	tooLarge bool
}

func (b *buffer) write(data []byte) {
	const blockSize = 1 << 20
	if b.tooLarge || b.size+len(data) > maxRecord {
		*b = buffer{tooLarge: true}
		return
	}
	b.size += len(data)
	last := len(b.blocks) - 1
	if last < 0 || len(b.blocks[last]) >= blockSize {
		b.blocks = append(b.blocks, nil)
		last++
	}
	b.blocks[last] = append(b.blocks[last], data...)
}

func (b *buffer) bytes() []byte {
	if len(b.blocks) == 1 {
		return b.blocks[0]
	}
	return bytes.Join(b.blocks, nil)
}

// A splitter finds the JSON values in a file: one in each line, or documents of many lines.
type splitter struct {
	each func(line int, record []byte) // the line of a document is 0
	damage

	held       buffer // lines that are no value by themselves, and may be one together
	from       int    // the first of them; 0 if there are none
	inDocument bool   // the last of them ends where a value must follow
	layout     layout // of the held lines
}

// records calls each for the records in a file, of which a document can be an array. It returns what it had to skip.
func records(file string, each func(line int, record []byte)) (damage, error) {
	f, err := os.Open(file)
	if err != nil {
		return damage{}, err
	}
	defer f.Close()
	s := splitter{each: each}
	lines := bufio.NewReader(textfile.NewReader(f))
	for n := 1; err == nil; n++ {
		var line buffer
		line, err = readLine(lines)
		if err != nil && err != io.EOF {
			return damage{}, err
		}
		s.add(n, line)
	}
	s.flush(endOfFile)
	return s.damage, nil
}

func readLine(r *bufio.Reader) (buffer, error) {
	var line buffer
	for {
		part, err := r.ReadSlice('\n')
		line.write(part)
		if err != bufio.ErrBufferFull {
			return line, err
		}
	}
}

func isRecord(line []byte) bool { return bytes.HasPrefix(line, []byte("{")) && json.Valid(line) }

func (s *splitter) add(n int, raw buffer) {
	if raw.tooLarge {
		if !s.inDocument {
			s.flush(n)
		}
		s.from = cmp.Or(s.from, n)
		s.held = raw // flush counts it, together with the rest of its document
		return
	}
	untrimmed := raw.bytes()
	// A crash leaves zeros, and joined files have a byte order mark in the middle.
	line := bytes.Trim(untrimmed, "\x00\x1a\uFEFF \t\r\n")
	if !s.inDocument && isRecord(line) {
		s.flush(n)
		s.each(n, line)
		return
	}
	if len(line) > 0 {
		s.from = cmp.Or(s.from, n)
		s.inDocument = bytes.ContainsAny(line[len(line)-1:], ",[:")
		s.layout.add(line, indentOf(untrimmed))
	}
	if s.from > 0 {
		s.held.write(line)
		s.held.write([]byte("\n"))
	}
}

// elements returns the elements of an array, and any other value by itself.
func elements(value []byte) []json.RawMessage {
	var all []json.RawMessage
	if value[0] != '[' || json.Unmarshal(value, &all) != nil {
		return []json.RawMessage{value}
	}
	return all
}

// newDecoder returns a decoder that accepts what encoding/json does. That package cannot locate
// damage, because the meaning of its offsets depends on the version of Go and on GOEXPERIMENT.
func newDecoder(text []byte) *jsontext.Decoder {
	return jsontext.NewDecoder(bytes.NewBuffer(text),
		jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
}

// flush reads the held lines as documents. Where that fails, it goes on in the next line.
// nextLine is the number of the line after the held ones.
func (s *splitter) flush(nextLine int) {
	const maxFailures = 100 // each can take as long as reading all the lines
	if s.held.tooLarge {
		s.tooLarge.add(describeTooLarge(s.from))
	}
	// With a line feed after it, a string that is cut off would look damaged instead.
	rest := bytes.TrimRight(s.held.bytes(), "\n")
	n := s.from
	spansLines := s.layout.spansLines
	s.held, s.from, s.inDocument, s.layout = buffer{}, 0, false, layout{}
	failures, firstFailure := 0, ""
	for len(rest) > 0 {
		line, _, _ := bytes.Cut(rest, []byte("\n"))
		size := min(len(line)+1, len(rest))
		var document jsontext.Value
		var err error
		switch line = bytes.TrimSpace(line); {
		case len(line) == 0:
		case isRecord(line):
			s.each(n, line)
		case line[0] != '{' && line[0] != '[' || failures >= maxFailures:
			failures = max(failures, 1)
		default:
			d := newDecoder(rest)
			document, err = d.ReadValue()
			if err == nil {
				s.each(0, document)
				size = int(d.InputOffset())
			} else {
				failures++
			}
		}
		if failures > 0 && firstFailure == "" {
			firstFailure = describeLine(n)
			if spansLines && err != nil {
				firstFailure = describeDocument(rest, err, n, nextLine)
			}
		}
		rest, n = rest[size:], n+bytes.Count(rest[:size], []byte("\n"))
	}
	if failures > 0 {
		s.notJSON.add(firstFailure)
	}
}
