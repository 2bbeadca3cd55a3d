package files

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/internal/charset"
	"github.com/keywave-go/keywave/tool/internal/search"
)

type grepArgs struct {
	Pattern    string `json:"pattern" jsonschema:"a regular expression in RE2 syntax, matched against each line"`
	Path       string `json:"path,omitempty" jsonschema:"the directory or file to search, relative to the root; the root itself by default"`
	Glob       string `json:"glob,omitempty" jsonschema:"search only files whose path below the directory matches this pattern, or whose name does if it has no slash; after a !, all other files"`
	IgnoreCase bool   `json:"ignore_case,omitempty" jsonschema:"letter case does not count"`
	Ignored    bool   `json:"ignored,omitempty" jsonschema:"also search what .gitignore ignores"`

	at        place
	selection selection
}

type grepValue struct {
	Path    string   `json:"path"`
	Matches []match  `json:"matches"`
	More    bool     `json:"more,omitempty"`    // there are more matches
	Skipped int      `json:"skipped,omitempty"` // files and directories that are not text, too large or not readable
	Notes   []string `json:"notes,omitempty"`   // why something may be missing

	LeftOut string `json:"leftOut,omitempty" jsonschema:"set if you get only the first 200 matches, or only a part of a line"`
}

// leftOut says what a value lacks, and how to get it.
func (v grepValue) leftOut() string {
	var texts []string
	if v.More {
		texts = append(texts, "The matches after the first 200 are missing. To get all, search in parts, "+
			"with a narrower path or glob, until no result has more: true. If one file has that many, read it.")
	}
	if slices.ContainsFunc(v.Matches, match.isCut) {
		texts = append(texts, "Lines longer than 400 bytes are cut. If you need their text, read their files.")
	}
	return strings.Join(texts, " ")
}

type match struct {
	Path string `json:"path"`
	Line int    `json:"line"`
	Text string `json:"text" jsonschema:"the line, or only 400 bytes of a longer one"`
}

func (v grepValue) text() string {
	text := found(v.Path, count(len(v.Matches), "matching line"), v.More, v.Skipped) + remarks(v.Notes)
	for _, m := range v.Matches {
		text += fmt.Sprintf("\n%s:%d:%s", printable(m.Path), m.Line, m.Text)
	}
	return text
}

func (w *workspace) greps(in *grepArgs) (plan.Call, error) {
	in.selection = parseFilter(in.Glob)
	return w.selects(&in.at, in.Path, &in.selection, in.Ignored)
}

func (w *workspace) grep(ctx context.Context, in *grepArgs) (v grepValue, err error) {
	pattern, err := compile(in.Pattern, in.IgnoreCase)
	if err != nil {
		return v, err
	}
	all, err := w.searchFiles(ctx, in, pattern)
	if err != nil {
		return v, err
	}
	v = grepValue{
		Path: in.at.Rel, Matches: append([]match{}, all.matches[:min(len(all.matches), maxMatches)]...),
		More: all.full(), Skipped: all.skipped, Notes: all.notes,
	}
	v.LeftOut = v.leftOut()
	if len(v.Matches) == 0 {
		v.Notes = append(v.Notes, all.unsearched.notes()...)
	}
	noFile := all.files == 0 && in.Glob != ""
	if noFile {
		v.Notes = append(v.Notes, "the glob selects no file")
	} else if len(v.Matches) == 0 {
		v.Notes = append(v.Notes, advise(regexpAdvice, strings.ReplaceAll(in.Pattern, `\\`, ""))...)
	}
	doubts, err := in.selection.doubts(noFile)
	v.Notes = append(v.Notes, doubts...)
	return v, err
}

const oneLine = "search for one of the lines, with $ for its end, and read what is around it"

// regexpAdvice is for forms that are valid, but mean something else in other programs.
var regexpAdvice = []advice{
	{regexp.MustCompile(`\\\|`), `\| is the character itself: write a|b for alternatives`},
	{regexp.MustCompile(`[\].]\\[+?]|\\\{\d+,?\d*\\\}`), `write +, ? and {n} without \ to repeat`},
	{regexp.MustCompile(`^/.+/[gim]{1,3}$`), "write it without / around it, and set ignore_case for /i"},
	{regexp.MustCompile(`\\[<>]`), `write \b for the edge of a word`},
	{regexp.MustCompile(`\\b[^\x00-\x7f]|[^\x00-\x7f]\\b`), `\b knows only ASCII letters: leave it out`},
	{regexp.MustCompile(`(^|[^^])(\\[nr]|[\n\r])|\(\?[a-z]*s|\\s\\S\]`), "lines are matched one by one, without their ends: " + oneLine},
}

func compile(expr string, ignoreCase bool) (*search.Pattern, error) {
	if len(expr) > maxPattern {
		return nil, fmt.Errorf("the pattern is too long: the limit is %d bytes", maxPattern)
	}
	// An expression cannot name a byte that is not UTF-8, but U+FFFD matches any of them.
	pattern, err := search.Compile(string([]rune(charset.Unmark(expr))), ignoreCase)
	if _, ok := errors.AsType[*syntax.Error](err); ok {
		err = fmt.Errorf(`%w; write RE2, without lookaround or backreferences, and \Q…\E around literal text`, err)
	} else if err == search.ErrMultiline {
		err = fmt.Errorf("%w: %s", err, oneLine)
	}
	return pattern, err
}

// excerpt returns a line, or of a long one the part around the match, with its column for read.
func excerpt(m search.Match) string {
	from := 0
	if len(m.Text) > maxMatch && m.End > maxMatch*3/4 {
		from = boundary(m.Text, m.End-maxMatch/2)
	}
	to := boundary(m.Text, from+maxMatch)
	text := charset.Mark(string(m.Text[from:to]))
	if from > 0 {
		text = fmt.Sprintf("[from column %d] %s", from+1, text)
	}
	if to < len(m.Text) {
		text += " [cut]"
	}
	return text
}

// isCut reports whether the text has one of the marks that excerpt adds.
func (m match) isCut() bool {
	lacksEnd := len(m.Text) > maxMatch && strings.HasSuffix(m.Text, " [cut]")
	return lacksEnd || strings.HasPrefix(m.Text, "[from column ")
}
