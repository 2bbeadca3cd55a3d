package files

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/charset"
	"github.com/keywave-go/keywave/tool/keys"
)

type readArgs struct {
	Path   string `json:"path" jsonschema:"the file, relative to the root"`
	Offset int    `json:"offset,omitempty" jsonschema:"the first line to read, counting from 1; 1 by default"`
	Limit  int    `json:"limit,omitempty" jsonschema:"how many lines to read at most; 2000 by default, and all in a program"`
	Column int    `json:"column,omitempty" jsonschema:"the byte of the first line to begin at, counting from 1: for the rest of a line that was cut"`

	at        place
	shortened func(shown readValue) // notes that the model gets less; nil if the call has not run
}

type readValue struct {
	Path    string `json:"path"`
	Size    int    `json:"size"`
	Version string `json:"version"`
	Lines   int    `json:"lines"` // in the whole file
	From    int    `json:"from"`  // the first and the last line in Text; 0 if there is none
	To      int    `json:"to"`
	Cut     bool   `json:"cut,omitempty"` // lines after To, or parts of long lines, are left out
	Text    string `json:"text"`

	Column int        `json:"column,omitempty"` // at which Text begins in its first line, if not at 1
	Long   []longLine `json:"long,omitempty"`   // the lines in Text that are cut
	Marked bool       `json:"marked,omitempty"` // Text has marks for bytes that are not UTF-8
}

// A longLine says where the rest of a line begins.
type longLine struct {
	Line   int `json:"line"`
	Column int `json:"column"`
}

const onlyCR = "its lines end with CR alone and count as one"

func (v readValue) text() string { return v.header() + v.Text }

func (v readValue) header() string {
	head := fmt.Sprintf("%s: %s, version %s", printable(v.Path), count(v.Size, "byte"), v.Version)
	if v.Lines > 0 {
		head += fmt.Sprintf(", lines %d-%d of %d", v.From, v.To, v.Lines)
	}
	if v.Column > 0 {
		head += fmt.Sprintf(", from column %d", v.Column)
	}
	if v.Marked {
		head += "; not UTF-8: \uFFFDXX is the byte XX"
	}
	if v.Lines == 1 && charset.OnlyCR(strings.TrimSuffix(v.Text, cutMark)) {
		head += "; " + onlyCR
	}
	if len(v.Long) > 0 {
		head += fmt.Sprintf("; the first [cut] goes on at offset %d, column %d", v.Long[0].Line, v.Long[0].Column)
	}
	if v.To < v.Lines {
		head += fmt.Sprintf("; continue with offset %d", v.To+1)
	}
	return head + "\n"
}

func shortenRead(in *readArgs, v readValue, room int) []tool.Block {
	v = v.within(room)
	if in != nil && in.shortened != nil {
		in.shortened(v)
	}
	return []tool.Block{{Text: v.text()}}
}

// within returns a shorter page that fits the budget of the result, so that the header
// stays true. If not even a part of a line fits, the text is too long.
func (v readValue) within(room int) readValue {
	excess := func() int { return len(v.header()) + len(v.Text) - room }
	for v.To > v.From && excess() > 0 {
		v.Text = v.Text[:strings.LastIndexByte(v.Text[:len(v.Text)-1], '\n')+1]
		v.To--
		v.Long = slices.DeleteFunc(slices.Clone(v.Long), func(l longLine) bool { return l.Line > v.To })
	}
	line, width := v.Text, 1
	if len(v.Long) > 0 {
		line = strings.TrimSuffix(line, cutMark)
	}
	if v.Marked {
		line, width = charset.Unmark(line), len(charset.Mark("\xff"))
	}
	for raw := []byte(line); excess() > 0; {
		if raw = raw[:boundary(raw, len(raw)-max(1, excess()/width))]; len(raw) == 0 {
			break
		}
		v.Text, v.Long = charset.Mark(string(raw))+cutMark, []longLine{{v.From, max(v.Column, 1) + len(raw)}}
	}
	return v
}

func (w *workspace) read(ctx context.Context, in *readArgs) (v readValue, err error) {
	if in.Offset < 0 || in.Limit < 0 || in.Column < 0 {
		return v, errors.New("offset, limit and column must not be negative")
	}
	p, err := w.claimed(in.at)
	if err != nil {
		return v, err
	}
	// A program does not look at a header, and may write back what it has read.
	call := tool.InvocationOf(ctx)
	page := newPage(in, call != nil && call.Parent != nil && in.Column == 0)
	size, version, err := w.scan(ctx, p, page)
	if err == nil {
		v, err = page.value()
	}
	read := originOf(ctx, call)
	switch { // after any other error, such as a cancel, the agent knows nothing new
	case err == nil:
		w.seen.Store(p.Key, version)
		w.received.add(p.Key, version, v, read)
		in.shortened = func(shown readValue) { w.received.shorten(p.Key, shown, read) }
	case err == errNotText, err == errNoBOM:
		w.seen.Store(p.Key, version)
		w.received.addWhole(p.Key, version, read)
	case errors.Is(err, fs.ErrNotExist):
		w.seen.Store(p.Key, absent)
	case errors.Is(err, errDirectory), errors.Is(err, errNotFile), errors.Is(err, errTooLarge):
		w.seen.Delete(p.Key)
	}
	if err != nil {
		return v, fail(p.Rel, err)
	}
	v.Path, v.Size, v.Version = p.Rel, int(size), version
	return v, nil
}

// scan writes the text of a file to a page, and returns the size and the version of the same bytes.
// A file that is not text has a version too, unless it is too large to be edited.
func (w *workspace) scan(ctx context.Context, p keys.Path, page io.Writer) (size int64, version string, err error) {
	file, size, err := w.openFile(p.Rel, maxStream)
	if err != nil {
		return 0, "", err
	}
	defer file.Close()
	sum, counted := sha256.New(), &io.LimitedReader{R: &reader{ctx, file}, N: maxStream}
	raw := bufio.NewReaderSize(io.TeeReader(counted, sum), charset.Sample)
	text, refusal := decode(raw)
	if refusal != nil {
		if size > maxFile {
			return 0, "", refusal
		}
		text, page = raw, io.Discard
	}
	_, err = io.Copy(page, text)
	return maxStream - counted.N, versionOfSum(sum.Sum(nil)), cmp.Or(err, refusal)
}

// decode returns the text of a file, or an error if its start shows that it is not text.
func decode(raw *bufio.Reader) (io.Reader, error) {
	start, err := raw.Peek(charset.Sample)
	if err != nil && err != io.EOF {
		return nil, err
	}
	if charset.Binary(start) {
		if charset.LacksBOM(start) {
			return nil, errNoBOM
		}
		return nil, errNotText
	}
	encoding := charset.Detect(start)
	raw.Discard(len(encoding.BOM))
	return encoding.Reader(raw), nil
}
