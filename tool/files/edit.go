package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/keywave-go/keywave/tool/internal/charset"
	"github.com/keywave-go/keywave/tool/keys"
)

type editArgs struct {
	Path       string `json:"path" jsonschema:"the file, relative to the root"`
	Old        string `json:"old" jsonschema:"the exact text to replace, with enough text around it to be found once"`
	New        string `json:"new" jsonschema:"the text to put in its place"`
	ReplaceAll bool   `json:"replace_all,omitempty" jsonschema:"replace the text everywhere in the file"`
	Version    string `json:"version,omitempty" jsonschema:"refuse unless the file has this version"`

	at place
}

func (w *workspace) edit(ctx context.Context, in *editArgs) (writeValue, error) {
	return w.apply(ctx, in.at, in)
}

// movesLines reports whether an edit gives the lines after it other numbers.
func movesLines(old, new string) bool { return strings.Count(old, "\n") != strings.Count(new, "\n") }

func (in *editArgs) draft(ctx context.Context, w *workspace, p keys.Path, by editor) (d draft, err error) {
	if in.Old == "" || in.Old == in.New {
		return d, errors.New("there is nothing to change: old must not be empty, and new must differ from it")
	}
	if d.before, err = w.load(ctx, p.Rel); err != nil {
		return d, err
	}
	d.known = versionOf(d.before)
	d.movesLines = movesLines(in.Old, in.New)
	d.texts = editTextsOf(in.Old, in.New)
	d.after, d.replaced, err = replacement{in.Old, in.New, in.ReplaceAll}.inFile(d.before)
	seen := w.known(in.Version, p)
	if seen == "" || seen == d.known {
		return d, err
	}
	if in.Version != "" {
		// A missing text is reason enough. Other errors say how to make the edit after all.
		if !errors.Is(err, errNoMatch) {
			err = cmp.Or(w.mustNotRepeat(p, d), err)
		}
		return d, cmp.Or(w.mustBeOwnChange(p, by, in.Version, d.known), err)
	}
	// The edit makes its version the known one. Only in a protected file does something else keep
	// a later write from destroying the changes that the model has not seen.
	matchesOnce := err == nil && d.replaced == 1
	if !matchesOnce || !w.isProtected(p.Rel) {
		return d, compare(seen, d.known)
	}
	d.unseen = true
	return d, nil
}

// mustBeOwnChange returns an error unless earlier edits of the same message are all that has changed
// a file since the version that an edit names.
func (w *workspace) mustBeOwnChange(p keys.Path, by editor, named, now string) error {
	last, onlyEdited := w.edits.between(p.Key, named, now)
	if onlyEdited && by.follows(last) {
		return nil
	}
	refusal := compare(named, now)
	isUnknown := w.known("", p) == "" // as after a restart without Restore
	mayBeOwnEdit := isUnknown || w.edits.endAt(p.Key, now)
	if !mayBeOwnEdit {
		return refusal
	}
	return fmt.Errorf("%w, or leave out version if only your own edit has changed it", refusal)
}

// mustNotRepeat returns an error if an edit with an outdated version repeats an earlier one of its
// message. Models do repeat calls, and an edit that keeps its old text would be made twice.
func (w *workspace) mustNotRepeat(p keys.Path, d draft) error {
	if !w.edits.include(p.Key, d.texts) {
		return nil
	}
	return errors.New("it has changed since it was read, because this message has already made " +
		"the same edit; read it again")
}

// A replacement is an edit without its file.
type replacement struct {
	old, new string
	all      bool
}

// inFile returns the bytes of a file after the replacement, and how often it was made.
func (r replacement) inFile(data []byte) (after []byte, n int, err error) {
	encoding := charset.Detect(data)
	if !encoding.Wide() && strings.HasPrefix(r.old, "\uFEFF") { // the BOM itself is edited
		encoding = charset.Encoding{}
	}
	text, exact := encoding.Decode(data)
	switch {
	case !exact:
		return nil, 0, fmt.Errorf("it is damaged %s, so an edit would change other parts of it", encoding.Name)
	case charset.LacksBOM(data):
		return nil, 0, errNoBOM
	case !charset.Binary(data) && !utf8.ValidString(text):
		if c, found := charset.Foreign(r.old, text); found {
			return nil, 0, wouldMix(c)
		}
		if c, found := charset.Foreign(r.new, charset.Unmark(r.old)); found {
			return nil, 0, wouldMix(c)
		}
		r.old, r.new = charset.Unmark(r.old), charset.Unmark(r.new)
	}
	if text, n, err = r.inText(text); err != nil {
		return nil, 0, err
	}
	after = encoding.Encode(text)
	return after, n, mustFit(int64(len(after)), maxFile)
}

