package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/keywave-go/keywave/plan"
)

// A selection is a glob, for the tools glob and grep. The zero value selects everything.
type selection struct {
	given string
	err   error

	// The directories before the first wildcard are a path like any other, and the walk starts there.
	dir  string
	base place

	pattern  string   // for paths below base
	names    []string // the names in pattern
	dirsOnly bool
	byName   bool // pattern is for the names of files at any depth
	negated  bool
}

func parseGlob(glob string) selection {
	s := selection{given: glob, err: checkGlob(glob), dirsOnly: strings.HasSuffix(glob, "/")}
	if s.dir, s.pattern = doublestar.SplitPattern(path.Clean(glob)); s.dir == "." {
		s.dir = ""
	} else if strings.HasPrefix(glob, "./") { // so that ./~ is not taken for the home directory
		s.dir = "./" + s.dir
	}
	s.names = strings.Split(s.pattern, "/")
	return s
}

// parseFilter parses the glob of grep.
func parseFilter(glob string) selection {
	if glob == "" {
		return selection{}
	}
	rest, negated := strings.CutPrefix(glob, "!")
	if strings.HasSuffix(rest, "/") && !negated {
		rest += "**"
	}
	s := parseGlob(rest)
	s.given, s.negated, s.byName = glob, negated, !strings.Contains(strings.TrimSuffix(rest, "/"), "/")
	if negated { // a wrong one would leave out nothing, without a sign
		s.dir, s.pattern = "", path.Clean(rest)
		s.err = cmp.Or(s.err, unsupported(glob, s.pattern))
		if !filepath.IsLocal(rest) || strings.HasPrefix(rest, "(") {
			s.err = fmt.Errorf("pattern %q is not supported: after !, write a pattern below path, such as !docs/*.md", glob)
		}
	}
	return s
}

// checkGlob refuses patterns that are wrong, or would take long because each pair of braces multiplies the alternatives.
func checkGlob(pattern string) error {
	switch {
	case pattern == "" || !doublestar.ValidatePattern(pattern):
		return fmt.Errorf(`pattern %q is not valid: write one such as **/*.go, and \ before a [ or { that is part of a name`, pattern)
	case len(pattern) > maxGlob || strings.Count(pattern, "{") > 1 && alternatives(pattern) > maxAlternatives:
		return fmt.Errorf("the pattern has too many alternatives: the limits are %d bytes and %d combinations", maxGlob, maxAlternatives)
	}
	return nil
}

// alternatives returns an upper bound for the number of patterns that the braces stand for.
func alternatives(pattern string) float64 {
	n := 1.0
	for group := range strings.SplitSeq(pattern, "{") {
		n *= float64(1 + strings.Count(group, ","))
	}
	return n
}

// selects classifies a search for what a selection selects below a path.
func (w *workspace) selects(at *place, dir string, s *selection, ignored bool) (plan.Call, error) {
	c, err := w.searches(at, dir, ignored)
	if at.err != nil && strings.ContainsAny(dir, "*?") { // Windows refuses such a name
		at.err = hintAtGlob(at.err)
	}
	if err != nil || at.err != nil || s.dir == "" {
		return c, err
	}
	start := s.dir
	if dir != "" && !filepath.IsAbs(start) {
		start = dir + "/" + start
	}
	narrow, err := w.searches(&s.base, start, ignored)
	if dir != "" { // the call also looks at what that is
		narrow.Claims = append(narrow.Claims, c.Claims...)
	}
	return narrow, err
}

func hintAtGlob(err error) error {
	return fmt.Errorf("%w; path takes no wildcards: write them in the glob", err)
}

// walk runs a walker on what is selected. It enters no directory in which nothing can be.
func (s selection) walk(ctx context.Context, at place, w walker) error {
	p, err := w.claimed(at)
	if err := cmp.Or(s.err, err); err != nil {
		return err
	}
	switch info, err := w.root.Lstat(p.Rel); {
	case err != nil && strings.ContainsAny(p.Rel, "*?{"):
		return hintAtGlob(fail(p.Rel, err))
	case err != nil:
		return fail(p.Rel, err)
	case !info.IsDir() && !info.Mode().IsRegular():
		return fail(p.Rel, errNotFile)
	case s.dir != "" && !info.IsDir(): // the glob is for the whole path of the file
		s.pattern = path.Clean(s.given)
	case s.dir != "":
		if p, err = w.claimed(s.base); err != nil {
			return err
		}
		info, err := w.root.Lstat(p.Rel)
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) || err == nil && !info.IsDir() {
			return nil
		}
		if err == nil && p.Rel != at.Rel && doublestar.MatchUnvalidated("d/"+s.pattern, "d") { // as d/** does
			_ = w.visit(node{rel: p.Rel, mode: fs.ModeDir})
		}
	}
	if s.pattern != "" {
		w.visit = s.filter(p.Rel, w.visit)
		w.ignored = s.filterIgnored(p.Rel, w.ignored)
		w.link = s.filterLinks(p.Rel, w.link)
	}
	if err := w.run(ctx, p.Rel); err != nil {
		return fail(p.Rel, err)
	}
	return nil
}

func (s selection) filter(base string, visit func(node) error) func(node) error {
	return func(n node) error {
		rel, isDir := below(base, n.rel), n.mode.IsDir()
		if s.byName {
			rel = path.Base(rel)
		}
		matches := (isDir || !s.dirsOnly) && doublestar.MatchUnvalidated(s.pattern, rel)
		if matches != s.negated {
			if err := visit(n); err != nil {
				return err
			}
		}
		if isDir && (s.negated && matches || !s.negated && !s.byName && !s.reaches(rel)) {
			return fs.SkipDir
		}
		return nil
	}
}

// filterIgnored passes on the ignored paths that would have been selected or entered.
func (s selection) filterIgnored(base string, ignored func(node)) func(node) {
	return func(n node) {
		selected := false
		probe := s.filter(base, func(node) error {
			selected = true
			return nil
		})
		err := probe(n)
		if selected || n.mode.IsDir() && err != fs.SkipDir {
			ignored(n)
		}
	}
}

// filterLinks passes on the links that can lead to something selected. Each is taken for a
// directory: the search has not claimed its target, so the result must not depend on that.
func (s selection) filterLinks(base string, link func(node)) func(node) {
	if s.byName && !s.negated {
		return link // any directory can have a file with that name, so matching would only cost time
	}
	return func(n node) {
		probe := s.filterIgnored(base, func(node) { link(n) })
		probe(node{rel: n.rel, mode: fs.ModeDir})
	}
}

// reaches reports whether the pattern can match something in a directory.
func (s selection) reaches(dir string) bool {
	for i, name := range strings.Split(dir, "/") {
		// A name is not valid by itself if the slash after it was within braces.
		if strings.Contains(s.names[i], "**") || !doublestar.ValidatePattern(s.names[i]) {
			return true
		}
		if i == len(s.names)-1 || !doublestar.MatchUnvalidated(s.names[i], name) {
			return false
		}
	}
	return true
}

// doubts says why a selection may have fewer paths than was meant. The syntax of other programs is
// an error only if nothing is selected, because names can have all of its characters.
func (s selection) doubts(empty bool) (notes []string, err error) {
	if !empty {
		return advise(partialAdvice, s.given), nil
	}
	if strings.Contains(strings.ReplaceAll(s.given, `\[`, ""), "[") {
		notes = append(notes, `[…] stands for one character: write \[ for a bracket in a name`)
	}
	if s.negated {
		return notes, nil
	}
	if !s.byName && !strings.Contains(s.given, "/") && strings.Trim(s.given, "*") != "" {
		notes = append(notes, "write **/ in front to look in subdirectories too")
	}
	return notes, unsupported(s.given, path.Clean(s.given))
}

// An advice says what to write in place of a form.
type advice struct {
	form *regexp.Regexp
	text string
}

func advise(all []advice, pattern string) (texts []string) {
	for _, a := range all {
		if a.form.MatchString(pattern) {
			texts = append(texts, a.text)
		}
	}
	return texts
}

// partialAdvice is for forms that can find a part of what they find in other programs.
var partialAdvice = []advice{
	{regexp.MustCompile(`\{[^}]*, `), "write alternatives in braces without spaces, such as {*.txt,*.md}"},
	{regexp.MustCompile(`[^/{,!]\*\*|\*\*[^/},]`), "write ** as a whole name, such as **/*.go"},
	{regexp.MustCompile(`[{,](\.{0,2}|~)/`), "write the paths in braces without ./, ../ or / in front"},
}

var globAdvice = []advice{
	{regexp.MustCompile(`[?*+@!]\(|\||^[^{]*,|,[^}]*$|\}[^{]*,|;|[*?].*\s\S*[*?]`), "write alternatives in braces without spaces, such as {*.txt,*.md}"},
	{regexp.MustCompile(`(^|[{,])!`), "name what to find; only the glob of grep can begin with ! to leave files out"},
	{regexp.MustCompile(`\{\w+\.\.\w+\}|\[\[:`), "write a range in brackets, such as [0-9]"},
	{regexp.MustCompile(`^\^|\$$|\\\.`), "write a glob such as **/*.go, not a regular expression"},
	{regexp.MustCompile(`\\[\pL\d*]`), "write / between directories"},
	{regexp.MustCompile(`^(\.\.?|~)$|^\$`), "write a pattern below the root, such as * or src/**"},
	{regexp.MustCompile(`^["'\s]|\s$`), "write it without quotes or spaces around it"},
}

func unsupported(given, pattern string) error {
	if texts := advise(slices.Concat(globAdvice, partialAdvice), pattern); len(texts) > 0 {
		return fmt.Errorf("pattern %q is not supported: %s", given, texts[0])
	}
	return nil
}