func wouldMix(r rune) error {
	return fmt.Errorf("it is not UTF-8, so %q cannot be used: write ASCII, and other bytes as read shows them (\uFFFDE9), or convert the file first", r)
}

var errNoMatch = errors.New("it does not have the text to replace")

func (r replacement) inText(text string) (after string, n int, err error) {
	n, places := occurrences(text, r.old)
	switch {
	case n == 0:
		return "", 0, fmt.Errorf("%w%s", errNoMatch, nearMiss(text, r.old))
	case n > 1 && !r.all:
		return "", 0, fmt.Errorf("it has the text to replace %d times: add some of the text around the right one, or set replace_all", n)
	case !r.all && occursAgain(text, r.old):
		return "", 0, errors.New("it has the text to replace in several places that overlap: add some of the text around the right one")
	}
	if err := mustFit(int64(len(text))+int64(n)*int64(len(r.new)-len(r.old)), maxFile); err != nil {
		return "", 0, err
	}
	var b strings.Builder
	b.Grow(len(text) + len(r.new))
	ends, done := charset.EndsOf(text), 0
	for from, to := range places {
		if text[from] == '\n' && from > done && text[from-1] == '\r' { // a CRLF is not split
			from--
		}
		b.WriteString(text[done:from])
		b.WriteString(r.withEnds(text[from:to], ends))
		done = to
	}
	b.WriteString(text[done:])
	return b.String(), n, nil
}

// forSearch returns a text and a part in the form in which they are compared. If the part is not
// there exactly, LF and CRLF match each other.
func forSearch(text, part string) (string, string) {
	if strings.Contains(text, part) {
		return text, part
	}
	return charset.ToLF(text), charset.ToLF(part)
}

// occursAgain reports whether a part begins in a second place, which can lie within the first.
func occursAgain(text, part string) bool {
	text, part = forSearch(text, part)
	first := strings.Index(text, part)
	return strings.Contains(text[first+1:], part)
}

// occurrences returns how often a text has a part without overlaps, and where each one begins and ends.
func occurrences(text, part string) (n int, places iter.Seq2[int, int]) {
	searched, part := forSearch(text, part)
	return strings.Count(searched, part), func(yield func(from, to int) bool) {
		rest, at := searched, 0
		skip := func(n int) int { // n bytes of searched; it returns the place in text
			for rest = rest[n:]; n > 0; n, at = n-1, at+1 {
				if len(searched) < len(text) && strings.HasPrefix(text[at:], "\r\n") {
					at++
				}
			}
			return at
		}
		for {
			if i := strings.Index(rest, part); i < 0 || !yield(skip(i), skip(len(part))) {
				return
			}
		}
	}
}

// withEnds returns the new text for a place that has the text found. Lines that were there keep
// their own ends, and added ones get those of the file.
func (r replacement) withEnds(found string, ends charset.Ends) string {
	text := charset.ToLF(r.new)
	switch {
	case text == charset.ToLF(r.old), ends.CRLF == 0 && found == r.old: // the ends are meant
		return r.new
	case ends.CRLF == 0 || ends.LF == 0:
		return ends.Apply(text)
	}
	was, now := strings.SplitAfter(found, "\n"), strings.SplitAfter(ends.Apply(text), "\n")
	for range 2 { // from the start, then from the end
		for i := range min(len(was), len(now)) {
			line := charset.ToLF(now[i])
			if len(was) != len(now) && line != charset.ToLF(was[i]) {
				break
			}
			now[i] = charset.EndsOf(was[i]).Apply(line)
		}
		slices.Reverse(was)
		slices.Reverse(now)
	}
	return strings.Join(now, "")
}
